# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Snapshots of VMs, with a guest that writes numbered records all the time."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE

from tests.integration.support.disks import state_digests
from tests.integration.support.fixtures import assert_success
from tests.integration.support.guests import agent_command, run_in_guest
from tests.integration.support.vms import Vm, plan, vm

__all__ = ["vm"]

RECORDS = "/root/records"
# The guest writes a number per line, and each one is on its disk before the next.
WRITE = f"(i=$(wc -l < {RECORDS}); while :; do i=$((i+1)); echo $i >> {RECORDS}; sync; done) > /dev/null 2>&1 &"


def snapshot(vm: Vm, check: bool = False, **options: Any) -> dict[str, Any]:
    """Run kvm_snapshot successfully for a VM, and return its result."""
    return assert_success(vm.modules(vm.host, "kvm_snapshot", check=check, vm=vm.name, **options))


def snapshot_idempotent(vm: Vm, **options: Any) -> list[str]:
    """Run kvm_snapshot in check mode, for real, and again without changes. Return the plan."""
    checked = plan(snapshot(vm, check=True, **options))
    assert plan(snapshot(vm, **options)) == checked
    assert not snapshot(vm, **options)["changed"]
    return checked


def records(vm: Vm) -> list[int]:
    """Return the records that the guest has written."""
    return [int(line) for line in run_in_guest(vm, f"cat {RECORDS}").split()]


@pytest.fixture
def guest(vm: Vm) -> Vm:
    """A running guest that writes records."""
    vm.ensure(template="t-tiny", clone="full", nics=[], state="running", wait_for="agent")
    run_in_guest(vm, f"touch {RECORDS}; {WRITE}")
    return vm


def revert(guest: Vm, name: str) -> list[int]:
    """Revert to a snapshot, and return the records of the guest."""
    assert plan(snapshot(guest, name=name, state="reverted"))[0] == f"revert to snapshot {name} and start"
    guest.ensure(state="running", wait_for="agent")
    return records(guest)


def test_running_vm(guest: Vm) -> None:
    """Each revert returns the disk and, if it was included, the memory. Afterwards, only the original image is left."""
    volumes = guest.volumes()
    assert snapshot(guest, state="frozen", thaw_after=2)["changed"]
    deadline = time.monotonic() + 60
    while agent_command(guest, "guest-fsfreeze-status") != "thawed":
        assert time.monotonic() < deadline, "the host did not thaw the guest"
        time.sleep(0.2)
    run_in_guest(guest, "echo before > /tmp/memory")

    # A guest that is thawed too early gets no snapshot.
    snapshot(guest, state="frozen", thaw_after=60)
    agent_command(guest, "guest-fsfreeze-thaw")
    refused = guest.modules(guest.host, "kvm_snapshot", vm=guest.name, name="quiesced", quiesce=True)
    assert "was thawed before its snapshot was complete" in refused["msg"]
    assert (guest.domain.snapshotListNames(), guest.volumes()) == ([], volumes)

    snapshot(guest, state="frozen", thaw_after=60)
    assert agent_command(guest, "guest-fsfreeze-status") == "frozen"
    created = snapshot_idempotent(guest, name="quiesced", quiesce=True)
    assert created == ["create snapshot quiesced (external, quiesced)"]
    assert agent_command(guest, "guest-fsfreeze-status") == "thawed"
    snapshot(guest, name="crash")
    assert snapshot_idempotent(guest, name="memory", memory=True) == ["create snapshot memory (external, with memory)"]
    run_in_guest(guest, "echo after > /tmp/memory")
    written = records(guest)
    (facts,) = snapshot(guest, name="memory")["vms"]
    assert [(found["name"], found["parent"], found["current"]) for found in facts["snapshots"]] == [
        ("quiesced", None, False),
        ("crash", "quiesced", False),
        ("memory", "crash", True),
    ]

    # The guest goes on with its records.
    resumed = revert(guest, "memory")
    assert resumed == list(range(1, len(resumed) + 1))
    assert run_in_guest(guest, "cat /tmp/memory") == "before\n"
    run_in_guest(guest, f"until [ $(wc -l < {RECORDS}) -gt {len(resumed)} ]; do sleep 0.1; done")

    # Without freezing the guest, its disk is as after a power failure.
    crashed = revert(guest, "crash")
    assert crashed == written[: len(crashed)]
    kept = revert(guest, "quiesced")
    assert kept == crashed[: len(kept)]
    assert run_in_guest(guest, f"tail -c 1 {RECORDS}") == "\n"
    assert run_in_guest(guest, "ls /tmp") == ""
    snapshot_idempotent(guest, name="quiesced", state="absent")
    assert records(guest) == kept
    for name in ("crash", "memory"):
        snapshot_idempotent(guest, name=name, state="absent")
    assert records(guest) == kept
    assert guest.volumes() == volumes
    assert "kvmops:journal" not in guest.xml

    run_in_guest(guest, "echo internal > /tmp/memory")
    internal = {"name": "internal", "external": False}
    assert snapshot_idempotent(guest, **internal) == ["create snapshot internal (internal, with memory)"]
    run_in_guest(guest, f"rm {RECORDS} /tmp/memory")
    assert revert(guest, "internal") == kept
    assert run_in_guest(guest, "cat /tmp/memory") == "internal\n"
    snapshot_idempotent(guest, **internal, state="absent")


def test_several_vms_at_the_same_moment(vm: Vm) -> None:
    """All guests are frozen before the first snapshot is created. VMs that do not run need no agent."""
    guests = [vm, replace(vm, name=f"{vm.name}-b")]
    defaults: dict[str, Any] = {"template": "t-tiny", "nics": [], "state": "running", "wait_for": "agent"}
    stopped = {"name": f"{vm.name}-c", "state": "stopped", "wait_for": "none"}
    fleet = [*({"name": guest.name} for guest in guests), stopped]
    assert_success(vm.modules(vm.host, "kvm_fleet", vms=fleet, defaults=defaults))
    options: dict[str, Any] = {"vms": [member["name"] for member in fleet], "name": "one", "quiesce": True}
    created = assert_success(vm.modules(vm.host, "kvm_snapshot", consistent=True, **options))
    assert [found["snapshots"][0]["name"] for found in created["vms"]] == ["one"] * 3
    assert ["pause_ms" in found for found in created["vms"]] == [True, True, False]
    assert {agent_command(guest, "guest-fsfreeze-status") for guest in guests} == {"thawed"}
    assert not assert_success(vm.modules(vm.host, "kvm_snapshot", consistent=True, **options))["changed"]


def small_vm(vm: Vm, **options: Any) -> Vm:
    """Create a VM with an empty disk and without a guest."""
    vm.ensure(disks=[{"name": "root", "size": "1MiB"}], memory="16MiB", nics=[], **options)
    return vm


def test_revert_deletes_an_ignition_file_that_no_snapshot_has(vm: Vm) -> None:
    def files() -> list[str]:
        return [name for name in vm.volumes() if name.endswith(".ign")]

    ignition = {"ignition": {"version": "3.3.0"}}
    small_vm(vm, state="stopped")
    snapshot(vm, name="without")
    vm.ensure(ignition=ignition)
    snapshot(vm, name="without", state="reverted")
    assert files() == []
    vm.ensure(ignition=ignition)
    snapshot(vm, name="with")
    snapshot(vm, name="without", state="reverted")
    assert len(files()) == 1


@pytest.mark.debian12
def test_firmware_variables_and_tpm_state_are_restored(vm: Vm) -> None:
    small_vm(vm, firmware="efi", secure_boot=False, tpm={}, state="paused")
    volumes, before = vm.volumes(), state_digests(vm)
    assert len(before) == 2
    assert snapshot_idempotent(vm, name="one") == ["create snapshot one (external)"]
    vm.ensure(state="stopped", force=True, timeout=1)
    vm.lab.exec(vm.host, "sh", "-c", f"echo changed >> /var/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd")
    assert state_digests(vm) != before
    assert plan(snapshot(vm, name="one", state="reverted"))[0] == "revert to snapshot one"
    assert state_digests(vm) == before

    # An interrupted run has left the files of the first snapshot in the journal when the second one is created.
    vm.lab.exec(vm.host, "sh", "-c", f"echo second >> /var/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd")
    second = state_digests(vm)
    journal = f"<vm><journal><volume operation='snapshot' name='default/{vm.name}.one.state'/></journal></vm>"
    config = libvirt.VIR_DOMAIN_AFFECT_CONFIG
    vm.domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_ELEMENT, journal, "kvmops", NAMESPACE, config)
    snapshot(vm, name="two")
    vm.lab.exec(vm.host, "sh", "-c", f"echo third >> /var/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd")
    snapshot(vm, name="two", state="reverted")
    assert state_digests(vm) == second
    for name in ("one", "two"):
        snapshot_idempotent(vm, name=name, state="absent")
    assert vm.volumes() == volumes


def test_internal_snapshot_is_restored_after_a_hotplug(vm: Vm) -> None:
    """QEMU cannot load it into the running process, which has more CPUs."""
    small_vm(vm, vcpus=1, vcpus_max=2, state="paused")
    snapshot(vm, name="one", external=False)
    vm.domain.setVcpusFlags(2, libvirt.VIR_DOMAIN_AFFECT_LIVE)
    snapshot(vm, name="one", state="reverted")
    assert vm.domain.info()[3] == 1
    assert vm.domain.isActive()


def test_series(vm: Vm) -> None:
    small_vm(vm, state="stopped")
    volumes = vm.volumes()
    snapshot(vm, name="manual")
    names = []
    for _run in range(2):
        (facts,) = snapshot(vm, series="daily", keep=1)["vms"]
        names.append([found["name"] for found in facts["snapshots"]])
        time.sleep(1)
    assert [len(found) for found in names] == [2, 2]
    assert names[0][1] < names[1][1]
    assert snapshot_idempotent(vm, series="daily", state="absent", older_than="1d") == []
    snapshot_idempotent(vm, series="daily", state="absent")
    snapshot_idempotent(vm, name="manual", state="absent")
    assert vm.volumes() == volumes


def test_images_of_others_are_kept(vm: Vm) -> None:
    """A series that expires does not change the image of a linked clone. A disk that was attached later is kept."""
    small_vm(vm, state="stopped")
    root = {"name": "root"}
    (facts,) = snapshot(vm, series="daily")["vms"]
    expired = {"series": "daily", "state": "absent"}
    path = f"/var/lib/libvirt/images/{vm.name}-root.qcow2"
    clone = f"/var/lib/libvirt/images/{vm.name}-clone.qcow2"
    vm.lab.exec(vm.host, "qemu-img", "create", "-q", "-f", "qcow2", "-b", path, "-F", "qcow2", clone)
    vm.ensure(disks=[root, {"name": "data", "size": "1MiB"}])
    volumes = vm.volumes()

    digest = vm.lab.exec(vm.host, "sha256sum", path)
    result = snapshot(vm, name=facts["snapshots"][0]["name"], state="reverted")
    data = f"/var/lib/libvirt/images/{vm.name}-data.qcow2"
    assert f"{data} is not part of the snapshot; it is detached and kept." in " ".join(result["warnings"])
    assert len(vm.config.findall("devices/disk")) == 1
    snapshot_idempotent(vm, **expired)
    assert vm.lab.exec(vm.host, "sha256sum", path) == digest
    assert len(vm.volumes()) == len(volumes)

    vm.lab.exec(vm.host, "rm", clone)
    snapshot_idempotent(vm, **expired)
    assert vm.volumes() == [f"default/{vm.name}-data.qcow2", f"default/{vm.name}-root.qcow2"]


@pytest.mark.parametrize("runs", [1, 2])
def test_deleted_vm_leaves_no_images(vm: Vm, runs: int) -> None:
    """This also applies if its disks are deleted by a later run."""
    small_vm(vm, state="paused")
    for name, options in {"one": {"memory": True}, "two": {}, "three": {}}.items():
        snapshot(vm, name=name, **options)
    snapshot(vm, name="one", state="reverted")
    (facts,) = assert_success(vm.modules(vm.host, "kvm_vm_info", names=[vm.name]))["status"].values()
    assert [(found["name"], found["parent"]) for found in facts["snapshots"]] == [
        ("one", None),
        ("two", "one"),
        ("three", "two"),
    ]
    if runs == 2:
        vm.ensure(state="absent")
        assert vm.volumes() != []
    vm.ensure_idempotent(state="absent", remove_disks=True)
    assert vm.volumes() == []
