# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests of high availability. They replace the lab, and stop it at the end."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.ha.labs import Labs
from tests.ha.support import Cluster
from tests.ha.vms import NAMES, info
from tests.ha.witness import Writer
from tests.integration.support.fixtures import disposable_lab
from tests.integration.support.saved_modules import saved_archives
from tests.integration.support.updates import Updates, update_source

__all__ = ["disposable_lab"]


@pytest.fixture(scope="package")
def labs(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Labs]:
    """A file uses either `labs.new()` or the fixture `cluster`."""
    with saved_archives(tmp_path_factory):
        yield Labs(request.session, tmp_path_factory)


@pytest.fixture(scope="module")
def cluster(labs: Labs) -> Cluster:
    """A cluster of three hosts with fencing and a template. Tests leave it healthy, and delete their guests."""
    return labs.shared()


@pytest.fixture
def deleted_vms(cluster: Cluster) -> Iterator[None]:
    """Delete the VMs with the usual names after the test, and the records of their migrations."""
    yield
    cluster.delete(*NAMES)
    for host in cluster.hosts:
        cluster.shell(host, "rm -rf /var/lib/kvmops-datacenter/migrated")
    assert not info(cluster)["vms"].keys() & NAMES


@pytest.fixture(scope="module")
def writing_guest(cluster: Cluster) -> Iterator[Writer]:
    yield Writer(cluster, "writer", "h3")
    cluster.delete("writer")


@pytest.fixture
def writer(cluster: Cluster, writing_guest: Writer) -> Iterator[Writer]:
    """A guest that must be the only writer of its disk during the test, and write after it."""
    yield writing_guest
    cluster.wait_until_healthy()
    writing_guest.check()


@pytest.fixture
def updates(cluster: Cluster) -> Iterator[Updates]:
    """A source of newer packages for all hosts."""
    with update_source(cluster.lab, cluster.hosts) as source:
        yield source
        cluster.wait_until_healthy()
