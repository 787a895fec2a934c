# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The program behind `make test-all`, with real pytest in a small checkout. Its lab is a script that logs its calls."""

import json
import os
import signal
import subprocess
import sys
import time

import pytest
import yaml

from tools.link import ROOT
from tools.testing import results
from tools.testing.parts import FULL, LAB_TESTS, QUICK
from tools.testing.tally import Counts
from tools.testing.usage import coverage

PROGRAM = """
from pathlib import Path
from tools import run_tests
from tools.testing.parts import Part

run_tests.ROOT = Path.cwd()
run_tests.PARTS = {name: Part(f"test_{name}.py -p xdist", workers=0) for name in "abc"}
run_tests.TIERS = {"all": run_tests.PARTS}
run_tests.main()
"""
STALL = "open('.cache/stalled', 'w').close(); time.sleep(600)"


class Checkout:
    def __init__(self, root):
        self.root = root
        (root / "tests/lab").mkdir(parents=True)
        (root / "tests/lab/lab").write_text('#!/bin/sh\necho "$1 $KVMOPS_LAB_NAME" >> .cache/calls\n')
        (root / "tests/lab/lab").chmod(0o755)
        (root / ".gitignore").write_text(".*cache*\n__pycache__\n")
        self.write(a="pass", b="pass", c="pass")
        for command in ("init", "add .", "-c user.name=a -c user.email=a@example.org commit -m a"):
            subprocess.run(["git", *command.split()], cwd=root, check=True, capture_output=True)
        self.commit = subprocess.check_output(["git", "rev-parse", "--short", "HEAD"], cwd=root, text=True).strip()

    def write(self, **tests):
        for name, code in tests.items():
            note = f"print('{name}', file=open('.cache/calls', 'a'), flush=True)"
            text = f"import os, time\ndef test():\n    {note}\n    {code}\n"
            (self.root / f"test_{name}.py").write_text(text)

    def start(self, *parts, output=subprocess.PIPE):
        (self.root / ".cache/calls").unlink(missing_ok=True)
        variables = {"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        command = [sys.executable, "-c", PROGRAM, "--tier=all", "--resume", *parts]
        return subprocess.Popen(command, cwd=self.root, env=variables, stdout=output, text=True)

    def run(self, *parts):
        """Return the exit code, the parts that have run, and the words of each line of the result."""
        process = self.start(*parts)
        table = process.communicate()[0].rpartition("\n\n")[2]
        return process.returncode, "".join(call for call in self.calls() if len(call) == 1), table.splitlines()

    def calls(self):
        file = self.root / ".cache/calls"
        return file.read_text().splitlines() if file.exists() else []


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_failed_part_does_not_stop_the_others_and_runs_again(checkout):
    checkout.write(b="assert os.path.exists('.cache/repaired')")
    code, parts, lines = checkout.run()
    assert (code, parts, lines[-2:]) == (1, "abc", ["FAILED b: test_b::test", "2 passed, 1 failed"])
    verdicts = zip("abc", ("passed", "FAILED", "passed"))
    assert [line.split()[:3] for line in lines[:3]] == [[*verdict, f"{checkout.commit}+"] for verdict in verdicts]

    (checkout.root / ".cache/repaired").touch()
    code, parts, lines = checkout.run()
    assert (code, parts, lines[-1]) == (0, "b", "3 passed, 0 failed")


def test_result_only_applies_to_the_same_files(checkout):
    assert checkout.run("a", "b")[:2] == (0, "ab")
    (checkout.root / "new.yml").touch()
    code, parts, (first, second, third, *_rest) = checkout.run("a")
    assert (code, parts, third.split()) == (0, "a", ["c", "not", "run"])
    assert (first.split()[2], "other files" in first) == (f"{checkout.commit}+", False)
    assert (second.split()[2], "other files" in second) == (checkout.commit, True)


def test_result_of_selected_tests_does_not_apply_to_the_whole_part(tmp_path, monkeypatch):
    monkeypatch.setattr(results, "tracked", lambda _root: [])
    whole = results.tree_of(tmp_path)
    monkeypatch.setenv("PYTEST_ADDOPTS", "-k some")
    assert results.tree_of(tmp_path) != whole


def test_part_runs_again_if_files_changed_while_it_ran(checkout):
    checkout.write(a="open('new.yml', 'w').close()")
    checkout.run("a")
    (checkout.root / "new.yml").unlink()
    assert checkout.run("a")[:2] == (0, "a")


def test_part_without_a_result_fails(checkout):
    checkout.write(a="os._exit(0)")
    assert checkout.run("a")[0] == 1


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGHUP])
def test_interrupted_run_stops_the_lab_and_continues(checkout, number):
    """SIGHUP comes from a terminal that was closed."""
    checkout.write(b=f"if not os.path.exists('.cache/stalled'): {STALL}")
    reader, writer = os.openpty()
    process = checkout.start(output=writer)
    while not (checkout.root / ".cache/stalled").exists():
        assert process.poll() is None
        time.sleep(0.05)
    if number == signal.SIGHUP:
        os.close(reader)
    process.send_signal(number)
    assert process.wait() == 1
    assert checkout.calls()[-3:] == ["down kvmtest", "b", "down kvmtest"]
    assert json.loads((checkout.root / ".cache/logs/b.json").read_text())["failed"] == ["interrupted"]
    assert checkout.run()[:2] == (0, "bc")


def directories(arguments):
    return {ROOT / word for word in arguments.split() if word.startswith("tests/")}


def test_full_tier_runs_all_files_except_benchmarks():
    complete = [part.arguments for part in FULL.values() if part.markers in ("not soak", "not quick")]
    paths = directories(" ".join(complete))
    others = {file.parent for file in ROOT.glob("tests/**/test_*.py") if paths.isdisjoint((file, *file.parents))}
    assert others == {ROOT / "tests/benchmarks"}


def test_markers_are_only_where_their_parts_look():
    paths = directories(f"{LAB_TESTS} {QUICK['lint'].arguments} {QUICK['unit'].arguments}")
    outside = [file for file in ROOT.glob("tests/**/test_*.py") if paths.isdisjoint(file.parents)]
    markers = ("mark.quick", "mark.oldest", "mark.debian12")
    assert [file for file in outside if any(marker in file.read_text() for marker in markers)] == []


def test_coverage_names_what_has_not_run(tmp_path):
    for name in ("plugins/modules/kvm_a.py", "roles/a/README.md", "playbooks/a.yml", "playbooks/awx_setup.yml"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    kinds, record = ("module", "role", "playbook"), tmp_path / "record"
    assert len(coverage(tmp_path, kinds, record).failed) == 3
    record.write_text("module kvm_a\nplaybook a\nplaybook a\nrole other\n")
    missing = "role a: no test of this part has run it; give one the marker"
    assert coverage(tmp_path, kinds, record) == Counts(2, [missing])


def test_workflow_has_all_parts():
    jobs = yaml.safe_load((ROOT / ".github/workflows/tests.yml").read_text())["jobs"]
    assert jobs["part"]["strategy"]["matrix"]["part"] == list(FULL)
