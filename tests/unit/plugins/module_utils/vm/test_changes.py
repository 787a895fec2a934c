# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls of libvirt by changes to a VM, and their errors.

The tests use fakes, because the test driver of libvirt does not report the flags of calls.
"""

from __future__ import annotations

from contextlib import nullcontext
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Change
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.desired_domain import DesiredDomain
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import NAMESPACE
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes import config as changes
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import (
    Configure,
    DefineVm,
    SetAutostart,
    SetMetadata,
    Undefine,
    WriteSeed,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.live import (
    AttachLive,
    DetachLive,
    live_aliases,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.power import (
    PowerOff,
    Resume,
    Save,
    Shutdown,
    Start,
    StartOnce,
    StartPaused,
    Suspend,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure, host_with_vm
from tests.unit.plugins.module_utils.vm.fake_context import domain, metadata

LIVE, CONFIG = libvirt.VIR_DOMAIN_AFFECT_LIVE, libvirt.VIR_DOMAIN_AFFECT_CONFIG
INACTIVE, SECURE = libvirt.VIR_DOMAIN_XML_INACTIVE, libvirt.VIR_DOMAIN_XML_SECURE
# The error of libvirt for the start of a running VM.
RUNNING = libvirt.VIR_ERR_OPERATION_INVALID

CALLS: list[tuple[Change, dict[str, Any], list[tuple[Any, ...]]]] = [
    (SetAutostart("web01", True), {}, [("setAutostart", 1)]),
    (SetAutostart("web01", False), {}, [("setAutostart", 0)]),
    (AttachLive("web01", "disk d", "<disk/>", ""), {}, [("attachDeviceFlags", "<disk/>", LIVE)]),
    (Start("web01"), {"isActive": 0, "hasManagedSaveImage": 0}, [("create",)]),
    # Another process has started the VM since planning.
    (Start("web01"), {"isActive": 1, "hasManagedSaveImage": 0, "create": failure(RUNNING)}, [("create",)]),
    (StartPaused("web01"), {"isActive": 0}, [("createWithFlags", libvirt.VIR_DOMAIN_START_PAUSED)]),
    (
        StartPaused("web01"),
        {"isActive": 1, "createWithFlags": failure(RUNNING)},
        [("createWithFlags", libvirt.VIR_DOMAIN_START_PAUSED)],
    ),
    (StartOnce("web01", "network"), {"isActive": 1}, []),
    (Suspend("web01"), {}, [("suspend",)]),
    (Resume("web01"), {}, [("resume",)]),
    (Save("web01"), {}, [("managedSave", 0)]),
    (Shutdown("web01", 0, False), {"isActive": 0}, [("shutdown",)]),
    (PowerOff("web01"), {}, [("destroy",)]),
    (PowerOff("web01"), {"destroy": failure(libvirt.VIR_ERR_OPERATION_INVALID)}, [("destroy",)]),
    (PowerOff("web01"), {"destroy": failure(libvirt.VIR_ERR_NO_DOMAIN)}, [("destroy",)]),
]


@pytest.mark.parametrize(("change", "results", "calls"), CALLS)
def test_apply_calls_libvirt(change: Change, results: dict[str, Any], calls: list[tuple[Any, ...]]) -> None:
    vm = FakeLibvirtObject(**results)
    change.apply(host_with_vm(vm))
    assert vm.calls == calls


def test_failed_power_off_is_an_error() -> None:
    with pytest.raises(libvirt.libvirtError):
        PowerOff("web01").apply(host_with_vm(FakeLibvirtObject(destroy=failure(libvirt.VIR_ERR_INTERNAL_ERROR))))


MISSING_VM: list[tuple[Change, bool]] = [
    (SetAutostart("web01", True), True),
    (SetMetadata("web01", "fleet", None, "web"), True),
    (Configure("web01", DesiredDomain({}), (), ()), True),
    (AttachLive("web01", "disk d", "<disk/>", ""), True),
    (DetachLive("web01", "disk d", "<disk/>", "ua-d", 0), True),
    (Start("web01"), True),
    (StartPaused("web01"), True),
    (StartOnce("web01", "cdrom"), True),
    (Shutdown("web01", 0, False), True),
    (Suspend("web01"), True),
    (Resume("web01"), True),
    (Save("web01"), True),
    # The desired state is already reached.
    (Undefine("web01"), False),
    (PowerOff("web01"), False),
]


@pytest.mark.parametrize(
    ("change", "is_error"), MISSING_VM, ids=[type(change).__name__ for change, _is_error in MISSING_VM]
)
def test_vm_was_deleted_during_the_run(change: Change, is_error: bool) -> None:
    with (
        pytest.raises(KvmError, match="VM 'web01' was deleted by another process during this run")
        if is_error
        else nullcontext()
    ):
        change.apply(host_with_vm(None))


def test_define_vm() -> None:
    host = host_with_vm(None)
    DefineVm("web01", "<domain/>", "define VM", "").apply(host)
    assert host.connection.calls == [("defineXML", "<domain/>")]


def xml_desc(flags: int) -> str:
    """Return the XML of a running VM, whose metadata and title differ from its configuration."""
    password = " passwd='secret'" if flags & SECURE else ""
    project = metadata("<k:project>p</k:project>" if flags & INACTIVE else "<k:project>old</k:project>")
    title = "<title>configured</title>" if flags & INACTIVE else ""
    return to_xml(domain(f"<graphics type='vnc' port='-1'{password}/><interface type='network'/>", project + title))


def test_configure_edits_the_configuration_and_keeps_passwords() -> None:
    host = host_with_vm(FakeLibvirtObject(XMLDesc=xml_desc))
    desired = DesiredDomain({"description": "d"})
    _tree, edits = desired.applied_to(parse_xml(xml_desc(INACTIVE)))
    Configure("web01", desired, (), tuple(edit.what for edit in edits)).apply(host)
    ((_call, xml),) = host.connection.calls
    tree = parse_xml(xml)
    assert (tree.findtext("title"), tree.findtext("description")) == ("configured", "d")
    assert tree.find("devices/graphics").get("passwd") == "secret"


@pytest.mark.parametrize("paused", [False, True])
def test_start_once_uses_the_configuration_with_passwords(paused: bool) -> None:
    host = host_with_vm(FakeLibvirtObject(isActive=0, hasManagedSaveImage=0, XMLDesc=xml_desc))
    StartOnce("web01", "network", paused).apply(host)
    ((call, xml, flags),) = host.connection.calls
    tree = parse_xml(xml)
    assert (call, flags) == ("createXML", libvirt.VIR_DOMAIN_START_PAUSED if paused else 0)
    assert (tree.findtext("title"), tree.find("devices/graphics").get("passwd")) == ("configured", "secret")


@pytest.mark.parametrize(
    ("persistent", "active", "impacts"), [(1, 0, [CONFIG]), (1, 1, [LIVE, CONFIG]), (0, 1, [LIVE]), (0, 0, [])]
)
def test_set_metadata_of_configuration_and_running_vm(persistent: int, active: int, impacts: list[int]) -> None:
    vm = FakeLibvirtObject(isPersistent=persistent, isActive=active, XMLDesc=xml_desc)
    SetMetadata("web01", "fleet", None, "web").apply(host_with_vm(vm))
    assert [flags for *_call, flags in vm.calls] == impacts
    for method, metadata_type, xml, *namespace, flags in vm.calls:
        assert (method, metadata_type, namespace) == (
            "setMetadata",
            libvirt.VIR_DOMAIN_METADATA_ELEMENT,
            ["kvmops", NAMESPACE],
        )
        project = "p" if flags == CONFIG else "old"
        assert {node.tag: node.text for node in parse_xml(xml)} == {"fleet": "web", "project": project}


def domain_with_disks(*aliases: str) -> str:
    return to_xml(domain("".join(f"<disk><alias name='{alias}'/></disk>" for alias in aliases)))


FAILED, MISSING = libvirt.VIR_ERR_OPERATION_FAILED, libvirt.VIR_ERR_DEVICE_MISSING
DETACHED, ATTACHED = domain_with_disks("ua-e"), domain_with_disks("ua-e", "ua-d")


@pytest.mark.parametrize(
    ("results", "error"),
    [
        ({"isActive": 1, "XMLDesc": DETACHED}, None),
        ({"isActive": 1, "XMLDesc": ATTACHED}, WaitTimeoutError),
        # An earlier run has already requested the detachment.
        ({"isActive": 1, "XMLDesc": DETACHED, "detachDeviceFlags": failure(FAILED)}, None),
        ({"isActive": 1, "XMLDesc": DETACHED, "detachDeviceFlags": failure(MISSING)}, None),
        ({"isActive": 1, "XMLDesc": ATTACHED, "detachDeviceFlags": failure(FAILED)}, WaitTimeoutError),
        ({"isActive": 1, "XMLDesc": ATTACHED, "detachDeviceFlags": failure(MISSING)}, WaitTimeoutError),
        # Other errors are reported immediately.
        ({"isActive": 1, "XMLDesc": DETACHED, "detachDeviceFlags": failure(55)}, libvirt.libvirtError),
        # A stopped VM has no live devices.
        ({"isActive": 0, "XMLDesc": ATTACHED}, None),
    ],
)
def test_detach_waits_until_the_guest_releases_the_device(
    results: dict[str, Any], error: type[Exception] | None
) -> None:
    vm = FakeLibvirtObject(**results)
    with pytest.raises(error) if error else nullcontext():
        DetachLive("web01", "disk d", "<disk/>", "ua-d", 0).apply(host_with_vm(vm))
    assert vm.calls == [("detachDeviceFlags", "<disk/>", LIVE)]


def test_live_aliases_ignore_the_configuration() -> None:
    vm = FakeLibvirtObject(isActive=1, XMLDesc=lambda flags: ATTACHED if flags & INACTIVE else DETACHED)
    assert live_aliases(vm) == {"ua-e"}


NO_SNAPSHOTS = {"hasManagedSaveImage": 0, "snapshotNum": 0, "listAllCheckpoints": [], "XMLDesc": "<domain/>"}


@pytest.mark.parametrize(("persistent", "calls"), [(1, [("undefineFlags", 0)]), (0, [])])
def test_undefine_only_persistent_vms(persistent: int, calls: list[tuple[Any, ...]]) -> None:
    vm = FakeLibvirtObject(**NO_SNAPSHOTS, isPersistent=persistent)
    host = host_with_vm(vm)
    results = iter([vm])

    def lookup(_name: str) -> FakeLibvirtObject:
        """Return the VM at the first call, and raise an error afterwards."""
        for result in results:
            return result
        raise failure(libvirt.VIR_ERR_NO_DOMAIN)

    host.connection.results["lookupByName"] = lookup
    Undefine("web01").apply(host)
    assert vm.calls == calls


def test_write_seed(monkeypatch: pytest.MonkeyPatch) -> None:
    """The test replaces the program that creates the image, and the upload, which the test driver does not support."""
    host = host_with_vm(None)
    written: list[Any] = []
    monkeypatch.setattr(changes, "seed_image", lambda _host, files: "".join(files).encode())
    monkeypatch.setattr(changes.WriteVolume, "apply", lambda change, on: written.append((change, on)))
    WriteSeed("web01", "default", "web01-seed.iso", {"user-data": ""}).apply(host)
    ((change, on),) = written
    assert (change.pool, change.name, change.content, on) == ("default", "web01-seed.iso", b"user-data", host)
