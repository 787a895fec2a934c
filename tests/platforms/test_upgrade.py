# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster during its upgrade: h1 has Debian 12, and h2 has Debian 13."""

from tests.ha.support import GUEST
from tests.platforms.support import bare_cluster


def test_site_on_both_releases_and_migration_to_the_newer_one(tmp_path, monkeypatch):
    monkeypatch.setenv("KVMOPS_LAB_RELEASE", "12,13")
    cluster = bare_cluster(tmp_path, ("h1", "h2"), kvm_ha=False, kvm_vms=[{"name": "web01", "host": "h1", **GUEST}])
    assert [cluster.shell(host, "cut -d. -f1 /etc/debian_version") for host in cluster.hosts] == ["12", "13"]
    cluster.play("site")
    boot = cluster.in_guest("web01", "cat /proc/sys/kernel/random/boot_id")

    cluster.play("migrate", {"kvm_migrate_vms": ["web01"], "kvm_migrate_destination": "h2"})

    assert cluster.running_on("web01") == cluster.defined_on("web01") == ["h2"]
    assert cluster.in_guest("web01", "cat /proc/sys/kernel/random/boot_id") == boot
