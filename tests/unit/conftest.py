# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An empty host for each test, and the number of examples in property tests: few for `make test`, many for soak."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from hypothesis import HealthCheck, settings

from tests.unit.host_files import HostFiles

for profile, examples in (("test", 5), ("soak", 100)):
    settings.register_profile(
        profile, max_examples=examples, deadline=None, derandomize=True, suppress_health_check=list(HealthCheck)
    )
settings.load_profile("test")


@pytest.fixture(scope="module")
def host_files(tmp_path_factory: pytest.TempPathFactory) -> Iterator[HostFiles]:
    """The redirection lasts for a file of tests, so that it also covers the fixtures that they share."""
    files = HostFiles(tmp_path_factory.mktemp("host"))
    files.empty()
    with files.redirected():
        yield files


@pytest.fixture(autouse=True)
def empty_host(host_files: HostFiles) -> None:
    """Let the test find nothing in /etc, /run, /var, and the like, except for what it writes there."""
    host_files.empty()
