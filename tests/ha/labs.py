# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab of a worker, and the cluster that its test files share."""

from __future__ import annotations

import os

import pytest

from kvmlab.lab import members
from tests.ha.support import SETTINGS, Cluster, DirectLab, eventually
from tests.integration.support.lab import HOSTS, Lab, run_lab
from tests.integration.support.saved_modules import add_user, save_bytecode

# What a test can leave behind: VMs, their resources, volumes, and hosts or a cluster in maintenance.
_CONTENTS = """
virsh list --all --name
find /srv/shared -maxdepth 1 -type f ! -name '.*' | sort
crm_mon --output-as=xml --inactive | grep -o -e ' id="vm-[^"]*"' -e 'standby="true"' -e 'maintenance-mode="true"'
"""


class Labs:
    """Builds the shared cluster when a file needs it, and again only if the last one is not fit for that file."""

    def __init__(self, session: pytest.Session, directories: pytest.TempPathFactory) -> None:
        self._session, self._directories = session, directories
        self._shared: Cluster | None = None
        self._contents: list[str] = []
        self._failed_tests = 0
        self._keep = bool(os.environ.get("KVMOPS_KEEP_LAB"))

    def new(self) -> Lab:
        """Replace the lab. With KVMOPS_KEEP_LAB=1, the first call uses a running one."""
        self._shared = None
        if not self._keep:
            run_lab("down")
        self._keep = False
        run_lab("up")
        lab = DirectLab()
        for host in lab.hosts:
            add_user(lab, host)
            save_bytecode(lab, host)
        return lab

    def shared(self) -> Cluster:
        """Return a healthy cluster without VMs, recorded failures, and recent migrations."""
        cluster = self._shared
        if cluster is None or not self._is_fit(cluster):
            cluster = Cluster(self.new(), self._directories.mktemp("ha"))
            cluster.set_up()
            self._shared, self._contents = cluster, _contents(cluster)
        self._failed_tests = self._session.testsfailed
        for host in cluster.hosts:
            cluster.shell(host, "rm -rf /var/lib/kvmops-datacenter/migrated")
        cluster.shell("h1", "crm_resource --cleanup")
        cluster.wait_until_healthy()
        return cluster

    def _is_fit(self, cluster: Cluster) -> bool:
        """A failed test can have left anything, and a lab cannot lose a host that it has gained."""
        if self._session.testsfailed != self._failed_tests or len(members(SETTINGS)) != len(HOSTS):
            return False
        try:
            eventually(lambda: not cluster.problem() and _contents(cluster) == self._contents, 60)
        except AssertionError:
            return False
        return True


def _contents(cluster: Cluster) -> list[str]:
    return [cluster.shell(host, _CONTENTS, check=False) for host in cluster.hosts]
