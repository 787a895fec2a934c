# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_pool on a lab host."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import Any

import pytest

RunModule = Callable[..., dict[str, Any]]
READ_ONLY = ("uuid", "capacity", "allocation", "available")
POOL = "it-pool"
PATH = f"/var/lib/libvirt/{POOL}"
GLUSTER = "it-gluster"


def run_command(run_module: RunModule, host: str, *argv: str) -> str:
    result = run_module(host, "ansible.builtin.command", argv=list(argv))
    assert not result["failed"], result
    return str(result["stdout"])


def exists(run_module: RunModule, host: str, path: str) -> bool:
    return bool(run_module(host, "ansible.builtin.stat", path=path)["stat"]["exists"])


def plan(result: dict[str, Any]) -> list[str]:
    assert not result["failed"], result
    return [line["summary"] for line in result["plan"]]


def undefine_pool(run_module: RunModule, name: str, cleanup: str) -> None:
    command = f"virsh pool-destroy {name}; virsh pool-undefine {name}; {cleanup}"
    run_module("h1", "ansible.builtin.shell", cmd=command)


@pytest.fixture(autouse=True)
def _clean(run_module: RunModule) -> Iterator[None]:
    yield
    undefine_pool(run_module, POOL, f"rm -rf {PATH}")


@pytest.mark.quick
def test_create_pool(run_module: RunModule) -> None:
    options = {"name": POOL, "target": PATH, "mode": "0711"}
    check_result = run_module("h1", "kvm_pool", check=True, diff=True, **options)
    assert check_result["changed"]
    assert check_result["pool"]["state"] == "absent"
    assert not exists(run_module, "h1", PATH)

    result = run_module("h1", "kvm_pool", **options)
    assert result["changed"]
    assert plan(result) == plan(check_result)
    assert result["pool"]["state"] == "active"
    assert result["pool"]["available"] > 0

    assert plan(run_module("h1", "kvm_pool", **options)) == []
    assert plan(run_module("h1", "kvm_pool", check=True, **options)) == []


def test_facts_are_valid_options(run_module: RunModule) -> None:
    run_module("h1", "kvm_pool", name=POOL, target=PATH)
    facts = run_module("h1", "kvm_pool_info", names=[POOL])["pools"][0]
    options = {name: value for name, value in facts.items() if name not in READ_ONLY}
    assert plan(run_module("h1", "kvm_pool", **options)) == []


@pytest.mark.quick
def test_update_pool(run_module: RunModule) -> None:
    run_module("h1", "kvm_pool", name=POOL, target=PATH)
    uuid = run_module("h1", "kvm_pool_info", names=[POOL])["pools"][0]["uuid"]
    options = {"name": POOL, "mode": "0750", "autostart": False}
    result = run_module("h1", "kvm_pool", **options)
    assert "set mode 0711 -> 0750" in plan(result)
    assert result["pool"]["uuid"] == uuid
    assert run_module("h1", "ansible.builtin.stat", path=PATH)["stat"]["mode"] == "0750"
    assert plan(run_module("h1", "kvm_pool", **options)) == []


def test_volumes_are_kept_in_all_states(run_module: RunModule) -> None:
    run_module("h1", "kvm_pool", name=POOL, target=PATH)
    run_module("h1", "kvm_volume", name="kept", pool=POOL, capacity="1MiB")
    for state in ("inactive", "absent"):
        assert run_module("h1", "kvm_pool", name=POOL, state=state)["changed"]
        assert not run_module("h1", "kvm_pool", name=POOL, state=state)["changed"]
        assert exists(run_module, "h1", f"{PATH}/kept")
    result = run_module("h1", "kvm_pool", name=POOL, target=PATH)
    assert result["pool"]["state"] == "active"
    assert not run_module("h1", "kvm_volume", name="kept", pool=POOL)["changed"]


def test_interrupted_creation_is_completed(run_module: RunModule) -> None:
    """The pool is defined, but its directory does not exist, because the run was killed after its first step."""
    run_command(run_module, "h1", "virsh", "pool-define-as", POOL, "dir", "--target", PATH)
    result = run_module("h1", "kvm_pool", name=POOL, target=PATH)
    assert plan(result) == [f"build pool {POOL} (create directory if missing)", f"start pool {POOL}"]
    assert result["pool"]["state"] == "active"


def test_refresh_finds_new_files(run_module: RunModule) -> None:
    run_module("h1", "kvm_pool", name=POOL, target=PATH)
    run_command(run_module, "h1", "qemu-img", "create", "-q", "-f", "qcow2", f"{PATH}/late", "1M")
    assert plan(run_module("h1", "kvm_pool", name=POOL, refresh=True)) == []
    assert "late" in run_command(run_module, "h1", "virsh", "vol-list", POOL)


INVALID: list[tuple[dict[str, Any], str]] = [
    ({}, "does not exist; set 'target'"),
    ({"target": "relative"}, "is not an absolute path"),
    ({"target": PATH, "mode": "777"}, "is not a valid file mode"),
    ({"target": PATH, "type": "netfs"}, "requires host and dir in 'source'"),
    ({"target": PATH, "uri": "qemu+unix:///system?socket=/none"}, "is unreachable; check the URI"),
    ({"name": "it/pool", "target": PATH}, "Pool name 'it/pool' cannot be used"),
]


def test_invalid_options(run_module: RunModule) -> None:
    for options, message in INVALID:
        result = run_module("h1", "kvm_pool", **{"name": POOL, **options})
        assert result["failed"]
        assert message in result["msg"]
        assert "exception" not in result
    assert run_module("h1", "kvm_pool_info", names=[POOL])["pools"] == [{"name": POOL, "state": "absent"}]
    assert not exists(run_module, "h1", PATH)


def test_netfs_pool_is_mounted(run_module: RunModule) -> None:
    path = f"/srv/{GLUSTER}"
    options = {
        "name": GLUSTER,
        "type": "netfs",
        "target": path,
        "source": {"host": "h1-storage", "dir": "/shared", "format": "glusterfs"},
        "autostart": False,
    }
    try:
        result = run_module("h1", "kvm_pool", **options)
        assert result["pool"]["state"] == "active", result
        assert "fuse.glusterfs" in run_command(run_module, "h1", "findmnt", "-n", "-o", "FSTYPE", path)
        assert plan(run_module("h1", "kvm_pool", **options)) == []
        assert plan(run_module("h1", "kvm_pool", name=GLUSTER, state="inactive")) == [f"stop pool {GLUSTER}"]
    finally:
        # Do not use rm -rf: if the pool is still mounted, it would delete the shared storage of the lab.
        undefine_pool(run_module, GLUSTER, f"rmdir {path}")
