# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate, run, and shrink sequences."""

from __future__ import annotations

import random
import time
from dataclasses import dataclass, field, replace

from tests.sequences import oracle
from tests.sequences.oracle import WrongError
from tests.sequences.steps import all_steps
from tests.sequences.world import HostError, NotPossibleError, Picker, World

# The steps of narrow sequences, by the remainder of their seeds.
_FOCUS = {
    1: ("create_snapshot", "revert", "delete_snapshot"),
    2: (
        *("back_up", "prune_backups", "remove_backups", "restore_in_place", "restore_lost_vm", "restore_namesake"),
        *("create_vm", "create_lost_vm", "delete_vm", "restore_vm", "rename_vm", "swap_names", "set_owner"),
        *("virsh_replace_disk", "run_from_backup", "restore_beside_old_copy", "leave_old_copy", "back_up_old_copy"),
        *("run_from_trash", "empty_trash"),
    ),
}
# Sequences on two hosts are short, so old copies need a focus of their own.
_OLD_COPIES = ("create_vm", "back_up", "restore_beside_old_copy", "leave_old_copy", "back_up_old_copy")


@dataclass(frozen=True)
class Step:
    """The name of a step function, the seed of its choices, and the fault that its task meets."""

    name: str
    seed: int
    fault: tuple | None = None


@dataclass
class Outcome:
    """The steps that were run, their log, and the first difference from the model."""

    steps: list = field(default_factory=list)
    log: list = field(default_factory=list)
    problem: str = ""
    details: str = ""

    def __str__(self):
        lines = [f"{number:4}. {line}" for number, line in enumerate(self.log, 1)]
        return "\n".join([f"{self.problem}: {self.details}", *lines])


class Runner:
    """Runs sequences on one or two hosts."""

    def __init__(self, hosts, has_trash, has_records):
        self.hosts, self._has_trash = hosts, has_trash
        self._has_records = has_records and len(hosts) > 1
        self._steps = all_steps(len(hosts), has_trash)
        if not self._has_records:
            self._steps.pop("recover", None)

    def cpu_seconds(self):
        return time.process_time() + sum(host.cpu_seconds() for host in self.hosts)

    def run_seed(self, seed):
        rng = random.Random(seed)
        length = rng.randint(10, 30) if len(self.hosts) == 1 else rng.randint(6, 14)
        focus = _OLD_COPIES if len(self.hosts) > 1 and seed % 5 == 3 else _FOCUS.get(seed % 5, ())
        return self.run(self._random_steps(rng, focus), length)

    def _random_steps(self, rng, focus):
        """Each sequence prefers a few kinds of steps, so that it reaches states that need several of them.

        A narrow sequence has only the steps of its `focus`, and four other kinds of steps.
        """
        weights = [step.weight * rng.choice((0.1, 0.3, 1, 4)) for step in self._steps.values()]
        if focus:
            others = {name: step.weight for name, step in self._steps.items() if name not in focus}
            chosen = {*focus, *rng.choices(list(others), list(others.values()), k=4)}
            weights = [name in chosen for name in self._steps]
        fault_rate = rng.choice((0, 0, 0.15, 0.4))
        yield Step(rng.choice(("create_vm", "define_foreign_vm")), rng.getrandbits(32))
        for name in rng.choices(list(self._steps), weights, k=500):
            faults = [("kill", rng.randint(1, 4)), ("kill", rng.randint(1, 9)), ("space", rng.choice((0, 300_000)))]
            yield Step(name, rng.getrandbits(32), rng.choice(faults) if rng.random() < fault_rate else None)

    def new_world(self):
        for host in self.hosts:
            host.delete_vms()
        for host in self.hosts:
            host.delete_files()
        for host in self.hosts if self._has_records else ():
            result = host.module("kvm_pool", {"name": "shared", "_records": {"host": host.name, "pools": ["shared"]}})
            assert result["changed"], result
        world = World(self.hosts, self._has_trash)
        world.observe()
        return world

    def run(self, steps, length=None):
        """Run the steps that are possible, up to `length` of them. At the end, each VM must boot."""
        world = self.new_world()
        outcome = Outcome(log=world.log)
        try:
            for step in steps:
                outcome.steps.append(step)
                if not self.run_step(world, step):
                    outcome.steps.pop()
                if len(outcome.steps) == length:
                    break
            _boot_all(world)
        except WrongError as error:
            outcome.problem, outcome.details = error.args
        except HostError as error:
            outcome.problem, outcome.details = "libvirt fails", str(error)
        return outcome

    def run_step(self, world, step):
        """Run a step and all checks, and let the guests write. Return whether the step was possible."""
        world.pick, world.fault = Picker(step.seed), step.fault
        try:
            self._steps[step.name](world)
        except NotPossibleError:
            return False
        oracle.check(world)
        for vm in world.vms.values():
            world.pick = Picker((step.seed, vm.name))
            if vm.power == "running" and world.pick.chance(0.8):
                world.write(vm)
            if vm.persistent:
                oracle.check_start(world, vm)
        oracle.check(world)
        return True

    def shrink(self, outcome):
        """Return an outcome with the same problem, from which no step or fault can be removed."""
        size = max(len(outcome.steps) // 2, 1)
        while True:
            before = outcome
            for end in range(len(outcome.steps), 0, -size):
                outcome = self._smaller(outcome, outcome.steps[: max(end - size, 0)] + outcome.steps[end:])
            if size == 1 and outcome is before:
                break
            size = max(size // 2, 1)
        for step in [step for step in outcome.steps if step.fault]:
            steps = [replace(other, fault=None) if other == step else other for other in outcome.steps]
            outcome = self._smaller(outcome, steps)
        return outcome

    def _smaller(self, outcome, steps):
        if steps == outcome.steps:
            return outcome
        candidate = self.run(steps)
        return candidate if candidate.problem == outcome.problem else outcome


def _boot_all(world):
    for vm in world.vms.values():
        if vm.persistent and vm.power != "stopped":
            if vm.power == "saved":
                vm.host.domain(vm.name, "create")
            vm.host.domain(vm.name, "destroy")
            vm.set_power("stopped")
            world.observe()
            oracle.check_start(world, vm)
    oracle.check(world)
