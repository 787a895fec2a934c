# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans that update existing VMs."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import ResizeVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.live import AttachLive
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    domain,
    make_plan,
    metadata,
    state,
    summaries,
    volume,
)
from tests.unit.plugins.module_utils.vm.sample_xml import (
    CDROM,
    DATA,
    DISK_CONTEXT,
    NEW_MAC,
    NIC,
    ROOT,
    SEED,
    UNNAMED_DISK,
    UNNAMED_NIC,
)

SET_MEMORY = "set memory 1GiB -> 2GiB"
NIC_FIELDS = "network lan, model virtio, mac 52:54:00:00:00:0a"

PLANS: list[tuple[VmState, dict[str, Any], list[str]]] = [
    (state(), {}, []),
    (state(), {"vcpus": 1, "memory": "1GiB"}, []),
    (state(), {"vcpus": 2, "memory": "2GiB"}, ["set vcpus 1 -> 2", "set memory 1GiB -> 2GiB"]),
    (state(power="running"), {"vcpus": 2}, ["set vcpus 1 -> 2 [next_boot]"]),
    (state(power="paused"), {"memory": "512MiB"}, ["set memory 1GiB -> 512MiB"]),
    (state(power="paused"), {"memory": "2GiB"}, ["set memory 1GiB -> 2GiB [next_boot]"]),
    (state(power="saved"), {"vcpus": 2}, ["set vcpus 1 -> 2"]),
    (state(power="running"), {"title": "t"}, ["set title none -> t"]),
    (state(properties="<title>t</title>"), {"title": "t"}, []),
    (state(properties="<title>t</title>"), {"title": ""}, ["set title t -> none"]),
    (state(), {"title": ""}, []),
    (state(power="running"), {"tags": ["b", "a"]}, ["set tags none -> a, b"]),
    (state(properties=metadata("<k:project>p</k:project>")), {"project": "p"}, []),
    (state(properties=metadata("<k:project>p</k:project>")), {"project": "q"}, ["set project p -> q"]),
    (state(properties=metadata("<k:project>p</k:project>")), {"tags": ["a"]}, ["set tags none -> a"]),
    (state(), {"tags": [], "project": ""}, []),
    (
        state(),
        {"owner": "eva", "metadata": {"cost": "7 <&>"}},
        ["set owner none -> eva", "set metadata cost absent -> cost 7 <&>"],
    ),
    (
        state(properties=metadata("<k:metadata><k:entry name='a' value='1'/></k:metadata>")),
        {"metadata": {"a": "1"}},
        [],
    ),
    (
        state(properties=metadata("<k:metadata><k:entry name='a' value='1'/></k:metadata>")),
        {"metadata": {"a": "absent", "b": 2}},
        ["set metadata a 1, b absent -> a absent, b 2"],
    ),
    (state(), {"autostart": True}, ["set autostart on"]),
    (state(), {"autostart": False}, []),
    (state(autostart=True), {"autostart": False}, ["set autostart off"]),
    (state(autostart=True), {}, []),
    # disks
    (state(ROOT), {"disks": [{"name": "root"}]}, []),
    (state(ROOT), {"disks": [{"size": "1GiB"}]}, []),
    (state(ROOT), {"disks": [{"size": "2GiB"}]}, ["resize volume root 1GiB -> 2GiB"]),
    (state(ROOT, power="running"), {"disks": [{"size": "2GiB"}]}, ["resize volume root 1GiB -> 2GiB"]),
    (state(ROOT), {"disks": [{"cache": "none"}]}, ["set disk root cache none -> none"]),
    (state(ROOT, power="running"), {"disks": [{"serial": "1"}]}, ["set disk root serial none -> 1 [next_boot]"]),
    (state(UNNAMED_DISK), {"disks": [{"name": "root"}]}, []),
    (state(UNNAMED_DISK), {"disks": [{"name": "vda"}]}, []),
    (state(UNNAMED_DISK), {"disks": []}, ["detach disk vda"]),
    (state(CDROM + UNNAMED_DISK), {"disks": [{"size": "1GiB", "bus": "virtio"}]}, []),
    (state(CDROM), {"disks": []}, []),
    (state(ROOT + DATA), {"disks": [{"name": "root"}]}, ["detach disk data"]),
    (state(ROOT + DATA, power="running"), {"disks": [{"name": "root"}]}, ["detach disk data"]),
    (state(ROOT + DATA), {"disks": [{"name": "data"}]}, []),
    (state(ROOT + DATA), {"disks": [{"name": "data"}, {"name": "root"}]}, []),
    (state(ROOT + SEED), {"disks": [{"name": "root"}]}, []),
    (
        state(ROOT, power="running"),
        {"disks": [{}, {"name": "new", "size": "1GiB"}]},
        [
            "record new volumes: default/web01-new.qcow2",
            "create volume web01-new.qcow2 in pool default (1GiB qcow2)",
            "attach disk new (/pool/web01-new.qcow2)",
        ],
    ),
    (
        state(ROOT),
        {"disks": [{}, {"name": "old", "volume": "data", "pool": "default"}]},
        ["attach disk old (/pool/data)"],
    ),
    # NICs
    (state(NIC), {"nics": [{"network": "lan"}]}, []),
    (state(NIC), {"nics": [{"name": "lan", "network": "lan", "mac": "52:54:00:00:00:0A", "model": "virtio"}]}, []),
    (state(UNNAMED_NIC), {"nics": [{"name": "front", "network": "lan"}]}, []),
    (
        state(UNNAMED_NIC),
        {"nics": [{"name": "x", "network": "default", "mac": "52-54-00-00-00-0a"}]},
        ["set NIC x network lan -> default"],
    ),
    (state(NIC), {"nics": [{"name": "lan", "network": "default"}]}, ["set NIC lan network lan -> default"]),
    (state(NIC), {"nics": [{"name": "lan", "bridge": "br0"}]}, ["set NIC lan bridge none -> br0"]),
    (
        state(NIC),
        {"nics": [{"network": "lan", "mac": "52:54:00:00:00:0b", "model": "e1000"}]},
        ["set NIC lan model virtio -> e1000", "set NIC lan mac 52:54:00:00:00:0a -> 52:54:00:00:00:0b"],
    ),
    (state(NIC), {"nics": []}, ["detach NIC lan"]),
    (state(NIC, power="running"), {"nics": [], "state": "stopped"}, ["detach NIC lan [next_boot]", "shut down"]),
    (
        state(power="running"),
        {"memory": "2GiB", "apply": "restart"},
        [f"{SET_MEMORY} [next_boot]", "shut down", "start"],
    ),
    (
        state(power="paused"),
        {"memory": "2GiB", "apply": "restart"},
        [f"{SET_MEMORY} [next_boot]", "resume", "shut down", "start paused"],
    ),
    (state(power="running"), {"memory": "512MiB", "apply": "restart"}, ["set memory 1GiB -> 512MiB"]),
    *(
        (state(power=now), {"memory": "2GiB", "apply": "restart", "state": then}, [f"{SET_MEMORY} [next_boot]", *steps])
        for now, then, steps in (
            ("running", "running", ["shut down", "start"]),
            ("running", "paused", ["pause", "resume", "shut down", "start paused"]),
            ("paused", "running", ["resume", "shut down", "start"]),
            ("paused", "present", ["resume", "shut down", "start paused"]),
        )
    ),
    # With a restart, devices do not have to be detached live.
    (
        state(NIC, power="running"),
        {"memory": "2GiB", "nics": [], "apply": "restart"},
        [f"{SET_MEMORY} [next_boot]", "detach NIC lan [next_boot]", "shut down", "start"],
    ),
    (state(NIC, power="running"), {"nics": [], "apply": "restart"}, ["detach NIC lan"]),
    (state(power="running"), {"title": "t", "apply": "next_boot"}, ["set title none -> t [next_boot]"]),
    (state("", power="running", live=NIC), {"nics": []}, ["detach NIC lan"]),
    (state(NIC, power="running", live=""), {"nics": [{"network": "lan"}]}, [f"attach NIC lan ({NIC_FIELDS})"]),
    (state(NIC, power="running"), {"nics": []}, ["detach NIC lan"]),
    (state(UNNAMED_NIC), {"nics": []}, ["detach NIC lan"]),
    (
        state(NIC, power="running"),
        {"nics": [{"network": "default"}]},
        ["detach NIC lan", f"attach NIC default (network default, model virtio, mac {NEW_MAC})"],
    ),
]


@pytest.mark.parametrize(("current", "params", "lines"), PLANS)
def test_plan(current: VmState, params: dict[str, Any], lines: list[str]) -> None:
    before = to_xml(current.live) if current.live is not None else ""
    assert summaries(make_plan(current, DISK_CONTEXT, **params)) == lines
    assert (to_xml(current.live) if current.live is not None else "") == before


def test_size_that_was_rounded_up_is_no_change() -> None:
    assert summaries(make_plan(state(ROOT), DISK_CONTEXT, disks=[{"size": "1073741000B"}])) == []


INVALID: list[tuple[VmState, FakePlanContext, dict[str, Any], str]] = [
    (state(ROOT), DISK_CONTEXT, {"disks": [{"size": "512MiB"}]}, "disk root cannot shrink from 1GiB to 512MiB"),
    (
        state(ROOT),
        replace(DISK_CONTEXT, pool_types={"default": "zfs"}),
        {"disks": [{"size": "2GiB"}]},
        "VM 'web01': disk root cannot be resized: libvirt does not support it in pool 'default' of type zfs; set",
    ),
    (state(ROOT), DISK_CONTEXT, {"disks": [{"pool": "fast"}]}, "disk root has pool default, not fast"),
    (state(ROOT), DISK_CONTEXT, {"disks": [{"format": "raw"}]}, "disk root has format qcow2, not raw"),
    (state(ROOT), DISK_CONTEXT, {"disks": [{"volume": "x", "pool": "default"}]}, "disk root has volume root, not x"),
    (state(ROOT), FakePlanContext(), {"disks": [{"size": "2GiB"}]}, "/pool/root of disk root is not in an active pool"),
    (state(ROOT), DISK_CONTEXT, {"disks": [{}, {"name": "b"}]}, "disk b: 'size' is required"),
    (
        state(ROOT + UNNAMED_DISK.replace("/pool/root", "/pool/web01-b-2.qcow2").replace("vda", "vdb")),
        DISK_CONTEXT,
        {"disks": [{}, {"name": "b", "size": "1GiB"}]},
        "has attached its volume /pool/web01-b-2.qcow2 without its name; set 'target: vdb' for the disk",
    ),
    (
        state(ROOT + UNNAMED_DISK.replace("/pool/root", "/pool/overlay-of-b").replace("vda", "vdb")),
        FakePlanContext(volumes=(volume("web01-b.qcow2"),), used_by={"/pool/web01-b.qcow2": ["web01"]}),
        {"disks": [{}, {"name": "b", "size": "1GiB"}]},
        "and this VM uses it. If another tool has attached it, the disk has lost its name; set its 'target'",
    ),
    (state(NIC), DISK_CONTEXT, {"nics": [{"network": "none"}]}, "Network 'none' does not exist"),
    (state(NIC), DISK_CONTEXT, {"nics": [{"name": "lan", "network": "none"}]}, "Network 'none' does not exist"),
    (
        state(NIC),
        FakePlanContext(mac_owners={"52:54:00:00:00:0b": "db01"}),
        {"nics": [{"network": "lan", "mac": "52:54:00:00:00:0b"}]},
        "MAC address 52:54:00:00:00:0b is already used by VM 'db01'",
    ),
    (state(power="running", persistent=False), DISK_CONTEXT, {"memory": "2GiB"}, "VM 'web01' is transient"),
    (
        state(SEED, power="running"),
        DISK_CONTEXT,
        {"cloud_init": {"enabled": False}},
        "is running and needs its cloud-init seed",
    ),
]


@pytest.mark.parametrize(("current", "context", "params", "message"), INVALID)
def test_invalid_options(current: VmState, context: FakePlanContext, params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        make_plan(current, context, **params)
    assert message in str(error.value)


@pytest.mark.parametrize(("configured", "is_new"), [(ROOT, True), (ROOT + DATA, False)])
def test_only_new_disks_are_removed_if_the_hotplug_fails(configured: str, is_new: bool) -> None:
    disks = [{}, {"name": "data", "pool": "default", "volume": "data"}]
    plan = make_plan(state(configured, power="running", live=ROOT), DISK_CONTEXT, disks=disks)
    assert [change.added for change in plan.changes if isinstance(change, AttachLive)] == [is_new]


REASONS: list[tuple[VmState, dict[str, Any], list[str]]] = [
    (state(), {"memory": "2GiB"}, []),
    (state(power="running"), {"memory": "1GiB", "title": "x"}, []),
    (state(power="running"), {"memory": "2GiB"}, ["memory is 1GiB and will be 2GiB"]),
    (state(power="running"), {"memory": "2GiB", "state": "restarted"}, []),
    (state(power="running"), {"memory": "2GiB", "state": "stopped"}, []),
    (state(power="running"), {"memory": "2GiB", "state": "paused"}, ["memory is 1GiB and will be 2GiB"]),
    (state(ROOT, power="running"), {"disks": [{"cache": "none"}]}, ["disk root cache is none and will be none"]),
    (state(ROOT, power="running", live=ROOT + DATA), {"disks": [{}]}, []),
    (
        state(ROOT + DATA, power="running", live=ROOT),
        {"disks": [{}, {"name": "data"}]},
        [],
    ),
    (state(ROOT, power="running"), {"disks": [{}, {"name": "new", "size": "1GiB"}]}, []),
    (
        state(ROOT, power="running"),
        {"disks": [{}, {"name": "new", "size": "1GiB"}], "apply": "next_boot"},
        ["disk new is not attached yet"],
    ),
    (
        state(ROOT, power="running"),
        {"disks": [{}, {"name": "new", "size": "1GiB", "bus": "sata"}]},
        ["disk new is not attached yet"],
    ),
    (state(NIC, power="running"), {"nics": [], "apply": "next_boot"}, ["NIC lan is still attached"]),
    (state("", power="running", live=NIC), {"nics": [], "apply": "next_boot"}, ["NIC lan is still attached"]),
    (state("", power="running", live=NIC), {}, []),
    (
        state(NIC.replace("'virtio'", "'rtl8139'"), power="running", live=""),
        {"nics": [{"network": "lan"}]},
        ["NIC lan is not attached yet"],
    ),
]


@pytest.mark.parametrize(("current", "params", "reasons"), REASONS)
def test_reasons_for_a_restart(current: VmState, params: dict[str, Any], reasons: list[str]) -> None:
    assert make_plan(current, DISK_CONTEXT, **params).restart_required == reasons


def domain_with_size(vcpus: str, memory: str) -> Any:
    """Return the domain XML of a VM with a memory balloon, and these <vcpu> and memory elements."""
    tree = domain("<memballoon model='virtio'/>")
    for node in (tree.find("vcpu"), tree.find("memory")):
        tree.remove(node)
    tree.extend(parse_xml(f"<domain>{vcpus}{memory}</domain>"))
    return tree


FOUR_VCPUS, TWO_OF_FOUR_VCPUS = "<vcpu>4</vcpu>", "<vcpu current='2'>4</vcpu>"
ALL_MEMORY, REDUCED_MEMORY = (
    f"<memory unit='MiB'>512</memory><currentMemory unit='MiB'>{size}</currentMemory>" for size in ("512", "128")
)
REDUCE_MEMORY = {"memory": "128MiB", "memory_max": "512MiB"}

# (configuration, live XML, whether the guest has a balloon driver, module parameters, summaries, reasons for a restart)
SIZES: list[tuple[Any, Any, bool, dict[str, Any], list[str], list[str]]] = [
    *(
        (
            domain_with_size(vcpu, ALL_MEMORY),
            domain_with_size(vcpu, ALL_MEMORY),
            True,
            {"vcpus": 1},
            [f"set vcpus {count} -> 1 [next_boot]"],
            [reason],
        )
        for vcpu, count, reason in (
            (FOUR_VCPUS, 4, "vcpus is 4 and will be 1"),
            (TWO_OF_FOUR_VCPUS, 2, "vcpus is 2 and will be 1"),
        )
    ),
    (
        domain_with_size(TWO_OF_FOUR_VCPUS, ALL_MEMORY),
        domain_with_size(TWO_OF_FOUR_VCPUS, ALL_MEMORY),
        True,
        {"vcpus": 3},
        ["set vcpus 2 -> 3"],
        [],
    ),
    # Without a driver, or while it boots, the guest has the maximum memory.
    (
        domain_with_size(FOUR_VCPUS, REDUCED_MEMORY),
        domain_with_size(FOUR_VCPUS, ALL_MEMORY),
        False,
        REDUCE_MEMORY,
        [],
        [],
    ),
    (
        domain_with_size(FOUR_VCPUS, REDUCED_MEMORY),
        domain_with_size(FOUR_VCPUS, REDUCED_MEMORY),
        True,
        REDUCE_MEMORY,
        [],
        [],
    ),
    (
        domain_with_size(FOUR_VCPUS, REDUCED_MEMORY),
        domain_with_size(FOUR_VCPUS, ALL_MEMORY),
        True,
        REDUCE_MEMORY,
        ["set memory 512MiB -> 128MiB"],
        [],
    ),
    (
        domain_with_size(FOUR_VCPUS, ALL_MEMORY),
        domain_with_size(FOUR_VCPUS, ALL_MEMORY),
        False,
        {"memory": "128MiB"},
        ["set memory 512MiB -> 128MiB [next_boot]"],
        ["memory is 512MiB and will be 128MiB"],
    ),
]


@pytest.mark.parametrize(("config", "live", "balloon", "params", "lines", "reasons"), SIZES)
def test_live_changes_of_vcpus_and_memory(
    config: Any, live: Any, balloon: bool, params: dict[str, Any], lines: list[str], reasons: list[str]
) -> None:
    plan = make_plan(VmState("web01", config, live, "running"), FakePlanContext(balloon_driver=balloon), **params)
    assert (summaries(plan), plan.restart_required) == (lines, reasons)


@pytest.mark.parametrize(
    ("volumes", "params", "volume_ref"),
    [
        ((volume("root", pool="fast"),), {}, "fast/web01-fresh.qcow2"),
        ((volume("root", pool="fast"),), {"pool": "default"}, "default/web01-fresh.qcow2"),
        ((), {}, "default/web01-fresh.qcow2"),
    ],
)
def test_pool_of_a_new_disk(volumes: tuple[VolumeState, ...], params: dict[str, Any], volume_ref: str) -> None:
    root = ROOT.replace("/pool/root", volume("root", pool="fast").path)
    plan = make_plan(
        state(root), FakePlanContext(volumes=volumes), disks=[{}, {"name": "fresh", "size": "1GiB"}], **params
    )
    assert f"volume {volume_ref}" in plan.diff()["after"]


@pytest.mark.parametrize(
    ("template_xml", "requested", "warnings"),
    [
        ("<k:template name='tiny' version='1'/>", "tiny", []),
        ("<k:template name='tiny' version='1'/>", "tiny:2", []),
        ("<k:template name='tiny' version='1'/>", None, []),
        (
            "<k:template name='tiny' version='1'/>",
            "big",
            ["it was created from template tiny; template 'big' is ignored, because it is only used at creation."],
        ),
        (
            "",
            "big",
            ["it was not created from a template; template 'big' is ignored, because it is only used at creation."],
        ),
    ],
)
def test_template_of_an_existing_vm_is_ignored(template_xml: str, requested: str | None, warnings: list[str]) -> None:
    plan = make_plan(state(properties=metadata(template_xml)), template=requested)
    assert (summaries(plan), plan.warnings) == ([], warnings)


def test_disk_with_the_requested_size() -> None:
    plan = make_plan(state(ROOT), FakePlanContext(volumes=(volume("root", 3 * GIB),)), disks=[{"size": "3GiB"}])
    assert plan.changes == []


@pytest.mark.parametrize(
    ("power", "running"), [("running", "web01"), ("paused", "web01"), ("stopped", None), ("saved", None)]
)
def test_resize_of_a_running_disk(power: str, running: str | None) -> None:
    plan = make_plan(state(ROOT, power=power), DISK_CONTEXT, disks=[{"size": "2GiB"}])
    assert [change for change in plan.changes if isinstance(change, ResizeVolume)] == [
        ResizeVolume("default", "root", GIB, 2 * GIB, "qcow2", running=running)
    ]


UUID = domain().findtext("uuid")


@pytest.mark.parametrize(("uuid", "is_same"), [(UUID, True), (UUID.replace("c7", "c8"), False)])
def test_uuid_must_match(uuid: str, is_same: bool) -> None:
    with (
        nullcontext()
        if is_same
        else pytest.raises(ValidationError, match=f"VM 'web01' has the UUID {UUID}, not {uuid};")
    ):
        assert summaries(make_plan(state(), uuid=uuid, memory="2GiB")) == [SET_MEMORY]


@pytest.mark.parametrize(
    ("current", "expected", "owner", "problem"),
    [
        ("", {"owner": "", "state": "stopped"}, "alice", ""),
        ("", {"owner": "", "state": "running"}, "alice", "its state is 'stopped'"),
        ("bob", {"owner": "", "state": "stopped"}, "alice", "its owner is 'bob'"),
        ("bob", {"owner": "alice"}, "", "its owner is 'bob'"),
        # an earlier call of the same run has changed it
        ("alice", {"owner": "", "state": "running"}, "alice", ""),
    ],
)
def test_changes_of_other_runs_are_detected(current: str, expected: dict[str, str], owner: str, problem: str) -> None:
    """Otherwise, two runs at the same time could give a VM to two users."""
    vm = state(properties=metadata(f"<k:owner>{current}</k:owner>" if current else ""))
    with pytest.raises(ValidationError, match=problem) if problem else nullcontext():
        make_plan(vm, owner=owner, expected=expected)
