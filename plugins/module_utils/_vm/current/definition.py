# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that libvirt stores on a host for a VM, to keep it in the trash."""

from __future__ import annotations

import base64
import zlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.metadata import edit_metadata, read_metadata
from ..._storage.contents.trash import Deletion, pool_directories, read_part, why_no_trash
from ..._storage.gate.trash_changes import write_definition, write_record
from ..._storage.usage.identity import path_of
from ..._xml.xml import parse_xml, to_xml
from . import journal
from .snapshots import Snapshot
from .state_files import read_state_files


@dataclass(frozen=True)
class Definition:
    """The configuration of a VM, its snapshots, and its firmware variables and TPM state by path."""

    config: Any
    snapshots: Sequence[Snapshot]
    autostart: bool
    files: Mapping[str, bytes]

    def to_json(self) -> dict[str, Any]:
        """Return the content of definition.json."""
        return {
            "xml": to_xml(self.config),
            "snapshots": [{"xml": to_xml(item.xml), "current": item.is_current} for item in self.snapshots],
            "autostart": self.autostart,
            "files": {path: base64.b64encode(zlib.compress(data)).decode() for path, data in self.files.items()},
        }

    @classmethod
    def from_json(cls, content: Mapping[str, Any]) -> Definition:
        """Return the definition in definition.json."""
        snapshots = [(parse_xml(item["xml"]), item["current"]) for item in content["snapshots"]]
        return cls(
            parse_xml(content["xml"]),
            [Snapshot(xml.findtext("name"), xml, is_current) for xml, is_current in snapshots],
            content["autostart"],
            {path: zlib.decompress(base64.b64decode(data)) for path, data in content["files"].items()},
        )


def trash_definition(
    host: Hypervisor, deletion: Deletion, config: Any, snapshots: Sequence[Snapshot], autostart: bool
) -> None:
    """Store the definition of a stopped VM in the trash, unless no pool has one."""
    pool = next((pool for pool in _pools(host, deletion, config) if not why_no_trash(host, pool)), None)
    if pool is not None:
        edit_metadata(config, {"journal": journal.with_volumes(read_metadata(config), journal.DELETE, ())})
        definition = Definition(config, snapshots, autostart, read_state_files(config))
        write_definition(write_record(host, deletion, pool, {}), definition.to_json())


def _pools(host: Hypervisor, deletion: Deletion, config: Any) -> list[str]:
    """Return the pools of files, first those with disks of the VM, then the default one."""
    directories = pool_directories(host)
    own = {path_of(host, disk).rpartition("/")[0] for disk in config.iterfind("devices/disk[@device='disk']")}

    def rank(pool: str) -> tuple[bool, ...]:
        if directories[pool] not in own:
            return True, pool != "default"
        return False, not read_part(deletion.id, pool, directories[pool]).record

    return sorted(directories, key=rank)
