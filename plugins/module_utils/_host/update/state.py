# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an update leaves on a host: its record, the reasons for a reboot, and processes of an old QEMU."""

from __future__ import annotations

import json
import os
import re
import time
from collections.abc import Collection, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from ..._core.plan import Change
from ..._system.files import changed_file, deleted_files, read_text
from ..._system.machine import is_container

# It exists from the first change of a package until the host is verified.
RECORD = "/var/lib/kvmops-datacenter/upgrade.json"
# It names another host during its reboot. If that host does not answer, the next run knows why.
PEER = "/var/lib/kvmops-datacenter/upgrade-peer.json"
# One reason for a reboot in each line. The boot removes the file.
REBOOT = "/run/kvmops-reboot-required"
VERSION = 1
_BOOT, _VMS = Path("/boot"), Path("/run/libvirt/qemu")
# Their running code stays until a reboot, or their restart takes the host out of its cluster.
_NEEDS_REBOOT = re.compile(
    r"linux-image-.*|kernel(-rt)?(-core)?|linux-firmware|.*-microcode|microcode_ctl|libc6|glibc|systemd|"
    r"dbus(-broker|-daemon)?|corosync|pacemaker|sbd"
)


def read_record(path: str) -> dict[str, Any]:
    """Return the content of a record, or {} if there is none. Raise KvmError if this release cannot read it."""
    text = read_text(path)
    with suppress(ValueError):
        record = json.loads(text) if text else None
        if not text or (isinstance(record, dict) and record.get("version") == VERSION):
            return record or {}
    raise KvmError(f"{path} is damaged or from a later release; use that release, or delete the file.")


def write_record(path: str, values: Mapping[str, Any]) -> list[Change]:
    """Return the change of a record. Without values, it is deleted."""
    text = json.dumps({**values, "version": VERSION}, sort_keys=True) + "\n"
    return list(changed_file(path, text)) if values else deleted_files(path)


def needing_reboot(packages: Collection[str]) -> list[str]:
    """Return the packages whose update takes effect with a reboot."""
    return [name for name in packages if _NEEDS_REBOOT.fullmatch(name)]


def reboot_reasons() -> list[str]:
    """Return why the host needs a reboot. An older kernel that the administrator has chosen to boot is no reason."""
    booted = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    kernels = () if is_container() else _BOOT.glob("vmlinuz-*")
    reasons = [file.name for file in kernels if file.lstat().st_ctime > booted]
    if os.path.exists("/run/reboot-required"):
        reasons += read_text("/run/reboot-required.pkgs").split() or ["/run/reboot-required"]
    return sorted({*reasons, *read_text(REBOOT).splitlines()})


def running_vms() -> dict[str, bool]:
    """Return for each VM with a process whether its program was replaced. libvirt need not run."""
    found = {}
    for status in sorted(_VMS.glob("*.xml")):
        with suppress(FileNotFoundError, ProcessLookupError):
            program = os.readlink(f"/proc/{status.with_suffix('.pid').read_text().strip()}/exe")
            found[status.stem] = program.endswith(" (deleted)")
    return found
