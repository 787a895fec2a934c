# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quick tier: its list of tests, its stages, and the check of what it has run."""

import re

import pytest

from tools import run_tests
from tools.link import ROOT
from tools.testing import quick, stages
from tools.testing.runner import Runner
from tools.testing.tally import Counts


def pytest_commands(names, runner, monkeypatch):
    """Return the commands with which these stages would run pytest."""
    commands = []
    monkeypatch.setattr(runner, "run", lambda _name, command, **_options: commands.append(command) or 0)
    for name in set(names) - {"lint", "sanity", "molecule"}:
        stages.STAGES[name](runner)
    return [command for command in commands if command[0] == "pytest"]


@pytest.mark.parametrize("test", quick.listed())
def test_listed_test_exists(test):
    """pytest itself fails if it does not find the parameters of an ID."""
    file, _separator, function = test.partition("[")[0].partition("::")
    assert re.search(rf"^def {function}\(" if function else "^def test_", (ROOT / file).read_text(), re.M)


def test_each_listed_test_is_run_once(tmp_path, monkeypatch):
    commands = pytest_commands(stages.QUICK, Runner(tmp_path, tmp_path, quick=True), monkeypatch)
    assert sorted(word for command in commands for word in command if ".py" in word) == sorted(set(quick.listed()))
    assert not [command for command in commands if {"-k", "-m"}.intersection(command)]


def test_full_tier_runs_all_files_except_benchmarks(tmp_path, monkeypatch):
    commands = pytest_commands(stages.EVERYTHING, Runner(tmp_path, tmp_path), monkeypatch)
    directories = {ROOT / word for command in commands for word in command if word.startswith("tests/")}
    others = {file.parent for file in ROOT.glob("tests/**/test_*.py") if directories.isdisjoint(file.parents)}
    assert others == {ROOT / "tests/benchmarks"}


def test_directory_without_listed_tests_runs_completely():
    tests = ["b/test_y.py::test_z[a b]", "ab/test_x.py", "c/test_x.py"]
    assert quick.select(["a", "c", "b"], tests) == ["b/test_y.py::test_z[a b]", "c/test_x.py", "a"]


def test_coverage_names_what_has_not_run(tmp_path):
    for name in ("plugins/modules/kvm_a.py", "roles/a/README.md", "playbooks/a.yml", "playbooks/awx_setup.yml"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    runner = Runner(tmp_path, tmp_path)
    assert len(quick.coverage(runner).failed) == 3
    runner.usage.write_text("module kvm_a\nplaybook a\nplaybook a\nrole other\n")
    assert quick.coverage(runner) == Counts(2, ["role a: no test has run it; add one to quick.txt"])


@pytest.mark.parametrize(("options", "expected"), [([], stages.EVERYTHING), (["--quick"], stages.QUICK)])
def test_tier_starts_without_the_record_of_earlier_runs(tmp_path, monkeypatch, options, expected):
    calls = []
    usage = Runner(tmp_path, tmp_path).usage
    usage.write_text("role a\n")
    monkeypatch.setattr("sys.argv", ["run_tests", *options])
    monkeypatch.setattr(run_tests, "ROOT", tmp_path)
    monkeypatch.setattr(run_tests, "run_all", lambda names, runner: calls.append((names, runner.quick)) or {})
    with pytest.raises(SystemExit):
        run_tests.main()
    assert (calls, usage.exists()) == ([(expected, bool(options))], False)
