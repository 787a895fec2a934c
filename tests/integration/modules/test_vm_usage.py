# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The use of quotas that check mode predicts is the one that the VMs have after the run."""

from __future__ import annotations

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import memory_pool

MIB = 1 << 20
HOST, PREFIX = "h1", "t-usage-"
POOL, VM, COPY, NETWORK = (f"{PREFIX}{name}" for name in ("pool", "vm", "copy", "net"))
BASE = {"vms": 1, "vcpus": 2, "memory": 48 * MIB, "storage": 4 * MIB, "bandwidth": 0, "unknown": {}}
BASE |= {"project": PREFIX, "owner": None}
ROOT = {"name": "root"}


@pytest.fixture
def change(lab, run_module):
    """Run a module, and return the use of the VMs after it. Check mode must have predicted it."""

    def uses(result, when):
        usage = assert_success(result)["usage"]
        return {vm["name"]: vm[when] for vm in usage if vm[when] and vm["name"].startswith(PREFIX)}

    def run(*vms, module="kvm_fleet", **options):
        options = {**options, "usage": True, **({"vms": list(vms)} if vms else {})}
        predicted = uses(run_module(HOST, module, _ansible_check_mode=True, **options), "after")
        assert uses(run_module(HOST, module, **options), "before") == predicted
        return predicted

    with memory_pool(lab, HOST, POOL) as directory:
        for version, size in (("1", "4M"), ("2", "6M")):
            lab.exec(HOST, "qemu-img", "create", "-f", "qcow2", f"{directory}/os", size)
            options = {"name": f"{PREFIX}os", "version": version, "pool": POOL, "path": f"{directory}/os"}
            assert_success(run_module(HOST, "kvm_template", defaults={"vcpus": 2, "memory": "48MiB"}, **options))
        assert run({"name": VM, "template": f"{PREFIX}os:1", "project": PREFIX, "nics": []}) == {VM: BASE}
        yield run


def test_maximums_and_changes_that_wait_for_a_restart(change):
    large = {**BASE, "vcpus": 4, "memory": 64 * MIB}
    assert change({"name": VM, "vcpus_max": 4, "memory_max": "64MiB", "state": "paused"}) == {VM: large}
    assert change({"name": VM, "vcpus_max": 2, "memory_max": "48MiB", "apply": "next_boot"}) == {VM: large}
    assert change({"name": VM, "state": "stopped", "force": True, "timeout": 1}) == {VM: BASE}
    assert change({"name": VM, "project": "", "owner": "al"}) == {VM: {**BASE, "project": None, "owner": "al"}}
    assert change({"name": VM, "owner": ""}) == {}


def test_memory_modules(change):
    options = {"name": VM, "memory_hotplug_max": "1GiB", "memory_slots": 2, "state": "paused"}
    options["cpu"] = {"numa": [{"id": 0, "cpus": "0-1", "memory": "48MiB"}]}
    first, second = ({"name": name, "size": "128MiB"} for name in "ab")
    assert change({**options, "memory_modules": [first]})[VM]["memory"] == 176 * MIB
    assert change({**options, "memory_modules": [first, second]})[VM]["memory"] == 304 * MIB


def test_disks(change, lab, run_module):
    def storage(*vms, **options):
        return {name: use["storage"] // MIB for name, use in change(*vms, **options).items()}

    data = {"name": "data", "size": "8MiB"}
    assert storage({"name": VM, "template": f"{PREFIX}os:2", "rebuild": True}) == {VM: 6}
    assert storage({"name": VM, "disks": [ROOT, data], "state": "paused"}) == {VM: 14}
    assert storage({"name": VM, "disks": [ROOT, {**data, "size": "10MiB"}]}) == {VM: 16}
    assert storage({"name": COPY, "clone_of": VM, "disks": [ROOT, {**data, "size": "12MiB"}]}) == {VM: 16, COPY: 18}
    assert_success(run_module(HOST, "kvm_snapshot", vm=COPY, name="s1"))
    assert storage({"name": VM, "disks": [ROOT], "apply": "next_boot"}) == {VM: 16, COPY: 18}
    assert storage({"name": COPY, "state": "absent", "remove_disks": True}) == {VM: 16}
    assert storage(module="kvm_trash", names=[COPY], state="restored") == {VM: 16, COPY: 18}
    assert storage({"name": VM, "state": "stopped", "force": True, "timeout": 1}) == {VM: 6, COPY: 18}

    path = f"/srv/{POOL}/outside/disk"
    lab.exec(HOST, "sh", "-c", f"mkdir /srv/{POOL}/outside && qemu-img create -f qcow2 {path} 32M")
    assert storage({"name": VM, "disks": [ROOT, {"name": "own", "path": path, "format": "qcow2"}]})[VM] == 38
    lab.exec(HOST, "rm", path)
    assert change({"name": VM})[VM]["unknown"] == {"storage": ["own"]}


def test_guest_cannot_forge_the_size_of_a_raw_disk(change, lab):
    change({"name": VM, "disks": [ROOT, {"name": "raw", "size": "8MiB", "format": "raw"}]})
    header = f"qemu-img create -f qcow2 os 1M && dd if=os of={VM}-raw.raw conv=notrunc"
    lab.exec(HOST, "sh", "-c", f"cd /srv/{POOL} && {header} && virsh pool-refresh {POOL}")
    assert change({"name": VM})[VM]["storage"] == 12 * MIB


def test_nics(change, lab):
    limit = "<bandwidth><inbound average='70'/><outbound average='50'/></bandwidth>"
    lab.libvirt(HOST).networkDefineXML(
        f"<network><name>{NETWORK}</name><portgroup name='slow'>{limit}</portgroup></network>"
    ).create()
    plain, slow = {"name": "a", "network": NETWORK}, {"name": "b", "network": NETWORK, "portgroup": "slow"}
    use = change({"name": VM, "nics": [plain, slow]})[VM]
    assert (use["bandwidth"], use["unknown"]) == (70, {"bandwidth": ["a"]})
