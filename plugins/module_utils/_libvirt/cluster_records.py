# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The definitions of VMs for high availability. The resource agent stores a record of each VM on shared storage."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path
from typing import Any

from .._core.hypervisor import Hypervisor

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
    member = read_membership(host)
    unread: list[str] = []
    if member is None:
        return [], unread
    files = _record_files(member["directory"], unread)
    return [definition for file in files for definition in _definitions(host, member["node"], file, unread)], unread


def _definitions(host: Hypervisor, node: str, file: Path, unread: list[str]) -> list[tuple[str, str]]:
    try:
        record = json.loads(file.read_bytes())
        if record["host"] == node and host.domain(record["name"]) is not None:
            return []
        texts = [record["xml"], *(xml for xml, _is_current in record["snapshots"])]
        return [(f"{record['name']} on {record['host']}", text) for text in texts]
    except FileNotFoundError:
        return []
    except (OSError, ValueError, KeyError):
        unread.append(_unreadable(file))
        return []


def _record_files(directory: str, unread: list[str]) -> list[Path]:
    try:
        return [Path(directory, name) for name in os.listdir(directory) if _RECORD.fullmatch(name)]
    except OSError:
        unread.append(_unreadable(Path(directory)))
        return []


def _unreadable(path: Path) -> str:
    return f"a VM of the cluster may need it: {path} cannot be read; check the shared storage, and run as root."
