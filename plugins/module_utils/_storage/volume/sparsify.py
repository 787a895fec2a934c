# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sparsify a volume: replace it by an identical copy that does not store zeros."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.units import MIB, format_size
from ..blocks.measuring import Measure, qemu_img
from ..contents.state import read_volume, refresh, volume_state
from ..contents.volume_names import listed_names
from ..gate.gate import delete_volumes, unused
from ..gate.new_volumes import convert_into, create_volume
from ..gate.trash_changes import make_room
from ..usage.users import volume_in_use_by
from .changes import require_volume, volume_xml

_PLACEHOLDER_BYTES = 512


def new_copy_name(name: str) -> str:
    """Return a unique name for the sparse copy of a volume.

    Several hosts may sparsify volumes of a shared pool at the same time, so the name differs for each copy.
    """
    return f"{name}.sparse-{os.urandom(4).hex()}.incomplete"


def incomplete_copies(host: Hypervisor, pool: str, name: str) -> list[str]:
    """Return the names of incomplete sparse copies, from interrupted runs or other hosts.

    Volumes in use are not included, regardless of their name.
    """
    active = host.require_active_pool(pool)
    pattern = re.compile(re.escape(name) + r"\.sparse-[0-9a-f]{8}\.(incomplete|unfinished)")
    matches = sorted(found for found in listed_names(host, active) if pattern.fullmatch(found))
    states = [state for state in (read_volume(host, pool, found) for found in matches) if state is not None]
    return [state.name for state in states if not volume_in_use_by(host, state.path)]


@dataclass(frozen=True)
class SparsifyVolume(Change):
    """Replace an unused volume by a copy without stored zeros."""

    pool: str
    name: str
    format: str
    measure: Measure
    assume_unused: bool = False

    @property
    def summary(self) -> str:
        before, after = self._sizes()
        return f"sparsify volume {self.name} of pool {self.pool} ({before} -> about {after})"

    def _sizes(self) -> tuple[str, str]:
        return _format_mib(self.measure.allocation), _format_mib(self.measure.needed)

    @property
    def difference(self) -> tuple[str, Any, Any]:
        before, after = self._sizes()
        return f"volume {self.pool}/{self.name} allocation", before, f"about {after}"

    def apply(self, host: Hypervisor) -> None:
        """Copy the volume (qemu-img convert), compare both (qemu-img compare), and replace it (rename(2)).

        The copy is created as a libvirt volume first, so that its name identifies it after an interruption.
        """
        pool = host.require_active_pool(self.pool)
        state = volume_state(self.pool, require_volume(host, self.pool, self.name))
        if state is None:
            raise KvmError(
                f"Volume '{self.pool}/{self.name}' was deleted by another process during this run; run the play again."
            )
        make_room(host, self.pool, self.measure.needed)
        name = new_copy_name(self.name)
        placeholder = volume_xml(name, _PLACEHOLDER_BYTES, "raw", allocation=0, mode="0600")
        copy = create_volume(host, self.pool, placeholder).path()
        try:
            self._replace(host, state.path, copy, self.format)
        finally:
            if os.path.lexists(copy):
                delete_volumes(host, [f"{self.pool}/{name}"])
            refresh(pool)

    def _replace(self, host: Hypervisor, path: str, copy: str, image_format: str) -> None:
        before = os.stat(path)
        options = [part for option in _options(host, path, image_format) for part in ("-o", option)]
        convert_into(host, copy, image_format, path, image_format, options)
        host.run(["qemu-img", "compare", "-f", image_format, "-F", image_format, path, copy])
        _copy_attributes(path, copy)
        with unused(host, [path], assume_unused=self.assume_unused):
            if _fingerprint(os.stat(path)) != _fingerprint(before):
                raise KvmError(
                    f"Volume '{self.pool}/{self.name}' was changed by another process during this run, so it was not "
                    "replaced; run the play again when the volume is not in use."
                )
            os.replace(copy, path)


def _format_mib(size: int) -> str:
    return format_size(-(-size // MIB) * MIB)


def _fingerprint(status: os.stat_result) -> tuple[int, ...]:
    return status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


def _options(host: Hypervisor, path: str, image_format: str) -> list[str]:
    """Return the image properties to preserve, as options for qemu-img."""
    if image_format == "raw":
        return []
    info: Mapping[str, Any] = qemu_img(host, "info", image_format, path)
    details = info["format-specific"]["data"]
    options = [f"cluster_size={info['cluster-size']}", f"compat={details['compat']}"]
    options += [f"refcount_bits={details['refcount-bits']}"] if "refcount-bits" in details else []
    flags = {"lazy-refcounts": "lazy_refcounts", "extended-l2": "extended_l2"}
    return options + [f"{option}=on" for name, option in flags.items() if details.get(name)]


def _copy_attributes(path: str, copy: str) -> None:
    """Copy owner, mode, and labels of an image to its copy, and write the copy to disk."""
    status = os.stat(path)
    os.chown(copy, status.st_uid, status.st_gid)
    shutil.copystat(path, copy)
    with open(copy, "rb") as file:
        os.fsync(file.fileno())
