# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Ceph cluster: an RBD pool, a volume, a guest that boots from it, and backups."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import libvirt
import pytest

from tests.integration.support.backups import saved
from tests.integration.support.ceph import USER, Ceph, ceph_cluster
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import check_guest_disk
from tests.integration.support.lab import Lab
from tests.integration.support.marks import marked
from tests.integration.support.modules import Modules
from tests.integration.support.servers import secret
from tests.integration.support.vms import Vm, plan

__all__ = ["marked", "saved"]

SERVER = "h3"
PREFIX = "t-ceph-"
POOL, VOLUME, USAGE = f"{PREFIX}pool", f"{PREFIX}image", "t-ceph key"
RUNNING = {"state": "running", "wait_for": "agent", "timeout": 100}


@pytest.fixture
def cluster(lab: Lab, prepared_host: str) -> Iterator[Ceph]:
    """A running cluster, and a libvirt secret for its user on the host."""
    remove_all(lab.libvirt(prepared_host), PREFIX)
    usage = f"<usage type='ceph'><name>{USAGE}</name></usage>"
    with ceph_cluster(lab, SERVER, "it-images") as ceph, secret(lab, prepared_host, usage, ceph.secret):
        try:
            yield ceph
        finally:
            remove_all(lab.libvirt(prepared_host), PREFIX)


def test_guest_on_rbd_volume(lab: Lab, run_module: Modules, prepared_host: str, cluster: Ceph) -> None:
    server: dict[str, Any] = {"hosts": [{"name": SERVER, "port": 6789}], "username": USER, "secret": USAGE}
    source = {"name": cluster.pool, **server}
    pool_options: dict[str, Any] = {"name": POOL, "type": "rbd", "source": source, "autostart": False}
    pool = assert_success(run_module(prepared_host, "kvm_pool", **pool_options))
    assert pool["pool"]["state"] == "active"
    assert cluster.key not in str(pool)
    assert plan(run_module(prepared_host, "kvm_pool", **pool_options)) == []
    (facts,) = assert_success(run_module(prepared_host, "kvm_pool_info", names=[POOL]))["pools"]
    assert facts["source"] == source

    def run_volume(**options: Any) -> dict[str, Any]:
        return run_module(prepared_host, "kvm_volume", name=VOLUME, pool=POOL, **options)

    assert "only supports raw volumes; set 'format: raw'" in run_volume(capacity="1MiB", format="qcow2")["msg"]
    created = assert_success(run_volume(capacity="64MiB"))["volume"]
    assert (created["format"], created["capacity"], created["path"]) == ("raw", "64MiB", f"{cluster.pool}/{VOLUME}")
    resized = assert_success(run_volume(capacity="96MiB"))
    assert (resized["changed"], resized["volume"]["capacity"]) == (True, "96MiB")
    assert plan(run_volume(capacity="96MiB")) == []

    image = lab.exec(prepared_host, "sh", "-c", f"ls /var/lib/libvirt/images/{TEMPLATE}+*.qcow2").strip()
    lab.exec(prepared_host, "qemu-img", "convert", "-n", "-O", "raw", image, cluster.url(VOLUME))
    vm = Vm(lab, run_module, prepared_host, f"{PREFIX}guest")
    source_option = {"protocol": "rbd", "name": created["path"], **server}
    options: dict[str, Any] = {"memory": "128MiB", "nics": [], "disks": [{"source": source_option}], **RUNNING}
    result = vm.ensure(**options)
    assert result["vm"]["disks"][0]["source"] == source_option
    assert plan(vm.ensure(**options)) == []
    check_guest_disk(vm)

    assert vm.name in run_volume(state="absent")["msg"]
    deletion = vm.ensure(state="absent", remove_disks=True, force=True)
    assert f"kept {created['path']}: it is a network disk" in str(deletion["warnings"])
    assert "set 'other_hosts'" in run_volume(state="absent")["msg"]
    (deleted,) = plan(run_volume(state="absent", other_hosts={}))
    assert deleted.endswith(f"(cannot be undone: pool {POOL} has no trash, because it is not a pool of files)")
    assert lab.libvirt(prepared_host).storagePoolLookupByName(POOL).listVolumes() == []


def test_backup_and_restore(cluster, saved):
    url = cluster.url(VOLUME)
    saved.sh("qemu-img", "create", "-q", "-f", "raw", url, "16M")
    source = {"protocol": "rbd", "name": f"{cluster.pool}/{VOLUME}", "username": USER, "secret": USAGE}
    saved.create(disks=[{"source": {**source, "hosts": [{"name": SERVER, "port": 6789}]}}], state="stopped")
    assert "of a disk in Ceph is private" in saved.error()
    connection = saved.lab.libvirt(saved.host)
    private = connection.secretLookupByUsage(libvirt.VIR_SECRET_USAGE_TYPE_CEPH, USAGE)
    xml = private.XMLDesc().replace("private='yes'", "private='no'")
    private.undefine()
    connection.secretDefineXML(xml).setValue(cluster.secret)
    for number, state in enumerate(("stopped", "paused"), 1):
        saved.sh("qemu-io", "-f", "raw", "-c", f"write -P {number} 0 {number}M", url)
        saved.ensure(state=state)
        result = saved.do()
        (disk,) = result["vms"][0]["backup"]["disks"]
        assert (disk["mode"], cluster.key in str(result)) == ("full", False)
        saved.compare(saved.image_in(saved.ids()[-1]), url)

    copy = saved.other("-copy")
    saved.do(state="restored", new_name=copy.name, pool=saved.pool, start=False)

    saved.compare(copy.path(), url)
    assert copy.config.xpath("devices/disk//auth") == []
