# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Storage servers on lab hosts, an iSCSI target and an NFS export, and libvirt secrets to access them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.integration.support.lab import Lab

_FOLDER = "/var/tmp/it-servers"
_LUN, _EXPORT = f"{_FOLDER}/lun", f"{_FOLDER}/export"
_TARGET = "77"
USER, PASSWORD = "kvm", "it-servers-word"


@contextmanager
def iscsi_target(lab: Lab, host: str, iqn: str, size: int) -> Iterator[str]:
    """Serve LUN 1 with `size` bytes to clients that authenticate as USER. Return the path of its data on the host."""
    _remove_target(lab, host)
    lab.exec(host, "sh", "-ec", f"mkdir -p {_FOLDER}; truncate -s {size} {_LUN}; systemctl start tgt")
    try:
        for step in (
            f"new --mode target --tid {_TARGET} -T {iqn}",
            f"new --mode logicalunit --tid {_TARGET} --lun 1 -b {_LUN}",
            f"bind --mode target --tid {_TARGET} -I ALL",
            f"new --mode account --user {USER} --password {PASSWORD}",
            f"bind --mode account --tid {_TARGET} --user {USER}",
        ):
            lab.exec(host, "tgtadm", "--lld", "iscsi", "--op", *step.split())
        yield _LUN
    finally:
        _remove_target(lab, host)


def _remove_target(lab: Lab, host: str) -> None:
    delete = f"tgtadm --lld iscsi --op delete --force --mode target --tid {_TARGET} 2>&-"
    lab.exec(host, "sh", "-c", f"systemctl -q is-active tgt && {delete}; systemctl stop tgt; rm -f {_LUN}")


@contextmanager
def chap_secret(lab: Lab, host: str, usage: str) -> Iterator[str]:
    """Define a libvirt secret with the CHAP password of iscsi_target during the block. Return its usage."""
    with secret(lab, host, f"<usage type='iscsi'><target>{usage}</target></usage>", PASSWORD.encode()):
        yield usage


@contextmanager
def secret(lab: Lab, host: str, usage: str, value: bytes) -> Iterator[Any]:
    """Define a libvirt secret during the block. `usage` is its usage XML."""
    defined = lab.libvirt(host).secretDefineXML(f"<secret ephemeral='yes' private='yes'>{usage}</secret>")
    try:
        defined.setValue(value)
        yield defined
    finally:
        defined.undefine()


# NFSv3 requires rpcbind. Without Graceless, a new server waits for clients of the previous one.
_GANESHA = f"""
NFS_CORE_PARAM {{ Protocols = 3, 4; mount_path_pseudo = true; Enable_NLM = false; Enable_RQUOTA = false;
    allow_set_io_flusher_fail = true; }}
NFSV4 {{ Graceless = true; }}
EXPORT {{
    Export_Id = 1; Path = {_EXPORT}; Pseudo = /export;
    Access_Type = RW; Squash = No_Root_Squash; SecType = sys; FSAL {{ Name = VFS; }}
}}
"""
# Ganesha requires file handles, which the file systems of the hosts do not support.
_SERVE_NFS = f"""
mkdir -p {_EXPORT}
truncate -s 512M {_FOLDER}/disk
mkfs.ext4 -q {_FOLDER}/disk
mount -o loop {_FOLDER}/disk {_EXPORT}
chmod 777 {_EXPORT}
systemctl start rpcbind
cat > {_FOLDER}/ganesha.conf
ganesha.nfsd -f {_FOLDER}/ganesha.conf -L {_FOLDER}/ganesha.log -p {_FOLDER}/ganesha.pid
until showmount -e localhost 2>&- | grep -q export; do sleep 0.1; done
"""
_STOP_NFS = f"""
if pid=$(cat {_FOLDER}/ganesha.pid 2>&-); then kill $pid && while kill -0 $pid; do sleep 0.1; done; fi 2>&-
! mountpoint -q {_EXPORT} || umount {_EXPORT}
systemctl -q stop rpcbind.socket rpcbind
rm -f {_FOLDER}/disk {_FOLDER}/ganesha.*
"""


@contextmanager
def nfs_export(lab: Lab, host: str) -> Iterator[str]:
    """Export a world-writable directory as /export. Return its path on the host."""
    lab.exec(host, "sh", "-c", _STOP_NFS)
    try:
        lab.exec(host, "timeout", "30", "sh", "-ec", _SERVE_NFS, stdin=_GANESHA)
        yield _EXPORT
    finally:
        lab.exec(host, "sh", "-c", _STOP_NFS)
