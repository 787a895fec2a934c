# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A shared pool with the records of VMs."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.integration.support.cleaning import remove_all
from tests.integration.support.lab import RECORDS, Lab

_HOST_FILES = (
    "/etc/libvirt/hooks/qemu.d/kvmops-records",
    "/var/lib/kvmops-datacenter/records.json",
    "/var/lib/kvmops-datacenter/recorded.json",
)


def forget_store(lab: Lab, host: str) -> None:
    """Delete what a host knows about the records, as a new installation does."""
    lab.exec(host, "rm", "-f", *_HOST_FILES)


@contextmanager
def cleaned(lab: Lab, prefix: str, *folders: str) -> Iterator[None]:
    """Remove the objects of a test, its folders, and the settings for records before and after the block."""

    def clean() -> None:
        for host in lab.hosts:
            forget_store(lab, host)
            remove_all(lab.libvirt(host), prefix)
        for host in lab.hosts:
            lab.exec(host, "sh", "-c", f"rm -rf {' '.join(folders)} /var/lib/kvmops-datacenter/migrated/{prefix}*")

    clean()
    yield
    clean()


def records(lab: Lab, folder: str, host: str = "h1") -> dict[str, dict[str, Any]]:
    """Return the records in the directory of a pool by the name of the VM, each with the `inode` of its file."""
    script = f'for file in {folder}/{RECORDS}/*.json; do stat -c %i "$file" && cat "$file" && echo; done'
    lines = lab.exec(host, "sh", "-c", script, check=False).splitlines()
    found = ({**json.loads(text), "inode": inode} for inode, text in zip(lines[::2], lines[1::2]))
    return {record["name"]: record for record in found}
