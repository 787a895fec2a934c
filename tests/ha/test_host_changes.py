# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member of the cluster gets another name in the inventory, or another address."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.ha.cluster_setup import is_unchanged, runtime
from tests.ha.support import Cluster
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import run_lab
from tests.integration.support.modules import Modules

VM = "change01"
OLD, NEW = "10.77.0.13", "10.77.0.23"


def edit_host(cluster: Cluster, name: str = "h3", **variables: Any) -> None:
    """Write the inventory with another name or more variables for h3."""
    cluster.set_hosts(cluster.hosts)
    inventory = yaml.safe_load(cluster.inventory.read_text())
    hosts = inventory["kvm_hosts"]["hosts"]
    hosts[name] = {**hosts.pop("h3"), **variables}
    cluster.inventory.write_text(yaml.safe_dump(inventory))


def management(*addresses: str) -> dict[str, Any]:
    """Return the variables of a network in which h3 has these addresses."""
    by_host = {"h1": "10.77.0.11/24", "h2": "10.77.0.12/24", "h3": [f"{address}/24" for address in addresses]}
    return {"kvm_cluster_networks": [{"name": "lan", "uplink": "eth0", "roles": ["management"], "addresses": by_host}]}


@pytest.fixture
def renamed(cluster: Cluster) -> Iterator[Modules]:
    """h3 has a VM that prefers it, and is then renamed to kvm3."""
    cluster.create(VM, "h3", ha={"prefer": ["h3"]})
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


@pytest.fixture
def onboarded(cluster: Cluster, tmp_path: Path) -> Iterator[Cluster]:
    """The cluster with certificates and a firewall. The lab is replaced afterwards."""
    settings = {"libvirtd": {"host_uuid_source": "machine-id"}}
    host = {"kvm_host_profile": "minimal", "kvm_allow_emulation": True, "kvm_libvirt_settings": settings}
    hosts = Cluster(cluster.lab, tmp_path, **host, kvm_ca_directory=str(tmp_path / "ca"))
    hosts.play("onboard")
    yield hosts
    run_lab("down")
    run_lab("up")
    cluster.set_up()


def test_the_documented_steps_change_the_address_while_a_vm_runs(onboarded: Cluster) -> None:
    hosts, maintenance = onboarded, {"kvm_maintenance_host": "h3"}
    hosts.create(VM, "h3")
    hosts.in_guest(VM, "echo running > /tmp/memory")
    boots = hosts.boots()
    hosts.play("evacuate", maintenance)
    edit_host(hosts, kvm_ha_state="absent")
    hosts.play("ha")
    hosts.play("network", management(OLD, NEW), "--limit=h3")
    for host in hosts.hosts:
        hosts.shell(host, f"sed -i s/{OLD}/{NEW}/ /etc/hosts")
    moved = {"ansible_host": NEW, "ansible_ssh_extra_args": "-o HostKeyAlias=h3", "kvm_ha_addresses": [NEW]}
    edit_host(hosts, **moved, kvm_ha_state="absent")
    hosts.play("network", management(NEW), "--limit=h3")
    edit_host(hosts, **moved)
    hosts.play("onboard", management(NEW))
    hosts.play("ha", management(NEW))
    hosts.play("evacuate", {**maintenance, "kvm_maintenance_state": "active"})
    hosts.wait_until_healthy()
    assert OLD not in hosts.shell("h3", "ip address")
    assert runtime(hosts, "nodelist.node.2.ring0_addr") == {NEW}
    assert (hosts.running_on(VM), hosts.boots()) == (["h3"], boots)
    # A restart of the guest would have deleted this file.
    assert '"return"' in hosts.ask_agent("h3", VM, {"execute": "guest-file-open", "arguments": {"path": "/tmp/memory"}})
    # The steps for a host that keeps its address.
    for host in ("h1", "h2"):
        hosts.play("evacuate", {"kvm_maintenance_host": host})
        hosts.shell(host, "pcs cluster stop")
        assert not is_unchanged(hosts.play("network", management(NEW), f"--limit={host}"))
        hosts.play("ha", management(NEW))
        hosts.play("evacuate", {"kvm_maintenance_host": host, "kvm_maintenance_state": "active"})
    assert (is_unchanged(hosts.play("site", management(NEW))), hosts.boots()) == (True, boots)
