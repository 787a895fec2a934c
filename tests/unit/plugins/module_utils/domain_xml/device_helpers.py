# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply device options to the domain XML of a test VM."""

from __future__ import annotations

from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.char import Source
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.common import VirtioDriver
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.composite_fields import Group
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.fields import Element
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import to_xml

from tests.unit.plugins.module_utils.domain_xml.corpus.driver import canonical
from tests.unit.plugins.module_utils.vm.fake_context import domain

# Groups of options that several devices have. They are tested with one device.
SHARED_GROUPS = (Source, VirtioDriver)


def update_devices(option: str, domain_xml: Any, params: Any) -> list[str]:
    """Update the devices of an option in domain XML, and return the summaries of the changes."""
    device = BY_OPTION[option]
    return [edit.summary for edit in device.converge(domain_xml, device.parse(params))]


def domain_with(option: str, params: Any, devices: str = "") -> Any:
    """Return the domain XML of a VM after an option was applied to it."""
    domain_xml = domain(devices)
    update_devices(option, domain_xml, params)
    return domain_xml


def devices_xml(domain_xml: Any) -> str:
    """Return all devices of a VM as canonical XML."""
    return "".join(canonical(to_xml(node)) for node in domain_xml.find("devices"))


def canonical_devices(xml: str) -> str:
    """Return the XML of devices as canonical XML."""
    return devices_xml(domain(xml))


def reapply_facts(option: str, domain_xml: Any) -> list[str]:
    """Use the facts of a VM as options, and return the summaries of the changes."""
    return update_devices(option, domain_xml, BY_OPTION[option].device_facts(domain_xml))


def option_names(element: type[Element]) -> set[str]:
    """Return the options of an element, and the options of its own groups in the form "group.option"."""
    groups = {name: field.element for name, field in element.fields.items() if isinstance(field, Group)}
    nested = {
        f"{name}.{option}" for name, group in groups.items() if group not in SHARED_GROUPS for option in group.fields
    }
    return set(element.fields) | nested


def used_options(params: Any, element: type[Element]) -> set[str]:
    """Return the options of `option_names` that an entry sets, and `name` and `enabled`."""
    nested = {f"{name}.{option}" for name, value in params.items() if isinstance(value, dict) for option in value}
    return (set(params) | nested) & (option_names(element) | {"name", "enabled"})
