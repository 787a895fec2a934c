# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options and fixtures of the test with random deletions."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.harness.cases import marked
from tests.integration.support.fixtures import lab
from tests.integration.support.lab import Lab
from tests.property.private_host import PrivateHost

__all__ = ["lab"]


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add options for the number of cases, and for a single case."""
    parser.addoption("--cases", type=int, default=100, help="how many random cases are run, of the seeds 0, 1, ...")
    parser.addoption("--seed", type=int, help="run the one case of this seed")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Parametrize tests with the seeds of their cases."""
    if "seed" in metafunc.fixturenames:
        seed, count = metafunc.config.getoption("seed"), metafunc.config.getoption("cases")
        seeds = range(count) if seed is None else [seed]
        metafunc.parametrize("seed", marked(seeds, pytest.mark.quick, *seeds[:5]))


@pytest.fixture(scope="package")
def private_host(lab: Lab) -> Iterator[PrivateHost]:
    """A separate libvirtd on a lab host."""
    host = PrivateHost(lab, ["tests.property.on_host.cases"])
    yield host
    host.close()
