# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preallocation modes of new volumes, and the formats that support them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from .._core.errors import ValidationError

# Formats by mode. libvirt supports mode full for raw volumes only.
PREALLOCATIONS: Mapping[str, Sequence[str]] = {
    "none": ("qcow2", "raw"),
    "metadata": ("qcow2",),
    "falloc": ("qcow2", "raw"),
    "full": ("raw",),
}

# Modes that allocate the whole capacity.
ALLOCATES_ALL = ("falloc", "full")


def check_preallocation(label: str, mode: str, format_name: str, encrypted: bool) -> None:
    """Raise ValidationError if libvirt does not support a preallocation mode for the format of a volume.

    Encrypted raw volumes support only mode none: QEMU creates them without preallocation, and libvirt would overwrite
    the LUKS header with zeros.
    """
    supported_modes = [name for name, formats in PREALLOCATIONS.items() if format_name in formats]
    if encrypted and format_name == "raw":
        supported_modes = ["none"]
    if mode not in supported_modes:
        name = f"{'encrypted ' if encrypted else ''}{format_name}"
        raise ValidationError(
            f"{label} is {name}, which does not support preallocation '{mode}'; use {', '.join(supported_modes)}, or "
            "another format."
        )
