# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan, apply, wait, and read facts of VMs, with the test driver of libvirt."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    ConflictError,
    KvmError,
    NotFoundError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Outcome
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.facts import read_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest import addresses
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import (
    converge_vms,
    needs_wait,
    plan_for,
    vm_name_in_errors,
    wait_until_ready,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec

from tests.unit.plugins.module_utils.domain_xml.corpus.driver import connection
from tests.unit.plugins.module_utils.vm.fake_context import journal_xml, metadata, spec, summaries

INTERRUPTED_DELETION = metadata(journal_xml("delete", "default/db01"))
VM = (
    "<domain type='test'><name>{}</name>{}<memory>65536</memory><os><type>hvm</type></os>"
    "<devices><interface type='network'><mac address='52:54:00:00:00:0a'/><source network='lan'/></interface></devices>"
    "</domain>"
)


@pytest.fixture
def host() -> Iterator[Hypervisor]:
    """Return a host with the VM web01, and db01 whose deletion was interrupted."""
    domains = [connection().defineXML(VM.format("web01", ""))]
    domains.append(connection().defineXML(VM.format("db01", INTERRUPTED_DELETION)))
    yield new_run()
    for domain in domains:
        if domain.name() in [existing.name() for existing in connection().listAllDomains()]:
            if domain.isActive():
                domain.destroy()
            domain.undefineFlags(1)


def new_run() -> Hypervisor:
    """Return a connection for a new run, without cached values."""
    return Hypervisor(connection(), "test:///")


def converge(dry_run: bool = False, **params: Any) -> Outcome:
    (outcome,) = converge_vms(new_run(), [spec(**params)], dry_run)
    return outcome


def power_state() -> str:
    (facts,) = read_vms(new_run(), ["web01"], False)
    return str(facts["state"])


STATES: list[list[str]] = [
    ["running", "paused", "running", "stopped"],
    ["running", "saved", "running", "saved", "stopped", "absent", "absent"],
    ["running", "restarted", "absent"],
    ["present", "absent"],
]


@pytest.mark.parametrize("states", STATES, ids=" ".join)
def test_sequence_of_states(host: Hypervisor, states: list[str]) -> None:
    for state in states:
        before = power_state()
        after = {"restarted": "running", "present": before}.get(state, state)
        # A saved VM counts as stopped.
        after = "saved" if (before, state) == ("saved", "stopped") else after
        changed = state == "restarted" or after != before
        check_mode = converge(dry_run=True, state=state)
        assert (check_mode.changed, check_mode.facts["state"], power_state()) == (changed, before, before)
        outcome = converge(state=state)
        assert (outcome.error, outcome.changed, outcome.plan.lines()) == (None, changed, check_mode.plan.lines())
        assert (outcome.facts["state"], power_state()) == (after, after)


@pytest.mark.parametrize(
    ("name", "state", "lines"),
    [
        ("new01", "absent", []),
        ("new01", "present", ["define VM (1 vCPU, 1GiB, qemu)"]),
        ("db01", "absent", ["undefine VM"]),
        ("web01", "absent", ["undefine VM"]),
    ],
)
def test_plan_for(host: Hypervisor, name: str, state: str, lines: list[str]) -> None:
    assert summaries(plan_for(host, spec(name=name, state=state, nics=[], domain_type="qemu"))) == lines


def test_interrupted_deletion_requires_the_pool(host: Hypervisor) -> None:
    with pytest.raises(NotFoundError, match="Pool 'default' does not exist"):
        plan_for(host, spec(name="db01"))


@pytest.mark.parametrize(("vm", "is_kept"), [("new01", False), ("web01", True)])
def test_volume_is_created_by_another_host_during_the_run(host: Hypervisor, vm: str, is_kept: bool) -> None:
    """Two hosts can plan a VM with the same name in a shared pool at the same time."""
    pool = connection().storagePoolCreateXML(
        "<pool type='dir'><name>shared</name><target><path>/shared</path></target></pool>", 0
    )
    try:
        disks = [{"name": "root", "size": "1MiB"}, {"name": "data", "size": "1MiB"}]
        plan = plan_for(host, spec(name=vm, pool="shared", disks=disks, nics=[], domain_type="qemu"))
        other_volume = pool.createXML(f"<volume><name>{vm}-data.qcow2</name><capacity>1</capacity></volume>", 0)
        with pytest.raises(
            ConflictError, match=rf"{vm}.* volume shared/{vm}-data\.qcow2 was created by another process"
        ):
            plan.apply(host)
        assert (vm in [domain.name() for domain in connection().listAllDomains()]) == is_kept
        # The next run does not use the volume, either.
        with pytest.raises(ValidationError, match=f"{vm}-data"):
            plan_for(new_run(), spec(name=vm, pool="shared", disks=disks, nics=[], domain_type="qemu"))
        assert other_volume.name() in pool.listVolumes()
    finally:
        for volume in pool.listAllVolumes():
            volume.delete(0)
        pool.destroy()


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (ValidationError("VM 'web01' is missing."), ValidationError("VM 'web01' is missing.")),
        (ValidationError("disk d is invalid."), ValidationError("VM 'web01': disk d is invalid.")),
        (NotFoundError("Pool 'p' does not exist."), NotFoundError("Pool 'p' does not exist.")),
        (KvmError("it failed."), KvmError("it failed.")),
    ],
)
def test_vm_name_in_errors(error: KvmError, expected: KvmError) -> None:
    with pytest.raises(KvmError) as caught, vm_name_in_errors("web01"):
        raise error
    assert (type(caught.value), str(caught.value)) == (type(expected), str(expected))


@pytest.mark.parametrize(
    ("names", "expected"),
    [
        (None, [("db01", "stopped"), ("web01", "stopped")]),
        ([], []),
        (["web01"], [("web01", "stopped")]),
        (["web01", "none"], [("none", "absent"), ("web01", "stopped")]),
    ],
)
def test_read_vms(host: Hypervisor, names: list[str] | None, expected: list[tuple[str, str]]) -> None:
    assert [(facts["name"], facts["state"]) for facts in read_vms(host, names, True)] == expected


@pytest.mark.parametrize(
    ("wait_for", "state", "expected"),
    [
        *(("ip", state, True) for state in ("running", "restarted")),
        *(("ip", state, False) for state in ("present", "stopped", "paused", "saved", "absent")),
        ("none", "running", False),
    ],
)
def test_needs_wait(wait_for: str, state: str, expected: bool) -> None:
    assert needs_wait(spec(wait_for=wait_for, state=state)) is expected


def test_facts_are_read_after_the_wait(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    """The title of the VM changes during the wait, like the address of a real guest."""

    def is_ready(domain: Any) -> bool:
        domain.setMetadata(libvirt.VIR_DOMAIN_METADATA_TITLE, "here", None, None, libvirt.VIR_DOMAIN_AFFECT_CONFIG)
        return True

    monkeypatch.setitem(addresses.WAIT_CONDITIONS, "ip", (is_ready, "is not ready"))
    connection().lookupByName("web01").create()
    outcome = converge(state="running", wait_for="ip")
    assert (outcome.error, outcome.changed, outcome.facts.get("title")) == (None, False, "here")


def test_wait_errors(host: Hypervisor) -> None:
    connection().lookupByName("web01").create()
    with pytest.raises(WaitTimeoutError, match=r"VM 'web01' .* within 0 s"):
        wait_until_ready(host, VmSpec("web01", "running", wait_for="agent", timeout=0), print)
    with pytest.raises(KvmError, match="VM 'missing' was deleted by another process during this run"):
        wait_until_ready(host, VmSpec("missing", "running", wait_for="agent", timeout=0), print)


@pytest.mark.parametrize(("steps", "state"), [(["create", "suspend"], "paused"), ([], "stopped")])
def test_wait_for_a_vm_that_is_not_running(host: Hypervisor, steps: list[str], state: str) -> None:
    for step in steps:
        getattr(connection().lookupByName("web01"), step)()
    with pytest.raises(KvmError, match=f"VM 'web01' is {state}, so 'wait_for: ip' cannot succeed"):
        wait_until_ready(host, VmSpec("web01", "running", wait_for="ip", timeout=0), print)


@pytest.mark.parametrize("dry_run", [True, False])
def test_duplicate_vms_are_an_error_before_any_change(host: Hypervisor, dry_run: bool) -> None:
    with pytest.raises(ValidationError, match="VM name 'web01' is set more than once"):
        converge_vms(host, [spec(state="running"), spec(state="absent")], dry_run)
    assert power_state() == "stopped"


@pytest.mark.parametrize("brief", [True, False])
def test_facts_have_the_same_keys_with_and_without_changes(host: Hypervisor, brief: bool) -> None:
    before, after = (
        converge_vms(new_run(), [spec(state=state)], False, brief=brief)[0].facts for state in ("stopped", "running")
    )
    assert before.keys() == after.keys()
    assert ("graphics" in after) is not brief
