# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of site turns bare hosts of the release KVMOPS_LAB_RELEASE into a cluster. The tests build on each other."""

import pytest

from tests.ha.support import GUEST, POOL, TIMEOUTS
from tests.integration.support.fixtures import assert_success
from tests.platforms.support import bare_cluster

HOSTS = ("h1", "h2", "h3")
VMS = [{"name": f"web0{host[1]}", "host": host, **GUEST, "ha": {"enabled": True, "stop_timeout": 5}} for host in HOSTS]
POOLS = [{"name": POOL, "target": "/srv/shared", "shared": True}]
INACTIVE_POOLS = [
    {"name": "lvm", "type": "logical"},
    {"name": "partitions", "type": "disk", "source": {"devices": ["/dev/sdx"]}},
    {"name": "luns", "type": "iscsi", "source": {"host": "h2", "devices": ["iqn.2026-01.lab:a"]}},
    {"name": "fc", "type": "scsi", "source": {"adapter": {"type": "scsi_host", "name": "host9"}}},
    {"name": "bricks", "type": "gluster", "source": {"host": "h2", "name": "shared"}},
]
LIBRARIES = "/usr/lib/x86_64-linux-gnu/libvirt"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    created = bare_cluster(tmp_path_factory.mktemp("installed"), HOSTS, kvm_vms=VMS, kvm_ha_timeouts=TIMEOUTS)
    created.play("site")
    created.wait_until_healthy()
    return created


@pytest.fixture(scope="module")
def is_split(cluster):
    """Whether backends and plugins have their own packages. Debian 12 has most of them in that of the daemon."""
    return cluster.shell("h1", "cut -d. -f1 /etc/debian_version") != "12"


@pytest.mark.debian12
def test_guests_run_and_a_second_run_changes_nothing(cluster):
    assert [cluster.wait_for_guest(vm["name"]) for vm in VMS] == list(HOSTS)
    assert cluster.play("site").changed == dict.fromkeys(HOSTS, 0)


@pytest.mark.debian12
def test_programs_and_checks_are_there(cluster):
    assert cluster.shell("h1", "gpgv --version").startswith("gpgv")
    result = cluster.modules("h1", "kvm_vm", name="new", disks=[], nics=[{"bridge": "nothere"}])
    assert "The interface 'nothere' does not exist" in result["msg"]


@pytest.mark.debian12
def test_check_that_cannot_run_says_so(cluster):
    driver = f"{LIBRARIES}/connection-driver/libvirt_driver_interface.so"
    restart = "systemctl restart --job-mode=ignore-requirements libvirtd"
    cluster.shell("h1", f"mv {driver} /root/driver.so; {restart}")
    result = cluster.modules("h1", "kvm_vm", True, name="new", disks=[], nics=[{"bridge": "nothere"}])
    cluster.shell("h1", f"mv /root/driver.so {driver}; {restart}")
    assert "install the package libvirt-daemon-driver-interface" in str(assert_success(result)["warnings"])


@pytest.mark.debian12
def test_missing_backends_are_named_and_installed(cluster, is_split):
    pools = [{**pool, "state": "inactive"} for pool in INACTIVE_POOLS]
    for check in (True, False):
        missing = pools if is_split else pools[-1:]
        errors = cluster.modules("h1", "kvm_pool", check, pools=missing)["errors"]
        for pool in missing:
            assert f"install the package libvirt-daemon-driver-storage-{pool['type']} " in errors[pool["name"]]
    before = cluster.processes()

    cluster.play("onboard", {"kvm_pools": POOLS + pools}, "--limit=h1")

    assert len(cluster.run("h1", "kvm_pool", pools=pools)["pools"]) == len(pools)
    assert cluster.processes() == before


@pytest.mark.debian12
def test_spice(cluster, is_split):
    options = {
        "name": "desktop",
        "disks": [],
        "nics": [],
        "graphics": [{"type": "spice"}],
        "videos": [{"model": "qxl"}],
    }
    if is_split:
        assert "qemu-system-modules-spice" in cluster.modules("h1", "kvm_vm", **options)["msg"]
    cluster.play("onboard", {"kvm_host_profile": "standard", "kvm_exporters": False}, "--limit=h1")
    cluster.run("h1", "kvm_vm", **options, memory="64MiB", state="running")
    cluster.delete("desktop")


def test_site_brings_back_a_libvirt_without_its_lock_plugin(cluster, is_split):
    if is_split:
        cluster.shell("h2", "dpkg --remove libvirt-daemon-plugin-lockd")
    cluster.shell("h2", "systemctl restart libvirtd; sleep 3; systemctl stop libvirtd libvirtd*.socket", check=False)
    before = cluster.processes()
    cluster.play("site")
    assert cluster.shell("h2", "virsh domstate web02") == "running"
    assert cluster.processes() == before


@pytest.mark.debian12
def test_failover(cluster):
    cluster.wait_until_healthy()
    result = cluster.drill(failure="power", host="h3")
    assert result["problems"] == []
    assert cluster.wait_for_guest("web03") != "h3"
