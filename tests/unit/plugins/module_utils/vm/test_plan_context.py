# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries to the host while a VM is planned."""

from __future__ import annotations

from contextlib import AbstractContextManager, nullcontext
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    ValidationError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.context.plan_context import PlanContext
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

VM = "<domain type='test'><name>web01</name><memory>{}</memory><os><type>hvm</type></os></domain>"


def raises(error: type[Exception], message: str) -> AbstractContextManager[Any]:
    """Expect an error, or none if the message is empty."""
    return pytest.raises(error, match=message) if message else nullcontext()


class DefinitionCheck:
    """A connection that rejects definitions with a "!". The test driver does not support domainXMLToNative."""

    def domainXMLToNative(self, _format: str, xml: str, _flags: int) -> str:
        if "!" in xml:
            raise libvirt.libvirtError("invalid")
        return ""


GOOD, BAD = VM.format(1), VM.format("!")


@pytest.mark.parametrize(
    ("xml", "current", "message"),
    [
        (GOOD, "", ""),
        (BAD, "", r"^VM 'web01': it failed \(libvirt: invalid\)\.$"),
        (BAD, GOOD, r"^VM 'web01': it failed \(libvirt: invalid\)\.$"),
        # The result is ignored if the current definition is rejected, too.
        (BAD, BAD, ""),
        (GOOD, BAD, ""),
    ],
)
def test_check_definition(xml: str, current: str, message: str) -> None:
    with raises(ValidationError, message):
        PlanContext(Hypervisor(DefinitionCheck(), "fake:///")).check_definition("web01", xml, current)


class QemuConnection(DefinitionCheck):
    """A connection to a host with a version of QEMU."""

    def __init__(self, version: int) -> None:
        self.version = version

    def getVersion(self) -> int:
        return self.version


def with_locks(attributes: str) -> str:
    filesystem = f"<filesystem><binary><lock {attributes}/></binary><target dir='data'/></filesystem>"
    return f"<domain><devices>{filesystem}</devices></domain>"


@pytest.mark.parametrize(
    ("version", "locks", "current", "message"),
    [
        (10_000_000, "posix='on'", "", r"^VM 'web01': file system data has daemon.posix_lock, .*; set it to false"),
        (8_000_000, "posix='off' flock='on'", with_locks("flock='off'"), "has daemon.flock"),
        (7_002_022, "posix='on' flock='on'", "", ""),
        (10_000_000, "posix='off' flock='off'", with_locks("posix='on'"), ""),
        # A VM from before an upgrade can still be changed.
        (10_000_000, "posix='on'", with_locks("posix='on'"), ""),
    ],
)
def test_virtiofs_locks(version: int, locks: str, current: str, message: str) -> None:
    context = PlanContext(Hypervisor(QemuConnection(version), "fake:///"))
    with raises(ValidationError, message):
        context.check_definition("web01", with_locks(locks), current)


class RecordingConnection:
    """A connection that records the checked definition."""

    def __init__(self) -> None:
        self.xml = ""

    def domainXMLToNative(self, _format: str, xml: str, _flags: int) -> str:
        self.xml = xml
        return ""


@pytest.mark.parametrize(
    ("device", "is_checked"),
    [
        *(
            (f"<interface type='{interface_type}'/>", True)
            for interface_type in ("network", "bridge", "direct", "user", "ethernet")
        ),
        *(
            (f"<interface type='{interface_type}'/>", False)
            for interface_type in ("hostdev", "vdpa", "vhostuser", "unknown")
        ),
        ("<hostdev mode='subsystem' type='pci'/>", False),
        ("<disk type='block' device='lun'/>", True),
    ],
)
def test_check_definition_without_host_devices(device: str, is_checked: bool) -> None:
    connection = RecordingConnection()
    xml = f"<domain type='kvm'><name>web01</name><devices>{device}<rng/>{device}</devices></domain>"
    PlanContext(Hypervisor(connection, "fake:///")).check_definition("web01", xml)
    tags = [parse_xml(device).tag] if is_checked else []
    assert [node.tag for node in parse_xml(connection.xml).find("devices")] == [*tags, "rng", *tags]


def test_claimed_images_are_in_use_during_the_run() -> None:
    with connect("test:///default") as host:
        for name in ("web01", "web02"):
            PlanContext(host).claim(name, ["/pool/../pool/a"])
        assert PlanContext(host).use_of("/pool/a").users == ["web01", "web02"]
        assert PlanContext(host).use_of("/pool/b").users == []
    with connect("test:///default") as host:
        assert PlanContext(host).use_of("/pool/a").users == []
