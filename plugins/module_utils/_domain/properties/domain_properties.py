# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All domain properties, without devices."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._xml.field_types import Text
from ..._xml.fields import PropertyChange
from ..devices.disk import written_disks
from ..live_methods import LIVE, LiveMethod, only_value
from .boot import Boot
from .clock import Clock
from .cpu import Cpu, cores_follow, fit_cores
from .features import Features
from .fields import PropertyGroup
from .lifecycle import LifecycleActions
from .machine_type import Machine
from .memory_backing import MemoryBacking
from .tuning import Tuning
from .vcpus_memory import VcpusAndMemory


def _set_metadata(metadata_type: int) -> LiveMethod:
    """Return the live method for a virDomainMetadataType."""
    return LiveMethod(
        lambda domain, _element, values: domain.setMetadata(metadata_type, only_value(values) or None, None, None, LIVE)
    )


class GeneralMetadata(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#general-metadata."""

    title = Text("title", "Short title of the VM. An empty string removes it.", live=_set_metadata(1))
    description = Text(
        "description", "Description of the VM in any format. An empty string removes it.", live=_set_metadata(0)
    )


class DomainProperties(
    LifecycleActions, Clock, Features, Boot, Tuning, MemoryBacking, Cpu, VcpusAndMemory, GeneralMetadata, Machine
):
    """All domain properties, without devices. The fields of the last base class come first."""

    @classmethod
    def edit(cls, node: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
        """Set the desired properties in the domain XML and return the changes.

        Raise ValidationError if they conflict with the rest of the domain.
        """
        if not written_disks(node):
            desired = {name: value for name, value in desired.items() if name != "stateless"}
        fits_cores = cores_follow(node, desired)
        edits = super().edit(node, desired)
        if edits and fits_cores:
            edits += fit_cores(node)
        if edits:
            cls.validate(node, desired)
        return edits
