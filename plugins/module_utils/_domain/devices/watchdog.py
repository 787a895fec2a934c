# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watchdog devices."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._xml.field_types import Discriminator, Text
from ..._xml.fields import PropertyChange
from .common import has_pci_slots
from .device import Device, DeviceSpec

_BUILT_IN = "devices/watchdog[@model='itco']"


class Watchdog(Device):
    """Source: https://libvirt.org/formatdomain.html#watchdog-devices."""

    tag = "watchdog"
    option = "watchdog"
    noun = "watchdog"
    doc = (
        "Watchdog device. The host acts if the guest has activated the watchdog and stops resetting its timer.\n"
        "A V(i6300esb) can be detached from a running VM, and attached if the VM has a free conventional PCI slot. "
        "Other changes take effect at its next boot.\n"
        "libvirt 9.1 and newer add a built-in iTCO watchdog to q35 machines, and require one action for all watchdogs. "
        "It gets the same action, and cannot be removed. A watchdog with another action is attached at the next boot."
    )
    many = False
    predicate = "[not(@model='itco')]"
    hotplug = "@model='i6300esb'"
    defaults = {"model": "i6300esb", "action": "reset"}
    model = Discriminator(
        "./@model",
        "Model of the watchdog. Defaults to V(i6300esb), a PCI device, for a new watchdog. V(ib700) is an ISA device, "
        "V(diag288) is for s390.",
        dependents="address",
        choices=("i6300esb", "ib700", "diag288"),
    )
    action = Text(
        "./@action",
        "Action when the timer expires. Defaults to V(reset) for a new watchdog. V(shutdown) needs a responsive guest "
        "and rarely works. V(dump) writes the guest memory to a file on the host and resumes the VM. V(inject-nmi) "
        "triggers a kernel panic if the guest is configured for it.",
        choices=("reset", "shutdown", "poweroff", "pause", "none", "dump", "inject-nmi"),
    )

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        has_same_action = all(other.get("action") == node.get("action") for other in live.iterfind(_BUILT_IN))
        return cls.hotpluggable(node) and has_pci_slots(live) and has_same_action

    @classmethod
    def converge(cls, domain: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
        edits = super().converge(domain, requested)
        for node, built_in in zip(cls.nodes(domain), domain.iterfind(_BUILT_IN)):
            cls.action.write(built_in, cls.action.read(node))
        return edits
