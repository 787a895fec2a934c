# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run random cases. Each input line has a seed and the name of a run function. Each output line is a result."""

from __future__ import annotations

import json
import random
import sys
import traceback
from collections.abc import Callable
from typing import Any

import libvirt
from lxml import etree

from tests.property.on_host.actions import Context, choose
from tests.property.on_host.images import HOMES
from tests.property.on_host.machines import clear_world, create_world, domains
from tests.property.on_host.modules import call, import_all, start_libvirtd
from tests.property.on_host.oracle import World, check_chains, read_world
from tests.property.on_host.verdict import find_errors

RunModule = Callable[..., dict[str, Any]]


def run_case(connection: Any, seed: int, run: RunModule) -> dict[str, Any]:
    """Create random objects, and run random actions until an error is found. Return the errors and all actions."""
    rng = random.Random(seed)
    clear_world(connection)
    create_world(rng, connection)
    case: dict[str, Any] = {"seed": seed, "wrong": [], "done": []}
    for _number in range(rng.randint(1, 4)):
        before = read_world(connection, HOMES)
        check_chains(before, rng)
        case["world"] = _summary(connection, before)
        action = choose(Context(rng, connection, before))
        if not action:
            break
        result = run(action.module, **action.options)
        case["done"].append([action.module, action.options, result])
        case["wrong"] = [*find_errors(action, result, before, read_world(connection, HOMES))]
        if not case["wrong"] and not result.get("failed"):
            second_run = run(action.module, **action.options)
            case["wrong"] = (
                [f"not done at once: {second_run}"] if second_run.get("failed") or second_run["changed"] else []
            )
        if case["wrong"]:
            break
    return case


def _summary(connection: Any, world: World) -> dict[str, Any]:
    """Return the files that VMs refer to, the files in use, and the pools, to analyze a failed case."""
    trees = {domain.name(): etree.fromstring(domain.XMLDesc(0)) for domain in domains(connection)}
    vm_files = {
        name: [
            etree.tostring(node, encoding="unicode").strip()
            for node in tree.iter("source", "nvram", "kernel", "initrd")
        ]
        for name, tree in trees.items()
    }
    files_in_use = {user: sorted(reads) for user, reads in sorted(world.files_in_use.items())}
    return {"vms": vm_files, "needs": files_in_use, "pools": world.folders, "active": sorted(world.active)}


def run_case_safely(connection: Any, seed: int, run: RunModule) -> dict[str, Any]:
    """Run a case, and return exceptions as errors, so that the next case can run."""
    try:
        return run_case(connection, seed, run)
    except (AssertionError, OSError, ValueError, libvirt.libvirtError):
        return {"seed": seed, "wrong": traceback.format_exc().splitlines()}


def idle(_module: str, **_options: Any) -> dict[str, Any]:
    """Do nothing, and report success."""
    return {"changed": False}


def raze(_module: str, **_options: Any) -> dict[str, Any]:
    """Delete all files, and report success."""
    for home in HOMES:
        for file in home.iterdir():
            file.unlink()
    return {"changed": False}


RUNS: dict[str, RunModule] = {"call": call, "idle": idle, "raze": raze}


def main() -> None:
    """Run cases until the input ends."""
    start_libvirtd()
    import_all()
    libvirt.registerErrorHandler(lambda _context, _error: None, None)  # errors are raised as exceptions
    connection = libvirt.open("qemu:///system")
    for line in sys.stdin:
        seed, run = json.loads(line)
        print(json.dumps(run_case_safely(connection, seed, RUNS[run])), flush=True)


if __name__ == "__main__":
    main()
