# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of VMs that were migrated to another host, so that they are not created again on this one.

Each record is a file with the name of the other host. A VM of this host with the same name makes it obsolete.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change

_IGNORED = "ignored records of migrated VMs"
_FOLDER = Path("/var/lib/kvmops-datacenter/migrated")


def _file(vm: str) -> Path:
    return _FOLDER / quote(vm, safe="")


def record_migrated(host: Hypervisor, vm: str, destination: str) -> None:
    """Record that a VM has left this host. Remote hypervisors and missing permissions are ignored."""
    if host.is_local:
        with suppress(OSError):
            _FOLDER.mkdir(parents=True, exist_ok=True)
            _file(vm).write_text(destination, encoding="utf-8")


def ignore_records(host: Hypervisor, vms: Iterable[str]) -> None:
    """Ignore the records of VMs that exist on no host any more."""
    host.cached(_IGNORED, set).update(vms)


def migrated_to(host: Hypervisor, vm: str) -> str:
    """Return the host that a missing VM was migrated to, or ""."""
    if host.is_local and vm not in host.cached(_IGNORED, set):
        with suppress(OSError):
            return _file(vm).read_text(encoding="utf-8")
    return ""


@dataclass(frozen=True)
class ForgetMigrated(Change):
    """Remove the record of a migrated VM, so that it can be created again on this host."""

    vm: str
    destination: str

    @property
    def summary(self) -> str:
        return f"forget that the VM was migrated to {self.destination}, where it is not changed"

    @property
    def difference(self) -> tuple[str, str, None]:
        return "migrated to", self.destination, None

    def apply(self, host: Hypervisor) -> None:
        forget_migrated(host, self.vm)


def forget_migrated(host: Hypervisor, vm: str) -> None:
    """Remove the record of a migrated VM if it exists."""
    if host.is_local:
        with suppress(OSError):
            os.unlink(_file(vm))
