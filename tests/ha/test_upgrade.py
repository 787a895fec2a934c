# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in docs/host-updates.md, on three hosts with high availability whose guests write all the time."""

from __future__ import annotations

from tests.ha.cluster_setup import is_unchanged
from tests.ha.support import SETTINGS
from tests.ha.upgrades import CHECK, SELECTED, UPGRADE, run, text, writing

QEMU = "qemu-system-x86"


def test_hosts_get_a_newer_qemu_while_their_guests_write(cluster, updates):
    with writing(cluster, *cluster.hosts):
        version, boots = updates.republish(QEMU), cluster.boots()
        # Its scripts must not restart virtlockd, which has the locks of the VMs.
        lock_package = "libvirt-daemon-lock" if SETTINGS.host("h1").release == "13" else "libvirt-daemon-system"
        lock_version = updates.republish(lock_package)
        lock_daemons = [cluster.shell(host, "pidof virtlockd") for host in cluster.hosts]
        output = text(run(cluster, CHECK))
        assert "1. h1: evacuate, update, return to service" in output
        assert f"-> {version}" in output
        assert "Turn of h2: upgrade-h2 goes to h1" in output
        assert version not in updates.versions(QEMU)

        output = text(run(cluster, UPGRADE))
        assert (updates.versions(QEMU), cluster.boots()) == ([version] * 3, boots)
        assert updates.versions(lock_package) == [lock_version] * 3
        assert "upgrade-h2: h2 -> h1" in output
        assert "old QEMU" not in output
        assert [cluster.shell(host, "pidof virtlockd") for host in cluster.hosts] == lock_daemons
        assert is_unchanged(run(cluster, UPGRADE))


def test_selected_hosts_are_rebooted(cluster, updates):
    with writing(cluster, "h2"):
        old, version, boots = updates.versions(QEMU)[0], updates.republish(QEMU), cluster.boots()
        updates.publish("2")
        assert "h1: not updated: it is not in kvm_only_hosts" in text(run(cluster, SELECTED))
        assert (updates.versions(QEMU), updates.versions()) == ([old, version, version], ["1"] * 3)
        assert [host for host in boots if boots[host] != cluster.boots()[host]] == ["h2", "h3"]
        updates.install(QEMU, hosts=["h1"])


def test_update_of_the_cluster_software_ends_with_a_reboot(cluster, updates):
    with writing(cluster, "h3"):
        versions = {name: updates.republish(name) for name in ("corosync", "pacemaker")}
        output = text(run(cluster, UPGRADE, kvm_only_hosts="h3"))
        assert "packages on h3: update corosync, pacemaker; reboot (corosync, pacemaker)" in output
        assert {name: updates.versions(name)[2] for name in versions} == versions
