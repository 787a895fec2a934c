# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that a host supports a new definition of a network."""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.libs import libvirt
from ..._libvirt.domains import all_domain_xml
from ..._libvirt.filters import groups_of
from ..._xml.xml import remove_all, to_xml
from .definition import Definition, mode_of
from .host_interfaces import interface_missing
from .ports import port_of
from .shaping import require_shaping
from .spec import NetworkSpec

_VALIDATE = 1  # VIR_NETWORK_DEFINE_VALIDATE
# libvirt has no capability for VLANs on Linux bridges.
_BRIDGE_VLANS = 11_000_000


def check_host(host: Hypervisor, spec: NetworkSpec, before: Any | None, after: Any) -> None:
    """Raise ValidationError if the host cannot change a network from the XML `before` (None if new) to `after`."""
    has_vlans = mode_of(after) == "bridge" and after.xpath("vlan | portgroup[not(virtualport)]/vlan")
    if has_vlans and host.connection.getLibVersion() < _BRIDGE_VLANS:
        raise ValidationError(
            f"Network '{spec.name}': vlan with mode bridge requires libvirt 11.0; use mode ovs, or create a bridge "
            "for each VLAN and set the tags to []."
        )
    if before is not None:
        _check_removed_groups(host, spec.name, before, after)
        _check_security_groups(host, spec.name, before, after)
    _check_xml(spec, after)
    values = Definition.read(after)
    require_shaping(host, f"Network '{spec.name}'", values.get("bandwidth"))
    port = {"ovs": "openvswitch", "macvtap": "direct"}.get(values["mode"], "bridge")
    for group in values.get("portgroups", ()):
        require_shaping(host, f"Network '{spec.name}', port group {group['name']}", group.get("bandwidth"), port)


def _check_removed_groups(host: Hypervisor, name: str, before: Any, after: Any) -> None:
    """Raise ValidationError if a VM uses a removed port group. libvirt would connect it without its VLAN."""
    used = "devices/interface/source[@network=$name and @portgroup=$group]"
    for group in sorted(set(before.xpath("portgroup/@name")) - set(after.xpath("portgroup/@name"))):
        vms = {vm.findtext("name") for vm in all_domain_xml(host) if vm.xpath(used, name=name, group=group)}
        if vms:
            raise ValidationError(
                f"Network '{name}': port group {group} is used by VMs ({', '.join(sorted(vms))}); keep it, or change "
                "their NICs first."
            )


def _check_security_groups(host: Hypervisor, name: str, before: Any, after: Any) -> None:
    """Raise ValidationError if the security groups of a NIC would no longer protect it."""
    for vm in all_domain_xml(host):
        for nic in filter(groups_of, vm.xpath("devices/interface[source/@network=$name]", name=name)):
            problem = port_of(nic, after).filter_problem()
            if problem and not port_of(nic, before).filter_problem():
                raise ValidationError(
                    f"Network '{name}': {problem}, or first remove the groups of VM '{vm.findtext('name')}'."
                )


def _check_xml(spec: NetworkSpec, config: Any) -> None:
    """Let libvirt parse a definition. Its test driver stores it only in the memory of this process."""
    copy = deepcopy(config)
    remove_all(copy, "uuid")
    copy.find("name").text = f"{spec.name} (planned)"
    with connect("test:///default") as parser:
        try:
            parser.connection.networkDefineXMLFlags(to_xml(copy), _VALIDATE if spec.custom else 0).undefine()
        except libvirt.libvirtError as error:
            raise ValidationError(
                f"Network '{spec.name}': the definition is invalid; correct "
                f"{'extra_xml' if spec.custom else 'the options'} (libvirt: {' '.join(str(error).split())})."
            ) from error


def missing_interfaces(host: Hypervisor, config: Any, starts: bool) -> Iterator[str]:
    """Raise ValidationError if the host lacks a bridge or device of a network. In check mode, yield warnings.

    The pool of a physical function can be defined before its virtual functions exist.
    """
    values = Definition.read(config)
    mode = values["mode"]
    names = [values["bridge"]] if mode in ("bridge", "ovs") else values.get("devices", [values.get("device")])
    kind = {"bridge": "bridge", "ovs": "Open vSwitch bridge", "hostdev": "SR-IOV device"}.get(mode, "device")
    for name in names:
        if name and interface_missing(host, mode, name):
            problem = f"{kind} '{name}' does not exist on this host"
            if not host.assumed.expects("interface", name) and (starts or config.find("forward/pf") is None):
                raise ValidationError(
                    f"Network '{config.findtext('name')}': {problem}; create it first, or correct its name."
                )
            yield f"{problem} yet; the plan assumes that another task creates it first"
