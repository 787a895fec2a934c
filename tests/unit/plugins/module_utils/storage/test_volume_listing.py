# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""List of volumes for kvm_volume_info: backing chains, users, and filters."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.image_links import Link
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.pool_files import PoolFiles
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import Backing, VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import ImageUse
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.named_images import named_images
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.listing import listed_volumes
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject

IMAGE, DESCRIPTOR = "deb+1.template.qcow2", "deb+1.template.json"
DEB = Template("deb", "1", "p", f"/p/{IMAGE}", GIB, 1000, "a" * 64)
INSTALLER = Template("inst", "1", "q", "/q/inst", GIB, 1000, "a" * 64, source={"iso": "p/alone"})


def volume(pool: str, name: str, backing_path: str | None = None) -> VolumeState:
    backing = Backing(backing_path, "qcow2") if backing_path else None
    return VolumeState(pool, name, f"/{pool}/{name}", "qcow2", GIB, 0, backing)


VOLUMES = [
    volume("q", "top", "/p/middle"),
    volume("p", "middle", f"/p/{IMAGE}"),
    volume("p", IMAGE),
    volume("p", DESCRIPTOR),
    volume("p", "outside", "/elsewhere/base"),
    volume("p", "loop", "/p/loop"),
    volume("p", "alone"),
]


def pool(name: str) -> PoolFiles:
    volumes = [volume for volume in VOLUMES if volume.pool == name]
    links = {volume.path: Link(volume.backing.path, "qcow2") if volume.backing else None for volume in volumes}
    return PoolFiles(name, f"/{name}", True, {volume.name: volume.path for volume in volumes}, links)


def disk(source: str) -> Any:
    return parse_xml(f"<domain><disk><driver type='qcow2'/><source {source}/></disk></domain>")


USE = ImageUse(
    Hypervisor(FakeLibvirtObject(getURI="test:///default"), "test:///default"), {name: pool(name) for name in "pq"}
)
USE.add_vm("web", named_images(disk("file='/q/top'")))
USE.add_vm("db", named_images(disk("pool='p' volume='middle'")))
USE.add_pools()


def listed(pool: str | None = None, names: list[str] | None = None) -> list[dict[str, Any]]:
    return listed_volumes(VOLUMES, USE.known_users, [DEB, INSTALLER], pool, names)


@pytest.mark.parametrize(
    ("name", "users"),
    [
        ("top", ["web"]),
        ("middle", ["db", "q/top", "web"]),
        (IMAGE, ["db", "deb:1", "p/middle", "web"]),
        (DESCRIPTOR, ["deb:1"]),
        ("outside", []),
        ("loop", ["p/loop"]),
        ("alone", ["inst:1"]),
    ],
)
def test_used_by(name: str, users: list[str]) -> None:
    assert listed(names=[name])[0]["used_by"] == users


def chain_entry(path: str, **volume_ref: str) -> dict[str, str]:
    return {"path": path, "format": "qcow2", **volume_ref}


BASE_ENTRY = chain_entry(f"/p/{IMAGE}", name=IMAGE, pool="p")
MIDDLE_ENTRY = chain_entry("/p/middle", name="middle", pool="p")
CHAINS: list[tuple[str, list[dict[str, str]], Any]] = [
    ("top", [MIDDLE_ENTRY, BASE_ENTRY], {"name": "middle", "pool": "p"}),
    ("middle", [BASE_ENTRY], {"name": IMAGE, "pool": "p"}),
    (IMAGE, [], None),
    ("outside", [chain_entry("/elsewhere/base")], None),
    ("loop", [], None),
]


@pytest.mark.parametrize(("name", "chain", "backing"), CHAINS)
def test_backing_chain(name: str, chain: list[dict[str, str]], backing: Any) -> None:
    facts = listed(names=[name])[0]
    assert (facts["chain"], facts.get("backing")) == (chain, backing)


POOL_P = ["alone", DESCRIPTOR, IMAGE, "loop", "middle", "outside"]
FILTERS: list[tuple[str | None, list[str] | None, list[tuple[str | None, str, str]]]] = [
    (None, None, [*[("p", name, "present") for name in POOL_P], ("q", "top", "present")]),
    ("q", None, [("q", "top", "present")]),
    (None, ["top", "alone"], [("p", "alone", "present"), ("q", "top", "present")]),
    ("p", ["top", "alone", "top"], [("p", "alone", "present"), ("p", "top", "absent")]),
    (None, ["none", "alone"], [("p", "alone", "present"), (None, "none", "absent")]),
    ("p", [], []),
]


@pytest.mark.parametrize(("pool", "names", "expected"), FILTERS)
def test_filter_by_pool_and_names(
    pool: str | None, names: list[str] | None, expected: list[tuple[str | None, str, str]]
) -> None:
    assert [(facts.get("pool"), facts["name"], facts["state"]) for facts in listed(pool, names)] == expected
