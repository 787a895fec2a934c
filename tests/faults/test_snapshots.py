# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random snapshots of a VM whose disk changes all the time: create, delete, and revert. No data is lost or left.

QEMU writes to the disk, so the VM needs no guest.
"""

from __future__ import annotations

import json
import random
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from threading import Event
from typing import Any

import libvirt
import libvirt_qemu
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE

from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm, plan

POOL = "/var/lib/libvirt/images"
BLOCKS = 16
DEVICE = "/machine/peripheral/ua-root/virtio-backend"
POWER_FAILURE = "the host loses power"
# Commands on the host. `reboot -ffn` ends all processes at once.
FAULTS = {
    "the module is killed": "fuser --kill /run/kvmops-datacenter.lock",
    "libvirt is killed": "pkill -9 libvirtd",
    "QEMU is killed": "pkill -9 qemu-system",
    POWER_FAILURE: "reboot -ffn",
}


@dataclass
class Model:
    """The expected content of the disk of a VM: the pattern of each block, now and in each snapshot."""

    vm: Vm
    # Each run is interrupted by the next fault, and repeated.
    faults: list[str] = field(default_factory=list)
    # If set, each run is killed after this call of libvirt, and repeated.
    last_call: str = ""
    blocks: dict[int, int] = field(default_factory=dict)
    snapshots: dict[str, dict[int, int]] = field(default_factory=dict)
    log: list[str] = field(default_factory=list)

    def run(self, **options: Any) -> dict[str, Any]:
        """Run kvm_snapshot successfully."""
        self.log.append(" ".join(options.values()))
        if self.faults:
            self.interrupt(self.faults.pop(), options)
        if self.last_call:
            self.vm.modules.kill_after_call(self.vm.host, "kvm_snapshot", self.last_call, vm=self.vm.name, **options)
            assert "kvmops:journal" in self.vm.xml, str(self.log)
        result = self.vm.modules(self.vm.host, "kvm_snapshot", vm=self.vm.name, **options)
        assert not result["failed"], f"{self.log} {result['msg']}"
        self.log.append(str(plan(result)))
        return result

    def interrupt(self, fault: str, options: dict[str, Any]) -> None:
        """Inject a fault at a random moment after kvm_snapshot has written the journal, and wait until the run has
        ended. If the VM is off then, check what is on its disk.
        """
        lab, host, moment = self.vm.lab, self.vm.host, 10 ** random.uniform(-3, 0)
        written = f"grep -q kvmops:journal /etc/libvirt/qemu/{self.vm.name}.xml"
        script = f"timeout 10 sh -c 'until {written}; do sleep 0.01; done'; sleep {moment}; {FAULTS[fault]} || true"
        inject = lab.reboot if fault == POWER_FAILURE else lab.exec
        with ThreadPoolExecutor(max_workers=1) as executor:
            injected = executor.submit(inject, host, "sh", "-c", script)
            result: dict[str, Any] = {"msg": "it was killed"}
            with suppress(AssertionError):
                result = self.vm.modules(host, "kvm_snapshot", vm=self.vm.name, **options)
            injected.result()
        lab.disconnect(host)
        if fault == POWER_FAILURE:
            self.vm.modules.disconnect(host)
        self.log[-1] += f" ({fault} after {moment:.3f} s: {result.get('msg', 'it was complete')})"
        if not self.vm.domain.isActive() and options.get("state") != "reverted":
            self.check()

    def write(self) -> None:
        """Write a random pattern to a random block."""
        block, pattern = random.randrange(BLOCKS), random.randrange(1, 256)
        self.log.append(f"{block}={pattern}")
        if self.vm.domain.isActive():
            for command in (f"write -P {pattern} {block * 64}k 64k", "flush"):
                line = f'qemu-io -d {DEVICE} "{command}"'
                libvirt_qemu.qemuMonitorCommand(self.vm.domain, line, libvirt_qemu.VIR_DOMAIN_QEMU_MONITOR_COMMAND_HMP)
        else:
            command = f"write -P {pattern} {block * 64}k 64k"
            self.vm.lab.exec(self.vm.host, "qemu-io", "-f", self.format, "-c", command, self.image)
        self.blocks[block] = pattern

    @property
    def image(self) -> str:
        """Path of the image that the VM writes to."""
        source = self.vm.config.find("devices/disk/source")
        assert source is not None
        return str(source.get("file"))

    @property
    def format(self) -> str:
        """Format of that image."""
        driver = self.vm.config.find("devices/disk/driver")
        assert driver is not None
        return str(driver.get("type"))

    def create(self) -> None:
        name = f"s{len(self.log)}"
        self.run(name=name)
        self.snapshots[name] = dict(self.blocks)

    def delete(self) -> None:
        name = random.choice(list(self.snapshots))
        self.run(name=name, state="absent")
        del self.snapshots[name]

    def revert(self) -> None:
        name = random.choice(list(self.snapshots))
        self.run(name=name, state="reverted")
        self.blocks = dict(self.snapshots[name])

    def check(self) -> None:
        """Compare the disk with the model."""
        reads = [f"read -P {self.blocks.get(block, 0)} {block * 64}k 64k" for block in range(BLOCKS)]
        arguments = [argument for read in reads for argument in ("-c", read)]
        command = ("qemu-io", "-U", "-r", "-f", self.format, *arguments, self.image)
        output = self.vm.lab.exec(self.vm.host, *command, check=False)
        assert "Pattern verification failed" not in output, f"{self.log} {self.blocks} {self.snapshots}"
        assert output.count("read 65536/65536") == BLOCKS, output


@pytest.fixture
def vm(lab: Lab, run_module: Modules, prepared_host: str, name_prefix: str) -> Vm:
    """A VM that does not exist."""
    return Vm(lab, run_module, prepared_host, f"{name_prefix}a")


@pytest.mark.parametrize(
    ("steps", "faults", "image_format"), [(20, [], "qcow2"), (8, [*FAULTS, *FAULTS], "raw")], ids=["complete", "faults"]
)
def test_random_snapshots(vm: Vm, steps: int, faults: list[str], image_format: str) -> None:
    disk = {"name": "root", "size": "1MiB", "format": image_format}
    vm.ensure(disks=[disk], memory="16MiB", nics=[], state="paused")
    volumes, model = vm.volumes(), Model(vm, random.sample(faults, len(faults)))
    for _step in range(steps):
        if not vm.domain.isActive() and random.random() < 0.5:
            vm.domain.createWithFlags(libvirt.VIR_DOMAIN_START_PAUSED)
        model.write()
        actions = [model.create, *([model.delete, model.revert] if model.snapshots else [])]
        random.choice(actions)()
        model.check()
    while model.snapshots:
        model.delete()
        model.check()
    print("\n".join(model.log))
    assert vm.volumes() == volumes, str(model.log)
    assert "kvmops:journal" not in vm.xml, str(model.log)
    assert model.format == image_format
    assert "backing" not in vm.lab.exec(vm.host, "qemu-img", "info", "-U", model.image)
    assert_success(vm.modules(vm.host, "kvm_vm", name=vm.name, state="absent", remove_disks=True))
    assert vm.volumes() == []


def test_killed_operations_are_completed(vm: Vm) -> None:
    """Each operation is killed while the journal lists its volumes, which random faults do not guarantee."""
    vm.ensure(disks=[{"name": "root", "size": "1MiB", "format": "raw"}], memory="16MiB", nics=[], state="paused")
    volumes, model = vm.volumes(), Model(vm)
    for operation, call in (
        (model.create, "virDomain.snapshotCreateXML"),
        # The VM is off, and does not use the new image yet.
        (model.revert, "virStoragePool.createXML"),
        # The snapshot no longer exists, and QEMU merges its images.
        (model.delete, "virDomain.blockCommit"),
    ):
        model.write()
        model.last_call = call
        operation()
        model.check()
        assert vm.domain.isActive(), str(model.log)
        assert len(vm.volumes()) == len(volumes) + len(model.snapshots), str(model.log)
        assert "kvmops:journal" not in vm.xml, str(model.log)
    assert (vm.volumes(), model.format) == (volumes, "raw")


@contextmanager
def write_load(model: Model) -> Iterator[None]:
    """Write to the disk all the time during the block."""
    ended = Event()

    def write() -> None:
        while not ended.is_set():
            model.write()

    with ThreadPoolExecutor(max_workers=1) as executor:
        writer = executor.submit(write)
        try:
            yield
        finally:
            ended.set()
        writer.result()


def test_merge_under_write_load(vm: Vm) -> None:
    """Images are merged while the VM writes to them: the oldest first, in the middle, and the newest."""
    vm.ensure(disks=[{"name": "root", "size": "1MiB"}], memory="16MiB", nics=[], state="paused")
    volumes, model = vm.volumes(), Model(vm)
    with write_load(model):
        for _number in range(4):
            model.create()
        first, *others = model.snapshots
        for name in (first, others[1], others[2], others[0]):
            written = len(model.log)
            model.run(name=name, state="absent")
            assert len(model.log) > written + 10
    model.check()
    assert vm.volumes() == volumes


def switch_without_libvirt(vm: Vm, image: str) -> None:
    """Create an image, and make the running VM write to it. libvirt records nothing."""
    source = f"{POOL}/{vm.name}-root.qcow2"
    vm.lab.exec(vm.host, "qemu-img", "create", "-q", "-f", "qcow2", "-b", source, "-F", "qcow2", image)
    vm.lab.exec(vm.host, "chown", "--reference", source, image)
    file = {"driver": "file", "filename": image, "node-name": "libvirt-2-storage", "auto-read-only": True}
    overlay = {"driver": "qcow2", "file": "libvirt-2-storage", "node-name": "libvirt-2-format", "backing": None}
    switch = {"node": "libvirt-1-format", "overlay": "libvirt-2-format"}
    for execute, arguments in (("blockdev-add", file), ("blockdev-add", overlay), ("blockdev-snapshot", switch)):
        command = json.dumps({"execute": execute, "arguments": arguments})
        assert "error" not in libvirt_qemu.qemuMonitorCommand(vm.domain, command, 0)


def switch_without_configuration(vm: Vm, image: str) -> None:
    """Make the running VM write to a new image. libvirt does not record it in the configuration."""
    config = vm.xml
    disk = f"<disk name='vda' snapshot='external'><source file='{image}'/></disk>"
    flags = libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY | libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA
    vm.domain.snapshotCreateXML(f"<domainsnapshot><disks>{disk}</disks></domainsnapshot>", flags)
    vm.lab.libvirt(vm.host).defineXML(config)


def list_in_journal(vm: Vm, volumes: list[str]) -> None:
    entries = "".join(f"<volume operation='snapshot' name='{volume}'/>" for volume in volumes)
    journal = f"<vm><journal>{entries}</journal></vm>"
    config = libvirt.VIR_DOMAIN_AFFECT_CONFIG
    vm.domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, journal, "kvmops", NAMESPACE, config)


@pytest.mark.parametrize("switch", [switch_without_libvirt, switch_without_configuration])
def test_image_that_libvirt_has_not_recorded(vm: Vm, switch: Callable[[Vm, str], None]) -> None:
    """libvirt was killed while it created a snapshot. The next run loses nothing, even if the VM ends afterwards."""
    vm.ensure(disks=[{"name": "root", "size": "1MiB"}], memory="16MiB", nics=[], state="paused")
    volumes, model = vm.volumes(), Model(vm)
    model.write()
    name = f"{vm.name}-root.lost.qcow2"
    switch(vm, f"{POOL}/{name}")
    list_in_journal(vm, [*volumes, f"default/{name}"])
    model.write()
    model.create()
    model.write()
    vm.domain.destroy()
    model.check()
    model.delete()
    model.check()
    assert vm.volumes() == volumes


def test_overlay_that_qemu_has_not_formatted(vm: Vm) -> None:
    """libvirt was killed after it had created the empty file for an overlay."""
    vm.ensure(disks=[{"name": "root", "size": "1MiB"}], memory="16MiB", nics=[], state="paused")
    volumes, model = vm.volumes(), Model(vm)
    model.write()
    name = f"{vm.name}-vda.snap1.qcow2"
    vm.lab.exec(vm.host, "touch", f"{POOL}/{name}")
    list_in_journal(vm, [*volumes, f"default/{name}"])
    model.create()
    model.delete()
    model.check()
    assert vm.volumes() == volumes
