# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rebuild VMs: replace the root disk with a clone of another template version, and return to the previous one."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.templates import IMAGES, POOL, RunModule, images, template
from tests.integration.support.vms import Vm, plan

__all__ = ["images", "template"]

OPTIONS: dict[str, Any] = {"nics": [], "memory": "16MiB", "rebuild": True}
# The image of version 2 differs from version 1 in this byte.
OFFSET = 5_000_000
RESTART: dict[str, Any] = {**OPTIONS, "apply": "restart", "force": True, "timeout": 1}


@pytest.fixture
def vm(lab: Lab, run_module: Modules, template: RunModule, name_prefix: str) -> Vm:
    """A VM that does not exist, on a host with two versions of the template `web`."""
    for version, image in (("1", "disk.raw"), ("2", "other.raw")):
        assert_success(template(version=version, path=f"{IMAGES}/{image}"))
    return Vm(lab, run_module, "h1", f"{name_prefix}a")


def image_of(vm: Vm) -> str:
    source = vm.config.find("devices/disk/source")
    assert source is not None
    return str(source.get("file"))


def disks_of(vm: Vm) -> list[str]:
    """Return the volumes of the VM without its cloud-init seed."""
    return [volume for volume in vm.volumes() if volume.endswith(".qcow2")]


def is_version_2(vm: Vm) -> bool:
    """Return whether the root disk has the content of version 2."""
    command = ("qemu-io", "-U", "-r", "-f", "qcow2", "-c", f"read -P {ord('x')} {OFFSET} 1", image_of(vm))
    return "Pattern verification failed" not in vm.lab.exec(vm.host, *command, check=False)


def test_clone_of_a_vm_is_not_rebuilt(vm):
    vm.ensure(template="web:1", **OPTIONS)
    options = {"vms": [{"name": f"{vm.name}2", "clone_of": vm.name}], "defaults": {"template": "web:2", **OPTIONS}}
    assert plan(vm.modules(vm.host, "kvm_fleet", **options)) != []
    assert plan(vm.modules(vm.host, "kvm_fleet", **options)) == []


def test_vm_is_rebuilt_and_returns_to_its_previous_disk(vm: Vm) -> None:
    disks = [{"name": "root", "size": "16MiB"}, {"name": "data", "size": "1MiB"}]
    vm.ensure_idempotent(template="web:1", disks=disks, state="paused", **OPTIONS)
    first, uuid = image_of(vm), vm.domain.UUIDString()
    assert not is_version_2(vm)

    result = vm.ensure(template="web", **OPTIONS)
    assert not result["changed"]
    assert result["restart_required"] == ["template is web:1 and will be web:2"]

    changes = vm.ensure_idempotent(template="web", **RESTART)
    assert "replace the root disk (template web:1 -> web:2)" in plan(changes)
    assert (changes["vm"]["state"], changes["vm"]["template"]) == ("paused", "web:2")
    assert is_version_2(vm)
    assert vm.domain.UUIDString() == uuid
    assert vm.domain.blockInfo("vda")[0] == 16 * 1024**2
    assert len(vm.config.findall("devices/disk")) == 3  # with the cloud-init seed
    message = vm.modules(vm.host, "kvm_volume", name=first.rpartition("/")[2], pool=POOL, state="absent")["msg"]
    assert f"used by {vm.name}" in message

    vm.ensure_idempotent(template="web:1", **RESTART)
    assert image_of(vm) == first
    assert not is_version_2(vm)
    assert len(disks_of(vm)) == 3

    vm.ensure_idempotent(keep_previous=False)
    assert len(disks_of(vm)) == 2
    vm.ensure(state="absent", remove_disks=True)
    assert vm.volumes() == []


def test_stopped_vm_keeps_only_one_previous_disk(vm: Vm, template: RunModule) -> None:
    assert_success(template(version="3", path=f"{IMAGES}/disk.qcow2"))
    vm.ensure(template="web:1", **OPTIONS)
    for version in ("2", "3"):
        vm.ensure_idempotent(template=f"web:{version}", **OPTIONS)
        assert len(disks_of(vm)) == 2
    assert [volume.rpartition("-")[2] for volume in disks_of(vm)] == ["2.qcow2", "3.qcow2"]
    vm.ensure(state="absent")
    assert len(disks_of(vm)) == 2
    vm.ensure(state="absent", remove_disks=True)
    assert vm.volumes() == []


@pytest.mark.parametrize("root", [{"size": "32MiB"}, {"pool": POOL}, {"size": "32MiB", "pool": "default"}])
def test_root_disk_with_size_or_pool_is_rebuilt(vm: Vm, root: dict[str, str]) -> None:
    """The disk that is added in the same task is created next to the root disk."""
    vm.ensure(template="web:1", **OPTIONS)
    disks = [{"name": "root", **root}, {"name": "data", "size": "1MiB"}]
    vm.ensure_idempotent(template="web:2", disks=disks, **OPTIONS)
    assert is_version_2(vm)
    pool = root.get("pool", POOL)
    assert {f"{pool}/{vm.name}-root-web-2.qcow2", f"{pool}/{vm.name}-data.qcow2"} < set(disks_of(vm))


@pytest.mark.parametrize("is_attached", [True, False], ids=["attached before", "attached by the same task"])
@pytest.mark.parametrize("options", [{"template": "web:3"}, {"keep_previous": False}], ids=["rebuild", "delete"])
def test_attached_previous_disk_is_kept(
    vm: Vm, template: RunModule, options: dict[str, Any], is_attached: bool
) -> None:
    assert_success(template(version="3", path=f"{IMAGES}/disk.qcow2"))
    for version in ("1", "2"):
        vm.ensure(template=f"web:{version}", **OPTIONS)
    disks = [{"name": "root"}, {"name": "old", "pool": POOL, "volume": f"{vm.name}-root.qcow2"}]
    if is_attached:
        vm.ensure(disks=disks)
        for check in (True, False):
            assert "have the same image" in vm.expect_error(check=check, template="web:1", **OPTIONS)
    result = vm.ensure_idempotent(**options, **OPTIONS, **({} if is_attached else {"disks": disks}))
    assert "an earlier root disk" in str(result["warnings"])
    assert f"{POOL}/{vm.name}-root.qcow2" in disks_of(vm)


def test_vm_with_snapshots_is_not_rebuilt(vm: Vm) -> None:
    vm.ensure(template="web:1", **OPTIONS)
    assert_success(vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name="before"))
    assert "it has snapshots" in vm.expect_error(template="web:2", **OPTIONS)


def test_killed_rebuilds_are_completed(vm: Vm, template: RunModule) -> None:
    assert_success(template(version="3", path=f"{IMAGES}/disk.qcow2"))
    vm.ensure(template="web:1", state="paused", **OPTIONS)
    for version, keep_previous, call in (
        # The new disk is not attached yet.
        ("2", True, "virStoragePool.createXML"),
        # The new disk is attached, and the disk of version 1 is not deleted yet.
        ("3", True, "virConnect.defineXML"),
        # The VM is off, and has not returned to its previous disk yet.
        ("2", True, "virDomain.destroy"),
        # The VM has returned to its previous disk, and the replaced one is not deleted yet.
        ("3", False, "virConnect.defineXML"),
        # The replaced disk is deleted, but still in the metadata.
        ("1", False, "virStorageVol.delete"),
    ):
        options = {**RESTART, "template": f"web:{version}", "state": "paused", "keep_previous": keep_previous}
        vm.modules.kill_after_call(vm.host, "kvm_vm", call, name=vm.name, **options)
        result = vm.ensure(**options)
        assert result["changed"], call
        assert (result["vm"]["state"], result["vm"]["template"]) == ("paused", f"web:{version}"), call
        assert is_version_2(vm) == (version == "2"), call
        assert len(disks_of(vm)) == 1 + keep_previous, call
        assert "kvmops:journal" not in vm.xml, call
        assert not vm.ensure(**options)["changed"], call
