# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of templates.

An interruption is possible at any time; `shared_import` describes how the next run continues.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .._core.errors import ValidationError
from .._core.hypervisor import Hypervisor
from .._core.plan import Change
from .._core.units import MIB
from .._storage.contents.state import pool_free, refresh
from .._storage.contents.trash import TEMPLATE, Deletion
from .._storage.gate.gate import trash_volumes
from .._storage.gate.trash_changes import make_room
from .._storage.image.image_info import PreparedImage
from .._storage.templates.library import Template, descriptor_name, image_name
from .disk_source import AnySource
from .firmware import with_firmware
from .shared_import import import_template, write_descriptor
from .state import VolumeStamp


@dataclass(frozen=True)
class ImportTemplate(Change):
    """Import an image and its descriptor into a pool. `leftover` is the image of an incomplete import."""

    pool: str
    name: str
    version: str
    source: AnySource
    leftover: VolumeStamp | None = None
    os: str | None = None
    description: str | None = None
    defaults: Mapping[str, Any] = field(default_factory=dict)
    timeout: int = 1800
    workdir: str = "/var/tmp"
    # The earlier names of a template that has lost its image.
    former: tuple[str, ...] = ()

    @property
    def needs_file(self) -> bool:
        return self.source.origin.on_control_node

    @property
    def summary(self) -> str:
        return f"import {self.source.origin.display_name} as template {self.name}:{self.version} into pool {self.pool}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        """Return the new template as module options."""
        origin = self.source.origin
        options = {
            "pool": self.pool,
            origin.source_type: origin.display_name,
            "checksum": str(origin.checksum) if origin.checksum else None,
            "os": self.os,
            "description": self.description,
            "defaults": dict(self.defaults),
        }
        return f"template {self.name}:{self.version}", None, {key: value for key, value in options.items() if value}

    def apply(self, host: Hypervisor) -> None:
        """Prepare the image, write it to the pool, verify it, and write the descriptor last."""
        with self.source.prepare(host, self.workdir, self._free(host), self.timeout) as image:
            self._check_space(host, image)
            make_room(host, self.pool, image.size)
            # The descriptor does not contain the path of the image.
            import_template(host, self._template(image, ""), image, self.leftover)

    def expected(self, path: str) -> Template:
        """Return the template as far as known before the image is read, without size and digest."""
        return self._template(PreparedImage(path, 0, self.source.capacity, "", self.source.source_record), path)

    def _free(self, host: Hypervisor) -> int:
        return pool_free(host, self.pool) + (self.leftover.allocation if self.leftover else 0)

    def _check_space(self, host: Hypervisor, image: PreparedImage) -> None:
        free = self._free(host)
        if image.size > free:
            raise ValidationError(no_space(self.pool, free, image.size))

    def _template(self, image: PreparedImage, path: str) -> Template:
        return Template(
            name=self.name,
            version=self.version,
            pool=self.pool,
            path=path,
            capacity=image.capacity,
            size=image.size,
            sha256=image.sha256,
            os=self.os,
            description=self.description,
            defaults=with_firmware(self.defaults, image.source),
            source=image.source,
            former=self.former,
        )


def no_space(pool: str, free: int, required_space: int) -> str:
    """Return the message for a pool without enough space. Sizes in bytes."""
    return (
        f"Pool '{pool}' has {free // MIB} MiB free, but {-(-required_space // MIB)} MiB are required; free space, or "
        "use another pool."
    )


@dataclass(frozen=True)
class DescribeTemplate(Change):
    """Change the descriptor of a template. The image is not changed."""

    before: Template
    after: Template

    @property
    def summary(self) -> str:
        before, after = self._changed()
        return "set " + ", ".join(f"{key} {before[key]!r} -> {after[key]!r}" for key in after)

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (f"template {self.after.label}", *self._changed())

    def _changed(self) -> tuple[dict[str, Any], dict[str, Any]]:
        """Return the options that differ, before and after."""
        descriptions = [_described(template) for template in (self.before, self.after)]
        keys = [key for key in descriptions[0] if descriptions[0][key] != descriptions[1][key]]
        return {key: descriptions[0][key] for key in keys}, {key: descriptions[1][key] for key in keys}

    def apply(self, host: Hypervisor) -> None:
        write_descriptor(host, self.after)


def _described(template: Template) -> dict[str, Any]:
    return {
        "name": template.name,
        "os": template.os or "",
        "description": template.description or "",
        "defaults": dict(template.defaults),
    }


@dataclass(frozen=True)
class RemoveTemplate(Change):
    """Delete a template, or the remains of an incomplete import."""

    pool: str
    name: str
    version: str
    assume_unused: bool = False
    # The name in the volumes of a renamed template.
    stem: str = ""

    @property
    def summary(self) -> str:
        return f"delete template {self.name}:{self.version} from pool {self.pool}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return f"template {self.name}:{self.version}", "present", None

    @property
    def trash(self) -> str:
        return self.pool

    def apply(self, host: Hypervisor) -> None:
        """Delete the descriptor first, so that no VM is created from an image that is being deleted."""
        names = [part(self.stem or self.name, self.version) for part in (descriptor_name, image_name)]
        deletion = Deletion(TEMPLATE, f"{self.name}:{self.version}", "the template was deleted")
        trash_volumes(host, [f"{self.pool}/{name}" for name in names], deletion, self.assume_unused)
        refresh(host.require_active_pool(self.pool))
        host.invalidate("templates")
