# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Deletion of VMs and templates keeps all files that other VMs need, and deletes the others."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import libvirt
import pytest
from lxml import etree

from tests.integration.support.fixtures import assert_success
from tests.integration.support.images import SHARED, StorageHost, check_start, disk_xml, remove_objects, storage

pytestmark = pytest.mark.quick

__all__ = ["storage"]

BARE: dict[str, Any] = {"memory": "32MiB", "nics": []}


def test_keep_template_of_clone_in_inactive_pool(storage: StorageHost) -> None:
    name = f"{storage.prefix}template"
    storage.shell("head -c 1M /dev/urandom > base; qemu-img convert -f raw -O qcow2 base base.qcow2")
    template = assert_success(
        storage.run("kvm_template", name=name, version="1", pool=storage.pool, path=f"{storage.outside}/base.qcow2")
    )
    pool, clone = storage.add_pool("clones"), f"{storage.prefix}clone"
    origin: dict[str, Any] = {"template": f"{name}:1", "clone": "linked", "cloud_init": {"enabled": False}}
    assert_success(storage.run("kvm_vm", name=clone, pool=pool.name(), **origin, **BARE))
    pool.destroy()
    image = template["template"]["path"]
    with storage.assert_unchanged(image, image.replace(".qcow2", ".json")):
        result = storage.run("kvm_template", name=name, version="1", pool=storage.pool, state="absent")
    assert result["failed"]
    assert clone in result["msg"]
    pool.create()
    check_start(storage.lab.domain(storage.host, clone))


def test_keep_backing_image_of_disk_outside_of_pools(storage: StorageHost) -> None:
    (path,) = storage.images("a")
    storage.shell("qemu-img create -q -f qcow2 -b $POOL/a -F raw b.qcow2")
    storage.define("a", disk_xml(path))
    other = storage.define("b", disk_xml(f"{storage.outside}/b.qcow2", "qcow2"))
    with storage.assert_unchanged(path):
        result = storage.remove_vm("a")
    assert other.name() in str(result["warnings"])
    check_start(other)


@pytest.fixture
def hosts(storage: StorageHost) -> Iterator[tuple[StorageHost, StorageHost]]:
    """Two hosts with the same pool on shared storage."""
    first = replace(storage, root=SHARED, prefix=f"{storage.prefix}shared-")
    hosts = (first, replace(first, host="h2"))
    remove_objects(*hosts)
    for host in hosts:
        host.add_pool()
    yield hosts
    remove_objects(*hosts)


def test_keep_disk_of_vm_running_on_other_host(hosts: tuple[StorageHost, StorageHost]) -> None:
    first, second = hosts
    (path,) = first.images("disk")
    first.define("a", disk_xml(path))
    running = second.define("a", disk_xml(path))
    running.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    with first.assert_unchanged(path):
        result = first.remove_vm("a")
    assert path in str(result["warnings"])
    running.destroy()
    check_start(running)


# Ways to attach the disk of a VM that is deleted in the same call.
REUSED: dict[str, dict[str, Any]] = {
    "readonly": {"disks": [{"readonly": True}]},
    "shareable": {"disks": [{"shareable": True}]},
    "cdrom": {"cdroms": [{}]},
}


@pytest.mark.parametrize("order", ["removed first", "removed last"])
def test_keep_disk_attached_to_another_vm_in_same_call(storage: StorageHost, order: str) -> None:
    paths = storage.images(*REUSED)
    vms: list[dict[str, Any]] = []
    for name, path in zip(REUSED, paths):
        storage.define(f"old-{name}", disk_xml(path))
        vms.append({"name": f"{storage.prefix}old-{name}", "state": "absent", "remove_disks": True})
        ((option, (device_options,)),) = REUSED[name].items()
        vms.append(
            {
                "name": f"{storage.prefix}new-{name}",
                option: [{"pool": storage.pool, "volume": name, **device_options}],
                **BARE,
            }
        )
    vms.sort(key=lambda vm: (vm.get("state") == "absent") == (order == "removed last"))
    check_result = storage.run("kvm_fleet", vms=vms, check=True)
    with storage.assert_unchanged(*paths):
        result = assert_success(storage.run("kvm_fleet", vms=vms))
    for name in REUSED:
        assert f"{storage.prefix}new-{name}" in str(result["warnings"])
        check_start(storage.lab.domain(storage.host, f"{storage.prefix}new-{name}"))
    assert (check_result["plan"], check_result["warnings"]) == (result["plan"], result["warnings"])


def test_keep_disk_attached_after_planning(storage: StorageHost) -> None:
    (path,) = storage.images("disk")
    storage.define("a", disk_xml(path))
    slow = storage.define("slow")
    slow.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    # A paused guest is resumed to shut down. This guest never does, and all VMs have been planned by then.
    vms = [
        {"name": slow.name(), "state": "stopped", "timeout": 100},
        {"name": f"{storage.prefix}a", "state": "absent", "remove_disks": True},
    ]
    wait = storage.modules.start_async(storage.host, "kvm_fleet", vms=vms, parallel=1)
    wait_until(lambda: slow.state()[0] == libvirt.VIR_DOMAIN_RUNNING)
    other = storage.define("taker", disk_xml(path))
    other.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    with storage.assert_unchanged(path):
        slow.destroy()
        result = wait()
    assert other.name() in f"{result.get('msg')} {result.get('warnings')}"
    other.destroy()
    check_start(other)


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 100
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)


def define_copy(storage: StorageHost, xml: str) -> Any:
    """Define a VM with the XML of another one, and a new name and UUID."""
    tree = etree.fromstring(xml)
    tree.find("name").text = f"{storage.prefix}copy"
    tree.remove(tree.find("uuid"))
    return storage.lab.libvirt(storage.host).defineXML(etree.tostring(tree, encoding="unicode"))


@pytest.mark.parametrize("in_configuration", [True, False], ids=["named", "implied"])
def test_keep_nvram_used_by_another_vm(storage: StorageHost, in_configuration: bool) -> None:
    """If libvirt selected the firmware, only the live XML contains the path of the file."""
    original = storage.define("original", firmware="efi")
    original.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
    xml = original.XMLDesc()
    original.destroy()
    if in_configuration:
        storage.lab.libvirt(storage.host).defineXML(xml)
    copy = define_copy(storage, xml)
    with storage.assert_unchanged(etree.fromstring(xml).findtext("os/nvram")):
        assert_success(storage.run("kvm_vm", name=copy.name(), state="absent"))
    assert not storage.has_vm("copy")
    check_start(original)


@pytest.mark.parametrize("cloud_init", [{"hostname": "copy"}, {"enabled": False}], ids=["another", "none"])
def test_keep_seed_of_copied_vm(storage: StorageHost, cloud_init: dict[str, Any]) -> None:
    name = f"{storage.prefix}original"
    assert_success(storage.run("kvm_vm", name=name, pool=storage.pool, cloud_init={"hostname": "original"}, **BARE))
    original = storage.lab.domain(storage.host, name)
    seed = image_path(original)
    copy = define_copy(storage, original.XMLDesc())
    with storage.assert_unchanged(seed):
        assert_success(storage.run("kvm_vm", name=copy.name(), cloud_init=cloud_init))
    assert image_path(copy) != seed
    check_start(copy)
    with storage.assert_unchanged(seed):
        storage.remove_vm("copy")
    check_start(original)


def image_path(domain: Any) -> str:
    """Return the path of a VM's only image, or ""."""
    source = etree.fromstring(domain.XMLDesc()).find("devices/disk/source")
    return "" if source is None else str(source.get("file"))


def test_delete_disks_unknown_to_libvirt(storage: StorageHost) -> None:
    name = f"{storage.prefix}a"
    storage.shell(f"qemu-img create -q -f qcow2 $POOL/{name}-root.qcow2 1M")
    storage.define("a", disk_xml(f"{storage.folder}/{name}-root.qcow2", "qcow2"))
    storage.remove_vm("a")
    assert storage.shell("ls $POOL") == ""
    assert_success(storage.run("kvm_vm", name=name, pool=storage.pool, disks=[{"size": "1MiB"}], **BARE))
