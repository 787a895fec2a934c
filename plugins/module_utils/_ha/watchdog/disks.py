# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared disks of sbd. Only empty, unused disks are initialized."""

from __future__ import annotations

import errno
import mmap
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor, connect
from ..._core.plan import Change
from ..._core.units import MIB
from ..._system.commands import RunCommands
from .sbd import STOP_CLUSTER, read_slots
from .spec import WatchdogSpec

# sbd writes 511 sectors of up to 4 KiB.
_SIZE = 4 * MIB


@dataclass(frozen=True)
class _Initialize(RunCommands):
    disk: str

    def apply(self, host: Hypervisor) -> None:
        with _unused_disk(host, self.disk):
            super().apply(host)


def plan_disks(host: Hypervisor, spec: WatchdogSpec) -> Iterator[Change]:
    """Yield the changes that initialize empty disks. Raise ValidationError if a disk cannot be used."""
    if len({os.path.realpath(disk) for disk in spec.disks}) < len(spec.disks):
        raise ValidationError(f"sbd disks {', '.join(spec.disks)}: two paths are the same disk; list each disk once.")
    for disk in spec.disks:
        if not Path(disk).is_block_device():
            raise ValidationError(f"sbd disk {disk} is not a block device; attach the disk to all hosts first.")
        create = ["sbd", "-d", disk, "-1", str(spec.timeout), "-4", str(spec.msgwait), "create"]
        if not is_initialized(disk):
            with _unused_disk(host, disk):
                change = _Initialize(f"initialize {disk} for sbd", [create], disk)
            yield change
            continue
        slots = read_slots(host, disk)
        if slots and not set(slots) & {spec.node, *spec.nodes}:
            raise ValidationError(f"sbd disk {disk} belongs to the cluster of {', '.join(slots)}; use another disk.")
        header = dict(re.findall(r"Timeout \((\w+)\) *: (\d+)", host.run(["sbd", "-d", disk, "dump"])))
        if (int(header["watchdog"]), int(header["msgwait"])) != (spec.timeout, spec.msgwait):
            steps = STOP_CLUSTER.format(then=f"Run '{' '.join(create)}' on one host, and the play again")
            raise ValidationError(
                f"sbd disk {disk} has the timeouts watchdog {header['watchdog']} and msgwait {header['msgwait']}; set "
                f"these timeouts, or {steps}"
            )


def is_initialized(disk: str) -> bool:
    """Return True if a disk has the header of sbd."""
    return _read_start(disk).startswith(b"SBD_SBD_")


@contextmanager
def _unused_disk(host: Hypervisor, disk: str) -> Iterator[None]:
    """Run a block if a disk is empty, and neither the host nor one of its VMs uses it."""
    from ..._storage.gate.gate import unused

    # The disk is always shared. The role checks the VMs of each host first, and only zeros are overwritten.
    with connect(host.uri, host.run_unchecked) as hypervisor, unused(hypervisor, [disk], assume_unused=True):
        _require_empty(host, disk)
        yield


def _read_start(disk: str) -> bytes:
    """Return the start of a disk. The page cache is not used, because other hosts write to the disk."""
    with open(os.open(disk, os.O_RDONLY | os.O_DIRECT), "rb", buffering=0) as file, mmap.mmap(-1, _SIZE) as buffer:
        return buffer[: file.readinto(buffer)]


def _require_empty(host: Hypervisor, disk: str) -> None:
    try:
        os.close(os.open(disk, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        raise ValidationError(
            f"sbd disk {disk} is mounted, or part of another device; use an empty disk, or its multipath device."
        ) from error
    start = _read_start(disk)
    if len(start) < _SIZE:
        raise ValidationError(f"sbd disk {disk} is too small; use a disk of at least 4 MiB.")
    # Some signatures are at the end of a disk.
    signatures = host.run(["wipefs", "--no-act", "--noheadings", "--output=TYPE", disk]).split()
    if signatures or start != bytes(_SIZE):
        raise ValidationError(
            f"sbd disk {disk} contains data ({', '.join(signatures) or 'unknown format'}); use an empty disk, or fill "
            "it with zeros if no host needs the data."
        )
