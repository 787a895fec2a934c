# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network settings of a NIC: VLANs, bandwidth, filters, virtual ports, and offloads, and their live updates."""

from __future__ import annotations

import re
from collections.abc import Mapping
from copy import deepcopy
from typing import Any

from ..._core.errors import ValidationError
from ..._core.libs import etree, libvirt
from ..._core.text import check_xml_text
from ..._xml.composite_fields import ABSENT, KeyValueMap
from ..._xml.field_types import Boolean, Integer, OnOff, PositiveInteger, Text, Uuid
from ..._xml.fields import Element, Field, PropertyChange
from ..._xml.xml import Path, parse_xml, remove_all, remove_element, to_xml
from ..live_methods import LIVE, LiveMethod

_LAST_VLAN = 4095
_MAC = Path("mac/@address")


def mac_of(node: Any) -> str:
    """Return the MAC address of a NIC in lower case, or an empty string."""
    return (_MAC.get(node) or "").lower()


def port_type(nic: Any) -> str:
    """Return the virtual port type of a NIC, or an empty string."""
    port = nic.find("virtualport")
    return port.get("type", "") if port is not None else ""


def is_on_linux_bridge(nic: Any, _value: Any = None) -> bool:
    """Return whether a NIC is connected to a Linux bridge. Such a NIC can be reconnected while the VM is running."""
    return nic.get("type") in ("network", "bridge") and not port_type(nic)


def setting_sources(nic: Any, network: Any) -> list[Any]:
    """Return the elements that a NIC takes its settings from, by priority: NIC, port group, and network."""
    name = nic.find("source").get("portgroup", "")
    return [nic, *network.xpath("portgroup[@name=$name]" if name else "portgroup[@default='yes']", name=name), network]


def with_inherited_vlan(nic: Any, network: Any) -> Any:
    """Return a copy of a NIC with the VLANs that it inherits.

    In a live update, libvirt passes only the NIC's own VLANs to Open vSwitch. A port without any reaches all VLANs.
    """
    vlans = [vlan for source in setting_sources(nic, network) for vlan in source.iterfind("vlan")]
    copy = deepcopy(nic)
    remove_all(copy, "vlan")
    copy.extend(deepcopy(vlans[:1]))
    return copy


def _update(domain: Any, nic: Any, _values: Mapping[str, Any]) -> None:
    """Update a NIC of a running VM. Limits that libvirt would mishandle are removed first.

    libvirt adds the new floor to the network before it subtracts the old one, and refuses the sum. It also leaves a
    removed limit in the database of Open vSwitch.
    """
    mac, is_removed = mac_of(nic), port_type(nic) == "openvswitch" and nic.find("bandwidth") is None
    mishandled = "devices/interface[mac/@address=$mac]/bandwidth[inbound/@floor or $removed]"
    limits = {}
    if parse_xml(domain.XMLDesc(0)).xpath(mishandled, mac=mac, removed=is_removed):
        limits = domain.interfaceParameters(mac, LIVE)
        domain.setInterfaceParameters(mac, dict.fromkeys(limits, 0), LIVE)
    try:
        domain.updateDeviceFlags(to_xml(nic), LIVE)
    except libvirt.libvirtError:
        if limits:
            domain.setInterfaceParameters(mac, limits, LIVE)
        raise


# One call of virDomainUpdateDeviceFlags applies all changes. The conditions were determined with libvirt 9.0.
UPDATE = LiveMethod(_update)
BRIDGED = LiveMethod(UPDATE.apply, is_on_linux_bridge)
SWITCHED = LiveMethod(UPDATE.apply, lambda nic, _value: nic.get("type") in ("network", "bridge"))
_TAGGED = LiveMethod(UPDATE.apply, lambda nic, _value: port_type(nic) == "openvswitch")


def _number(text: str | None) -> int | None:
    try:
        return int(text or "", 0)
    except ValueError:
        return None


def _tags(vlan: Any) -> dict[int, Any]:
    """Return the tag elements by VLAN ID."""
    tags = ((_number(tag.get("id")), tag) for tag in vlan.iterchildren("tag"))
    return {number: tag for number, tag in tags if number is not None}


class Tags(Field):
    """VLAN IDs of a NIC. None removes all VLAN settings."""

    kind = "list"
    elements = "int"

    def read(self, node: Any) -> Any:
        return sorted(_tags(node)) or None

    def write(self, node: Any, value: Any) -> None:
        """Add missing tags and remove obsolete ones."""
        obsolete = _tags(node)
        for number in value or ():
            if obsolete.pop(number, None) is None:
                etree.SubElement(node, "tag", {"id": str(number)})
        for tag in obsolete.values():
            remove_element(tag)
        if not value:
            node.attrib.clear()

    def normalize(self, value: Any) -> Any:
        """Return the sorted unique IDs. Raise ValidationError for an invalid ID."""
        numbers = sorted({int(number) for number in value})
        invalid = next((number for number in numbers if not 0 <= number <= _LAST_VLAN), None)
        if invalid is not None:
            raise ValidationError(f"{self.name}: VLAN {invalid} is out of range; choose 1 to {_LAST_VLAN - 1}.")
        return numbers or None

    def to_option(self, value: Any) -> Any:
        """Return the IDs, or None if the option does not support one of them."""
        return value if value and max(value) <= _LAST_VLAN else None


class Trunk(Boolean):
    """Trunk flag, which libvirt only writes if it is set. False and None are equal."""

    def read(self, node: Any) -> Any:
        return super().read(node) or None

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value or None)

    def matches(self, current: Any, desired: Any) -> bool:
        return bool(current) == bool(desired)


class Native(Integer):
    """ID of the native VLAN of a trunk."""

    def read(self, node: Any) -> Any:
        tag = node.find("tag[@nativeMode]")
        return None if tag is None else _number(tag.get("id"))

    def write(self, node: Any, value: Any) -> None:
        """Move the nativeMode attribute to the tag of another VLAN."""
        before = node.find("tag[@nativeMode]")
        mode = before.attrib.pop("nativeMode") if before is not None else "untagged"
        tag = _tags(node).get(value)
        if tag is None:
            tag = etree.SubElement(node, "tag", {"id": str(value)})
        tag.set("nativeMode", mode)


class NativeMode(Text):
    """Tagging mode of the native VLAN."""

    def read(self, node: Any) -> Any:
        tag = node.find("tag[@nativeMode]")
        return None if tag is None else tag.get("nativeMode")

    def write(self, node: Any, value: Any) -> None:
        """Set the mode. Raise ValidationError without a native VLAN."""
        tag = node.find("tag[@nativeMode]")
        if tag is None:
            raise ValidationError("nics: native_mode requires a native VLAN; set 'native'.")
        tag.set("nativeMode", value)


class Vlan(Element):
    """Source: https://libvirt.org/formatdomain.html#setting-vlan-tag-on-supported-network-types-only."""

    tags = Tags(".", "VLAN IDs of the NIC. Several IDs create a trunk. An empty list removes all tags.", live=_TAGGED)
    trunk = Trunk(
        "./@trunk", "Pass a single VLAN to the guest with its tag. Always enabled for several VLANs.", live=_TAGGED
    )
    native = Native(".", "Native VLAN of a trunk. Must be one of O(nics[].vlan.tags).", most=_LAST_VLAN, live=_TAGGED)
    native_mode = NativeMode(
        ".", "Tagging of the native VLAN. Defaults to V(untagged).", choices=("tagged", "untagged"), live=_TAGGED
    )

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for conflicting VLAN settings."""
        tags = values.get("tags") or ()
        if values.get("trunk") is False and len(tags) > 1:
            raise ValidationError("trunk must be true for several tags; remove 'trunk' or set only one tag.")
        if values.get("trunk") and "tags" in values and not tags:
            raise ValidationError("trunk requires at least one VLAN; set 'tags'.")
        if "native" in values and "tags" in values and values["native"] not in tags:
            raise ValidationError(f"native {values['native']} must be one of 'tags'; add it to 'tags'.")


class Average(PositiveInteger):
    """Average rate of a direction."""

    def write(self, node: Any, value: Any) -> None:
        """Set or remove the average. Without an average, peak and burst are removed too."""
        super().write(node, value)
        if value is None:
            remove_all(node, "@peak | @burst")


class Rate(Element):
    """Source: https://libvirt.org/formatdomain.html#quality-of-service."""

    average = Average(
        "./@average", "Average rate in KiB per second. V(0) removes the limit.", most=2**32 - 1, live=UPDATE
    )
    peak = PositiveInteger(
        "./@peak", "Maximum rate of a burst in KiB per second. V(0) removes the limit.", most=2**32 - 1, live=UPDATE
    )
    burst = PositiveInteger(
        "./@burst", "Maximum size of a burst at peak rate in KiB. V(0) removes the limit.", most=2**32 - 1, live=UPDATE
    )


class Inbound(Rate):
    """Limits for traffic that the guest receives."""

    floor = PositiveInteger(
        "./@floor",
        "Guaranteed minimum rate in KiB per second. Requires a libvirt network with an inbound limit, and with mode "
        "V(nat), V(route), V(open), or V(isolated). V(0) removes the guarantee.",
        most=2**32 - 1,
        live=UPDATE,
    )


class FilterName(Text):
    """Name of the network filter."""

    def write(self, node: Any, value: Any) -> None:
        """Set the filter, or remove it and its parameters."""
        super().write(node, value)
        if value is None:
            remove_all(node, "parameter")


# libvirt silently ignores parameters with other names. Source: https://libvirt.org/formatnwfilter.html.
_VARIABLE = re.compile("[A-Za-z0-9_]+")


class Parameters(KeyValueMap):
    """Parameters of a network filter: lists of values by parameter name."""

    def read(self, node: Any) -> Any:
        parameters: dict[str, list[str]] = {}
        for child in node.iterchildren(self.tag):
            parameters.setdefault(child.get(self.key, ""), []).append(child.get(self.value, ""))
        return parameters or None

    def write(self, node: Any, value: Any) -> None:
        """Set the given parameters. An empty list removes one. Raise ValidationError without a filter."""
        if not node.get("filter"):
            raise ValidationError("nics: filter parameters require a filter; set 'name' of the filter.")
        for name, texts in value.items():
            remove_all(node, f"parameter[@name='{name}']")
            for text in texts:
                etree.SubElement(node, self.tag, {self.key: name, self.value: text})

    def normalize(self, value: Any) -> Any:
        """Return sorted lists of values by parameter name. Raise ValidationError for invalid names or values."""
        for name in value:
            if not _VARIABLE.fullmatch(str(name)):
                raise ValidationError(
                    f"{self.name}: invalid name '{str(name)[:60]}'; use letters, digits, and underscores, such as IP."
                )
        return {str(name): self._texts(values) for name, values in value.items()}

    def _texts(self, values: Any) -> list[str]:
        entries = values if isinstance(values, list) else [] if values == ABSENT else [values]
        return sorted({self._text(entry) for entry in entries})

    def _text(self, value: Any) -> str:
        text = check_xml_text(self.name, value)
        if not self.form.fullmatch(text):
            raise ValidationError(f"{self.name}: invalid value '{text[:60]}'; use a value such as IP: 192.0.2.5.")
        return text

    def matches(self, current: Any, desired: Any) -> bool:
        """Return whether the requested parameters have the requested values in any order."""
        existing = current or {}
        return all(sorted(existing.get(name, ())) == values for name, values in (desired or {}).items())

    def edits(self, current: Any, desired: Any) -> list[PropertyChange]:
        """Return one change with all changed parameters, or an empty list."""
        existing = current or {}
        changed = {name: values for name, values in (desired or {}).items() if sorted(existing.get(name, ())) != values}
        before = {name: existing.get(name, []) for name in changed}
        return [PropertyChange(self.name, before, changed, self, changed)] if changed else []

    def to_option(self, value: Any) -> Any:
        """Return the parameters that the option supports, or None."""
        supported = {
            name: texts
            for name, texts in (value or {}).items()
            if _VARIABLE.fullmatch(name) and all(map(self.form.fullmatch, texts)) and len(set(texts)) == len(texts)
        }
        return supported or None


class Filter(Element):
    """Source: https://libvirt.org/formatnwfilter.html#usage-of-variables-in-filters."""

    name = FilterName(
        "./@filter",
        "Name of the libvirt network filter, such as V(clean-traffic). An empty string removes the filter.",
        live=BRIDGED,
    )
    parameters = Parameters(
        ".",
        "Parameters of the filter, each with a value or a list of values, such as V(IP: [192.0.2.5]).\n"
        "Parameters that are not set are left unchanged. An empty list removes a parameter.",
        tag="parameter",
        key="name",
        value="value",
        form="[A-Za-z0-9_.:]+",
        live=BRIDGED,
    )


# XML attributes by port type and option. Source: https://libvirt.org/formatnetwork.html (virtualport).
_TYPE_PARAMETERS = {
    "openvswitch": {"interface_id": "interfaceid", "profile": "profileid"},
    "midonet": {"interface_id": "interfaceid"},
    "802.1Qbh": {"profile": "profileid"},
    "802.1Qbg": {
        "manager_id": "managerid",
        "type_id": "typeid",
        "type_id_version": "typeidversion",
        "instance_id": "instanceid",
    },
}


class PortType(Text):
    """Type of a virtual port. A change removes parameters that the new type does not support."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        supported = set(_TYPE_PARAMETERS.get(value, {}).values())
        for name in {parameter.attrname for parameter in node.xpath("parameters/@*")} - supported:
            Path(f"parameters/@{name}").clear(node)


_MAX_PROFILE_LENGTH = 39


class VirtualPort(Element):
    """Source: https://libvirt.org/formatdomain.html#bridge-to-lan and #direct-attachment-to-physical-interface."""

    type = PortType(
        "./@type",
        "Type of the virtual port. V(none) stands for a port on a Linux bridge.",
        choices=("none", *_TYPE_PARAMETERS),
        default_word="none",
    )
    interface_id = Uuid("parameters/@interfaceid", "UUID of the port. If not set, libvirt generates one.")
    profile = Text("parameters/@profileid", "Name of the port profile. An empty string removes it.")
    manager_id = Integer("parameters/@managerid", "ID of the VSI manager. Only for type V(802.1Qbg).", most=255)
    type_id = Integer("parameters/@typeid", "ID of the VSI type. Only for type V(802.1Qbg).", most=2**24 - 1)
    type_id_version = Integer(
        "parameters/@typeidversion", "Version of the VSI type. Only for type V(802.1Qbg).", most=255
    )
    instance_id = Uuid("parameters/@instanceid", "UUID of the VSI instance. Only for type V(802.1Qbg).")

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for parameters that the port type does not support, and for a long profile name."""
        port_type = values.get("type")
        if len(values.get("profile") or "") > _MAX_PROFILE_LENGTH:
            raise ValidationError(
                f"profile '{values['profile'][:60]}' is too long; use up to {_MAX_PROFILE_LENGTH} characters."
            )
        unsupported = [
            name for name in values if name != "type" and port_type and name not in _TYPE_PARAMETERS[port_type]
        ]
        if unsupported:
            raise ValidationError(f"{unsupported[0]} is not supported with type {port_type}; remove it.")
        if "type" in values and port_type is None and len(values) > 1:
            raise ValidationError("type none does not support other options; remove them.")


class GuestOffloads(Element):
    """Source: https://libvirt.org/formatdomain.html#setting-nic-driver-specific-options."""

    csum = OnOff("./@csum", "Checksum calculation.")
    tso4 = OnOff("./@tso4", "TCP segmentation over IPv4.")
    tso6 = OnOff("./@tso6", "TCP segmentation over IPv6.")
    ecn = OnOff("./@ecn", "TCP segmentation with explicit congestion notification.")
    ufo = OnOff("./@ufo", "UDP fragmentation.")


class HostOffloads(GuestOffloads):
    """Source: https://libvirt.org/formatdomain.html#setting-nic-driver-specific-options."""

    gso = OnOff("./@gso", "Generic segmentation.")
    mrg_rxbuf = OnOff("./@mrg_rxbuf", "Mergeable receive buffers.")
