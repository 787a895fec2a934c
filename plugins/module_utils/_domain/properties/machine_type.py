# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Domain type, architecture, machine type, and emulator of a VM."""

from __future__ import annotations

import re
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.field_types import PatternText, Text
from .fields import AbsolutePath, PropertyGroup, vm_label

# Distributions append their own versions to these names, such as -rhel9.2.0 or -noble-v2.
_VERSIONED = re.compile(r"(pc-q35|pc|virt|pseries|s390-ccw-virtio)-.+|(.+)-\d+(?:\.\d+)+")
# Other names for the latest version of a machine type. Source: `virsh capabilities`.
_ALIASES = {"ubuntu": "pc", "ubuntu-q35": "q35"}


def family_of(machine: str) -> str:
    """Return a machine type without its version: "q35" for "pc-q35-7.2", "pc" for "pc-i440fx-rhel7.6.0"."""
    match = _VERSIONED.fullmatch(machine)
    return (match[1] or match[2]).removeprefix("pc-") if match else _ALIASES.get(machine, machine)


class MachineType(PatternText):
    """Machine type. A name without a version, such as q35, matches all its versions."""

    def matches(self, current: Any, desired: Any) -> bool:
        return current == desired or (current is not None and family_of(current) == _ALIASES.get(desired, desired))

    def write(self, node: Any, value: Any) -> None:
        """Change the version. Raise ValidationError for a different machine type."""
        current = self.read(node)
        if current is not None and (value is None or family_of(current) != family_of(value)):
            raise ValidationError(
                f"{vm_label(node)}: the machine type cannot be changed from {current} to {value}, because all devices "
                "of the guest would get other addresses; create a new VM."
            )
        super().write(node, value)


class Architecture(PatternText):
    """CPU architecture. It cannot be changed."""

    def write(self, node: Any, value: Any) -> None:
        current = self.read(node)
        if current is not None:
            raise ValidationError(
                f"{vm_label(node)}: the architecture cannot be changed from {current} to {value}; create a new VM."
            )
        super().write(node, value)


class Emulator(AbsolutePath):
    """Path of the emulator. It can be changed but not removed."""

    def normalize(self, value: Any) -> Any:
        if not value:
            raise ValidationError("emulator must not be empty; remove the option to keep the current emulator.")
        return super().normalize(value)


class Machine(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#operating-system-booting."""

    domain_type = Text("./@type", choices=("kvm", "qemu"))
    arch = Architecture(
        "os/type/@arch",
        "CPU architecture, such as V(x86_64) or V(aarch64). Defaults to the architecture of the host.\n"
        "It cannot be changed after the VM is created.",
        r"[a-z0-9_]+",
        "x86_64",
    )
    machine = MachineType(
        "os/type/@machine",
        "Machine type, such as V(q35), V(pc), or V(virt), optionally with a version, such as V(pc-q35-7.2). Defaults "
        "to V(q35) if the host supports it.\n"
        "The version can be changed. The machine type itself cannot be changed after the VM is created. An existing VM "
        "keeps its version if the option does not include one.",
        r"[A-Za-z0-9._-]+",
        "q35",
    )
    emulator = Emulator(
        "devices/emulator",
        "Path of the emulator binary on the host. If not set, libvirt selects it.",
        "/usr/bin/qemu-system-x86_64",
    )
