# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of all that a self-test creates on a host, and its removal.

A timer removes it if the run is killed. It runs this file as a program.
"""

from __future__ import annotations

import re
import secrets
import shutil
import sys
import uuid
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, Run, connect, libvirt_errors
from ..._failover.records import keep_records, with_store
from ..._libvirt.backup_runs import marker_of
from ..._storage.contents.state import all_volumes, try_refresh
from ..._storage.contents.volume_names import name_of
from ..._storage.gate.gate import ImageInUse, delete_volumes, undefine_domain
from ..._system.files import deleted_files
from ..._system.programs import PYTHON, program_file
from ..._vm.backup.target_mount import forget_mount
from ..._vm.current.migrated import forget_migrated

DIRECTORY = "/var/lib/kvmops-datacenter/selftest"
BACKUPS = f"{DIRECTORY}/backups"
NAME = re.compile(r"kvmops-selftest-[0-9a-f]{16}")
# The names that the modules give to the disk of such a VM, and to the files of its snapshot.
_VOLUME = re.compile(rf"({NAME.pattern})(-(root|vda|memory|state)(-\d+)?)?(\.\w+)*")
_UNIT = "kvmops-selftest"
_LOGS = Path("/var/log/libvirt/qemu")


def new_name() -> str:
    """Return the name for a VM. The names of its volumes begin with it."""
    return f"kvmops-selftest-{secrets.token_hex(8)}"


def uuid_of(name: str) -> str:
    """Return the UUID that marks a VM as one of the self-test. A clone or a renamed VM does not match."""
    return str(uuid.uuid5(uuid.NAMESPACE_URL, f"urn:kvmops:datacenter:{name}"))


def start_timer(host: Hypervisor, pools: Sequence[str], minutes: int) -> None:
    """Have this host clean up by itself later. A timer of an earlier call is replaced."""
    program = f"{DIRECTORY}/cleanup.zip"
    for change in program_file(program, sys.modules[__name__]):
        change.apply(host)
    stop_timer(host)
    options = [f"--unit={_UNIT}", f"--on-active={minutes}min", "--collect", "--description=Clean up after selftest"]
    host.run(["systemd-run", *options, *PYTHON.split(), program, host.uri, *pools])


def stop_timer(host: Hypervisor) -> None:
    """Remove the timer, if there is one."""
    host.run_unchecked(["systemctl", "stop", f"{_UNIT}.timer"])


def clean_up(host: Hypervisor, pools: Sequence[str]) -> list[str]:
    """Remove the VMs of all self-tests from this host, their volumes from these pools, and their files.

    Return why volumes of these VMs were kept.
    """
    with libvirt_errors("remove the VMs of the self-test"):
        domains = [it for it in host.connection.listAllDomains() if NAME.fullmatch(it.name())]
        own = {it.name(): it for it in domains if it.UUIDString() == uuid_of(it.name())}
        for domain in own.values():
            _remove_vm(host, domain)
        keep_records(host, ())
        active = [pool for pool in map(host.pool, pools) if pool is not None and pool.isActive()]
        kept = [reason for pool in active for reason in _remove_volumes(host, pool, own)]
    for log in _LOGS.glob("kvmops-selftest-*.log"):
        if NAME.fullmatch(log.stem) and host.domain(log.stem) is None:
            _remove_files(host, log)
    forget_mount(host, BACKUPS)
    with suppress(FileNotFoundError):
        shutil.rmtree(DIRECTORY)
    return kept


def _remove_vm(host: Hypervisor, domain: Any) -> None:
    """This does not depend on the journal of the VM, which can have any interrupted operation."""
    identity, is_persistent = domain.UUIDString(), domain.isPersistent()
    if domain.isActive():
        domain.destroy()
    if is_persistent:
        undefine_domain(host, domain)
    with_store(host, lambda store: store.forget(identity))


def _remove_volumes(host: Hypervisor, pool: Any, removed: Collection[str]) -> Iterator[str]:
    """Delete the volumes of VMs that were just `removed`, and yield why some were kept.

    Any other volume with such a name is only deleted if the gate knows that no VM of any host needs it.
    """
    try_refresh(pool)
    found = filter(None, (_VOLUME.fullmatch(name_of(volume)) for volume in all_volumes(pool)))
    # An overlay is deleted before the disk that it needs.
    for match in sorted(found, key=lambda it: (".snap" in it[0], it[0]), reverse=True):
        name, vm = match.group(0, 1)
        reason = _delete(host, f"{pool.name()}/{name}", vm in removed)
        if reason and vm in removed:
            yield reason


def _delete(host: Hypervisor, volume: str, is_own: bool) -> str:
    """Delete a volume, or return why the gate has refused that."""
    try:
        delete_volumes(host, [volume], assume_unused=is_own)
    except ImageInUse as error:
        return str(error)
    return ""


def _remove_files(host: Hypervisor, log: Path) -> None:
    """Remove what remains of the VM with this log, also on a host that it has left."""
    forget_migrated(host, log.stem)
    for change in deleted_files(str(marker_of(uuid_of(log.stem))), str(log)):
        change.apply(host)


def main(arguments: Sequence[str], run: Run) -> int:
    """Clean up. The arguments are the URI and the pools."""
    try:
        with connect(arguments[0], run) as host:
            problems = clean_up(host, arguments[1:])
    except (KvmError, OSError) as error:
        problems = [str(error)]
    sys.stderr.writelines(f"{problem}\n" for problem in problems)
    return int(bool(problems))
