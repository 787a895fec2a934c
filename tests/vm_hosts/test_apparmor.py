# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each operation that gives QEMU a file, on hosts that enforce AppArmor. test_ha_sbd.py has the failover.

The pools are in /data, which no profile of libvirt mentions. The guests have no operating system.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import libvirt
import pytest

from tests.integration.support.cleaning import remove_all, remove_domain
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.marks import MarkedVm
from tests.integration.support.modules import Modules
from tests.integration.support.servers import nfs_export
from tests.vm_hosts.confinement import enforced_profile, writable
from tests.vm_hosts.emulated import EmulatedLab

HOST, DESTINATION, SERVER = "v1", "v2", "h1"
PREFIX = "t-aa-"
POOL, OTHER, SHARED, TEMPLATE = (f"{PREFIX}{name}" for name in ("pool", "other", "shared", "template"))
GUEST = Path("/var/cache/kvmops-lab/guests/hello.img")
ROOT, DATA = {"name": "root"}, {"name": "data", "size": "1MiB"}
SMALL: dict[str, Any] = {"memory": "32MiB", "nics": [], "state": "running"}
CLONE: dict[str, Any] = {**SMALL, "template": TEMPLATE, "pool": POOL}
SEED: dict[str, Any] = {"cloud_init": {"timezone": "UTC"}}
# The firmware would keep an emulated CPU busy. With KVM, the QEMU that emulates the host ends.
UEFI: dict[str, Any] = {"domain_type": "qemu", "firmware": "efi", "tpm": {}, "memory": "128MiB", "state": "paused"}


def add_pool(modules: Modules, host: str, name: str, **options: Any) -> None:
    assert_success(modules(host, "kvm_pool", name=name, target=f"/data/{name}", autostart=False, **options))


def add_template(lab: Lab, modules: Modules, host: str) -> None:
    script = "base64 -d > /data/guest.raw; truncate -s 1M /data/guest.raw"
    lab.exec(host, "sh", "-ec", script, stdin=base64.b64encode(GUEST.read_bytes()).decode())
    assert_success(modules(host, "kvm_template", name=TEMPLATE, version="1", path="/data/guest.raw", pool=POOL))


@pytest.fixture(scope="module")
def golden(lab: Lab, run_module: Modules) -> Iterator[str]:
    """The image of a template. It does not change during the tests."""
    add_pool(run_module, HOST, POOL)
    add_template(lab, run_module, HOST)
    digest, path = lab.exec(HOST, "sh", "-c", f"sha256sum /data/{POOL}/*.template.qcow2").split()
    yield path
    assert lab.exec(HOST, "sha256sum", path).split()[0] == digest


@pytest.fixture
def vm(lab: Lab, run_module: Modules, golden: str, request: pytest.FixtureRequest) -> Iterator[MarkedVm]:
    """A VM that does not exist yet."""
    name = PREFIX + re.sub(r"\W+", "-", request.node.name.removeprefix("test_")).strip("-")
    yield MarkedVm(lab, run_module, HOST, name, POOL, str(Path(golden).parent))
    for domain in lab.libvirt(HOST).listAllDomains():
        if domain.name().startswith(name):
            remove_domain(domain)


def snapshot(vm: MarkedVm, name: str, state: str = "present", **options: Any) -> list[str]:
    """Run kvm_snapshot successfully, and return its warnings."""
    result = vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name=name, state=state, **options)
    return list(assert_success(result).get("warnings", ()))


def chain(vm: MarkedVm, target: str = "vda") -> list[str]:
    """Return the images of a disk, from the top."""
    return list(vm.disk(target).xpath(".//source/@file"))


def check_disks(vm: MarkedVm, old: int, new: int, *targets: str) -> None:
    """Check that a confined VM has kept the mark of its disks, and can write another one."""
    enforced_profile(vm.host, vm.name)
    for target in targets:
        assert vm.read(target) == old
        vm.write(new, target)
        assert vm.read(target) == new


def test_linked_clone_with_seed_and_hotplug(vm: MarkedVm, golden: str) -> None:
    vm.ensure(**CLONE, **SEED, cdroms=[{"path": ""}])
    foreign = vm.image("foreign.qcow2")
    assert writable(HOST, vm.name, vm.path(), golden, foreign) == [vm.path()]

    medium = vm.image("medium", "raw")
    assert not vm.ensure(disks=[ROOT, DATA], cdroms=[{"pool": POOL, "volume": "medium"}])["restart_required"]
    assert medium in vm.live.xpath("devices/disk[@device='cdrom']/source/@file")
    # libvirt generates the profile again when a medium is ejected.
    vm.ensure(cdroms=[{"path": ""}])
    check_disks(vm, 0, 1, "vdb")


def test_full_clone_with_ignition_and_kernel(vm: MarkedVm) -> None:
    kernel, initrd = vm.image("kernel", "raw"), vm.image("initrd", "raw")
    # The header of Linux with boot protocol 2.02.
    vm.sh(
        "python3", "-c", rf"open('{kernel}', 'wb').write(bytes(0x202) + b'HdrS\2\2' + bytes(9) + b'\1' + bytes(16000))"
    )
    files = {"ignition": {"ignition": {"version": "3.4.0"}}, "kernel": kernel, "initrd": initrd}
    vm.ensure(**{**CLONE, "state": "paused"}, clone="full", **files)
    assert writable(HOST, vm.name, *chain(vm), kernel) == [vm.path()]


def test_stateless_vm(vm: MarkedVm, golden: str) -> None:
    vm.ensure(**CLONE, stateless=True)
    overlay, root, _golden = chain(vm)
    # libvirt generates the profile before it adds the overlay, so only QEMU keeps the disk read-only.
    assert writable(HOST, vm.name, overlay, root, golden) == [overlay, root]
    before = vm.digest(root)
    vm.write(1)
    assert (vm.read(), vm.digest(root)) == (1, before)


def test_uefi_and_tpm_are_reverted(vm: MarkedVm, golden: str) -> None:
    vm.ensure(**{**CLONE, **UEFI})
    root = vm.path()
    for state in ("present", "reverted", "absent"):
        assert snapshot(vm, "s1", state) == []
    assert chain(vm) == [root, golden]
    variables = vm.live.findtext("os/nvram")
    assert writable(HOST, vm.name, variables) == [variables]


@pytest.mark.parametrize("memory", [pytest.param(False, marks=pytest.mark.debian12), True], ids=["disks", "memory"])
def test_merge_after_revert(vm: MarkedVm, golden: str, memory: bool) -> None:
    vm.ensure(**CLONE)
    root = vm.path()
    snapshot(vm, "s1", memory=memory)
    assert vm.config.xpath("devices/disk[1]//source/@file")[1:] == [root, golden]
    snapshot(vm, "s1", "reverted")
    vm.write(1)
    assert snapshot(vm, "s1", "absent") == []
    assert chain(vm) == [root, golden]
    check_disks(vm, 1, 2, "vda")


@pytest.mark.debian12
def test_merge_of_backing_images(vm: MarkedVm) -> None:
    """The merge writes to one backing image, and changes the header of another one."""
    vm.ensure(**{**CLONE, "state": "stopped"})
    for name in ("s1", "s2", "s3"):
        snapshot(vm, name)
    vm.domain.create()
    top, upper, _merged, root, golden = chain(vm)
    assert snapshot(vm, "s1", "absent") == []
    assert chain(vm) == vm.config.xpath("devices/disk[1]//source/@file") == [top, upper, root, golden]
    assert f"backing file: {root}\n" in vm.sh("qemu-img", "info", "-U", upper)
    assert writable(HOST, vm.name, top, upper, root, golden) == [top]


def restarted_with_snapshot(vm: MarkedVm) -> list[str]:
    """Create a clone with the mark 1 in the overlay of snapshot s1, and return its images."""
    vm.ensure(**{**CLONE, "state": "stopped"})
    snapshot(vm, "s1")
    vm.domain.create()
    vm.write(1)
    return chain(vm)


def test_denied_merge_is_completed(vm: MarkedVm) -> None:
    images = restarted_with_snapshot(vm)
    deletion = {"vm": vm.name, "name": "s1", "state": "absent"}
    # This is the state of a run that has not changed the profile.
    vm.modules.kill_after_call(HOST, "kvm_snapshot", "virDomain.blockJobInfo", **deletion)
    commit = f"virsh blockcommit {vm.name} vda --active --shallow 2>&1 || true"
    assert "Permission denied" in vm.sh("sh", "-c", commit)
    assert "run this task of kvm_snapshot again" in vm.expect_error(vcpus=2)

    vm.modules.kill_after_call(HOST, "kvm_snapshot", "virDomain.blockCommit", **deletion)
    assert writable(HOST, vm.name, *images) == images[:2]

    assert snapshot(vm, "s1", "absent") == []
    assert chain(vm) == images[1:]
    assert writable(HOST, vm.name, *images[1:]) == images[1:2]
    assert not vm.ensure(state="running")["changed"]
    check_disks(vm, 1, 2, "vda")


@pytest.mark.debian12
def test_incomplete_chain_is_repaired(vm: MarkedVm, golden: str) -> None:
    vm.ensure(**{**CLONE, "state": "stopped"})
    vm.virsh("snapshot-create-as", "s1", "--disk-only")
    with pytest.raises(libvirt.libvirtError, match="Permission denied"):
        vm.domain.create()
    assert snapshot(vm, "s1") == []
    assert not vm.run("kvm_snapshot", vm=vm.name, name="s1")["changed"]
    vm.domain.create()
    assert writable(HOST, vm.name, vm.path(), golden) == [vm.path()]


@pytest.mark.debian12
def test_saved_clone_with_snapshot(vm: MarkedVm, golden: str) -> None:
    vm.ensure(**CLONE)
    snapshot(vm, "s1")
    vm.ensure(state="saved")
    vm.ensure(state="running")
    assert writable(HOST, vm.name, vm.path(), golden) == [vm.path()]


def test_remote_merge_waits(vm: MarkedVm) -> None:
    images = restarted_with_snapshot(vm)
    assert "AppArmor confines the VM; run" in vm.snapshot("s1", "absent", uri=f"qemu+ssh://root@{HOST}/system")
    assert chain(vm) == images
    assert not vm.ensure(state="running")["changed"]
    assert snapshot(vm, "s1", "absent") == []
    assert (chain(vm), vm.read()) == (images[1:], 1)


def test_disk_move(vm: MarkedVm, golden: str) -> None:
    add_pool(vm.modules, HOST, OTHER)
    vm.ensure(**CLONE, disks=[ROOT, DATA])
    for target in ("vda", "vdb"):
        vm.write(1, target)
    assert_success(vm.modules(HOST, "kvm_migrate", name=vm.name, move_disks=[{"pool": OTHER}]))
    assert {Path(vm.path(target)).parent.name for target in ("vda", "vdb")} == {OTHER}
    assert (chain(vm)[1:], writable(HOST, vm.name, golden)) == ([golden], [])
    check_disks(vm, 1, 2, "vda", "vdb")


@pytest.mark.parametrize("mode", ["full", "linked"])
@pytest.mark.parametrize("state", ["running", "stopped"])
def test_clone_of_a_vm(vm: MarkedVm, golden: str, mode: str, state: str) -> None:
    """libvirt generates the profile again when the first disk is copied, while QEMU still writes the larger one."""
    vm.ensure(**{**CLONE, "state": "stopped"}, disks=[ROOT, {"name": "data", "size": "128MiB"}])
    vm.sh("qemu-io", "-c", "write -P 1 0 128M", vm.path("vdb"))
    vm.write(1)
    vm.ensure(state=state)
    clone, root = vm.other("-copy"), vm.path()
    clone.ensure(clone_of=vm.name, clone=mode, state="running")
    vm.ensure(state="running")
    assert chain(clone)[1:] == ([root, golden] if mode == "linked" else [])
    assert writable(HOST, clone.name, clone.path(), vm.path(), root, golden) == [clone.path()]
    assert writable(HOST, vm.name, clone.path(), clone.path("vdb")) == []
    check_disks(clone, 1, 2, "vda", "vdb")
    check_disks(vm, 1, 3, "vda", "vdb")
    clone.delete()


def test_renamed_vm_and_its_clone_have_their_variables(vm: MarkedVm) -> None:
    vm.ensure(**{**CLONE, **UEFI})
    vm.write(1)
    snapshot(vm, "s1")
    new, clone = vm.other("-new"), vm.other("-copy")
    new.ensure(renamed_from=vm.name, apply="restart", force=True)
    snapshot(new, "s1", "reverted")
    clone.ensure(clone_of=new.name, state="paused")
    variables = [each.live.findtext("os/nvram") for each in (new, clone)]
    # The profiles of Debian let each VM write to all files with UEFI variables, so that is not compared.
    for each, own in zip((new, clone), variables, strict=True):
        assert (own.endswith(f"/{each.name}_VARS.fd"), writable(HOST, each.name, own), each.read()) == (True, [own], 1)
    for each in (new, clone):
        each.delete()


@pytest.fixture(scope="module")
def _destination(lab: EmulatedLab, run_module: Modules) -> None:
    """A second host with the same pool and template. QEMU has certificates on both hosts."""
    hosts = [HOST, DESTINATION]
    lab.start(DESTINATION)
    add_pool(run_module, DESTINATION, POOL)
    add_template(lab, run_module, DESTINATION)

    def trust(host: str, phase: str, **options: Any) -> dict[str, Any]:
        return assert_success(run_module(host, "kvm_host_trust", phase=phase, name=host, **options))

    cluster = {"cluster": hosts, "hosts": [trust(host, "prepare", peers=hosts)["host"] for host in hosts]}
    certificates = trust(HOST, "sign", ca_directory="/data/ca", **cluster)["host"]["certificates"]
    for host in hosts:
        trust(host, "trust", certificate=certificates[host], **cluster)


def migrate(vm: MarkedVm, **options: Any) -> MarkedVm:
    assert_success(vm.modules(HOST, "kvm_migrate", name=vm.name, destination=DESTINATION, **options))
    return replace(vm, host=DESTINATION)


@pytest.mark.usefixtures("_destination")
def test_migration_copies_disks(vm: MarkedVm, golden: str) -> None:
    vm.ensure(**{**CLONE, **UEFI}, **SEED, disks=[ROOT, DATA])
    for target in ("vda", "vdb"):
        vm.write(1, target)
    moved = migrate(vm, encryption="tls")
    moved.domain.resume()
    assert (chain(moved)[1:], writable(DESTINATION, vm.name, golden)) == ([golden], [])
    check_disks(moved, 1, 2, "vda", "vdb")
    moved.domain.destroy()


@pytest.mark.usefixtures("_destination")
def test_migration_with_shared_storage(vm: MarkedVm, lab: Lab) -> None:
    with nfs_export(lab, SERVER):
        try:
            for host in (HOST, DESTINATION):
                source = {"host": SERVER, "dir": "/export", "format": "nfs"}
                add_pool(vm.modules, host, SHARED, type="netfs", source=source)
            base, data = f"/data/{SHARED}/base.qcow2", f"/data/{SHARED}/data.qcow2"
            vm.sh("qemu-img", "create", "-q", "-f", "qcow2", base, "1M")
            vm.sh("qemu-img", "create", "-q", "-f", "qcow2", "-b", base, "-F", "qcow2", data)
            vm.ensure(**SMALL, disks=[{"path": data, "format": "qcow2"}])
            snapshot(vm, "s1")
            vm.write(1)
            moved = migrate(vm, encryption="tunnel")
            assert snapshot(moved, "s1", "absent") == []
            assert chain(moved) == [data, base]
            check_disks(moved, 1, 2, "vda")
        finally:
            for host in (HOST, DESTINATION):
                remove_all(lab.libvirt(host), vm.name)
                remove_all(lab.libvirt(host), SHARED)
