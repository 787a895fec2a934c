# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the gate before data is destroyed."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from functools import partial
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import WaitTimeoutError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate import gate, gate_lock, new_volumes
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.gate.gate import ImageInUse

from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse, FakeLibvirtObject, FakeStream, failure

NO_VOLUME_ERROR, BUILDING_ERROR = failure(libvirt.VIR_ERR_NO_STORAGE_VOL), failure(libvirt.VIR_ERR_OPERATION_INVALID)
DOUBT = "pool 'q' is not active, and its volumes may need it."
SIZES = {"a": GIB, "b": GIB, "a.incomplete": 512, "large.incomplete": GIB}


class Pool(FakeLibvirtObject):
    """Active pool with several volumes. libvirt still lists `stale`, which another host has deleted."""

    def __init__(self) -> None:
        super().__init__(isActive=1, refresh=None, storageVolLookupByName=self._find)
        self.volumes = {name: self._volume(name, info=[0, size, 0]) for name, size in SIZES.items()}
        self.volumes["stale"] = self._volume("stale", info=NO_VOLUME_ERROR, delete=NO_VOLUME_ERROR)

    def _volume(self, name: str, **answers: Any) -> FakeLibvirtObject:
        defaults = {"name": name, "path": f"/p/{name}", "delete": lambda _flags: self.volumes.pop(name) and 0}
        return FakeLibvirtObject(**{**defaults, **answers})

    def _find(self, name: str) -> FakeLibvirtObject:
        if name not in self.volumes:
            raise NO_VOLUME_ERROR
        return self.volumes[name]


@pytest.fixture
def pool() -> Pool:
    return Pool()


@pytest.fixture
def host(pool: Pool, image_use: FakeImageUse) -> Hypervisor:
    connection = FakeLibvirtObject(
        storagePoolLookupByName=pool, newStream=lambda _flags: FakeStream(), getURI="qemu:///system"
    )
    return Hypervisor(connection, "qemu:///system")


Users = Mapping[str, Sequence[str]]
WEB: Users = {"a": ["web01"]}
# Volumes, their users, other arguments, and the reason why they are kept ("" if they are deleted).
DELETIONS: list[tuple[list[str], Users, dict[str, Any], str]] = [
    (["a"], {}, {}, ""),
    (["a"], {"b": ["web01"]}, {}, ""),
    (["a"], WEB, {}, "it is used by web01"),
    (["a"], WEB, {"assume_unused": True}, "it is used by web01"),
    # The owner is no exception, unless it is being deleted.
    (["a"], WEB, {"vm": "web01"}, "it is used by web01"),
    (["a"], WEB, {"vm": "web01", "replacing": True}, "it is used by web01"),
    (["a"], WEB, {"vm": "web01", "being_deleted": {"web01"}}, ""),
    (["a"], WEB, {"being_deleted": {"web01"}}, "it is used by web01"),
    (["a"], {"a": ["web01", "web02"]}, {"vm": "web01", "being_deleted": {"web01"}}, "it is used by web02"),
    # Either all volumes are deleted, or none.
    (["a", "b"], {"b": ["web01"]}, {}, "it is used by web01"),
    (["a", "b"], {"b": ["p/a"]}, {}, ""),
    (["b", "a"], {"b": ["p/a"]}, {}, ""),
    (["b"], {"b": ["p/a"]}, {}, "it is used by p/a"),
    # The use cannot be excluded.
    (["a"], {}, {"doubts": [DOUBT]}, "pool 'q' is not active, and its volumes may need it"),
    (["a"], {}, {"doubts": [DOUBT], "vm": "web01"}, "pool 'q' is not active"),
    (["a"], {}, {"doubts": [DOUBT], "assume_unused": True}, ""),
    (["a"], {}, {"doubts": [DOUBT], "created": {"/p/a"}}, ""),
    (["a"], WEB, {"created": {"/p/a"}}, "it is used by web01"),
    (["a", "b"], {}, {"doubts": [DOUBT], "created": {"/p/a"}}, "pool 'q' is not active"),
    (["large.incomplete"], {}, {"doubts": [DOUBT]}, "pool 'q' is not active"),
]


@pytest.mark.parametrize(("names", "users", "arguments", "reason"), DELETIONS)
def test_delete_volumes(
    host: Hypervisor,
    pool: Pool,
    image_use: FakeImageUse,
    names: list[str],
    users: Users,
    arguments: dict[str, Any],
    reason: str,
) -> None:
    options, before = dict(arguments), list(pool.volumes)
    image_use.users = {f"/p/{name}": list(vms) for name, vms in users.items()}
    image_use.doubts, host.created = options.pop("doubts", []), options.pop("created", set())
    image_use.being_deleted = options.pop("being_deleted", set())
    with pytest.raises(ImageInUse, match=rf"^/p/\S+ was not changed: {reason}[^.]*\.$") if reason else nullcontext():
        gate.delete_volumes(host, [f"p/{name}" for name in names], **options)
    assert list(pool.volumes) == [name for name in before if reason or name not in names]
    assert image_use.queries


@pytest.mark.parametrize("name", ["a.incomplete", "stale", "none"])
def test_delete_markers_and_stale_volumes_without_check(
    host: Hypervisor, pool: Pool, image_use: FakeImageUse, name: str
) -> None:
    image_use.doubts = [DOUBT]
    gate.delete_volumes(host, [f"p/{name}"])
    assert image_use.queries == []
    assert name not in pool.volumes or pool.volumes[name].calls[-1] == ("delete", 0), "libvirt forgets it then"


def test_use_is_checked_again_after_waiting(host: Hypervisor, pool: Pool, image_use: FakeImageUse) -> None:
    def delete(_flags: int) -> None:
        image_use.users["/p/a"] = ["web01"]
        raise BUILDING_ERROR

    pool.volumes["a"].results["delete"] = delete
    with pytest.raises(ImageInUse, match="it is used by web01"):
        gate.delete_volumes(host, ["p/a"])
    assert image_use.queries == ["/p/a", "/p/a"]


def test_lock_excludes_attaching_and_destroying(
    host: Hypervisor, image_use: FakeImageUse, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(gate_lock, "_LOCK_SECONDS", 0)
    destroying, attaching = partial(gate.unused, host, []), partial(gate.attaching, host, "web01")
    for first, second in ((destroying, attaching), (attaching, destroying), (destroying, destroying)):
        with first(), pytest.raises(WaitTimeoutError, match="Another run did not finish deleting images"), second():
            pass
    with attaching(), attaching():
        pass


def test_unused_rejects_images_in_use(host: Hypervisor, image_use: FakeImageUse) -> None:
    executed: list[str] = []
    image_use.users["/p/b"] = ["web01"]
    for paths in (["/p/a"], ["/p/a", "/p/b"], ["/p/b"]):
        with pytest.raises(ImageInUse) if "/p/b" in paths else nullcontext(), gate.unused(host, paths):
            executed += paths
    assert executed == ["/p/a"]


Write = Callable[[Hypervisor, FakeLibvirtObject], None]
FILLING: dict[str, Write] = {
    "bytes": lambda host, volume: new_volumes.fill_volume(host, volume, b"x"),
    "a file": lambda host, volume: new_volumes.fill_volume_from(host, volume, "/dev/null", 0),
    "zeros": new_volumes.wipe_created,
    "an image": lambda host, volume: new_volumes.convert_into(host, volume.path(), "raw", "/p/b", "raw"),
}


@pytest.mark.parametrize("fill", FILLING.values(), ids=FILLING)
def test_fill_requires_volume_of_this_run(host: Hypervisor, pool: Pool, fill: Write) -> None:
    executed: list[list[str]] = []

    def run(command: list[str]) -> tuple[int, str, str]:
        executed.append(command)
        return 0, "", ""

    host._run = run
    volume = pool.volumes["a"]
    # libvirt does not replace an existing volume.
    pool.results["createXML"] = failure(libvirt.VIR_ERR_STORAGE_VOL_EXIST)
    with pytest.raises(libvirt.libvirtError):
        new_volumes.create_volume(host, "p", "<volume/>")
    with pytest.raises(AssertionError, match="/p/a was not created by this run"):
        fill(host, volume)
    assert (volume.calls, executed) == ([], [])
    pool.results["createXML"] = volume
    fill(host, new_volumes.create_volume(host, "p", "<volume/>"))
    assert len(volume.calls) + len(executed) == 1


@pytest.mark.parametrize(
    ("write", "users", "doubts", "allowed"),
    [
        (partial(gate.shrink_volume, capacity=1), [], [], True),
        (partial(gate.shrink_volume, capacity=1), ["web01"], [], False),
        (partial(gate.shrink_volume, capacity=1), [], [DOUBT], False),
        (partial(gate.shrink_volume, capacity=1, assume_unused=True), [], [DOUBT], True),
        (partial(gate.shrink_volume, capacity=1, assume_unused=True), ["web01"], [], False),
        (partial(gate.overwrite_volume, content=b"x"), [], [DOUBT], True),
        (partial(gate.overwrite_volume, content=b"x"), ["web01"], [], False),
    ],
)
def test_shrink_and_overwrite_reject_images_in_use(
    host: Hypervisor,
    pool: Pool,
    image_use: FakeImageUse,
    write: Write,
    users: list[str],
    doubts: list[str],
    allowed: bool,
) -> None:
    image_use.users["/p/a"], image_use.doubts = users, doubts
    with nullcontext() if allowed else pytest.raises(ImageInUse):
        write(host, pool.volumes["a"])
    assert bool(pool.volumes["a"].calls) is allowed
