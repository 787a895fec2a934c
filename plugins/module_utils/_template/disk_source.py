# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disks of this host as source of templates: options, and facts for the plan. `capture` reads the disks."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from typing import Any, Union

from .._core.errors import ValidationError
from .._core.hypervisor import Hypervisor
from .._storage.image.image_info import ImageInfo, PreparedImage
from .._storage.image.image_ref import ImageRef


@dataclass(frozen=True)
class DiskSourceSpec:
    """Source of a template: a VM (`pool` is None) or a volume. If `seal` is set, the copy is sealed."""

    name: str
    pool: str | None = None
    seal: bool = False
    # Format of the volume, if set.
    format: str | None = None

    @property
    def source_type(self) -> str:
        """Return the option that names the source."""
        return "volume" if self.pool else "vm"

    @property
    def location(self) -> str:
        """Return the source as in the descriptor of the template."""
        return f"{self.pool}/{self.name}" if self.pool else self.name

    @property
    def label(self) -> str:
        """Return the name of the source for messages."""
        return f"The volume '{self.location}'" if self.pool else f"The disk of VM '{self.name}'"

    @property
    def display_name(self) -> str:
        """Return the name of the source for plans."""
        name = f"volume {self.location}" if self.pool else f"VM {self.name}"
        return f"{name}, sealed," if self.seal else name

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> DiskSourceSpec | None:
        """Return the source that is set in the options, or None. Raise ValidationError if the options are invalid."""
        volume, vm, seal = params.get("volume"), params.get("vm"), params.get("seal")
        source_types = [
            source_type for source_type in ("src", "path", "url", "volume", "vm", "iso") if params.get(source_type)
        ]
        if len(source_types) > 1 and (volume or vm or params.get("iso")):
            raise ValidationError(f"{' and '.join(source_types)} are mutually exclusive; set exactly one source.")
        if (volume or vm) and params.get("checksum"):
            raise ValidationError(f"checksum is not supported with {source_types[0]}; use it with src, path or url.")
        if vm:
            return cls(vm, seal=seal is not False)
        if volume:
            return cls(volume["name"], volume["pool"], bool(seal), volume.get("format"))
        if seal:
            raise ValidationError("seal requires vm or volume; set one of them, or remove seal.")
        return None


@dataclass(frozen=True)
class DiskSource:
    """Facts about a disk of this host. `path` and `format` are those of the top image of the backing chain.

    It has the interface of `ImageInfo`. `digests` is empty because the disk is not read yet.
    """

    origin: ImageRef
    spec: DiskSourceSpec
    path: str = ""
    format: str = ""
    capacity: int = 0
    required_space: int = 0
    digests: Mapping[str, str] = field(default_factory=dict)

    @property
    def source_record(self) -> Mapping[str, str]:
        """Return what the template records of its source, as far as known before the disk is read."""
        return self.digests

    def prepare(
        self, host: Hypervisor, workdir: str, _free: int, timeout: int
    ) -> AbstractContextManager[PreparedImage]:
        """Yield the image. The file that has inspected the source also reads it."""
        raise NotImplementedError


AnySource = Union[ImageInfo, DiskSource]
