# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the class of a device, and import only that one."""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any

from ..argument_spec_data import INDEX

if TYPE_CHECKING:
    # Ansible copies every imported file to the host. This import makes it include all device classes.
    from .registry import DeviceClass


def device_class(option: str) -> DeviceClass:
    """Return the device class of an option. Other classes are not imported, which keeps module calls fast."""
    module, _colon, name = INDEX["devices"][option]["class"].partition(":")
    loaded: DeviceClass = getattr(import_module(f".{module}", __package__), name)
    return loaded


def device_classes_in(domain: Any) -> list[DeviceClass]:
    """Return the device classes to report for a domain: those in its XML, and those that are always reported."""
    devices = domain.find("devices")
    tags = {node.tag for node in devices} if devices is not None else set()
    return [
        device_class(option)
        for option, entry in INDEX["devices"].items()
        if entry["always_reported"] or entry["tag"] in tags
    ]
