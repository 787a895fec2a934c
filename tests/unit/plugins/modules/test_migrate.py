# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module kvm_migrate with the libvirt test driver.

The driver only copies volumes within a pool, and no disks of running VMs. The tests convert disks of stopped VMs.
"""

from __future__ import annotations

import gc
import json
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import volume_xml
from ansible_collections.kvmops.datacenter.plugins.modules import kvm_migrate

from tests.unit.default_host import default_host

Call = Callable[..., dict[str, Any]]
FAST = "<pool type='dir'><name>fast</name><target><path>/fast</path></target></pool>"


@pytest.fixture
def call(capsys: pytest.CaptureFixture[str]) -> Iterator[Call]:
    """Function that runs the module. The VMs a, b, and c are stopped, and have one disk each in the default pool."""

    def run(check: bool = False, **options: Any) -> dict[str, Any]:
        gc.collect()
        arguments = {"uri": "test:///default", "_ansible_check_mode": check, "_ansible_diff": True, **options}
        with patch_module_args(arguments), pytest.raises(SystemExit):
            kvm_migrate.main()
        return dict(json.loads(capsys.readouterr().out))

    with default_host() as connection:
        connection.storagePoolCreateXML(FAST)
        pool = connection.storagePoolLookupByName("default-pool")
        for name in "abc":
            path = pool.createXML(volume_xml(f"{name}.raw", 40 * GIB, "raw", allocation=0)).path()
            disk = f"<disk type='file'><driver type='raw'/><source file='{path}'/><target dev='vda'/></disk>"
            memory = "<memory>1024</memory><os><type>hvm</type></os>"
            connection.defineXML(f"<domain type='test'><name>{name}</name>{memory}<devices>{disk}</devices></domain>")
        yield run


def disk_volumes(result: dict[str, Any]) -> dict[str, str]:
    """Return the volume of the first disk by VM name."""
    return {vm["name"]: f"{vm['disks'][0]['pool']}/{vm['disks'][0]['volume']}" for vm in result["vms"]}


def test_disks_are_moved_and_then_unchanged(call: Call) -> None:
    options: dict[str, Any] = {"names": ["a", "b"], "move_disks": [{"pool": "default-pool", "format": "qcow2"}]}
    checked = call(check=True, **options)
    assert checked["changed"]
    assert disk_volumes(checked) == {"a": "default-pool/a.raw", "b": "default-pool/b.raw"}, "check mode changes nothing"
    moved = call(**options)
    assert (moved["plan"], moved["diff"]) == (checked["plan"], checked["diff"])
    assert [(line["name"], line["summary"].partition(" (cannot be undone: ")[0]) for line in moved["plan"]] == [
        (name, line)
        for name in "ab"
        for line in (
            f"move disk vda default-pool/{name}.raw -> default-pool/{name}.qcow2 (qcow2, offline)",
            f"delete volume {name}.raw of pool default-pool",
        )
    ]
    assert disk_volumes(moved) == {"a": "default-pool/a.qcow2", "b": "default-pool/b.qcow2"}
    repeated = call(**options)
    assert (repeated["changed"], repeated["plan"], disk_volumes(repeated)) == (False, [], disk_volumes(moved))


def test_no_vm_is_changed_if_one_is_invalid(call: Call) -> None:
    refused = call(names=["a", "none"], move_disks=[{"pool": "fast"}])
    assert refused["msg"] == "VM 'none' does not exist on test:///default; correct the name or the host."
    assert disk_volumes(call(name="a", move_disks=[])) == {"a": "default-pool/a.raw"}


def test_free_space_is_checked_for_all_moves_together(call: Call) -> None:
    """The pool has enough space for the full size of two disks, but not of three."""
    moves = [{"pool": "fast"}]
    assert call(check=True, names=["b", "c"], move_disks=moves)["changed"]
    msg = call(names=["a", "b", "c"], move_disks=moves)["msg"]
    assert "VM 'c': disk vda needs 40GiB in pool 'fast', which only has 100GiB free for all moves of this run" in msg
