# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the records of VMs are (vm_record.py), and those of other hosts.

The resource agent writes the records of the VMs with high availability. Modules write all others, to the `Store`.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .._core.hypervisor import Hypervisor
from .record_store import read_store
from .vm_record import read_file

MEMBER_FILE = "/etc/kvmops-ha.json"
_RECORD = re.compile(r"[0-9a-f-]{36}\.json")


def read_membership(host: Hypervisor) -> dict[str, Any] | None:
    """Return the content of `MEMBER_FILE`, or None if the hypervisor is in no cluster, or on another machine."""
    if not (os.path.exists(MEMBER_FILE) and host.is_local) or "/session" in host.uri:
        return None
    return dict(json.loads(Path(MEMBER_FILE).read_bytes()))


def recorded_vms(host: Hypervisor) -> tuple[list[tuple[str, str]], list[str]]:
    """Return the VMs whose current definition is not on this host, with each XML of them and of their snapshots.

    The name of a VM includes its host, because this host may have an old definition with the same name. The second
    result has a message for each record that cannot be read.
    """
    member, store = read_membership(host), read_store(host)
    unread: list[str] = []
    records = [
        record
        for record in (read_records(member["directory"], unread) if member else ())
        if not (member and record["host"] == member["node"] and host.domain(record["name"]) is not None)
    ]
    if store:
        records += [record for record in read_records(store.directory, unread) if not store.is_own(host, record)]
    texts = ((record, [record["xml"], *(xml for xml, _is_current in record["snapshots"])]) for record in records)
    return [(label_of(record), text) for record, own in texts for text in own], unread


def label_of(record: dict[str, Any]) -> str:
    """Return the name of a record as a user of images."""
    return f"{record['name']} on {record['host']}"


def read_records(directory: str, unread: list[str]) -> Iterator[dict[str, Any]]:
    """Return the records in a directory, each with its `uuid`. `unread` gets a message for each unreadable one."""
    return filter(None, (_read(file, unread) for file in _record_files(directory, unread)))


def _read(file: Path, unread: list[str]) -> dict[str, Any] | None:
    try:
        record = read_file(file)
        if record.keys() >= {"name", "host", "xml", "snapshots"}:
            return {**record, "uuid": file.stem}
    except FileNotFoundError:
        return None
    except (OSError, ValueError):
        pass
    unread.append(_unreadable(file))
    return None


def _record_files(directory: str, unread: list[str]) -> list[Path]:
    try:
        return [Path(directory, name) for name in sorted(os.listdir(directory)) if _RECORD.fullmatch(name)]
    except OSError:
        unread.append(_unreadable(Path(directory)))
        return []


def _unreadable(path: Path) -> str:
    return f"a VM of the cluster may need it: {path} cannot be read; check the shared storage, and run as root."
