# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks detect damage, and shrinking finds the steps that cause it."""

import pytest

from tests.sequences import oracle
from tests.sequences.model import EMPTY, MIB, Vm
from tests.sequences.oracle import SMALL, WrongError
from tests.sequences.sequence import Outcome, Runner, Step
from tests.sequences.steps.templates import provide_template

pytestmark = pytest.mark.quick

ROOT = {"name": "root", "bus": "scsi", "target": "sda"}


@pytest.fixture
def world(one_host):
    """A stopped linked clone with a snapshot."""
    world = one_host.new_world()
    (host,), label = world.hosts, provide_template(world, "base:1")
    options = {**SMALL, "name": "web", "template": label, "disks": [ROOT], "cloud_init": {"enabled": False}}
    world.task(host, "kvm_vm", options)
    world.task(host, "kvm_snapshot", {"vm": "web", "name": "s1"})
    vm = world.vms["web"] = Vm("web", host, {"sda": world.new_disk("web", "sda", marks=world.templates[label])})
    vm.add_snapshot("s1")
    oracle.check(world)
    oracle.check_start(world, vm)
    oracle.check(world)
    return world


@pytest.mark.parametrize(
    ("damage", "problem"),
    [
        (lambda host, files: host.remove(files[0]), "unreadable disk"),
        (lambda host, files: host.remove(files[1]), "unreadable disk"),
        (lambda host, files: host.create_image(files[0], "qcow2", EMPTY, MIB, (files[1], "qcow2")), "wrong content"),
        (lambda host, files: host.create_image(files[1], "qcow2", EMPTY, MIB), "wrong content"),
        (
            lambda host, files: host.create_image(files[2], "qcow2", [200, 201, 202, 203], MIB),
            "a base image has changed",
        ),
        (lambda host, files: host.create_image(f"{files[0]}.old", "raw", EMPTY, MIB), "orphaned files"),
        (lambda host, _: host.virsh("snapshot-delete", "web", "s1", "--metadata"), "wrong snapshots"),
        (lambda host, _: host.virsh("detach-disk", "web", "sda", "--config"), "wrong disks"),
        (lambda host, _: host.virsh("start", "web"), "wrong power state"),
        (lambda host, _: host.module("kvm_vm", {"name": "web", "protected": True}), "wrong protection"),
        (lambda host, _: host.delete_vms(), "wrong VMs"),
    ],
)
def test_damage_is_detected(world, damage, problem):
    damage(world.hosts[0], world.disks[0].files)
    with pytest.raises(WrongError, match=problem):
        oracle.check(world)


def test_refusal_of_an_ordinary_task_is_detected(world):
    with pytest.raises(WrongError, match="an ordinary task was refused"):
        world.task(world.hosts[0], "kvm_snapshot", {"vm": "web", "name": "missing", "state": "reverted"})


def test_failure_after_a_successful_check_is_detected(world):
    world.hosts[0].virsh("start", "web")
    with pytest.raises(WrongError, match="check mode passes, and the run fails"):
        world.task(world.hosts[0], "kvm_snapshot", {"vm": "web", "name": "s2", "quiesce": True}, may_refuse=True)


def test_shrinking_keeps_only_the_necessary_steps_and_faults():
    necessary = [Step("step", 3), Step("step", 11, ("kill", 1))]

    class FailsWithTwoSteps(Runner):
        def run(self, steps, length=None):
            fails = any(step.seed == 3 for step in steps) and necessary[1] in steps
            return Outcome(steps, problem="wrong content" if fails else "")

    runner = FailsWithTwoSteps([], has_trash=False, has_records=False)
    assert runner.shrink(runner.run([Step("step", seed, ("kill", 1)) for seed in range(20)])).steps == necessary
