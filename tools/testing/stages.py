# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of `make test` and `make test-all`."""

from __future__ import annotations

import shutil
import sys
from collections.abc import Callable, Sequence
from itertools import takewhile
from pathlib import Path

from tools.testing import quick
from tools.testing.runner import Runner
from tools.testing.sanity import sanity, tracked
from tools.testing.tally import Counts, of_junit, of_molecule

LAB = "tests/lab/lab"
# Each of the two pytest workers uses its own lab, see tests/integration/support/own_lab.py.
LABS = ("kvmops", "kvmops1")
SEQUENCES = "tests/sequences"
VM_HOSTS = "tests/vm_hosts"
# Seeds of the moments at which the fault tests kill runs. The other stages use seed 0.
SOAK_SEEDS = range(1, 11)
# Number of VMs with running guests on a host that is evacuated. More than one also means that 9 VMs are replaced.
SOAK_GUESTS = "12"
# The stage soak also runs the random ones.
SLOW_HA = ("-m", "soak", "-k", "not test_random_partition")
PLAYBOOKS = "tests/integration/playbooks"
# See tests/integration/support/control_node.py.
INSTALLED = ("--archive", "--become")
OLDEST = ("--oldest-ansible", *INSTALLED)
# For the scripts and styles of the page of the report. deno.json has the settings.
DENO = ("env", "DENO_NO_UPDATE_CHECK=1", "deno")


def shell_scripts(root: Path) -> list[str]:
    """Return all shell scripts of the repository."""
    shells = (b"#!/bin/sh", b"#!/bin/bash", b"#!/usr/bin/env bash")
    return [name for name in tracked(root) if (root / name).read_bytes()[:20].startswith(shells)]


def linters(runner: Runner) -> dict[str, list[str]]:
    """Return the command of each linter by name."""
    linked = str(Path(runner.env["ANSIBLE_COLLECTIONS_PATH"], "ansible_collections", "kvmops", "datacenter"))
    library = "plugins/module_utils/_libvirt"  # of the resource agent
    return {
        "ruff": ["ruff", "check", "."],
        "ruff-format": ["ruff", "format", "--check", "."],
        "mypy-plugins": ["mypy", f"{linked}/plugins"],
        "mypy-tools": ["env", f"MYPYPATH={library}", "mypy", "tools", "roles/ha_watchdog/files/VirtualDomain"],
        "mypy-console": ["mypy", "roles/web_console/files", "playbooks/files"],
        "mypy-eda": ["mypy", "extensions/eda/plugins/event_source/events.py"],
        "mypy-lab": ["mypy", "--package", "kvmlab"],
        "yamllint": ["yamllint", "--strict", "."],
        "ansible-lint": ["ansible-lint", "--offline", "--strict"],
        "antsibull-docs": ["antsibull-docs", "lint-collection-docs", "--plugin-docs", "--skip-rstcheck", "."],
        "antsibull-changelog": ["antsibull-changelog", "lint"],
        "shellcheck": ["shellcheck", "--exclude=SC1091", *shell_scripts(runner.root)],
        "deno-lint": [*DENO, "lint"],
        "deno-format": [*DENO, "fmt", "--check"],
        "deno-types": [*DENO, "check", "--no-remote", "plugins/plugin_utils/_report/page/scripts/main.js"],
        "check-repo": [sys.executable, "-m", "tools.check_repo"],
        "docs-check": [sys.executable, "-m", "tools.docs_check"],
    }


def lint(runner: Runner) -> Counts:
    """Run all linters. Each counts as one test."""
    total = Counts()
    for name, command in linters(runner).items():
        print(f"-- {name}", flush=True)
        total += Counts(0, [name]) if runner.run(f"lint-{name}", command) else Counts(1)
    return total


def pytest(runner: Runner, directory: str, *arguments: str, log: str = "", **variables: str) -> Counts:
    """Run the tests in a directory with pytest. The arguments are other directories, followed by options.

    `log` replaces the name of the log. `variables` are environment variables.
    """
    name = log or directory.replace("/", "-")
    directories = [directory, *takewhile(lambda argument: not argument.startswith("-"), arguments)]
    options = arguments[len(directories) - 1 :]
    selection = quick.select(directories, quick.listed()) if runner.quick else directories
    junit = runner.fresh(f"{name}.xml")
    command = ["pytest", *selection, *options, f"--junitxml={junit}", "-ra", "--durations=10"]
    code = runner.run(name, command, env={**runner.env, **variables})
    return (of_junit([junit]) if junit.exists() else Counts()).with_exit(code, f"pytest {directory}")


def tests(directory: str, *arguments: str) -> Callable[[Runner], Counts]:
    """Return a stage that runs the tests in a directory."""
    return lambda runner: pytest(runner, directory, *arguments)


def on_labs(*arguments: str, log: str = "") -> Callable[[Runner], Counts]:
    """Return a stage that runs tests in parallel. Each worker has its own lab.

    Files start in the given order, so that the longest ones do not run alone at the end.
    """
    parallel = ("-n", str(len(LABS)), "--dist", "loadfile", "--no-loadscope-reorder")
    return lambda runner: pytest(runner, *arguments, *parallel, log=log)


def soak(runner: Runner) -> Counts:
    """Run the random tests with more cases than `make test-all`."""
    counts = tests("tests/unit", "-n", "2", "-m", "hypothesis", "--hypothesis-profile=soak")(runner)
    counts += tests("tests/property", "-n", "2", "--cases=2000")(runner)
    counts += tests(f"{SEQUENCES}/test_one_host.py", "-n", "2", "--sequences=2000", "--no-shrink")(runner)
    counts += tests(f"{SEQUENCES}/test_two_hosts.py", "--sequences=100")(runner)
    for seed in SOAK_SEEDS:
        counts += tests("tests/faults", f"--fault-seed={seed}")(runner)
    playbooks = [f"tests/integration/playbooks/test_{name}.py" for name in ("maintenance", "replacement")]
    counts += pytest(runner, *playbooks, KVMOPS_TEST_GUESTS=SOAK_GUESTS)
    for seed in SOAK_SEEDS:
        counts += tests("tests/onboarding/test_interrupted.py", f"--fault-seed={seed}")(runner)
        counts += tests("tests/networks/test_rollback.py", "-k", "killed", f"--fault-seed={seed}")(runner)
    return counts + tests("tests/ha", "-m", "soak")(runner)


def lab(*arguments: str, names: Sequence[str] = LABS[:1]) -> Callable[[Runner], Counts]:
    """Return a stage that runs a lab command for each lab. Each run counts as one test."""
    text = " ".join(arguments)

    def stage(runner: Runner) -> Counts:
        total = Counts()
        for name in names:
            env = {**runner.env, "KVMOPS_LAB_NAME": name}
            code = runner.run(f"{name}-{arguments[0]}", [LAB, *arguments], env=env)
            total += Counts(int(code == 0)).with_exit(code, f"{LAB} {text} for lab {name}")
        return total

    return stage


def vm_hosts(runner: Runner) -> Counts:
    """Run the tests that need the kernel of VM hosts. Those of high availability get three new hosts."""
    total = Counts()
    for hosts, selection in (("3", "test_ha_"), ("2", "not test_ha_")):
        start = lab("down")(runner) + lab("up", "--vm", hosts)(runner)
        stage = tests(VM_HOSTS, f"--lab-inventory={VM_HOSTS}/inventory.yml", "-k", selection)
        total += start if start.failed else start + stage(runner)
    return total


def ha(runner: Runner) -> Counts:
    """Run the tests of the cluster without the marker soak. Those of the quick tier run whatever their marker is."""
    return pytest(runner, "tests/ha", *(() if runner.quick else ("-m", "not soak")), KVMOPS_LAB_NAME=LABS[1])


def onboarding(runner: Runner) -> Counts:
    """Run the tests on bare hosts. In the quick tier, h1 has the older release, and its VM migrates to h3."""
    return pytest(runner, "tests/onboarding", **({"KVMOPS_LAB_RELEASE": "12,13"} if runner.quick else {}))


def hosts_oldest(runner: Runner) -> Counts:
    """Run the playbooks that change hosts with the oldest ansible-core, in their tests of the quick tier."""
    total = Counts()
    for name in ("onboarding", "networks", "ha"):
        total += pytest(runner, *quick.select([f"tests/{name}"], quick.listed()), *OLDEST, log=f"tests-{name}-oldest")
    return total


def molecule(runner: Runner) -> Counts:
    """Run all Molecule scenarios. They share a lab, which the scenario `default` starts and stops.

    Molecule stores which scenarios it has created. The directory is deleted first, because Molecule would skip this
    step after an interrupted run.
    """
    scenarios = [file.parent.name for file in runner.root.glob("extensions/molecule/*/molecule.yml")]
    directory = runner.root / ".cache" / "molecule"
    shutil.rmtree(directory, ignore_errors=True)
    env = {
        **runner.env,
        "MOLECULE_EPHEMERAL_DIRECTORY": str(directory),
        "ANSIBLE_CALLBACK_PLUGINS": str(runner.root / "tests/integration/support/callback"),
        "ANSIBLE_CALLBACKS_ENABLED": "kvm_preload",
        "KVM_ARCHIVES": str(directory / "archives"),
    }
    code = runner.run("molecule", ["molecule", "test", "--all", "--report"], env=env)
    output = runner.log("molecule").read_text(encoding="utf-8", errors="replace")
    return of_molecule(output, sorted(scenarios)).with_exit(code, "molecule")


STAGES: dict[str, Callable[[Runner], Counts]] = {
    "lint": lint,
    "sanity": sanity,
    "unit": tests("tests/unit", "-n", "2"),
    "docs": tests("tests/docs"),
    "page": tests("tests/page"),
    "lab-down-first": lab("down", names=LABS),
    "lab-up": lab("up", names=LABS),
    "lab-isolation": tests("tests/lab_isolation"),
    "integration": on_labs(
        "tests/faults", *(f"tests/integration/{name}" for name in ("playbooks", "inventory", "modules"))
    ),
    "site-oldest": tests("tests/installed", *OLDEST),
    "playbooks-oldest": on_labs(PLAYBOOKS, "tests/integration/inventory", *OLDEST, log="tests-playbooks-oldest"),
    "playbooks-newest": on_labs(PLAYBOOKS, *INSTALLED, log="tests-playbooks-newest"),
    "faults": tests("tests/faults"),
    "property": tests("tests/property", "-n", "2"),
    "sequences": tests(SEQUENCES, "-n", "2", "--dist", "loadfile"),
    "lab-reset": lab("reset"),
    "molecule": molecule,
    "onboarding": onboarding,
    "platforms": tests("tests/platforms"),
    "hosts-oldest": hosts_oldest,
    "lab-lifecycle": tests("tests/lab_lifecycle"),
    "networks": lambda runner: pytest(runner, "tests/networks", KVMOPS_LAB_NAME=LABS[1]),
    "ha": ha,
    "ha-slow": lambda runner: pytest(runner, "tests/ha", *SLOW_HA, log="tests-ha-slow", KVMOPS_LAB_NAME=LABS[1]),
    "vm-hosts": vm_hosts,
    "coverage": quick.coverage,
    "lab-down": lab("down", names=LABS),
    # -rP prints the output of passed tests, which contains the measured times.
    "benchmarks": tests("tests/benchmarks", "-rP"),
    "soak": soak,
}
# The stage integration contains the fault tests.
EVERYTHING = tuple(name for name in STAGES if name not in {"benchmarks", "faults", "soak"})
ONLY_IN_FULL_TIER = frozenset(
    {
        "docs",
        "page",
        "lab-reset",
        "molecule",
        "platforms",
        "lab-lifecycle",
        "ha-slow",
        "vm-hosts",
        "playbooks-oldest",
        "playbooks-newest",
        "hosts-oldest",
    }
)
QUICK = tuple(name for name in EVERYTHING if name not in ONLY_IN_FULL_TIER)
WITHOUT_LAB = frozenset({"lint", "sanity", "unit", "docs", "page"})
EXCLUSIVE = frozenset({"benchmarks"})
# These start and stop their own labs. Those that use the second lab run beside the others.
OTHER_LAB = ("networks", "ha", "ha-slow")
OWN_LAB = (*OTHER_LAB, "lab-lifecycle", "molecule", "onboarding", "platforms", "hosts-oldest")
# These wait for all other stages with a lab. Emulated hosts need both cores.
LAST = ("vm-hosts", "coverage")
# All other stages use the labs of the stage lab-up.
NEEDS_LAB = frozenset(STAGES) - {*WITHOUT_LAB, *OWN_LAB, *LAST, "lab-down-first", "lab-up", "lab-reset", "lab-down"}
