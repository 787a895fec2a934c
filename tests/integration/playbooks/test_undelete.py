# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fleet on several hosts comes back after a purge by mistake."""

from __future__ import annotations

import shlex
from contextlib import ExitStack

import pytest
import yaml

from tests.integration.playbooks.running import INVENTORY as LAB_INVENTORY
from tests.integration.playbooks.running import play, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import TRASH
from tests.integration.support.marks import MarkedVm, disk, memory_pool
from tools.pages import commands

LIST, RESTORE = map(
    shlex.split, commands("never-deleted.md", "ansible-playbook -i INVENTORY kvmops.datacenter.undelete")
)
PREFIX = "t-undelete-"
FLEET, LOCAL, SHARED, PATH = "shop", f"{PREFIX}local", f"{PREFIX}shared", "/srv/shared/t-undelete"
DEFAULTS = {"memory": "32MiB", "nics": [], "template": f"{PREFIX}os", "remove_disks": True, "state": "running"}
VMS = [
    {"name": f"{PREFIX}web01", "host": "h1"},
    {"name": f"{PREFIX}web02", "host": "h2"},
    {"name": f"{PREFIX}db01", "host": "h3", "disks": [{"name": "data", "size": "4MiB", "pool": LOCAL}]},
]
INVENTORY = {"kvm_fleet_name": FLEET, "kvm_vm_defaults": DEFAULTS, "kvm_vms": VMS}
TEMPLATE = {"name": f"{PREFIX}os", "version": "1", "pool": SHARED}


def create_or_start(run_module):
    for vm in VMS:
        options = {key: value for key, value in vm.items() if key != "host"}
        assert_success(run_module(vm["host"], "kvm_fleet", fleet=FLEET, defaults=DEFAULTS, vms=[options]))


@pytest.fixture
def vms(lab, run_module):
    """Linked clones of a template on shared storage. One has a second disk in a local pool."""
    lab.exec("h1", "rm", "-rf", PATH)
    with ExitStack() as stack:
        for host in lab.hosts:
            remove_all(lab.libvirt(host), PREFIX)
            stack.enter_context(memory_pool(lab, host, LOCAL))
            assert_success(run_module(host, "kvm_pool", name=SHARED, target=PATH))
        lab.exec("h1", "qemu-img", "create", "-f", "qcow2", f"/srv/{LOCAL}/os", "4M")
        assert_success(run_module("h1", "kvm_template", path=f"/srv/{LOCAL}/os", **TEMPLATE))
        create_or_start(run_module)
        yield [MarkedVm(lab, run_module, vm["host"], vm["name"], SHARED, PATH) for vm in VMS]
    lab.exec("h1", "rm", "-rf", PATH)


def content(vm):
    paths = vm.config.xpath("devices/disk[not(readonly)]//source/@file")
    return vm.domain.UUIDString(), [vm.digest(path) for path in paths]


def test_purged_fleet_is_back_after_one_run(vms, lab, run_module):
    for mark, vm in enumerate(vms, 1):
        vm.write(mark)
        vm.domain.destroy()
    vms[2].write(9, "vdb")
    before = list(map(content, vms))
    purge = play("provision", {**INVENTORY, "kvm_vms": [], "kvm_purge": True, "kvm_purge_all": True})
    assert purge.code == 0, purge.output
    assert_success(run_module("h1", "kvm_template", state="absent", other_hosts={}, **TEMPLATE))
    assert vms[0].files() == []

    listed = play("undelete", {}, *LIST)
    checked = play("undelete", {}, *RESTORE, "--check")
    assert f"{PREFIX}db01: the VM was deleted on h3" in listed.output
    assert (checked.changed, vms[0].files()) == (dict.fromkeys(lab.hosts, 1), [])

    restored = play("undelete", {}, *RESTORE)

    assert restored.code == 0, restored.output
    assert list(map(content, vms)) == before
    again = play("undelete", {}, *RESTORE)
    assert (again.code, again.changed) == (0, dict.fromkeys(lab.hosts, 0))
    create_or_start(run_module)
    assert [(vm.domain.isActive(), vm.read()) for vm in vms] == [(1, 1), (1, 2), (1, 3)]


def test_vms_of_other_clusters_and_files_in_use_stay_in_the_trash(vms, lab, tmp_path):
    first, second, third = vms
    inventory = yaml.safe_load(LAB_INVENTORY.read_text())
    inventory["east"] = {"hosts": {"h1": None, "h3": None}, "vars": {"kvm_cluster": "east"}}
    inventory["west"] = {"hosts": {"h2": None}, "vars": {"kvm_cluster": "west"}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))

    def undelete():
        variables = {"kvm_select": f"{PREFIX}web*"}
        return run_playbook("kvmops.datacenter.undelete", variables, "--limit=east", inventory=tmp_path / "hosts.yml")

    first.delete()
    second.delete()
    own, foreign = first.trash()
    user = third.other("-user")
    user.define(disk(f"{PATH}/{TRASH}/{own['id']}/volumes/{own['volumes'][0].partition('/')[2]}"))
    assert "is used by host h3" in undelete().failures()[0]

    user.domain.undefine()
    restored = undelete()

    output = " ".join(restored.output.split())
    assert restored.code == 0, restored.output
    assert f"cluster east, UUID {own['uuid']}" in output
    assert f"is of cluster west, and is not restored. To restore it, set kvm_select={foreign['id']}" in output
    assert first.trash() == [foreign]
