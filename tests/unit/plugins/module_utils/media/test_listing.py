# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Listing of media in pools. Volumes are fakes, because libvirt's test driver does not return their content.

libosinfo is also a fake. `tests/integration/modules/test_media.py` uses the real libraries.
"""

from __future__ import annotations

import threading
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, NotFoundError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media import listing
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.listing import MediaQuery, read_media
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.readers import Medium
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.media import OsMedium

from tests.unit.default_host import URI, default_host
from tests.unit.plugins.module_utils.fake_libvirt import failure
from tests.unit.plugins.module_utils.media.discs import SIZE, create_iso, descriptor, primary
from tests.unit.plugins.module_utils.media.fake_pools import Pool, Volume, host_with

WONDER = OsMedium("wonder1", "x86_64", True, True, "boot/vmlinuz", "", ("jeos",))
FACTS = {
    "size": SIZE,
    "volume_id": "Wonder 1 amd64",
    "system_id": "LINUX",
    "publisher_id": "WONDER",
    "application_id": "MAKER 1",
    "boot": ["bios", "efi"],
    "bootable": True,
    "os": "wonder1",
    "arch": "x86_64",
    "live": True,
    "installer": True,
    "kernel": "boot/vmlinuz",
    "script": ["jeos"],
}


@pytest.fixture(autouse=True)
def identified_media(monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """Return the calls of libosinfo, which knows one operating system."""
    calls: list[Any] = []

    def identify(ids: Any, size: int) -> OsMedium | None:
        calls.append((ids, size))
        return WONDER if ids["volume-id"].startswith("Wonder") else None

    monkeypatch.setattr(listing, "identify_medium", identify)
    return calls


def test_media_of_all_pools(identified_media: list[Any]) -> None:
    without_boot_record = create_iso(primary(volume="Plain", system=""), descriptor(255))
    volumes = [
        Volume("z.iso", create_iso()),
        Volume("a.iso", without_boot_record, "raw"),
        Volume("disk", bytes(SIZE), "raw"),
        Volume("seed.iso", create_iso(primary(volume="CIDATA"), descriptor(255))),
        Volume("deleted.iso", create_iso(), "deleted"),
    ]
    host = host_with(Pool("two", *volumes), Pool("one", Volume("b.iso", create_iso())))
    media, warnings = read_media(host, MediaQuery(None))
    assert warnings == []
    assert [(medium["pool"], medium["volume"], medium["path"]) for medium in media] == [
        ("one", "b.iso", "/iso/b.iso"),
        ("two", "a.iso", "/iso/a.iso"),
        ("two", "z.iso", "/iso/z.iso"),
    ]
    assert {key: value for key, value in media[2].items() if key not in ("pool", "volume", "path")} == FACTS
    assert (media[1]["os"], media[1]["script"], media[1]["boot"], media[1]["bootable"]) == ("", [], [], False)
    assert media[1]["invalid"] == "Volume 'a.iso' of pool 'two' is not bootable: it has no boot record."
    ids = {"volume-id": "Plain", "publisher-id": "WONDER", "application-id": "MAKER 1"}
    assert identified_media[1] == (ids, SIZE)


def test_images_of_other_formats_are_not_read() -> None:
    disk = Volume("disk.qcow2", create_iso(), "qcow2")
    assert read_media(host_with(Pool("one", disk)), MediaQuery(["one", "one"])) == ([], [])
    assert disk.reads == []


READ_ERROR = (
    "Volume 'broken.iso' of pool 'two': read the first sectors: the host returned a system error (libvirt: error 38)."
)


def test_one_warning_per_pool_for_unreadable_volumes() -> None:
    lun, other = (Volume(name, failure(3), "raw") for name in ("lun-1", "lun-2"))
    broken = Volume("broken.iso", failure(38))
    media, warnings = read_media(host_with(Pool("san", lun, other), Pool("two", broken)), MediaQuery(None))
    assert media == []
    assert warnings == [
        "Pool 'san': libvirt does not support reading its volumes, so its media are not listed.",
        READ_ERROR,
    ]


def test_media_without_libosinfo(monkeypatch: pytest.MonkeyPatch) -> None:
    def missing(_ids: Any, _size: int) -> None:
        raise KvmError("libosinfo is missing.")

    monkeypatch.setattr(listing, "identify_medium", missing)
    media, warnings = read_media(host_with(Pool("one", Volume("b.iso", create_iso()))), MediaQuery(None))
    assert [(medium["os"], medium["bootable"]) for medium in media] == [("", True)]
    assert warnings == ["Operating systems of media are not detected: libosinfo is missing."]


@pytest.mark.parametrize(
    ("options", "pools"),
    [({}, None), ({"paths": ["/a"]}, []), ({"urls": ["http://a/"]}, []), ({"pools": ["x"], "paths": ["/a"]}, ["x"])],
)
def test_query_from_options(options: dict[str, Any], pools: list[str] | None) -> None:
    params = {"pools": None, "paths": None, "urls": None, "timeout": 5, **options}
    query = MediaQuery.from_params(params)
    assert (query.pools, query.paths, query.urls, query.timeout) == (
        *(pools, params["paths"] or ()),
        *(params["urls"] or (), 5),
    )


def test_urls_are_read_in_parallel(monkeypatch: pytest.MonkeyPatch) -> None:
    """A slow server does not delay the others."""
    barrier = threading.Barrier(3, timeout=60)

    def read(url: str, _timeout: float) -> Medium:
        barrier.wait()
        return Medium({"url": url}, invalid="not a medium")

    monkeypatch.setattr(listing, "at_url", read)
    urls = [f"http://h/{name}" for name in "abc"]
    with default_host() as connection:
        media, _warnings = read_media(Hypervisor(connection, URI), MediaQuery([], (), urls))
    assert [medium["url"] for medium in media] == urls


def test_unreadable_media_are_returned_as_invalid(tmp_path: Path) -> None:
    (tmp_path / "a.iso").write_bytes(create_iso())
    paths = [str(tmp_path / "a.iso"), "/none.iso"]
    with default_host() as connection:
        media, warnings = read_media(Hypervisor(connection, URI), MediaQuery([], paths, ["ftp://example.org/a?key=1"]))
    assert warnings == []
    assert media[0] == {"path": paths[0], **FACTS}
    empty = {"size": 0, "bootable": False, "boot": [], "os": "", "volume_id": ""}
    assert {key: media[1][key] for key in empty} == empty
    assert [medium.get("invalid") for medium in media[1:]] == [
        "The file /none.iso cannot be read (No such file or directory); check the path.",
        "url 'ftp://example.org/a' is not supported; use http:// or https://.",
    ]
    assert media[2]["url"] == "ftp://example.org/a"


def test_missing_pool() -> None:
    with default_host() as connection, pytest.raises(NotFoundError, match="Pool 'none' does not exist"):
        read_media(Hypervisor(connection, URI), MediaQuery(["none"]))
