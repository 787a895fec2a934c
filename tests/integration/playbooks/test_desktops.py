# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands and the pool in docs/desktops.md: VMs are given to users, and return to the pool when they stop.

QEMU writes to the disks, so the VMs need no guest.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from typing import Any

import pytest
import yaml

from tests.integration.playbooks.running import ROOT, Run, play
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm
from tools.pages import commands

_PAGE = (ROOT / "docs" / "desktops.md").read_text()
CREATE, ASSIGN, TAKE_BACK = map(
    shlex.split, commands("desktops.md", "ansible-playbook -i INVENTORY kvmops.datacenter.")
)
_FOUND = re.search(r"^```yaml\n(.*?)^```", _PAGE, re.MULTILINE | re.DOTALL)
assert _FOUND
POOLS = yaml.safe_load(_FOUND[1])["kvm_vm_pools"]
PREFIX = "desk"
STORAGE = f"{PREFIX}-storage"
IMAGE = "/srv/shared/desk.raw"
DEVICE = "/machine/peripheral/ua-root/virtio-backend"
# The VMs have no operating system, and so no address.
OPTIONS: dict[str, Any] = {"memory": "16MiB", "wait_for": "none", "nics": [], "timeout": 1, "template": PREFIX}


def run(command: list[str], **changes: Any) -> Run:
    """Run a command of the documentation with changed options of the pool."""
    pools = [{**POOLS[0], **OPTIONS, **changes}]
    return play(command[0], {"kvm_vm_pools": pools, "kvm_vm_defaults": {}}, *command[1:])


def changes(command: list[str], **options: Any) -> int:
    """Run a command successfully, and return the number of changed tasks."""
    result = run(command, **options)
    assert result.code == 0, result.output
    return sum(result.changed.values())


def vms(run_module: Modules, lab: Lab) -> dict[str, dict[str, Any]]:
    """Return the VMs of the pool by name, each with its host."""
    found = {host: assert_success(run_module(host, "kvm_vm_info"))["vms"] for host in lab.hosts}
    return {vm["name"]: {**vm, "host": host} for host in lab.hosts for vm in found[host] if vm["fleet"] == PREFIX}


@pytest.fixture(autouse=True)
def template(lab: Lab, run_module: Modules) -> Iterator[None]:
    """A template with a boot sector that halts the CPU, in a pool that all hosts share."""
    _clean(lab)
    lab.exec("h1", "sh", "-c", rf"printf '\372\364\353\374%506s\125\252' > {IMAGE}; truncate -s 1M {IMAGE}")
    for host in lab.hosts:
        assert_success(run_module(host, "kvm_pool", name=STORAGE, target=f"/srv/shared/{STORAGE}"))
    assert_success(run_module("h1", "kvm_template", name=PREFIX, version="1", path=IMAGE, pool=STORAGE))
    yield
    _clean(lab)


def _clean(lab: Lab) -> None:
    for host in lab.hosts:
        remove_all(lab.libvirt(host), PREFIX)
    lab.exec("h1", "rm", "-rf", IMAGE, f"/srv/shared/{STORAGE}")


def test_vms_are_assigned_and_return(lab: Lab, run_module: Modules) -> None:
    assert changes(CREATE) > 0
    pool = vms(run_module, lab)
    assert len(pool) == 8
    assert {vm["host"] for vm in pool.values()} == set(lab.hosts)
    assert [vm["state"] for vm in pool.values()].count("running") == 2

    result = run(ASSIGN)
    assert result.code == 0, result.output
    pool = vms(run_module, lab)
    owned = {vm["owner"]: vm for vm in pool.values() if vm["owner"]}
    assert {user: vm["state"] for user, vm in owned.items()} == {"alice": "running", "bob": "running"}
    assert f"alice: {owned['alice']['name']}" in result.output
    assert [vm["state"] for vm in pool.values()].count("running") == 4
    assert changes(ASSIGN) == 0

    # The VM of alice returns to the pool, and its content is discarded. The new template version does not reach bob.
    name, host = owned["alice"]["name"], owned["alice"]["host"]
    for command in ("write -P 7 64k 64k", "flush"):
        lab.exec(host, "virsh", "qemu-monitor-command", "--hmp", name, f'qemu-io -d {DEVICE} "{command}"')
    lab.domain(host, name).destroy()
    image = owned["alice"]["disks"][0]["path"]
    output = lab.exec(host, "qemu-io", "-U", "-r", "-f", "qcow2", "-c", "read -P 0 64k 64k", image)
    assert "verification failed" not in output
    publish(run_module, "2")
    assert changes(CREATE) > 0
    pool = vms(run_module, lab)
    assert {(vm["owner"] or "", vm["template"]) for vm in pool.values()} == {("", "desk:2"), ("bob", "desk:1")}

    assert changes([*TAKE_BACK, "-e", "kvm_assign_users=bob"], size=3, prestarted=0) > 0
    pool = vms(run_module, lab)
    assert [vm["owner"] or "" for vm in pool.values()] == [""] * 3
    assert pool[owned["bob"]["name"]]["state"] == "stopped"


def publish(run_module: Modules, version: str) -> None:
    assert_success(run_module("h1", "kvm_template", name=PREFIX, version=version, path=IMAGE, pool=STORAGE))


def test_planner_sees_copies_of_a_vm_without_a_fleet(lab: Lab, run_module: Modules) -> None:
    """A pool deletes its surplus VMs, and a replacement its temporary ones. Both recognize them by their fleet."""
    member = Vm(lab, run_module, "h1", "desk-01")
    member.ensure(fleet=PREFIX, metadata={"vm_pool": PREFIX}, memory="16MiB", nics=[], disks=[])
    member.clone("desk-02")
    found = assert_success(run_module("h1", "_host_state", parts=[]))["state"]["vms"]
    fleets = {vm["name"]: vm["fleet"] for vm in found if vm["name"].startswith(PREFIX)}
    assert fleets == {"desk-01": PREFIX, "desk-02": None}


def test_batches_do_not_restart_the_vm_of_a_user(lab: Lab, run_module: Modules) -> None:
    pool = {"size": 1, "prestarted": 0, "force": True}
    changes([*ASSIGN, "-e", "kvm_assign_users=alice"], **pool)
    host = vms(run_module, lab)["desk-01"]["host"]
    process = lab.domain(host, "desk-01").ID()
    publish(run_module, "2")
    variables = {"kvm_vms": [], "kvm_vm_defaults": {}, "kvm_vm_pools": [{**POOLS[0], **OPTIONS, **pool}]}
    result = play("provision", variables, "-e", "kvm_batch_size=1")
    assert result.code == 0, result.output
    assert lab.domain(host, "desk-01").ID() == process


def test_running_desktop_is_deleted_with_its_files_and_created_again(lab: Lab, run_module: Modules) -> None:
    desktop = Vm(lab, run_module, "h1", "desk-01")
    options = {**OPTIONS, "stateless": True, "state": "running"}
    desktop.ensure(**options)
    assert desktop.name in lab.exec("h1", "ls", f"/srv/shared/{STORAGE}")
    desktop.ensure(state="absent", remove_disks=True)
    assert desktop.name not in lab.exec("h1", "ls", f"/srv/shared/{STORAGE}")
    assert desktop.ensure(**options)["vm"]["state"] == "running"
