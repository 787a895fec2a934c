# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans for power states, and starts with another boot device (`boot_once`)."""

from __future__ import annotations

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.power import (
    PowerTransition,
    Resume,
    Start,
    StartOnce,
    StartPaused,
    plan_power,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.corpus.driver import connection
from tests.unit.plugins.module_utils.vm.fake_context import make_plan, state, summaries

DISK = "<disk type='file' device='disk'><source file='/p/a'/><target dev='vda' bus='virtio'/>{}</disk>"
NIC = "<interface type='network'><mac address='52:54:00:00:00:0a'/><source network='lan'/>{}</interface>"


@pytest.mark.parametrize(
    ("power", "desired", "lines"),
    [
        ("stopped", "running", ["start once from cdrom"]),
        ("stopped", "paused", ["start paused once from cdrom"]),
        ("running", "running", []),
        ("running", "restarted", ["shut down", "start once from cdrom"]),
        ("paused", "running", ["resume"]),
        ("stopped", "present", []),
        ("saved", "stopped", []),
    ],
)
def test_boot_once_only_applies_to_starts(power: str, desired: str, lines: list[str]) -> None:
    assert summaries(make_plan(state(power=power), state=desired, boot_once="cdrom")) == lines


def test_boot_once_with_a_saved_memory_state() -> None:
    with pytest.raises(ValidationError, match="VM 'web01' has a saved memory state and would resume"):
        make_plan(state(power="saved"), state="running", boot_once="cdrom")


def test_boot_once_does_not_change_the_configuration() -> None:
    xml = (
        "<domain type='test'><name>boot-once</name><memory>65536</memory><os><type>hvm</type><boot dev='hd'/></os>"
        f"<devices>{DISK.format('')}{NIC.format('')}</devices></domain>"
    )
    defined = connection().defineXML(xml)
    try:
        StartOnce("boot-once", "network").apply(Hypervisor(connection(), "test:///"))
        live, config = (
            [boot.get("dev") for boot in parse_xml(defined.XMLDesc(flags)).iterfind("os/boot")]
            for flags in (0, libvirt.VIR_DOMAIN_XML_INACTIVE)
        )
        assert (live, config) == (["network", "hd"], ["hd"])
        assert defined.isPersistent()
        defined.destroy()
        assert not defined.isActive()
    finally:
        defined.undefine()


def test_vm_is_saved_before_boot_once() -> None:
    xml = (
        "<domain type='test'><name>boot-once-saved</name><memory>65536</memory><os><type>hvm</type></os>"
        f"<devices>{NIC.format('')}</devices></domain>"
    )
    defined = connection().defineXML(xml)
    try:
        defined.create()
        defined.managedSave(0)
        with pytest.raises(KvmError, match="VM 'boot-once-saved' was saved by another process during this run"):
            StartOnce("boot-once-saved", "network").apply(Hypervisor(connection(), "test:///"))
        assert (defined.isActive(), defined.hasManagedSaveImage()) == (0, 1)
    finally:
        if defined.isActive():
            defined.destroy()
        defined.undefineFlags(libvirt.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE)


POWER_PLANS: list[tuple[str, str, bool, list[str]]] = [
    ("stopped", "running", False, ["start"]),
    ("stopped", "stopped", False, []),
    ("stopped", "paused", False, ["start paused"]),
    ("stopped", "restarted", False, ["start"]),
    ("running", "running", False, []),
    ("running", "stopped", False, ["shut down"]),
    ("running", "stopped", True, ["shut down"]),
    ("running", "paused", False, ["pause"]),
    ("running", "saved", False, ["save"]),
    ("running", "restarted", False, ["shut down", "start"]),
    ("paused", "running", False, ["resume"]),
    ("paused", "paused", False, []),
    ("paused", "stopped", False, ["resume", "shut down"]),
    ("paused", "stopped", True, ["power off"]),
    ("paused", "saved", False, ["save"]),
    ("paused", "restarted", False, ["resume", "shut down", "start"]),
    ("paused", "restarted", True, ["power off", "start"]),
    ("saved", "running", False, ["start"]),
    ("saved", "stopped", False, []),
    ("saved", "saved", False, []),
    ("saved", "paused", False, ["start paused"]),
    ("saved", "restarted", False, ["start"]),
]


@pytest.mark.parametrize(("power", "desired", "force", "lines"), POWER_PLANS)
def test_plan_power(power: str, desired: str, force: bool, lines: list[str]) -> None:
    assert [change.summary for change in plan_power("web01", power, desired, 60, force)] == lines


def test_stopped_vm_cannot_be_saved() -> None:
    with pytest.raises(ValidationError, match="is stopped and has no memory to save"):
        plan_power("web01", "stopped", "saved", 60, False)


@pytest.mark.parametrize("power", ["stopped", "running", "paused", "saved"])
def test_present_keeps_the_power_state(power: str) -> None:
    assert make_plan(state(power=power)).changes == []


@pytest.mark.parametrize("change", [Start, StartPaused, Resume])
def test_transition_that_another_process_has_made(change: type[PowerTransition]) -> None:
    """libvirt reports an error if the VM is already running."""
    defined = connection().defineXML(
        "<domain type='test'><name>raced</name><memory>65536</memory><os><type>hvm</type></os></domain>"
    )
    host = Hypervisor(connection(), "test:///")
    try:
        defined.create()
        change("raced").apply(host)
        assert defined.state()[0] == libvirt.VIR_DOMAIN_RUNNING
        defined.destroy()
        if change is Resume:
            with pytest.raises(libvirt.libvirtError):
                change("raced").apply(host)
    finally:
        defined.undefine()


@pytest.mark.parametrize(
    ("desired", "is_defined"),
    [("stopped", True), ("saved", True), ("restarted", True), ("paused", False), ("running", False)],
)
def test_transient_vm_is_defined_only_if_it_stops(desired: str, is_defined: bool) -> None:
    lines = summaries(make_plan(state(power="running", persistent=False), state=desired))
    assert "".join(lines).startswith("define VM") == is_defined
