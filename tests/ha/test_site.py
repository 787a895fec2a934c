# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of the playbook site with all features, and high availability in the datacenter that it has set up."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.modules import kvm_ha, kvm_ha_host, kvm_ha_info

from tests.ha.all_features import BACKUPS, VARIABLES
from tests.ha.cluster_setup import is_unchanged
from tests.ha.labs import Labs
from tests.ha.support import SETTINGS, Cluster
from tests.ha.vms import BLANK, NAMES, on
from tests.ha.witness import Writer, duplicates
from tests.integration.playbooks.running import Run, run_playbook
from tests.integration.support.access import virsh
from tests.onboarding.support import commands

pytestmark = pytest.mark.quick

# A command, and a part of its output on each host.
EFFECTS = {
    "settings of libvirt": ("virt-admin server-clients-info libvirtd", "4000"),
    "shutdown of guests": ("cat /etc/default/libvirt-guests", "SHUTDOWN_TIMEOUT=100"),
    "firewall": ("nft list table inet kvmops", "udp dport 5405-5412 drop"),
    "certificates": ("openssl verify -CAfile /etc/pki/qemu/ca-cert.pem /etc/pki/qemu/server-cert.pem", ": OK"),
    "web console": ("ss -Hltn", ":6080 "),
    "monitoring": ("systemctl start kvmops-sample; cat /run/kvmops-monitoring/kvmops.prom", "kvmops_host"),
    "cluster networks": ("ip -details link show type vxlan", "vxlan id 100 "),
    "virtual networks": ("virsh net-list --name", "private"),
    "security groups": ("virsh nwfilter-list", "web"),
    "pools": ("virsh pool-list --name", "shared"),
    "templates": ("virsh vol-list shared", "tiny"),
    "cluster": ("pcs status", "Online: [ h1 h2 h3 ]"),
    "backup timers": ("systemctl list-timers", "kvmops-backup@yearly.timer"),
}


@pytest.fixture(scope="module")
def hosts(labs: Labs, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """Three hosts with what site expects from others: shared storage, a target for backups, and accounts."""
    # The certificate authority is deleted with the hosts.
    authority = str(SETTINGS.state / "hosts/ca")
    created = Cluster(labs.new(), tmp_path_factory.mktemp("site"), **VARIABLES, kvm_ca_directory=authority)
    created.tune_storage()
    for host in created.hosts:
        created.shell(host, f"mkdir -p {BACKUPS}; id alice || useradd alice")
    return created


@pytest.fixture(scope="module")
def first_run(hosts: Cluster) -> Run:
    return hosts.play("site")


@pytest.fixture(scope="module")
def site(hosts: Cluster, first_run: Run) -> Cluster:
    """The datacenter after the first run."""
    assert not is_unchanged(first_run)
    hosts.wait_until_healthy()
    return hosts


@pytest.fixture
def _delete_vms(site: Cluster) -> Iterator[None]:
    yield
    site.delete(*NAMES, "writer", "linux")


@pytest.mark.parametrize("feature", EFFECTS)
def test_each_host_has_the_feature(site: Cluster, feature: str) -> None:
    command, expected = EFFECTS[feature]
    for host in site.hosts:
        assert expected in site.shell(host, command), host


def test_vms_follow_the_affinity_rules(site: Cluster) -> None:
    assert sorted(site.running_on("front1") + site.running_on("front2")) == ["h2", "h3"]


def test_the_cluster_owns_the_vms_and_the_desktops(site: Cluster) -> None:
    vms = site.run("h1", "kvm_ha_info")["cluster"]["vms"]
    assert sorted(vms) == ["desk-01", "desk-02", "front1", "front2"]
    assert site.failures() == []


def test_the_hook_has_seen_the_start(site: Cluster) -> None:
    (host,) = site.running_on("front1")
    assert "front1" in site.shell(host, "cat /var/log/started")


def test_a_user_only_sees_her_vm(site: Cluster) -> None:
    assert [name for host in site.hosts for name in virsh(site.lab, host, "alice", "list --all --name").split()] == [
        "front1"
    ]


def test_the_run_explains_the_placement_and_counts_the_quota(first_run: Run) -> None:
    output = " ".join(first_run.output.split())
    assert "vm_count" in output
    assert "project shop" in output


def test_the_policy_backs_up_a_vm(site: Cluster) -> None:
    (host,) = site.running_on("front1")
    site.shell(host, "systemctl start kvmops-backup@yearly")
    assert "front1" in site.shell(host, f"find {BACKUPS} -name manifest.json -exec cat {{}} +")


@pytest.mark.parametrize("playbook", ["site", "ha"])
def test_another_run_changes_nothing(site: Cluster, playbook: str) -> None:
    run = site.play(playbook)
    assert run.changed == dict.fromkeys(site.hosts, 0), run.output


@pytest.mark.usefixtures("_delete_vms")
def test_a_running_vm_joins_and_leaves_without_a_restart(site: Cluster) -> None:
    vm = on(site, "h3")
    vm.ensure(**BLANK, state="running", autostart=True)
    process = site.processes()["db01"]
    for options in ({"priority": 5, "prefer": ["h1"]}, {"monitor_interval": 3}, {"state": "absent"}):
        checked, real, again = (
            site.run("h3", "kvm_ha", vm="db01", check=check, diff=True, **options) for check in (True, False, False)
        )
        assert (checked["plan"], checked["diff"]) == (real["plan"], real["diff"])
        assert (real["changed"], again["changed"]) == (True, False)
        assert {name: real["vm"][name] for name in options} == options
        assert site.processes()["db01"] == process
    assert not vm.domain.autostart()
    assert vm.domain.UUIDString() not in site.shell("h3", "ls /srv/shared/ha; cibadmin -Q -o configuration")


@pytest.mark.usefixtures("_delete_vms")
def test_examples_of_the_modules(site: Cluster) -> None:
    site.run("h1", "kvm_fleet", vms=[{"name": name} for name in NAMES], defaults={**BLANK, "state": "running"})
    tasks = [task for module in (kvm_ha, kvm_ha_host, kvm_ha_info) for task in yaml.safe_load(module.EXAMPLES)]
    playbook = site.inventory.with_name("examples.yml")
    playbook.write_text(yaml.safe_dump([{"hosts": "h1", "gather_facts": False, "tasks": tasks}]))
    run = run_playbook(playbook, {}, inventory=site.inventory)
    assert run.code == 0, run.output
    assert sorted(host for name in NAMES for host in site.running_on(name)) == ["h1", "h2", "h3"]


@pytest.mark.usefixtures("_delete_vms")
def test_power_loss_in_the_documented_drill(site: Cluster, tmp_path: Path) -> None:
    writer = Writer(site, "writer", "h3")
    site.create("linux", "h3", template="tiny")
    site.in_guest("linux", "sync")
    (drill,) = commands("drill.md")
    _program, _option, _inventory, playbook, *options = drill.split()
    boot, report = site.boots()["h3"], tmp_path / "report.md"
    variables = {"kvm_drill_windows": ["00:00-12:00", "12:00-00:00"], "kvm_drill_report": str(report)}
    with duplicates(site) as twice:
        site.play(playbook.removeprefix("kvmops.datacenter."), variables, *options)
        site.wait_until_healthy()
    assert (twice, site.failures(), writer.is_locked()) == (set(), [], True)
    assert writer.host != "h3"
    assert site.boots()["h3"] != boot
    for text in ("passed", "failure of h3", "h3 was fenced", f"runs on {writer.host}", "linux answers"):
        assert text in report.read_text()
    writer.check()
