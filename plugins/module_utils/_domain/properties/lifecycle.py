# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Actions when the guest powers off, reboots, or crashes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import Presence, Text
from ..devices.disk import is_stateless, written_disks
from ..live_methods import LIVE, LiveMethod
from .fields import PropertyGroup

# virDomainLifecycle and virDomainLifecycleAction, in the order of their values.
_EVENTS = ("on_poweroff", "on_reboot", "on_crash")
_ACTIONS = ("destroy", "restart", "rename-restart", "preserve", "coredump-destroy", "coredump-restart")
_IMMEDIATE = "\nChanges are applied to a running VM immediately."


def _set_actions(domain: Any, _element: Any, values: Mapping[str, Any]) -> None:
    """Set the actions (virDomainSetLifecycleAction).

    QEMU rejects on_poweroff=restart without on_reboot=restart, even temporarily, so the order of the calls matters.
    """
    order = sorted(values, key=lambda event: (values[event] != "restart") == (event == "on_reboot"))
    for event in order:
        domain.setLifecycleAction(_EVENTS.index(event), _ACTIONS.index(values[event]), LIVE)


_LIVE = LiveMethod(_set_actions)


class Stateless(Presence):
    """Whether all disks of the VM that the guest can write to are transient."""

    def read(self, node: Any) -> Any:
        return is_stateless(node)

    def write(self, node: Any, value: Any) -> None:
        for disk in written_disks(node):
            super().write(disk, value)


class LifecycleActions(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#events-configuration."""

    stateless = Stateless(
        "transient",
        "Discard everything that the guest has written to its disks when the VM stops, so that it always starts in the "
        "same state. Such a VM has no snapshots, and is restarted when it is migrated.",
    )

    on_poweroff = Text(
        "on_poweroff",
        "Action when the guest powers off. V(destroy) stops the VM and is the default of a new VM." + _IMMEDIATE,
        choices=_ACTIONS[:4],
        live=_LIVE,
    )
    on_reboot = Text(
        "on_reboot",
        "Action when the guest reboots. Defaults to V(restart). V(destroy) stops the VM, which is useful for "
        "installations." + _IMMEDIATE,
        choices=_ACTIONS[:4],
        live=_LIVE,
    )
    on_crash = Text(
        "on_crash",
        "Action when the guest crashes. Defaults to V(destroy). V(preserve) keeps the VM for analysis. "
        "V(coredump-destroy) and V(coredump-restart) first write its memory to a file on the host." + _IMMEDIATE,
        choices=_ACTIONS,
        live=_LIVE,
    )
    on_lockfailure = Text(
        "on_lockfailure",
        "Action when the VM loses the locks of its disks. With V(default), the lock manager decides.",
        choices=("default", "poweroff", "restart", "pause", "ignore"),
        default_word="default",
    )

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if (values.get("on_poweroff"), values.get("on_reboot")) == ("restart", "destroy"):
            raise ValidationError("on_poweroff=restart is not supported with on_reboot=destroy; change one of them.")
        super().check(values)
