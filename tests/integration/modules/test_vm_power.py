# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Power states of VMs, and changes of running VMs that take effect immediately or after a restart."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.guests import run_in_guest
from tests.integration.support.marks import disk, marked
from tests.integration.support.vms import Vm, plan

__all__ = ["marked"]

# Without a boot device, the firmware halts, and does not respond to shutdown requests.
BARE: dict[str, Any] = {"memory": "32MiB", "nics": []}


TRANSITIONS = [
    ("stopped", "running", {}, ["start"]),
    ("stopped", "paused", {}, ["start paused"]),
    ("stopped", "restarted", {}, ["start"]),
    ("stopped", "stopped", {}, []),
    ("running", "paused", {}, ["pause"]),
    ("running", "saved", {}, ["save"]),
    ("running", "stopped", {"force": True, "timeout": 1}, ["shut down"]),
    ("running", "restarted", {"force": True, "timeout": 1}, ["shut down", "start"]),
    ("paused", "running", {}, ["resume"]),
    ("paused", "saved", {}, ["save"]),
    ("paused", "stopped", {"force": True}, ["power off"]),
    ("paused", "restarted", {"force": True}, ["power off", "start"]),
    ("saved", "running", {}, ["start"]),
    ("saved", "paused", {}, ["start paused"]),
    ("saved", "stopped", {}, []),
    ("saved", "saved", {}, []),
    ("stopped", "reset", {}, ["start"]),
    ("paused", "reset", {}, ["reset", "resume"]),
    ("saved", "reset", {}, ["start", "reset"]),
]
STATES_BEFORE = {"stopped": (), "running": ("running",), "paused": ("paused",), "saved": ("running", "saved")}


@pytest.mark.parametrize(("before", "after", "options", "steps"), TRANSITIONS)
def test_power_transitions(vm: Vm, before: str, after: str, options: dict[str, Any], steps: list[str]) -> None:
    vm.ensure(**BARE)
    for state in STATES_BEFORE[before]:
        vm.ensure(state=state)
    check_result = vm.ensure(check=True, state=after, **options)
    assert check_result["vm"]["state"] == before
    result = vm.ensure(state=after, **options)
    assert plan(result) == plan(check_result) == steps
    assert result["vm"]["state"] == {"restarted": "running", "reset": "running"}.get(after, after if steps else before)
    if after not in ("restarted", "reset"):
        assert plan(vm.ensure(state=after, **options)) == []


def test_reset_boots_the_guest_again_in_the_same_process(vm):
    def boot_and_process():
        command = ("cat", f"/run/libvirt/qemu/{vm.name}.pid")
        return run_in_guest(vm, "cat /proc/sys/kernel/random/boot_id"), vm.lab.exec(vm.host, *command)

    vm.ensure(template=TEMPLATE, nics=[], state="running", wait_for="agent")
    before = boot_and_process()
    assert plan(vm.ensure(state="reset", wait_for="agent")) == ["reset"]
    after = boot_and_process()
    assert (after[0] != before[0], after[1]) == (True, before[1])


def test_reset_is_refused_if_it_would_power_off(vm):
    vm.ensure(**BARE, disks=[], on_reboot="destroy", state="running")
    assert "a reset would power it off" in vm.expect_error(state="reset")
    assert vm.domain.isActive()


def test_shutdown_timeout_keeps_vm_running(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[], state="running")
    assert "did not shut down within 1 s" in vm.expect_error(state="stopped", timeout=1)
    assert vm.ensure()["vm"]["state"] == "running"


def test_qemu_exits_during_update(vm: Vm) -> None:
    """QEMU is stopped, and killed as soon as libvirt waits for it."""
    vm.ensure(**BARE, disks=[], state="paused")
    is_blocked = f"virsh domcontrol {vm.name} | grep -q occupied"
    kill = f"(until {is_blocked}; do sleep 0.1; done; kill -KILL $qemu) > /dev/null 2>&1 &"
    vm.lab.exec(vm.host, "sh", "-c", f"qemu=$(cat /run/libvirt/qemu/{vm.name}.pid); kill -STOP $qemu; {kill}")
    assert "the VM's QEMU process has ended; see its log" in vm.expect_error(nics=[{"network": "default"}])


def test_wait_ends_if_vm_is_paused(vm: Vm) -> None:
    """The VM is paused as soon as it runs, as it would be after a disk error."""
    vm.ensure(**BARE, disks=[], state="paused")
    pause = f"until virsh domstate {vm.name} | grep -q running; do sleep 0.1; done; virsh suspend {vm.name}"
    vm.lab.exec(vm.host, "sh", "-c", f"({pause}) > /dev/null 2>&1 &")
    error = vm.expect_error(state="running", wait_for="ip", timeout=5)
    assert error.startswith(f"VM '{vm.name}' is paused, so 'wait_for: ip' cannot succeed")


def test_changes_that_require_restart(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[], vcpus=1, state="running")
    options: dict[str, Any] = {"memory": "40MiB", "vcpus": 2, "title": "now", "tags": ["x"]}
    result = vm.ensure_idempotent(**options)
    assert {line["summary"]: line["when"] for line in result["plan"]} == {
        "set vcpus 1 -> 2": "next_boot",
        "set memory 32MiB -> 40MiB": "next_boot",
        "set title none -> now": "now",
        "set tags none -> x": "now",
    }
    reasons = ["vcpus is 1 and will be 2", "memory is 32MiB and will be 40MiB"]
    assert result["restart_required"] == reasons
    assert vm.ensure(**options)["restart_required"] == reasons
    assert (vm.live.findtext("title"), vm.live.findtext("vcpu")) == ("now", "1")
    restart = vm.ensure(state="restarted", force=True, timeout=1, **options)
    assert plan(restart) == ["shut down", "start"]
    second_run = vm.ensure(**options)
    assert second_run["restart_required"] == []
    assert vm.live.findtext("vcpu") == "2"


def test_live_changes(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[{"size": "10MiB"}], state="running")
    options: dict[str, Any] = {
        "disks": [{"size": "20MiB"}, {"name": "data", "size": "5MiB"}],
        "nics": [{"network": "default"}],
    }
    result = vm.ensure_idempotent(**options)
    assert {line["when"] for line in result["plan"]} == {"now"}
    assert result["restart_required"] == []
    for tree in (vm.live, vm.config):
        assert [disk.get("dev") for disk in tree.iterfind("devices/disk/target")] == ["vda", "vdb"]
        assert len(tree.findall("devices/interface")) == 1
    assert vm.domain.blockInfo("vda")[0] == 20 * 1024**2


def test_nic_that_the_guest_does_not_release(vm: Vm) -> None:
    vm.ensure(memory="32MiB", nics=[{"network": "default"}], disks=[], state="running")
    error = vm.expect_error(nics=[], timeout=1)
    assert f"VM '{vm.name}': the guest did not release NIC default within 1 s" in error
    for tree in (vm.live, vm.config):
        assert len(tree.findall("devices/interface")) == 1
    assert plan(vm.ensure(check=True, nics=[])) == ["detach NIC default"]
    vm.ensure(state="stopped", force=True, timeout=1)
    assert plan(vm.ensure_idempotent(nics=[])) == ["detach NIC default"]


def test_apply_at_next_boot(vm: Vm) -> None:
    vm.ensure(memory="32MiB", nics=[{"network": "default"}], disks=[], state="running")
    options: dict[str, Any] = {"nics": [], "memory": "40MiB", "title": "later", "apply": "next_boot"}
    result = vm.ensure_idempotent(**options)
    assert {line["when"] for line in result["plan"]} == {"next_boot"}
    reasons = {"memory is 32MiB and will be 40MiB", "NIC default is still attached", "title is none and will be later"}
    assert set(result["restart_required"]) == set(vm.ensure(**options)["restart_required"]) == reasons
    assert len(vm.live.findall("devices/interface")) == 1
    assert vm.config.find("devices/interface") is None
    restart = vm.ensure(**{**options, "apply": "restart"}, force=True, timeout=1)
    assert plan(restart)[-2:] == ["shut down", "start"]
    assert restart["restart_required"] == []
    assert vm.live.find("devices/interface") is None


def test_changes_applied_only_live_or_only_to_configuration(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[], vcpus=1, vcpus_max=2, state="running")
    vm.domain.setVcpusFlags(2, 1)
    assert plan(vm.ensure_idempotent(vcpus=2)) == ["set vcpus 1 -> 2"]
    vm.domain.setVcpusFlags(1, 2)
    vm.ensure(vcpus=2)
    nic_xml = "<source network='default'/><mac address='52:54:00:aa:00:31'/><model type='virtio'/>"
    vm.domain.attachDeviceFlags(f"<interface type='network'>{nic_xml}</interface>", 2)
    nics = [{"network": "default", "mac": "52:54:00:aa:00:31"}]
    assert [line.split(" (")[0] for line in plan(vm.ensure_idempotent(nics=nics))] == ["attach NIC default"]
    assert len(vm.live.findall("devices/interface")) == len(vm.config.findall("devices/interface")) == 1


@pytest.mark.parametrize(
    ("state", "stateless", "result"),
    [
        ("stopped", False, "stopped"),
        ("saved", False, "saved"),
        ("restarted", False, "running"),
        ("restarted", True, "running"),
    ],
)
def test_transient_vm_is_defined_before_it_stops(vm: Vm, state: str, stateless: bool, result: str) -> None:
    disks = [{"size": "1MiB", "format": "raw"}]
    before = vm.ensure(state="running", memory="16MiB", nics=[], disks=disks, stateless=stateless)["vm"]
    vm.domain.undefine()
    options = {"state": state, "force": True, "timeout": 1}
    predicted = vm.ensure(check=True, **options)
    assert not vm.domain.isPersistent()
    changed = vm.ensure(**options)
    assert changed["vm"]["state"] == result
    assert plan(changed) == plan(predicted)
    assert plan(changed)[0] == "define VM (it is transient, and would be lost when it stops)"
    after = vm.ensure(state="running")["vm"]
    assert (after["uuid"], after["disks"]) == (before["uuid"], before["disks"])


@pytest.mark.parametrize("options", [{"autostart": True}, {"memory": "32MiB", "apply": "restart", "force": True}])
def test_transient_vm_is_not_changed(vm: Vm, options: dict[str, object]) -> None:
    vm.ensure(state="running", memory="16MiB", nics=[], disks=[])
    vm.domain.undefine()
    for check in (True, False):
        assert "is transient" in vm.expect_error(check=check, **options)
    assert vm.domain.isActive()


def test_vm_that_was_saved_while_paused_runs(marked):
    marked.define(disk(marked.image("root")))
    for state in ("paused", "saved", "running"):
        assert marked.ensure(state=state)["vm"]["state"] == state


def test_running_vm_is_not_stopped_for_what_would_fail(marked):
    iso = marked.image("iso", "raw")
    drive = f"<disk type='file' device='cdrom'><source file='{iso}'/><target dev='hdc'/></disk>"
    marked.define(disk(marked.image("root"), more="<transient/>"), drive, start=True)
    marked.sh("rm", iso)
    for state, error in (("saved", "has a transient disk"), ("restarted", "would not start again")):
        assert error in marked.run("kvm_vm", name=marked.name, state=state)["msg"]
    assert marked.domain.isActive()
