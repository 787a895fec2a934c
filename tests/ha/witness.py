# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Three independent ways to find a VM that runs twice: its processes, its leases, and what its guest reads."""

from __future__ import annotations

import hashlib
import os
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from kvmlab.cgroups import Group
from tests.ha.support import SETTINGS, Cluster, eventually

# From each boot on, the guest writes its boot ID and a counter to the first sector of its second disk. If it finds
# something else there, another guest has written since its first write. It records this in the second sector.
_SCRIPT = """
read id < /proc/sys/kernel/random/boot_id
put() { echo "$2" | dd of=/dev/vdb bs=512 seek=$1 conv=sync,fsync oflag=direct; }
n=0
while put 0 "$id $n"; do
    sleep 1
    found=$(dd if=/dev/vdb bs=512 count=1 iflag=direct) || exit
    [ "$found" = "$id $n" ] || put 1 "CONFLICT: wrote $id $n, read $found"
    n=$((n + 1))
done 2> /dev/null
"""
_SAFE = {"cache": "none", "error_policy": "stop"}


def writer_options(**data_disk: Any) -> dict[str, Any]:
    """Return the options of kvm_vm for a guest that writes all the time."""
    return {
        "disks": [{"name": "root", **_SAFE}, {"name": "data", "size": "1MiB", "format": "raw", **_SAFE, **data_disk}]
    }


class Writer:
    """Starts the writes in a guest with `writer_options`, and checks them."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.name = cluster, name
        start = "echo '::respawn:/bin/sh /writer' >> /etc/inittab; sync; kill -HUP 1"
        cluster.in_guest(name, f"cat > /writer << 'END'{_SCRIPT}END\n{start}")
        self.disk = cluster.shell(self.host, f"virsh domblklist {name} | grep vdb").split()[1]
        self.lease = f"/srv/shared/disk-locks/{hashlib.sha256(self.disk.encode()).hexdigest()}"

    @property
    def host(self) -> str:
        return eventually(lambda: self.cluster.running_on(self.name))[0]

    def sector(self, number: int) -> str:
        command = f"dd if={self.disk} bs=512 skip={number} count=1 iflag=direct"
        return self.cluster.shell(self.host, command).strip("\0\n")

    def lease_holders(self) -> list[str]:
        """Return the hosts whose virtlockd has opened the lease. It does so only while it has the lock."""
        holders = []
        for host in self.cluster.hosts:
            for pid in Group(SETTINGS, host).members():
                with suppress(OSError):
                    if Path(f"/proc/{pid}/comm").read_text() == "virtlockd\n":
                        files = map(os.readlink, Path(f"/proc/{pid}/fd").iterdir())
                        holders += [host for file in files if file == self.lease]
        return holders

    def is_locked(self) -> bool:
        """Return whether the storage refuses another host even a shared lock of the lease."""
        other = next(host for host in self.cluster.hosts if host != self.host)
        code = f"import fcntl; fcntl.lockf(open('{self.lease}'), fcntl.LOCK_SH | fcntl.LOCK_NB)"
        return "BlockingIOError" in self.cluster.shell(other, f'python3 -c "{code}" 2>&1', check=False)

    def check(self) -> None:
        """Wait until the guest has written and read again. It must be the only writer, and its host have the lease."""
        seen: set[str] = set()

        def has_written() -> bool:
            seen.add(self.sector(0))
            return len(seen) > 2

        eventually(has_written)
        assert self.sector(1) == ""
        assert self.lease_holders() == [self.host]
        eventually(lambda: self.cluster.defined_on(self.name) == [self.host])


@contextmanager
def duplicates(cluster: Cluster) -> Iterator[set[str]]:
    """Collect the names of VMs that have QEMU processes on two hosts at the same time during the block."""
    found: set[str] = set()
    finished = threading.Event()

    def watch() -> None:
        while not finished.wait(0.2):
            for name, processes in cluster.processes().items():
                # The first process may have ended before the second one was found.
                if len({host for host, pid in processes if Path(f"/proc/{pid}").exists()}) > 1:
                    found.add(name)

    with ThreadPoolExecutor(1) as executor:
        watching = executor.submit(watch)
        try:
            yield found
        finally:
            finished.set()
        watching.result()
