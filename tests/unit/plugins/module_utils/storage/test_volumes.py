# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volume changes: their XML, their summaries, and their effect in the test driver of libvirt."""

from __future__ import annotations

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ConflictError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents import state
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import (
    Backing,
    find_volume,
    parse_volume,
    read_volume,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage import users
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import (
    CreateVolume,
    DeleteVolume,
    WriteVolume,
    volume_xml,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.cloning import CloneVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.incomplete import (
    WithIncompleteMarker,
    is_incomplete,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml
from lxml import etree

SCHEMA = "/usr/share/libvirt/schemas/storagevol.rng"
POOL = "default-pool"


@pytest.mark.parametrize(
    ("backing", "mode", "allocation"), [(None, None, None), (Backing("/p/base", "qcow2"), "0600", 0)]
)
def test_volume_xml_is_valid(backing: Backing | None, mode: str | None, allocation: int | None) -> None:
    tree = etree.fromstring(volume_xml("v & w", GIB, "qcow2", allocation, backing, mode))
    etree.RelaxNG(file=SCHEMA).assertValid(tree)
    parsed = parse_volume("p", tree)
    assert (parsed.name, parsed.capacity, parsed.format, parsed.backing, parsed.mode) == (
        "v & w",
        GIB,
        "qcow2",
        backing,
        mode,
    )


@pytest.mark.parametrize(
    ("reported", "image_format"),
    [("qcow2", "qcow2"), ("iso", "iso"), ("unknown", "raw"), ("gpt", "raw"), ("linux-lvm", "raw"), ("none", "raw")],
)
def test_image_format_of_block_volume(reported: str, image_format: str) -> None:
    xml = f"<volume type='block'><name>v</name><target><path>/p/v</path><format type='{reported}'/></target></volume>"
    assert parse_volume("p", parse_xml(xml)).format == image_format


def test_write_volume_hides_content() -> None:
    change = WriteVolume("p", "seed.iso", b"password: secret", "cloud-init seed")
    assert "secret" not in f"{change!r} {change.summary} {change.difference}"


def domain(name: str, source: str) -> object:
    return parse_xml(f"<domain><name>{name}</name><devices><disk>{source}</disk></devices></domain>")


@pytest.mark.parametrize(
    ("disk_xml", "writer"),
    [
        ("<source file='/p/top'/>", "vm"),
        ("<source file='/p/../p/top'/>", "vm"),
        ("<source file='/p/top'/><readonly/>", None),
        ("<source file='/p/other'/><backingStore><source file='/p/top'/></backingStore>", None),
        ("<source file='/p/other'/><mirror><source file='/p/top'/></mirror>", "vm"),
        ("<source file='/p/top'/><readonly/></disk><disk><source dev='/p/top'/>", "vm"),
    ],
)
def test_writer_and_owner_of_image(monkeypatch: pytest.MonkeyPatch, disk_xml: str, writer: str | None) -> None:
    # The XML of running VMs in the test driver does not include their disks.
    lookups = {"running_domain_xml": users.writer_of, "all_domain_xml": users.owner_of}
    with connect("test:///default") as host:
        for trees, lookup in lookups.items():
            monkeypatch.setattr(users, "running_domain_xml", lambda _host: [])
            monkeypatch.setattr(users, "all_domain_xml", lambda _host: [])
            monkeypatch.setattr(users, trees, lambda _host: [domain("vm", disk_xml)])
            assert lookup(host, "/p/top") == writer


class StoppedPool:
    """Pool that is stopped after it was listed. The pools of the test driver do not stop by themselves."""

    def __init__(self, code: int) -> None:
        self.code = code

    def name(self) -> str:
        return "p"

    def isActive(self) -> bool:
        return False

    def refresh(self) -> None:
        raise FakeError(self.code)

    listAllVolumes = create = refresh


class FakeError(libvirt.libvirtError):
    """libvirt error with a given code."""

    def __init__(self, code: int) -> None:
        super().__init__("stopped")
        self.code = code

    def get_error_code(self) -> int:
        return self.code


@pytest.mark.parametrize("code", [libvirt.VIR_ERR_OPERATION_INVALID, libvirt.VIR_ERR_NO_STORAGE_POOL])
def test_active_volumes_ignores_stopped_pool(monkeypatch: pytest.MonkeyPatch, code: int) -> None:
    monkeypatch.setattr(state, "active_pools", lambda _host: [StoppedPool(code)])
    with connect("test:///default") as host:
        assert list(state.active_volumes(host)) == []


def test_active_volumes_reports_read_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(state, "active_pools", lambda _host: [StoppedPool(libvirt.VIR_ERR_SYSTEM_ERROR)])
    with connect("test:///default") as host, pytest.raises(libvirt.libvirtError):
        list(state.active_volumes(host))


class VanishingFilePool(StoppedPool):
    """Pool that libvirt stops because a file disappears during the refresh."""

    active = True

    def isActive(self) -> bool:
        return self.active

    def refresh(self) -> None:
        self.active = False
        super().refresh()

    def create(self) -> None:
        self.active = True


def test_pool_that_a_refresh_stops_is_started_again() -> None:
    pool = VanishingFilePool(libvirt.VIR_ERR_SYSTEM_ERROR)
    state.refresh(pool)
    assert pool.active


def test_pool_that_was_stopped_is_not_started() -> None:
    pool = VanishingFilePool(libvirt.VIR_ERR_OPERATION_INVALID)
    with pytest.raises(libvirt.libvirtError):
        state.refresh(pool)
    assert not pool.active


def delete(host: Hypervisor, *names: str) -> None:
    for name in names:
        DeleteVolume(POOL, name).apply(host)


@pytest.mark.parametrize(
    ("info", "has_space"), [((2, GIB, GIB, 0), False), ((2, GIB, 0, GIB), True), ((2, 0, 0, 0), True)]
)
def test_pool_free_with_unknown_size(monkeypatch: pytest.MonkeyPatch, info: tuple[int, ...], has_space: bool) -> None:
    """The pools of the test driver always have a size. A Ceph cluster without a manager reports 0."""
    monkeypatch.setattr(libvirt.virStoragePool, "info", lambda _pool: list(info))
    with connect("test:///default") as host:
        assert (state.pool_free(host, POOL) >= GIB) == has_space


def test_create_clone_and_delete() -> None:
    with connect("test:///default") as host:
        CreateVolume(POOL, "a", GIB).apply(host)
        CloneVolume(POOL, "b", POOL, "a", GIB).apply(host)
        copy = read_volume(host, POOL, "b")
        delete(host, "a", "b", "b")
        assert copy is not None
        assert copy.capacity == GIB
        assert read_volume(host, POOL, "b") is None


def test_marker_exists_during_copy() -> None:
    with connect("test:///default") as host:
        CreateVolume(POOL, "source", GIB).apply(host)
        markers = []

        class RecordingClone(CloneVolume):
            def apply(self, host: Hypervisor) -> None:
                markers.append(is_incomplete(host, POOL, "copy"))
                super().apply(host)

        WithIncompleteMarker(RecordingClone(POOL, "copy", POOL, "source", GIB), POOL, "copy").apply(host)
        markers.append(is_incomplete(host, POOL, "copy"))
        exists = find_volume(host, POOL, "copy") is not None
        delete(host, "source", "copy")
        assert (markers, exists) == ([True, False], True)


def test_no_marker_for_volume_of_another_host() -> None:
    with connect("test:///default") as host:
        CreateVolume(POOL, "source", GIB).apply(host)
        CreateVolume(POOL, "copy", GIB).apply(host)
        with pytest.raises(ConflictError, match="volume default-pool/copy was created by another process"):
            WithIncompleteMarker(CloneVolume(POOL, "copy", POOL, "source", GIB), POOL, "copy").apply(host)
        incomplete = is_incomplete(host, POOL, "copy")
        delete(host, "source", "copy")
        assert not incomplete
