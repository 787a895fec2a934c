# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member of the cluster gets another name in the inventory, or other networks."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.ha.cluster_setup import NEW, OLD, edit_host, is_unchanged, management
from tests.ha.support import Cluster
from tests.ha.vms import WITHOUT_OS
from tests.integration.support.fixtures import assert_success
from tests.integration.support.modules import Modules

VM = "change01"


@pytest.fixture
def renamed(cluster: Cluster) -> Iterator[Modules]:
    """h3 has a VM that prefers it, and is then renamed to kvm3."""
    cluster.create(VM, "h3", ha={"prefer": ["h3"]}, **WITHOUT_OS)
    edit_host(cluster, "kvm3", ansible_host="h3")
    try:
        cluster.play("ha")
        yield Modules(str(cluster.inventory))
    finally:
        cluster.set_hosts(cluster.hosts)
    cluster.play("ha")
    cluster.delete(VM)
    # This removes the records of its migrations.
    for host in cluster.hosts:
        cluster.run(host, "kvm_vm", name=VM, state="absent")


def test_a_renamed_host_has_its_new_name_everywhere(cluster: Cluster, renamed: Modules) -> None:
    def run(host: str, module: str, /, **options: Any) -> dict[str, Any]:
        return assert_success(renamed(host, f"kvmops.datacenter.{module}", **options))

    assert is_unchanged(cluster.play("ha"))
    assert cluster.status().xpath("nodes/node/@name") == ["h1", "h2", "h3"]
    info = run("kvm3", "kvm_ha_info")["cluster"]
    assert (info["node"], list(info["nodes"])) == ("kvm3", ["h1", "h2", "kvm3"])
    assert (info["vms"][VM]["host"], list(info["vms"][VM]["prefer"])) == ("kvm3", ["kvm3"])
    assert not any(run("h1", "kvm_ha", vm=VM, prefer=[name])["changed"] for name in ("kvm3", "h3"))
    assert "of the cluster is on kvm3;" in renamed("h1", "kvm_vm", name=VM, memory="256MiB")["msg"]
    drill = {"kvm_drill_failure": "power", "kvm_drill_host": "kvm3", "kvm_drill_force": True}
    assert "turn off the power of kvm3" in cluster.play("failover_drill", drill, "--check").output
    assert run("kvm3", "kvm_ha_host", standby=True, check=True)["node"] == {"name": "kvm3", "vms": [VM]}
    cluster.play("evacuate", {"kvm_maintenance_host": "kvm3"})
    assert cluster.running_on(VM) in (["h1"], ["h2"])
    returned = cluster.play("evacuate", {"kvm_maintenance_host": "kvm3", "kvm_maintenance_state": "active"}, "--diff")
    assert "host: kvm3" in returned.output
    assert cluster.running_on(VM) == ["h3"]
    plan = run("kvm3", "kvm_vm", name=VM, ha={"prefer": [], "avoid": ["kvm3"]})["plan"]
    assert [line["summary"] for line in plan] == ["set ha.prefer [kvm3] -> []", "set ha.avoid [] -> [kvm3]"]
    cluster.wait_until_healthy()
    assert cluster.running_on(VM) in (["h1"], ["h2"])


def test_only_changes_of_the_interface_of_corosync_are_refused(cluster: Cluster) -> None:
    boots = cluster.boots()
    for options in (["--check"], []):
        run = cluster.play("network", management(OLD, NEW), *options, code=2)
        assert is_unchanged(run)
        message = f"h3: the change would replace the configuration of eth0, but Corosync uses {OLD} on eth0"
        assert message in " ".join(run.failures())
    web = {"name": "web", "uplink": "spare0", "required": False}
    cluster.shell("h3", "ip link add spare0 type veth peer name spare1; ip link set spare1 up")
    assert not is_unchanged(cluster.play("network", {"kvm_cluster_networks": [web]}, "--limit=h3"))
    cluster.play("network", {"kvm_cluster_networks": [{"name": "web", "state": "absent"}]}, "--limit=h3")
    cluster.shell("h3", "ip link delete spare0")
    assert (cluster.problem(), cluster.boots()) == ("", boots)
