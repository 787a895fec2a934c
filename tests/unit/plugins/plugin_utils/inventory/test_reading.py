# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts of all guests of a hypervisor, read from the libvirt test driver."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.libs import MissingLibrary
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory import guests
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.worker_processes import run_all

from tests.unit.plugins.module_utils.vm.fake_context import journal_xml
from tests.unit.plugins.plugin_utils.patience import advance_clock_per_result

ALL = ("lease", "agent", "arp")


def domain(name: str, record: str = "", devices: str = "") -> str:
    metadata = f"<metadata><k:vm xmlns:k='urn:kvmops:datacenter:1'>{record}</k:vm></metadata>" if record else ""
    return (
        f"<domain type='test'><name>{name}</name>{metadata}<memory unit='MiB'>512</memory><vcpu>2</vcpu>"
        f"<os><type arch='x86_64'>hvm</type></os><devices>{devices}</devices></domain>"
    )


@pytest.fixture
def connection(tmp_path: Path) -> Iterator[Any]:
    """A connection to a separate instance of the test driver without VMs."""
    file = tmp_path / "node.xml"
    file.write_text("<node/>", encoding="utf-8")
    opened = libvirt.open(f"test://{file}")
    yield opened
    opened.close()


def read(connection: Any, monkeypatch: pytest.MonkeyPatch, uri: str = "test:///x") -> dict[str, Any]:
    """Return the result of read_guests() with an open connection in place of one to `uri`; guests by name."""

    @contextmanager
    def opened(uri: str) -> Iterator[Hypervisor]:
        yield Hypervisor(connection, uri)

    monkeypatch.setattr(guests, "connect", opened)
    result = guests.read_guests(uri, ALL, 120)
    return {**result, "guests": {guest["name"]: guest for guest in result["guests"]}}


def test_power_states_and_autostart(connection: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("stopped", "running", "paused", "saved"):
        defined = connection.defineXML(domain(name))
        if name != "stopped":
            defined.create()
    connection.lookupByName("paused").suspend()
    connection.lookupByName("saved").managedSave(0)
    connection.lookupByName("stopped").setAutostart(1)
    found = read(connection, monkeypatch)["guests"]
    assert {name: guest["state"] for name, guest in found.items()} == {name: name for name in found}
    assert sorted(found) == ["paused", "running", "saved", "stopped"]
    assert [name for name, guest in found.items() if guest["autostart"]] == ["stopped"]


def test_transient_vm(connection: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    connection.createXML(domain("transient"), 0)
    assert read(connection, monkeypatch)["guests"]["transient"]["memory"] == "512MiB"


def test_vms_being_created_or_deleted_are_skipped(connection: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    connection.defineXML(domain("incomplete", journal_xml("create", "p/incomplete")))
    connection.defineXML(domain("deleting", journal_xml("delete", "p/deleting")))
    connection.defineXML(domain("complete", "<k:template name='debian' version='12'/><k:fleet>web</k:fleet>"))
    found = read(connection, monkeypatch)["guests"]
    assert list(found) == ["complete"]
    assert (found["complete"]["template"], found["complete"]["fleet"]) == ("debian:12", "web")


def test_addresses_of_guests() -> None:
    result = guests.read_guests("test:///default", ALL, 120)
    assert result["warnings"] == []
    assert [(guest["name"], guest["status"]["ip"]) for guest in result["guests"]] == [("test", "192.168.122.3")]
    assert guests.read_guests("test:///default", (), 20)["guests"][0]["status"]["ip"] is None


SSH_OUTPUTS = {
    "addresses": ("echo '  |-- 192.0.2.7'; echo '     /32 host LOCAL'", ["192.0.2.7"], "192.168.122.3", []),
    "error": ("echo no access >&2", [], "192.168.122.3", ["only DHCP leases are used"]),
}


@pytest.mark.parametrize(("script", "own", "ip", "warnings"), SSH_OUTPUTS.values(), ids=list(SSH_OUTPUTS))
def test_addresses_of_the_hypervisor_are_read_over_ssh(
    script: str, own: list[str], ip: str, warnings: list[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    ssh = tmp_path / "ssh"
    ssh.write_text(f"#!/bin/sh\necho $@ > {tmp_path}/arguments\n{script}\n", encoding="utf-8")
    ssh.chmod(0o755)
    result = read(libvirt.open("test:///default"), monkeypatch, f"qemu+ssh://root@h1/system?command={ssh}")
    arguments = (tmp_path / "arguments").read_text(encoding="utf-8")
    assert arguments == "-o BatchMode=yes -l root -- h1 cat /proc/net/fib_trie /proc/net/if_inet6\n"
    assert (result["own"], result["guests"]["test"]["status"]["ip"]) == (own, ip)
    assert [warning[: len(start)] for warning, start in zip(result["warnings"], warnings)] == warnings


def test_unreachable_hypervisor() -> None:
    with pytest.raises(KvmError, match="'qemu\\+unix:///system\\?socket=/nowhere' is unreachable"):
        guests.read_guests("qemu+unix:///system?socket=/nowhere", ALL, 120)


def test_hanging_hypervisor_does_not_block_others(monkeypatch: pytest.MonkeyPatch) -> None:
    advance_clock_per_result(monkeypatch)
    with socket.create_server(("127.0.0.1", 0)) as server:
        uri = f"qemu+tcp://127.0.0.1:{server.getsockname()[1]}/system"
        uris = {"hanging": uri, "working": "test:///default"}
        jobs = {name: partial(guests.read_guests, uri, ALL, 300) for name, uri in uris.items()}
        results = run_all(jobs, 300, 2)
    assert results["hanging"].error == "no response within 300 s"
    assert [guest["name"] for guest in results["working"].value["guests"]] == ["test"]


def test_missing_library(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(guests, "libvirt", MissingLibrary("libvirt", "python3-libvirt"))
    with pytest.raises(
        KvmError, match=r"^The inventory plugin requires libvirt-python in the Python that runs Ansible, /"
    ):
        guests.require_libraries()
