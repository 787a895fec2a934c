# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options and fixtures of the test of sequences."""

import contextlib
from pathlib import Path

import pytest

from tests.harness.cases import marked
from tests.integration.support.fixtures import lab
from tests.integration.support.uncached import uncached_storage
from tests.property.private_host import ROOT, PrivateHost
from tests.sequences.sequence import Runner
from tests.sequences.world import Host

__all__ = ["lab"]
_PROGRAM = "tests.sequences.on_host.server"


def pytest_addoption(parser):
    parser.addoption("--sequences", type=int, help="number of sequences for each test")
    parser.addoption("--first-sequence", type=int, default=0, help="seed of the first sequence")
    parser.addoption("--sequence", type=int, action="append", help="run only the sequence of this seed")
    parser.addoption("--checkout", type=Path, default=ROOT, help="test other plugins: --checkout=PATH")
    parser.addoption("--no-shrink", action="store_true", help="print failed sequences as they are")


def pytest_generate_tests(metafunc):
    if "sequence_seed" in metafunc.fixturenames:
        option = metafunc.config.getoption
        first, count = option("first_sequence"), option("sequences") or metafunc.module.SEQUENCES
        seeds = option("sequence") or range(first, first + count)
        quick = set(seeds).intersection(metafunc.module.QUICK)
        metafunc.parametrize("sequence_seed", marked(seeds, pytest.mark.quick, *quick))


@contextlib.contextmanager
def _runner(lab, config, names):
    checkout, is_pair = config.getoption("checkout"), len(names) > 1
    with contextlib.ExitStack() as stack:
        programs = [PrivateHost(lab, [_PROGRAM, *["pair"] * is_pair], name, checkout, is_pair) for name in names]
        hosts = [Host(stack.enter_context(contextlib.closing(program))) for program in programs]
        yield Runner(hosts, *((checkout / f"plugins/modules/{name}.py").exists() for name in ("kvm_trash", "_recover")))


@pytest.fixture(scope="package")
def one_host(lab, pytestconfig):
    with _runner(lab, pytestconfig, ["h3"]) as runner:
        yield runner


@pytest.fixture(scope="package")
def two_hosts(lab, pytestconfig):
    with uncached_storage(lab, "h1", "h2"), _runner(lab, pytestconfig, ["h1", "h2"]) as runner:
        yield runner


@pytest.fixture
def check_sequence(pytestconfig, record_property):
    """Run the sequence of a seed, and fail with its shrunk steps if a host differs from the model."""

    def check(runner, seed):
        start = runner.cpu_seconds()
        outcome = runner.run_seed(seed)
        record_property("cpu_seconds", runner.cpu_seconds() - start)
        if outcome.problem:
            shrunk = outcome if pytestconfig.getoption("no_shrink") else runner.shrink(outcome)
            pytest.fail(f"{shrunk}\nRepeat it with --sequence {seed}.", pytrace=False)

    return check


def pytest_terminal_summary(terminalreporter):
    reports = [*terminalreporter.getreports("passed"), *terminalreporter.getreports("failed")]
    times = [value for report in reports for name, value in report.user_properties if name == "cpu_seconds"]
    if times:
        terminalreporter.line(f"{len(times)} sequences, {sum(times) / len(times):.2f} CPU seconds each")
