# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class of all VM devices: XML fields, option schema, matching of existing elements, and updates.

To add a device class, create a file with a subclass of Device and its fields, and add it to registry.py.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Callable, ClassVar

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.options import option
from ..._xml.fields import Element, PropertyChange, format_value
from ..._xml.xml import Path, insert_after_siblings, remove_element

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")
# Name of the disk with the cloud-init seed.
SEED = "seed"
SEED_TITLE = "cloud-init seed"


@dataclass(frozen=True)
class DeviceSpec:
    """One requested device: its name, normalized fields, and options that are not part of its XML (`extra`).

    `has_alias` is set if the name is written to the XML of a new device.
    """

    name: str
    # Can contain passwords.
    fields: Mapping[str, Any] = field(default_factory=dict, repr=False)
    extra: Mapping[str, Any] = field(default_factory=dict)
    has_alias: bool = True


# Returns whether an XML element is the requested device.
MatchRule = Callable[[Any, DeviceSpec], bool]


class Device(Element):
    """Base class of all device classes.

    A subclass sets its XML tag, the name (`option`) and documentation (`doc`) of its option, a noun for plans, and its
    fields. The option is a list of devices if `many` is set, else a dictionary.
    """

    option: ClassVar[str] = ""
    noun: ClassVar[str] = ""
    doc: ClassVar[str] = ""
    many: ClassVar[bool] = True
    # XPath predicate for the elements of this class, if other devices have the same tag.
    predicate: ClassVar[str] = ""
    # XPath condition for devices that can be attached to and detached from a running VM.
    hotplug: ClassVar[str] = "false()"
    # Fields that identify an unnamed device. If `unique` is set, they must differ between the entries of the list.
    keys: ClassVar[tuple[str, ...]] = ()
    unique: ClassVar[bool] = False
    # Rules that match elements without the device's alias, the most reliable first. By default, the keys are compared.
    match_rules: ClassVar[tuple[MatchRule, ...]] = ()
    # Field values of a new device.
    defaults: ClassVar[Mapping[str, Any]] = {}
    # XML values of a new device that have no option, by path.
    fixed_values: ClassVar[Mapping[str, str]] = {}
    # Declarations of suboptions that are not part of the device's XML, see _core/options.py.
    extra: ClassVar[Mapping[str, Any]] = {}
    # The guest stores data on volumes that are created for these devices.
    keeps_data: ClassVar[bool] = False
    # New VMs have such a device by default, so results report it even if a VM has none.
    always_reported: ClassVar[bool] = False
    # The XML of these devices can hold an alias.
    nameable: ClassVar[bool] = True
    name_doc: ClassVar[str] = "Name that identifies the device in later runs."

    # -- option schema -------------------------------------------------------------------------------------------

    @classmethod
    def declaration(cls) -> dict[str, Any]:
        """Return the declaration of the option, see _core/options.py."""
        shape = {"type": "list", "elements": "dict"} if cls.many else {"type": "dict"}
        return {"description": cls.doc, **shape, "options": cls.declarations()}

    @classmethod
    def declarations(cls) -> dict[str, Any]:
        """Return the declarations of the suboptions."""
        common: dict[str, Any] = {}
        if not cls.many:
            common["enabled"] = option(f"Attach the {cls.noun} to the VM.", "bool", default=True)
        elif cls.nameable:
            common["name"] = option(cls.name_doc)
        return {**common, **super().declarations(), **cls.extra}

    # -- requested devices -----------------------------------------------------------------------------------------

    @classmethod
    def parse(cls, params: Any) -> tuple[DeviceSpec, ...]:
        """Return the devices that the option requests. Raise ValidationError for duplicates."""
        entries = params if cls.many else [params] if params.get("enabled", True) else []
        devices: list[DeviceSpec] = []
        for position, entry in enumerate(entries):
            device = cls.parse_entry(position, entry)
            devices.append(_make_unique(device, [other.name for other in devices]))
        names = [device.name for device in devices]
        duplicates = sorted({name for name in names if names.count(name) > 1})
        if duplicates:
            raise ValidationError(
                f"{cls.option}: duplicate name '{duplicates[0]}'; each {cls.noun} needs a unique 'name'."
            )
        labels = [cls.label(device.fields) for device in devices] if cls.unique else []
        duplicate = next((label for label in labels if labels.count(label) > 1), None)
        if duplicate is not None:
            raise ValidationError(f"{cls.option}: duplicate entry for {duplicate}; remove one of them.")
        return tuple(devices)

    @classmethod
    def parse_entry(cls, position: int, params: Mapping[str, Any]) -> DeviceSpec:
        """Return one entry of the option. Raise ValidationError for invalid values."""
        name = params.get("name") if cls.many and cls.nameable else None
        if name and not NAME.fullmatch(name):
            raise ValidationError(
                f"{cls.option}: invalid name '{name[:60]}'; use only letters, digits, dots, hyphens, and underscores."
            )
        extra = {key: params[key] for key in cls.extra if params.get(key) is not None}
        try:
            fields = cls.normalize(params)
        except ValidationError as error:
            raise ValidationError(f"{cls.option}: {error}") from error
        return cls.with_default_name(position, name, DeviceSpec(name or "", fields, extra, has_alias=bool(name)))

    @classmethod
    def with_default_name(cls, _position: int, name: str | None, device: DeviceSpec) -> DeviceSpec:
        """Return the device with its name. An unnamed device is named after its key fields."""
        return device if name else replace(device, name=cls.label(device.fields), has_alias=False)

    @classmethod
    def label(cls, values: Mapping[str, Any]) -> str:
        """Return the name of an unnamed device in plans: the values of its key fields."""
        return " ".join(str(values[key]) for key in cls.keys if values.get(key) is not None)

    # -- existing devices ------------------------------------------------------------------------------------------

    @classmethod
    def nodes(cls, domain: Any) -> list[Any]:
        """Return the device's elements in the domain XML."""
        return list(domain.xpath(f"devices/{cls.tag}{cls.predicate}"))

    @classmethod
    def is_implicit(cls, _node: Any) -> bool:
        """Return whether libvirt adds this device itself. Such a device is kept if it is not listed."""
        return False

    @classmethod
    def hotpluggable(cls, node: Any) -> bool:
        """Return whether this device can be attached to and detached from a running VM."""
        return bool(node.xpath(f"boolean({cls.hotplug})"))

    @classmethod
    def attachable(cls, _live: Any, node: Any) -> bool:
        """Return whether this device can be attached to a running VM with the domain XML `live`."""
        return cls.hotpluggable(node)

    @classmethod
    def prerequisites(cls, _live: Any, _node: Any) -> list[tuple[type[Device], Any]]:
        """Return the devices that must be attached to the running VM before the device `node`."""
        return []

    @classmethod
    def has_slot_address(cls, node: Any) -> bool:
        """Return whether the device's address is a bus slot, which may be in use in the running VM."""
        address = node.find("address")
        return address is not None and address.get("type") in ("pci", "virtio-serial", "usb", "ccw", "drive")

    @classmethod
    def live_fields(cls, _node: Any, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the requested fields that can be compared with a device of a running VM."""
        return fields

    @classmethod
    def deferred_fields(cls, _node: Any, _desired: Any, _libvirt_version: int) -> tuple[str, ...]:
        """Return the fields that libvirt cannot change live on the way to the desired element, despite their method."""
        return ()

    @classmethod
    def remove_live_values(cls, node: Any, config: Any) -> None:
        """Remove values from a live element that libvirt reports but does not accept in an update."""
        del node, config

    @classmethod
    def match(cls, nodes: Sequence[Any], requested: Sequence[DeviceSpec]) -> dict[str, Any]:
        """Return the existing elements of the requested devices, by device name."""
        if not cls.many:
            return {device.name: node for device, node in zip(requested, nodes)}
        matches: dict[str, Any] = {}
        unmatched = list(nodes)
        for is_match in (_has_alias, *(cls.match_rules or (cls._has_keys,))):
            for device in requested:
                node = next((node for node in unmatched if device.name not in matches and is_match(node, device)), None)
                if node is not None:
                    matches[device.name] = node
                    unmatched.remove(node)
        return matches

    @classmethod
    def _has_keys(cls, node: Any, device: DeviceSpec) -> bool:
        if device.has_alias and has_user_alias(node):
            return False
        keys = [key for key in cls.keys if key in device.fields]
        return all(cls.fields[key].matches(cls.fields[key].read(node), device.fields[key]) for key in keys)

    @classmethod
    def to_detach(cls, nodes: Sequence[Any], matches: Mapping[str, Any], _requested: Sequence[DeviceSpec]) -> list[Any]:
        """Return the elements that are not in the requested list."""
        kept = list(matches.values())
        return [node for node in nodes if node not in kept and not cls.is_implicit(node)]

    @classmethod
    def name_at(cls, node: Any) -> str:
        """Return the name of an existing device: its alias, else the values of its key fields."""
        return name_of(node, cls.label(cls.display_value(cls.read(node)))) if cls.many else ""

    @classmethod
    def device_facts(cls, domain: Any) -> Any:
        """Return the devices of a domain in the format of the option."""
        devices = [cls.fact_of(node) for node in cls.nodes(domain)]
        if cls.many:
            return devices
        return {"enabled": True, **devices[0]} if devices else {"enabled": False}

    @classmethod
    def reported_facts(cls, domain: Any) -> Any:
        """Return the devices for a module result, or None to omit them.

        Uncommon devices are omitted if the VM has none, which keeps the results of hundreds of VMs small.
        """
        facts = cls.device_facts(domain)
        return facts if cls.always_reported or facts not in ([], {"enabled": False}) else None

    @classmethod
    def fact_of(cls, node: Any) -> dict[str, Any]:
        """Return one device in the format of the option."""
        name = {"name": alias_of(node)[3:]} if cls.many and cls.nameable and has_user_alias(node) else {}
        return {**name, **cls.facts(node)}

    # -- updates -----------------------------------------------------------------------------------------------------

    @classmethod
    def converge(cls, domain: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
        """Update the domain XML to the requested devices. Return the changes."""
        nodes = cls.nodes(domain)
        matches = cls.match(nodes, requested)
        edits: list[PropertyChange] = []
        for device in requested:
            if device.name in matches:
                edits += cls.with_title(device.name, cls.change(matches[device.name], device))
            else:
                node = cls.new(domain, device)
                insert_after_siblings(domain.find("devices"), node)
                edits.append(PropertyChange(cls.title(device.name), None, cls.describe(node), verb="attach"))
        for node in cls.to_detach(nodes, matches, requested):
            edits.append(PropertyChange(cls.title(cls.name_at(node)), "attached", None, verb="detach"))
            remove_element(node)
        return edits

    @classmethod
    def change(cls, node: Any, device: DeviceSpec) -> list[PropertyChange]:
        """Update an existing element to the requested device. Return the changes."""
        return cls.edit(node, device.fields)

    @classmethod
    def new(cls, _domain: Any, device: DeviceSpec) -> Any:
        """Return the element of a new device. Raise ValidationError if the domain does not support it."""
        node = etree.Element(cls.tag)
        for path, text in cls.fixed_values.items():
            Path(path).set(node, text)
        cls.edit(node, {**cls.normalize(cls.defaults_for(device.fields)), **device.fields})
        if device.has_alias:
            set_alias(node, device.name)
        return node

    @classmethod
    def defaults_for(cls, _fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the default values of a new device with the requested fields. None means no default."""
        return cls.defaults

    @classmethod
    def title(cls, name: str) -> str:
        """Return the title of a device in plans, such as "disk data"."""
        return f"{cls.noun} {name}".strip()

    @classmethod
    def with_title(cls, name: str, edits: Sequence[PropertyChange]) -> list[PropertyChange]:
        """Return changes whose labels start with the title of the device."""
        return [replace(edit, label=f"{cls.title(name)} {edit.field}") for edit in edits]

    @classmethod
    def describe(cls, node: Any) -> str:
        """Return a short description of a device for plans."""
        return ", ".join(f"{key} {format_value(value)}" for key, value in cls.display_value(cls.read(node)).items())


def _make_unique(device: DeviceSpec, names: Sequence[str]) -> DeviceSpec:
    """Return the device with a number after its name if it is unnamed and the name is in use."""
    if device.has_alias or device.name not in names:
        return device
    count = next(number for number in range(2, len(names) + 3) if f"{device.name} {number}" not in names)
    return replace(device, name=f"{device.name} {count}")


def alias(name: str) -> str:
    """Return the alias for a device name. libvirt preserves user-defined aliases, which start with "ua-".

    Source: https://libvirt.org/formatdomain.html#devices (letters, digits, underscores, and hyphens only).
    """
    return "ua-" + re.sub(r"[^A-Za-z0-9_-]", "_", name)


def alias_of(node: Any) -> str:
    """Return the alias of a device, or an empty string."""
    element = node.find("alias")
    return element.get("name", "") if element is not None else ""


def has_user_alias(node: Any) -> bool:
    """Return whether the device has a user-defined alias, not one that libvirt generated."""
    return alias_of(node).startswith("ua-")


def name_of(node: Any, default: str) -> str:
    """Return the name in the user-defined alias of a device, or the default."""
    return alias_of(node)[3:] if has_user_alias(node) else default


def _has_alias(node: Any, device: DeviceSpec) -> bool:
    return device.has_alias and alias_of(node) == alias(device.name)


def set_alias(node: Any, name: str) -> None:
    """Add the alias for a device name to an element."""
    etree.SubElement(node, "alias", {"name": alias(name)})
