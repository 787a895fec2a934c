# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""High availability on hosts with Pacemaker 2 and 3."""

from tests.ha.support import POOL
from tests.onboarding.datacenter import two_hosts


def test_new_cluster_of_both_releases_is_refused(tmp_path, monkeypatch):
    monkeypatch.setenv("KVMOPS_LAB_RELEASE", "12,13")
    pools = [{"name": POOL, "target": "/srv/shared", "shared": True}]
    cluster = two_hosts(tmp_path, kvm_ha=True, kvm_pools=pools, kvm_lock_pool=POOL)
    assert "h1 cannot join a cluster with h2" in cluster.play("site", code=2).failures()[0]
    assert cluster.shell("h1", "find /etc -maxdepth 1 -name kvmops-ha.json") == ""
