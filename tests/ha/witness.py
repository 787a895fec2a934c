# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Three independent ways to find a VM that runs twice: its processes, its leases, and what its guest reads."""

from __future__ import annotations

import hashlib
import os
import re
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

from kvmlab.cgroups import Group
from kvmlab.guests_sectors import build
from tests.ha.support import SETTINGS, Cluster, eventually


def _boot_sector() -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        return build(Path(__file__).with_name("writer.s"), Path(folder), Path(folder, "writer.img")).read_bytes()


class Writer:
    """A new VM whose guest, writer.s, boots at once, writes all the time, and notices other writers."""

    def __init__(self, cluster: Cluster, name: str, host: str, shareable: bool = False) -> None:
        self.cluster, self.name = cluster, name
        self.disk = cluster.define_from_sector(name, host, _boot_sector(), shareable)
        resource = {"enabled": False} if shareable else {"monitor_interval": 5, "stop_timeout": 1}
        cluster.run(host, "kvm_vm", name=name, state="running", ha=resource)
        self.lease = f"/srv/shared/disk-locks/{hashlib.sha256(self.disk.encode()).hexdigest()}"

    @property
    def host(self) -> str:
        return eventually(lambda: self.cluster.running_on(self.name))[0]

    def sector(self, number: int) -> str:
        """Return the boot ID and the counter in a sector, or "" if it is empty."""
        command = f"dd if={self.disk} bs=512 skip={number} count=1 iflag=direct | od -A n -N 8 -t u4"
        boot_id, counter = self.cluster.shell(self.host, command).split()
        return "" if counter == "0" else f"{boot_id} {counter}"

    def is_running(self) -> bool:
        return self.cluster.shell(self.host, f"virsh domstate {self.name}", check=False) == "running"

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
        """Return whether the storage refuses another host even a shared lock of the lease.

        A host whose link has just returned gets other errors, until it is connected to the storage again.
        """
        other = next(host for host in self.cluster.hosts if host != self.host)
        code = f"import fcntl; fcntl.lockf(open('{self.lease}'), fcntl.LOCK_SH | fcntl.LOCK_NB)"

        def answer() -> list[str]:
            output = self.cluster.shell(other, f'python3 -c "{code}" 2>&1 && echo granted', check=False)
            return re.findall("BlockingIOError|granted", output)

        return eventually(answer) != ["granted"]

    def check(self) -> None:
        """Wait until the guest has written and read again. It must be the only writer, and its host have the lease."""
        seen: set[str] = set()

        def has_written() -> bool:
            seen.add(self.sector(1))
            return len(seen) > 2

        eventually(has_written)
        assert self.sector(2) == "", f"{self.name} has read {self.sector(2)}, and writes {self.sector(1)}"
        assert self.sector(3) == "", f"{self.name} has read old data: {self.sector(3)}"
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


def fencings(cluster: Cluster, target: str) -> set[str]:
    """Return the times at which other hosts have fenced a host."""
    status = cluster.status(next(host for host in cluster.hosts if host != target))
    return set(status.xpath("//fence_event[@target=$t and @delegate!=$t and @status='success']/@completed", t=target))
