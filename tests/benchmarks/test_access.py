# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time for a list of 200 VMs as a user and as root."""

from __future__ import annotations

import os

from tests.benchmarks.support import Table, medians_of
from tests.integration.playbooks.running import play
from tests.integration.support.access import accounts, virsh
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

PREFIX = "bench-access-"
COUNT, TURNS = 200, 5


def test_list_of_many_vms(lab: Lab, run_module: Modules, prepared_host: str, table: Table) -> None:
    """A user needs at most 2 s longer than root. alice owns 10 of the VMs, and vic sees all."""
    host = prepared_host
    vms = [{"name": f"{PREFIX}{n:03}", "owner": "alice" if n < 10 else f"user{n}"} for n in range(COUNT)]
    grants = [{"level": "user", "groups": ["t-staff"]}, {"level": "viewer", "users": ["vic"], "vms": ["all"]}]

    def listing(user: str, count: int):
        def work() -> None:
            assert virsh(lab, host, user, "list --all").count(PREFIX) == count

        return work

    with accounts(lab, [host], ["alice", "vic"]):
        try:
            assert_success(run_module(host, "kvm_fleet", vms=vms, defaults={"memory": "16MiB", "nics": []}))
            (before,) = medians_of(TURNS, listing("root", COUNT))
            run = play("site", {"kvm_access": grants}, "--tags=access", f"--limit={host}")
            assert run.code == 0, run.output
            root, owner, viewer = medians_of(TURNS, listing("root", COUNT), listing("alice", 10), listing("vic", COUNT))
        finally:
            assert_success(run_module(host, "_access", name=host, state="absent"))
            remove_all(lab.libvirt(host), PREFIX)
    table.add(f"virsh list of {COUNT} VMs as root, without access control", before)
    table.add("as root, with access control", root, f"load average {os.getloadavg()[0]:.1f}")
    for label, seconds in (("as a user who owns 10 of them", owner), ("as a viewer of all", viewer)):
        table.add(label, seconds, f"{seconds / root:.2f} x root, {seconds - root:+.2f} s (target +2 s)")
    assert max(owner, viewer) - root <= 2
