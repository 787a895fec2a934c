# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module kvm_host on a host with a running VM: settings of libvirt, and each firewall."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from tests.ha.support import Cluster
from tests.integration.support.fixtures import assert_success
from tests.integration.support.modules import Modules
from tests.onboarding.datacenter import two_hosts
from tests.onboarding.support import VM, is_open, shell

# The settings and jobs of libvirt, and the programs of the firewalls, differ between the releases.
pytestmark = pytest.mark.debian12

CONFIGURATION = "cat /etc/libvirt/*.conf /etc/kvmops-firewall.nft; systemctl is-active libvirtd-tls.socket"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """Two onboarded hosts with exporters. The VM runs on h1, and has an empty disk."""
    cluster = two_hosts(tmp_path_factory.mktemp("settings"), kvm_exporters=True)
    cluster.play("onboard")
    cluster.run("h1", "kvm_pool", name="default", target="/var/lib/libvirt/images")
    disks = [{"name": "root", "size": "8MiB"}]
    cluster.run("h1", "kvm_vm", name=VM, memory="32MiB", disks=disks, nics=[], state="running")
    cluster.shell("h1", "apt-get update")
    return cluster


@pytest.fixture
def run_module(cluster: Cluster) -> Modules:
    return cluster.modules


@pytest.fixture
def host(cluster: Cluster) -> Iterator[str]:
    """The host of the VM, whose process must survive the test."""
    host, read = "h1", f"virsh domstate {VM}; cat /run/libvirt/qemu/{VM}.pid"
    before = shell(cluster.lab, host, read)
    yield host
    assert shell(cluster.lab, host, read) == before


def converge(run_module: Modules, host: str, **options: Any) -> None:
    """Run the module in check mode, for real, and again."""
    checked, first, second = (
        assert_success(run_module(host, "kvm_host", check, True, **options)) for check in (True, False, False)
    )
    assert (first["changed"], first["plan"], first["diff"]) == (True, checked["plan"], checked["diff"])
    assert (second["changed"], second["plan"]) == (False, [])


def test_settings_take_effect(cluster: Cluster, run_module: Modules, host: str) -> None:
    """A service that requires libvirt, as a cluster manager does, is not restarted with it."""
    shell(cluster.lab, host, "systemd-run --unit=dependent --property=Requires=libvirtd.service sleep infinity")
    process = shell(cluster.lab, host, "systemctl show --property=MainPID dependent")
    converge(run_module, host, settings={"libvirtd": {"max_clients": 4321}, "virtlogd": {"max_backups": 7}})
    assert "4321" in shell(cluster.lab, host, "virt-admin server-clients-info libvirtd")
    assert shell(cluster.lab, host, "systemctl show --property=MainPID dependent; systemctl stop dependent") == process


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"settings": {"qemu": {"max_file": 1}}}, "has no setting 'max_file'; did you mean 'max_files'?"),
        ({"settings": {"libvirtd": {"max_clients": "many"}}}, "the previous ones were restored"),
        ({"settings": {"qemu": {"migration_port_min": 65000}}}, "the previous ones were restored"),
    ],
)
def test_invalid_options(cluster: Cluster, run_module: Modules, host: str, options: Any, message: str) -> None:
    before = shell(cluster.lab, host, CONFIGURATION)
    result = run_module(host, "kvm_host", **options)
    assert message in result["msg"]
    assert shell(cluster.lab, host, CONFIGURATION) == before


def test_restart_waits_for_jobs(cluster: Cluster, run_module: Modules, host: str) -> None:
    """A backup job lasts until it is canceled."""
    server = "<server transport='unix' socket='/var/lib/libvirt/qemu/backup.sock'/>"
    backup = f"<domainbackup mode='pull'>{server}</domainbackup>"
    cluster.lab.exec(host, "virsh", "backup-begin", VM, "/dev/stdin", stdin=backup)
    result = run_module(host, "kvm_host", settings={"libvirtd": {"max_clients": 999}}, timeout=0)
    shell(cluster.lab, host, f"virsh domjobabort {VM}")
    assert "other jobs of VMs did not end" in result["msg"]
    converge(run_module, host, settings={"libvirtd": {"max_clients": 999}})


@pytest.mark.parametrize(
    ("start", "reload", "stop"),
    [
        ("systemctl start nftables", "systemctl reload nftables; systemctl start kvmops-firewall", ""),
        ("apt-get install -qy ufw; ufw allow 22/tcp; ufw --force enable", "ufw reload", "ufw disable"),
        ("apt-get install -qy firewalld; systemctl start firewalld", "firewall-cmd --reload", ""),
    ],
    ids=["nftables", "ufw", "firewalld"],
)
def test_firewall(cluster: Cluster, run_module: Modules, start: str, reload: str, stop: str) -> None:
    """h2 connects to h1 from one address in each network."""
    lab = cluster.lab

    def allowed(port: int) -> list[str]:
        return [target for target in ("h1", "h1-storage") if is_open(lab, "h2", target, port)]

    shell(lab, "h1", f"{start}; systemd-run --unit=listener --collect nc -dkl 49200")
    converge(run_module, "h1", firewall={"peers": ["10.77.0.12", "2001:db8::1"]}, exporters=True)
    converge(run_module, "h1", firewall={"peers": ["10.78.0.12"]})
    assert allowed(9100) == ["h1-storage"]
    converge(run_module, "h1", firewall={"peers": ["10.78.0.12"], "management_addresses": ["10.77.0.0/24"]})
    shell(lab, "h1", reload)
    assert (allowed(49200), allowed(16514)) == (["h1-storage"], ["h1", "h1-storage"])
    shell(lab, "h1", f"systemctl stop listener; {stop}")
