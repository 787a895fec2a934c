# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What SELinux of the RHEL family must allow for VMs and disk locks on network file systems."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.plan import Change
from ..._storage.usage.image_names import mount_of, read_mounts
from ..._system.commands import RunCommands, activated
from ..._system.distributions import Family
from ..._system.files import changed_file, read_text
from .pools import storage_of

BOOLEANS = "/sys/fs/selinux/booleans"
STATE = "/var/lib/kvmops-datacenter/selinux"
# virtlockd runs as virtlogd_t. No boolean lets it create and lock files there.
_LOCK_POLICY = """(allow virtlogd_t {0} (filesystem (getattr)))
(allow virtlogd_t {0} (dir (add_name getattr open read remove_name search write)))
(allow virtlogd_t {0} (file (create getattr lock open read unlink write)))
"""
_LOCK_LABEL = '(filecon "{0}(/.*)?" any (system_u object_r virt_var_lockd_t ((s0) (s0))))\n'
# A rule of the administrator for the pool has precedence over all modules, but not over a newer rule.
_RELABEL = (
    'mkdir -p "$1"; restorecon -R "$1"; stat --format=%C "$1" | grep -q virt_var_lockd_t || '
    '{ semanage fcontext --add --type virt_var_lockd_t "$2(/.*)?"; restorecon -R "$1"; }'
)
# Only this process loses the mount, and no helper of the file system tells a server about it.
_BELOW_MOUNT = 'umount --lazy --internal-only --no-mtab "$1"; mkdir -p "$2"; restorecon "$2"'


@dataclass(frozen=True)
class _FileSystem:
    """The SELinux type of all files of a file system, and the boolean with which QEMU may use them."""

    file_type: str
    boolean: str


_NFS, _FUSE = _FileSystem("nfs_t", "virt_use_nfs"), _FileSystem("fusefs_t", "virt_use_fusefs")
# By the type of a mount without its subtype, or by the format of a pool.
_FILE_SYSTEMS = {
    "nfs": _NFS,
    "nfs4": _NFS,
    "fuse": _FUSE,
    "glusterfs": _FUSE,
    "cifs": _FileSystem("cifs_t", "virt_use_samba"),
}


def plan_selinux(family: Family, pools: Sequence[Mapping[str, Any]], lock_directory: str | None) -> Iterator[Change]:
    """Yield the changes of booleans, and the policy module for disk locks. Nothing is ever taken back."""
    if family.package_manager != "dnf" or not os.path.isdir(BOOLEANS):
        return
    for boolean in sorted({found.boolean for found in map(_of_pool, pools) if found}):
        # The kernel does not tell whether a value survives a reboot, so a file records that.
        record = changed_file(f"{STATE}/{boolean}", "on\n")
        command = RunCommands(f"turn on the SELinux boolean {boolean}", [["setsebool", "-P", boolean, "on"]])
        yield from activated(boolean, record, command, always=not read_text(f"{BOOLEANS}/{boolean}").startswith("1"))
    found = _of_directory(lock_directory)
    if found:
        module = f"kvmops_locks_{found.file_type}"
        path = f"{STATE}/{module}.cil"
        command = RunCommands(f"install the SELinux module {module}", [["semodule", "--install", path]])
        yield from activated(module, changed_file(path, _LOCK_POLICY.format(found.file_type)), command)
    if lock_directory:
        yield from _plan_lock_label(os.path.realpath(lock_directory), has_labels=not found)


def _plan_lock_label(directory: str, has_labels: bool) -> list[Change]:
    """Return the changes that label the directory for locks, and create it below its mount too.

    virtlockd may not create it there, and QEMU's daemon would fail whenever it starts while the storage is missing.
    """
    path, mounts = f"{STATE}/kvmops_lock_directory.cil", read_mounts()
    pattern = re.sub(rb"[^\w/-]", lambda found: b"\\x%02x" % found[0][0], os.fsencode(directory)).decode()
    commands = [["semodule", "--install", path]]
    if has_labels:
        commands.append(["sh", "-ec", _RELABEL, "sh", directory, pattern])
    mount = mount_of(directory, mounts)
    automatic = mount_of(directory, [each for each in mounts if each.type == "autofs"])
    if mount and mount.point != "/" and not automatic:
        commands.append(["unshare", "--mount", "sh", "-ec", _BELOW_MOUNT, "sh", mount.point, directory])
    label = RunCommands(f"give {directory} the SELinux type virt_var_lockd_t", commands)
    return activated("kvmops_lock_directory", changed_file(path, _LOCK_LABEL.format(pattern)), label)


def _of_pool(pool: Mapping[str, Any]) -> _FileSystem | None:
    storage = storage_of(pool)
    return _of_directory(pool.get("target")) if storage == "dir" else _FILE_SYSTEMS.get(storage)


def _of_directory(path: object) -> _FileSystem | None:
    mount = mount_of(os.path.realpath(str(path)), read_mounts()) if path else None
    return _FILE_SYSTEMS.get(mount.type.partition(".")[0]) if mount else None
