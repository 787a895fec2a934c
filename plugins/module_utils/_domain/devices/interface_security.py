# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Security groups of a NIC and its allowed addresses. Both are stored in its reference to a network filter."""

from __future__ import annotations

from ipaddress import ip_network
from typing import Any

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.subnets import parse_subnet
from ..._libvirt.filters import COMBINATION, check_group_name, groups_of
from ..._xml.composite_fields import Group
from ..._xml.fields import Field
from ..._xml.xml import remove_all

# The name of a filter is also the name of its file.
_MAX_LENGTH = 220


class OtherFilter(Group):
    """A network filter that does not belong to security groups."""

    def read(self, node: Any) -> Any:
        return None if groups_of(node) else super().read(node)

    def write(self, node: Any, value: Any) -> None:
        if groups_of(node):
            remove_all(node, "filterref/@filter | filterref/*")
        super().write(node, value)


class SecurityGroups(Field):
    """Sorted names of security groups."""

    kind = "list"
    elements = "str"

    def read(self, node: Any) -> Any:
        return groups_of(node) or None

    def write(self, node: Any, value: Any) -> None:
        if value:
            self.path.set(node, COMBINATION + ".".join(value))
        else:
            remove_all(node, "filterref")

    def normalize(self, value: Any) -> Any:
        names = sorted(set(map(check_group_name, value)))
        if len(".".join(names)) > _MAX_LENGTH:
            raise ValidationError(f"{self.name} has more than {_MAX_LENGTH} characters; use fewer or shorter names.")
        return names or None


class AllowedAddresses(Field):
    """Subnets from which a guest can send. The parameter ALLOWED stores the option, the base filter uses the others."""

    kind = "list"
    elements = "str"

    def read(self, node: Any) -> Any:
        values = node.xpath("filterref/parameter[@name='ALLOWED']/@value") if groups_of(node) else ()
        return sorted(value.replace("_", "/") for value in values) or None

    def write(self, node: Any, value: Any) -> None:
        """Replace the parameters of the filter. Raise ValidationError if the NIC has no security groups."""
        if not groups_of(node):
            raise ValidationError(f"nics: {self.name} requires security groups; set 'security_groups', or remove it.")
        texts = value or ()
        parameters = [("ALLOWED", text.replace("/", "_")) for text in texts]
        ipv4, ipv6 = [text for text in texts if ":" not in text], [text for text in texts if ":" in text]
        # libvirt has no empty lists, so an unusable address stands for none. Neighbor discovery needs two more sources.
        sources = [*(ipv4 or ["0.0.0.0/32"]), *([*ipv6, "fe80::/64", "::"] if ipv6 else ["::1"])]
        for subnet in map(ip_network, sources):
            parameters.append((f"SOURCE{subnet.version}", str(subnet.network_address)))
            parameters.append((f"PREFIX{subnet.version}", str(subnet.prefixlen)))
        remove_all(node, "filterref/parameter")
        for name, text in parameters:
            etree.SubElement(self.path.find(node), "parameter", name=name, value=text)

    def normalize(self, value: Any) -> Any:
        subnets = [parse_subnet(self.name, entry) for entry in value]
        return sorted({str(subnet if subnet.num_addresses > 1 else subnet[0]) for subnet in subnets}) or None
