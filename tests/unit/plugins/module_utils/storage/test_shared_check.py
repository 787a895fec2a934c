# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check of shared pools, with the test driver of libvirt.

The driver supports neither uploads nor downloads, so the content of volumes is faked, as is the execution of programs.
All hosts are the same host of the driver. To simulate other storage, the tests change the pool between two phases.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool import shared_check
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.shared_check import check_pools

from tests.unit.default_host import default_host
from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure

POOL = "default-pool"
LUNS = """<pool type='iscsi'><name>luns</name><source><host name='san'/><device path='iqn.2026-01.o:t'/></source>
<target><path>/dev/disk/by-path</path></target></pool>"""
SAME_STORAGE = "use the same storage on all hosts, or do not set shared."


@pytest.fixture
def contents(monkeypatch: pytest.MonkeyPatch) -> dict[str, bytes]:
    """Return the content of the volumes by name."""
    written: dict[str, bytes] = {}
    monkeypatch.setattr(shared_check, "fill_volume", lambda _host, volume, data: written.update({volume.name(): data}))
    monkeypatch.setattr(shared_check, "download_bytes", lambda _host, volume: written[volume.name()].ljust(512, b"\0"))
    return written


@pytest.fixture
def host(contents: dict[str, bytes]) -> Iterator[Hypervisor]:
    with default_host() as connection:
        yield Hypervisor(connection, "test:///default")


def volumes(host: Hypervisor) -> list[str]:
    return sorted(host.require_active_pool(POOL).listVolumes())


def create_volumes(host: Hypervisor, *names: str) -> None:
    for name in names:
        xml = f"<volume><name>{name}</name><capacity>512</capacity></volume>"
        host.require_active_pool(POOL).createXML(xml, 0)


def delete_volumes(host: Hypervisor, *names: str) -> None:
    for name in names:
        host.require_active_pool(POOL).storageVolLookupByName(name).delete()


def write(host: Hypervisor, *pools: str, read_only: bool = False, dry_run: bool = False) -> list[dict[str, Any]]:
    """Run the phase `write`, and return the probes."""
    options = [{"name": name, "read_only": read_only} for name in pools or [POOL]]
    probes: list[dict[str, Any]] = check_pools(host, params("write", pools=options), dry_run)["probes"]
    return probes


def differences(host: Hypervisor, probes: list[dict[str, Any]], dry_run: bool = False) -> str:
    """Run the phase `compare`, and return its error."""
    try:
        assert check_pools(host, params("compare", probes=probes), dry_run) == {}
    except KvmError as error:
        return str(error)
    return ""


def params(phase: str, **options: Any) -> dict[str, Any]:
    return {"phase": phase, "pools": [], "probes": [], "timeout": 0, **options}


def test_hosts_with_the_same_storage(host: Hypervisor, contents: dict[str, bytes]) -> None:
    create_volumes(host, "disk")
    (probe,) = probes = write(host)
    assert volumes(host) == ["disk", probe["name"]]
    assert contents == {probe["name"]: probe["name"].encode()}
    assert write(host)[0]["name"] != probe["name"]
    assert differences(host, probes) == ""


def test_another_storage(host: Hypervisor, contents: dict[str, bytes]) -> None:
    (probe,) = probes = write(host)
    message = f"Pool '{POOL}' is not the same storage as on {probe['host']}; {SAME_STORAGE}"
    contents[probe["name"]] = b""
    assert differences(host, probes) == message
    delete_volumes(host, probe["name"])
    assert differences(host, probes) == message


def test_probe_that_appears_with_a_delay(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    (probe,) = probes = write(host)
    delete_volumes(host, probe["name"])
    monkeypatch.setattr(shared_check.time, "sleep", lambda _seconds: create_volumes(host, probe["name"]))
    assert check_pools(host, params("compare", probes=probes, timeout=30), dry_run=False) == {}


@pytest.mark.parametrize("changed", [{"type": "netfs"}, {"target": "/srv/other"}])
def test_another_type_or_target(host: Hypervisor, changed: dict[str, str]) -> None:
    for dry_run in (True, False):
        (probe,) = write(host, dry_run=dry_run)
        first = {**probe, "host": "h1", **changed}
        assert differences(host, [first], dry_run) == (
            f"Pool '{POOL}' has type dir and target /default-pool, but type {first['type']} and target "
            f"{first['target']} on h1; use the same type and target on all hosts, or do not set shared."
        )


def test_volumes_of_read_only_pools_and_luns(host: Hypervisor) -> None:
    create_volumes(host, "b", "a", f"kvmops-check.{int(time.time())}.0123456789abcdef")
    host.connection.storagePoolDefineXML(LUNS, 0).create(0)
    for dry_run in (True, False):
        probes = write(host, "luns", dry_run=dry_run) + write(host, read_only=True, dry_run=dry_run)
        assert [("name" in probe, len(probe["volumes"])) for probe in probes] == [(False, 0), (False, 2)]
        assert differences(host, probes, dry_run) == ""
    delete_volumes(host, "a")
    assert (
        differences(host, probes) == f"Pool '{POOL}' is not the same storage as on {probes[1]['host']}; {SAME_STORAGE}"
    )


def test_check_mode_writes_and_deletes_nothing(host: Hypervisor) -> None:
    (written,) = write(host)
    (probe,) = write(host, dry_run=True)
    assert probe == {"pool": POOL, "host": written["host"], "type": "dir", "target": "/default-pool"}
    assert differences(host, [probe], dry_run=True) == ""
    check_pools(host, params("remove", probes=[written]), dry_run=True)
    assert volumes(host) == [written["name"]]


def test_inactive_pools_are_ignored(host: Hypervisor) -> None:
    active = write(host)
    host.require_active_pool(POOL).destroy()
    assert write(host, POOL, "none") == []
    assert differences(host, active) == ""
    assert check_pools(host, params("remove", probes=active), dry_run=False) == {}
    host.connection.storagePoolLookupByName(POOL).create(0)


def test_errors_of_the_first_host_are_reported_on_all_hosts(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_arguments: Any) -> None:
        raise failure(38)

    monkeypatch.setattr(shared_check, "fill_volume", full)
    (probe,) = probes = write(host)
    error = differences(host, probes)
    assert error.startswith(f"Pool '{POOL}' on {probe['host']} cannot be written to, and read_only is not set: ")
    check_pools(host, params("remove", probes=probes), dry_run=False)
    assert volumes(host) == []
    assert differences(host, [], dry_run=True) == ""
    assert differences(host, []) == (
        "Shared pools were not compared, because the first host failed; run the play again."
    )


def test_only_probes_are_deleted(host: Hypervisor) -> None:
    now = int(time.time())
    stale, running = (f"kvmops-check.{now - age}.0123456789abcdef" for age in (660, 500))
    others = ["disk", f"{stale}.qcow2", f"my-{stale}", stale[:-1], "kvmops-check.1"]
    create_volumes(host, stale, running, *others)
    probes = write(host)
    for _host in ("h1", "h2"):
        check_pools(host, params("remove", probes=probes), dry_run=False)
        assert volumes(host) == sorted([running, *others])


def test_hosts_delete_a_probe_at_the_same_time(host: Hypervisor, monkeypatch: pytest.MonkeyPatch) -> None:
    def delete_on_other_host(hypervisor: Hypervisor, volume_refs: list[str]) -> None:
        delete_volumes(hypervisor, *(name.rpartition("/")[2] for name in volume_refs))
        raise failure(38)

    monkeypatch.setattr(shared_check, "delete_volumes", delete_on_other_host)
    check_pools(host, params("remove", probes=write(host)), dry_run=False)
    assert volumes(host) == []


def capabilities(model: str = "dac", label: str = "+64055:+105") -> str:
    other_model = "<secmodel><model>none</model></secmodel>"
    model = f"<secmodel><model>{model}</model><baselabel type='kvm'>{label}</baselabel></secmodel>"
    return f"<capabilities><host>{other_model}{model}</host></capabilities>"


@pytest.mark.parametrize(
    ("uri", "uid", "xml", "is_checked"),
    [
        ("qemu:///system", 0, capabilities(), True),
        ("qemu:///system", 1000, capabilities(), False),
        ("qemu+ssh://root@h2/system", 0, capabilities(), False),
        ("qemu:///system", 0, capabilities(model="selinux"), False),
        ("qemu:///system", 0, capabilities(label="system_u:system_r:svirt_t:s0"), False),
        ("qemu:///system", 0, "<capabilities><host/></capabilities>", False),
    ],
)
def test_access_of_the_qemu_user(
    monkeypatch: pytest.MonkeyPatch, uri: str, uid: int, xml: str, is_checked: bool
) -> None:
    commands: list[list[str]] = []

    def deny(command: list[str]) -> tuple[int, str, str]:
        commands.append(command)
        return 1, "", "dd: failed to open '/srv/p': Permission denied\n"

    monkeypatch.setattr(shared_check.os, "geteuid", lambda: uid)
    hypervisor = Hypervisor(FakeLibvirtObject(getCapabilities=xml, getURI=uri), uri, deny)
    error = ""
    try:
        shared_check.check_access(hypervisor, "s", "/srv/p")
    except KvmError as raised:
        error = str(raised)
    assert [command[:4] for command in commands] == (
        [["setpriv", "--reuid=64055", "--regid=105", "--init-groups"]] if is_checked else []
    )
    assert error == (
        "Pool 's': QEMU (user 64055) cannot read and write volumes (dd: failed to open '/srv/p': Permission denied); "
        "correct the permissions, or set read_only if hosts must not write to it."
        if is_checked
        else ""
    )
