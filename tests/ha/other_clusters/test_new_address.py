# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member of the cluster gets another address."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.ha.cluster_setup import NEW, OLD, edit_host, is_unchanged, management, runtime
from tests.ha.labs import Labs
from tests.ha.support import Cluster

VM = "change01"


@pytest.fixture
def onboarded(labs: Labs, tmp_path: Path) -> Cluster:
    """A cluster with certificates and a firewall."""
    lab = labs.new()
    Cluster(lab, tmp_path).set_up()
    settings = {"libvirtd": {"host_uuid_source": "machine-id"}}
    host = {"kvm_host_profile": "minimal", "kvm_allow_emulation": True, "kvm_libvirt_settings": settings}
    hosts = Cluster(lab, tmp_path, **host, kvm_ca_directory=str(tmp_path / "ca"))
    hosts.play("onboard")
    return hosts


def test_the_documented_steps_change_the_address_while_a_vm_runs(onboarded: Cluster) -> None:
    hosts, maintenance = onboarded, {"kvm_maintenance_host": "h3"}
    hosts.create(VM, "h3")
    hosts.in_guest(VM, "echo running > /tmp/memory")
    boots = hosts.boots()
    hosts.play("evacuate", maintenance)
    edit_host(hosts, kvm_ha_state="absent")
    hosts.play("ha")
    hosts.play("network", management(OLD, NEW), "--limit=h3")
    for host in hosts.hosts:
        hosts.shell(host, f"sed -i s/{OLD}/{NEW}/ /etc/hosts")
    moved = {"ansible_host": NEW, "ansible_ssh_extra_args": "-o HostKeyAlias=h3", "kvm_ha_addresses": [NEW]}
    edit_host(hosts, **moved, kvm_ha_state="absent")
    hosts.play("network", management(NEW), "--limit=h3")
    edit_host(hosts, **moved)
    hosts.play("onboard", management(NEW))
    hosts.play("ha", management(NEW))
    hosts.play("evacuate", {**maintenance, "kvm_maintenance_state": "active"})
    hosts.wait_until_healthy()
    assert OLD not in hosts.shell("h3", "ip address")
    assert runtime(hosts, "nodelist.node.2.ring0_addr") == {NEW}
    assert (hosts.running_on(VM), hosts.boots()) == (["h3"], boots)
    # A restart of the guest would have deleted this file.
    assert '"return"' in hosts.ask_agent("h3", VM, {"execute": "guest-file-open", "arguments": {"path": "/tmp/memory"}})
    # The steps for a host that keeps its address.
    for host in ("h1", "h2"):
        hosts.play("evacuate", {"kvm_maintenance_host": host})
        hosts.shell(host, "pcs cluster stop")
        assert not is_unchanged(hosts.play("network", management(NEW), f"--limit={host}"))
        hosts.play("ha", management(NEW))
        hosts.play("evacuate", {"kvm_maintenance_host": host, "kvm_maintenance_state": "active"})
    assert (is_unchanged(hosts.play("site", management(NEW))), hosts.boots()) == (True, boots)
