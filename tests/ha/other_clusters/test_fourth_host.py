# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared cluster gets a fourth host. The lab cannot lose it, so the next file gets a new one."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.ha.cluster_setup import KEY, devices, state_of
from tests.ha.support import Cluster, fence_device
from tests.ha.vms import WITHOUT_OS
from tests.integration.support.lab import run_lab

VM = "member01"


@pytest.fixture(scope="module")
def guest(cluster: Cluster) -> Iterator[None]:
    cluster.create(VM, **WITHOUT_OS)
    yield
    cluster.delete(VM)


def stop_fourth_host(cluster: Cluster) -> None:
    """GlusterFS must forget it, because it would lose its quorum when the next host fails."""
    cluster.shell("h1", "gluster --mode=script peer detach h4-storage")
    run_lab("stop", "h4")


@pytest.mark.usefixtures("guest")
def test_a_fourth_host_joins_and_leaves_while_a_vm_runs(cluster: Cluster) -> None:
    run_lab("up", "--hosts=4")
    cluster.set_hosts(["h1", "h2", "h3", "h4"])
    try:
        before, boots = cluster.processes()[VM], cluster.boots()
        cluster.play("storage")
        # As after the installation of the packages.
        cluster.shell("h4", "test ! -e /etc/corosync/corosync.conf || systemctl start pacemaker")
        cluster.play("ha")
        cluster.wait_until_healthy()
        assert cluster.shell("h1", "stonith_admin --list h4").split()[0] == "kvmops-fence-h4-1"
        host = before[0][0]
        assert f"{host} still runs vm-{VM}; run" in cluster.play("ha", state_of(host), code=2).failures()[0]
        cluster.play("ha", state_of("h4"))
        assert '"h4"' not in cluster.shell("h2", "cibadmin --query --scope configuration; cat /etc/kvmops-ha.json")
        assert cluster.shell("h4", f"find /etc -path {KEY} -o -name 'kvmops-ha*'; pgrep -x corosync || true") == ""
        assert "h4" not in cluster.shell("h2", "crm_node --list")
        assert "Expected votes:   3" in cluster.shell("h2", "corosync-quorumtool")
        assert (cluster.processes()[VM], cluster.boots()) == (before, boots)
    finally:
        cluster.set_hosts(["h1", "h2", "h3"])
        stop_fourth_host(cluster)
    cluster.wait_until_healthy()


def test_the_drill_finds_the_bmc_of_another_machine(cluster: Cluster) -> None:
    run_lab("up", "--hosts=4")
    boots = cluster.boots()
    try:
        run_lab("stop", "h4")
        refused = cluster.play("ha", devices(h3=[fence_device("h4"), {**fence_device("h3"), "level": 2}]), code=2)
        assert "it controls another machine" in refused.failures()[0]
        run_lab("start", "h4")
        cluster.play("ha", devices(h3=[fence_device("h4")]))
        result = cluster.run("h1", "kvm_ha_drill", phase="run", failure="power", host="h3", force=True, timeout=1)
        assert "has turned off another machine (it was turned on again)" in result["problems"][0]
        assert (cluster.boots(), cluster.shell("h4", "hostname")) == (boots, "h4")
    finally:
        cluster.play("ha")
        stop_fourth_host(cluster)
