# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of an unattended installation.

The tests use fakes, because the test driver of libvirt has no metadata of running domains, and no guests.
"""

from __future__ import annotations

from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import edit_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import WriteVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.install import changes
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.install.changes import (
    CleanUpInstaller,
    StartInstaller,
    WaitForInstaller,
    WriteInstaller,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import assert_valid
from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure
from tests.unit.plugins.module_utils.vm.fake_context import domain

LINUX = {"kernel": "default/web01-install.vmlinuz", "initrd": "default/web01-install.initrd", "command_line": "a b"}
WINDOWS = {"medium": "default/web01-install.iso"}
SYSTEM_ERROR = 38


class Vm(FakeLibvirtObject):
    """A VM with an installation in its metadata, which is also the connection to its hypervisor."""

    def __init__(self, installation: dict[str, Any] | None, **results: Any) -> None:
        tree = domain(properties="<on_reboot>restart</on_reboot>")
        edit_metadata(tree, {"installation": installation})
        pool = FakeLibvirtObject(
            isActive=1, storageVolLookupByName=lambda name: FakeLibvirtObject(path=f"/pool/{name}")
        )
        defaults = {"isActive": 0, "isPersistent": 1, "XMLDesc": to_xml(tree), "hasManagedSaveImage": 0, "autostart": 0}
        super().__init__(**{**defaults, "storagePoolLookupByName": pool, "lookupByName": self, **results})

    @property
    def host(self) -> Hypervisor:
        return Hypervisor(self, "fake:///")

    @property
    def metadata(self) -> list[str]:
        """Return the metadata of all calls of setMetadata."""
        return [call[2] or "" for call in self.calls if call[0] == "setMetadata"]

    @property
    def started_xml(self) -> Any:
        """Return the domain XML with which the VM was started."""
        (xml,) = [call[1] for call in self.calls if call[0] == "createXML"]
        return parse_xml(xml)


def test_start_linux_installer() -> None:
    vm = Vm(LINUX)
    StartInstaller("web01").apply(vm.host)
    tree = vm.started_xml
    boot_options = [tree.findtext(f"os/{name}") for name in ("kernel", "initrd", "cmdline")]
    assert boot_options == ["/pool/web01-install.vmlinuz", "/pool/web01-install.initrd", "a b"]
    assert (tree.findtext("on_reboot"), tree.findtext("on_poweroff")) == ("destroy", "destroy")
    assert_valid(tree)
    assert [call[0] for call in vm.calls] == ["setMetadata", "createXML"]
    assert 'begun="yes"' in vm.metadata[0]
    assert 'kernel="default/web01-install.vmlinuz"' in vm.metadata[0]


def test_start_windows_installer() -> None:
    vm = Vm(WINDOWS)
    StartInstaller("web01").apply(vm.host)
    tree = vm.started_xml
    (drive,) = tree.findall("devices/disk")
    assert (drive.get("device"), drive.find("source").get("file")) == ("cdrom", "/pool/web01-install.iso")
    assert (tree.findtext("on_reboot"), tree.findtext("on_poweroff")) == ("restart", "destroy")
    assert tree.find("os/kernel") is None
    assert_valid(tree)


def test_failed_start_is_not_recorded() -> None:
    vm = Vm(LINUX, createXML=failure(SYSTEM_ERROR))
    with pytest.raises(libvirt.libvirtError):
        StartInstaller("web01").apply(vm.host)
    assert ["begun" in xml for xml in vm.metadata] == [True, False]
    assert "web01-install.vmlinuz" in vm.metadata[1]


@pytest.mark.parametrize(
    ("installation", "results", "message"),
    [
        (LINUX, {"isActive": 1}, "'web01' was started by another process"),
        (None, {}, "'web01': the installation was cancelled"),
    ],
)
def test_vm_was_changed_during_the_run(installation: Any, results: dict[str, Any], message: str) -> None:
    vm = Vm(installation, **results)
    with pytest.raises(KvmError, match=message):
        StartInstaller("web01").apply(vm.host)
    assert vm.calls == []


OFF, BY_GUEST, DESTROYED = 5, 1, 2  # virDomainState, virDomainShutoffReason


@pytest.mark.parametrize("reason", [BY_GUEST, DESTROYED])
def test_installation_must_be_stopped_by_the_guest(reason: int) -> None:
    vm = Vm(LINUX, state=(OFF, reason))
    if reason == BY_GUEST:
        WaitForInstaller("web01", 1).apply(vm.host)
        return
    with pytest.raises(KvmError, match=r"'web01' was stopped before its installation finished.*install\.overwrite"):
        WaitForInstaller("web01", 1).apply(vm.host)


def test_timeout_does_not_stop_the_installation(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(changes, "_POLL_INTERVAL", 0.01)
    vm = Vm(LINUX, isActive=1)
    with pytest.raises(
        WaitTimeoutError, match=r"^VM 'web01': the installation did not finish within 0 s and is still running"
    ):
        WaitForInstaller("web01", 0).apply(vm.host)


def test_clean_up_deletes_volumes_before_the_metadata(monkeypatch: pytest.MonkeyPatch) -> None:
    vm = Vm({**LINUX, "begun": True})
    deleted: list[str] = []

    def delete(_host: Hypervisor, volume_refs: list[str], vm_name: str, assume_unused: bool, replacing: bool) -> None:
        assert (vm.calls, vm_name, assume_unused) == ([], "web01", True)
        deleted.extend(volume_refs)

    monkeypatch.setattr(changes, "delete_volumes", delete)
    CleanUpInstaller("web01", (LINUX["kernel"], LINUX["initrd"])).apply(vm.host)
    assert deleted == [LINUX["kernel"], LINUX["initrd"]]
    assert vm.metadata == [""]


def test_write_installer(monkeypatch: pytest.MonkeyPatch) -> None:
    changes_to_volumes: list[WriteVolume] = []

    def extracted(_host: Hypervisor, image: str, paths: list[str], into: str) -> list[str]:
        with open(f"{into}/0", "w") as file:
            file.write(f"{paths[0]} of {image}")
        return [f"{into}/0"]

    monkeypatch.setattr(WriteVolume, "apply", lambda change, _host: changes_to_volumes.append(change))
    monkeypatch.setattr(changes, "extracted", extracted)
    monkeypatch.setattr(changes, "initrd_with", lambda content, files: content + str(files).encode())
    monkeypatch.setattr(changes, "iso_image", lambda _host, label, files: f"{label}{files}".encode())
    files = {"a": "secret"}
    for path, extra_files in (("linux", {}), ("initrd", files), ("", files)):
        WriteInstaller("default", "v", "/w.iso", path, extra_files).apply(Hypervisor(None, "fake:///"))
    assert [(change.content, change.label) for change in changes_to_volumes] == [
        (b"linux of /w.iso", "linux of /w.iso"),
        (b"initrd of /w.iso{'a': 'secret'}", "initrd of /w.iso"),
        (b"ANSWERS{'a': 'secret'}", "answer file of the installer"),
    ]
    assert {(change.pool, change.name, change.mode) for change in changes_to_volumes} == {("default", "v", "0600")}
