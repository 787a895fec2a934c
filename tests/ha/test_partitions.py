# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""During random network partitions and their repair, no VM runs twice, and no disk has two writers."""

from __future__ import annotations

import random
import time
from collections.abc import Iterator

import pytest

from tests.ha.support import TIMEOUTS, Cluster, eventually
from tests.ha.witness import Writer, duplicates, fencings
from tests.integration.support.lab import run_lab


@pytest.fixture(scope="module")
def writers(cluster: Cluster) -> Iterator[list[Writer]]:
    created = [Writer(cluster, f"writer{host[1]}", host) for host in cluster.hosts[:2]]
    yield created
    cluster.delete(*(writer.name for writer in created))


@pytest.mark.parametrize("number", [0, *(pytest.param(number, marks=pytest.mark.soak) for number in range(1, 21))])
def test_random_partition(cluster: Cluster, writers: list[Writer], number: int, pytestconfig: pytest.Config) -> None:
    """The host of a guest is the minority. If it keeps the storage, the guest writes until the host is fenced.

    Every third partition is repaired at a random moment, which can be before, during, or after the fencing.
    """
    choices = random.Random(f"{pytestconfig.getoption('fault_seed', 0)} {number}")
    victim, links = choices.choice(writers), choices.choice([("--link", "management"), ()])
    host, is_early = victim.host, number % 3 == 2
    seconds = choices.uniform(0, 2.5 * TIMEOUTS["token"] if is_early else 3)
    boots, before = cluster.boots(), fencings(cluster, host)
    with duplicates(cluster) as twice:
        run_lab("partition", host, *links)
        try:
            if not is_early:
                eventually(lambda: set(cluster.running_on(victim.name)) - {host})
                assert fencings(cluster, host) - before
            time.sleep(seconds)
        finally:
            run_lab("heal", host)
        # A change needs the token of Corosync, so the status that follows is not the one from before the partition.
        cluster.shell(min(set(cluster.hosts) - {host}), "cibadmin --bump --timeout=300")
        # A VM that was paused by an I/O error is only restarted after its next check.
        eventually(lambda: not cluster.problem() and all(writer.is_running() for writer in writers))
        cluster.wait_until_healthy()
        for writer in writers:
            writer.check()
    rebooted = [name for name, boot in cluster.boots().items() if boot != boots[name]]
    print(
        f"{host} {' '.join(links)}: repair {seconds:.1f} s after {'cut' if is_early else 'failover'}, fenced {rebooted}"
    )
    assert rebooted == ([host] if fencings(cluster, host) - before else [])
    assert not twice
    assert all(writer.is_locked() for writer in writers)
    cluster.shell(host, "crm_resource --cleanup")


def test_the_checks_find_a_vm_that_runs_twice(cluster: Cluster) -> None:
    """A shareable disk has no exclusive lock."""
    try:
        twin = Writer(cluster, "twin", "h1", shareable=True)
        twin.check()
        with duplicates(cluster) as twice:
            cluster.lab.exec("h2", "virsh", "create", "/dev/stdin", stdin=cluster.lab.domain_xml("h1", "twin"))
            eventually(lambda: twin.sector(2) and "twin" in twice)
        assert (twin.lease_holders(), twin.is_locked()) == (["h1", "h2"], False)
    finally:
        cluster.shell("h2", "virsh destroy twin", check=False)
        cluster.delete("twin")
        cluster.shell("h1", "virsh vol-delete --pool shared twin-root.raw", check=False)
