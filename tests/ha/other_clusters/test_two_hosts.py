# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of two hosts, with and without a quorum device."""

from __future__ import annotations

from typing import Any

import yaml

from tests.ha.cluster_setup import example, is_unchanged, state_of
from tests.ha.support import TIMEOUTS, Cluster, eventually
from tests.ha.vms import WITHOUT_OS
from tests.integration.support.lab import run_lab

VM = "layout01"


def quorum(hosts: Cluster, host: str = "h1") -> str:
    return " ".join(hosts.shell(host, "corosync-quorumtool", check=False).split())


def test_two_hosts_with_and_without_a_quorum_device(hosts: Cluster) -> None:
    # The delay must exceed the time that fencing takes on a saturated machine.
    hosts.variables["kvm_ha_timeouts"] = {**TIMEOUTS, "fence_delay": 30}
    hosts.set_hosts(hosts.hosts)
    hosts.set_up()
    hosts.create(VM, **WITHOUT_OS)
    before = hosts.processes()[VM]
    hosts.play("ha", state_of("h3"))
    hosts.set_hosts(["h1", "h2"])
    assert "Flags: 2Node Quorate" in quorum(hosts)
    drill: dict[str, Any] = {"phase": "prepare", "failure": "link", "host": "h1", "interfaces": ["eth0"], "force": True}
    assert "h1 would fence the other host" in hosts.modules("h2", "kvm_ha_drill", **drill)["msg"]
    boots = hosts.boots()
    # Both hosts still reach the BMCs. The rule is gone after the boot.
    rule = "table inet t { chain i { type filter hook input priority 0; udp dport 5405 drop; }; }"
    hosts.shell("h2", f"nft '{rule}'")
    eventually(lambda: hosts.boots()["h2"] != boots["h2"])
    hosts.wait_until_healthy()
    assert hosts.boots()["h1"] == boots["h1"]

    with hosts.inventory.open("a") as file:
        yaml.safe_dump({"others": {"hosts": {"h3": {}}, "vars": hosts.variables}}, file)
    hosts.play("ha", example("kvm_ha_quorum_device"), "--check")
    hosts.play("ha", example("kvm_ha_quorum_device"))
    eventually(lambda: "Total votes: 3 Quorum: 2 Flags: Quorate" in quorum(hosts), 120, lambda: quorum(hosts))
    assert hosts.shell("h3", "corosync-qnetd-tool -lv").count("Yes (client certificate verified)") == 2
    assert "pcmk_delay_base" not in hosts.shell("h1", "cibadmin --query --scope resources")
    assert is_unchanged(hosts.play("ha", example("kvm_ha_quorum_device")))
    assert "h1 would fence the other host" in hosts.modules("h2", "kvm_ha_drill", **drill)["msg"]
    # h1 needs the vote to fence h2, which turns it on again.
    run_lab("kill", "h2")
    hosts.wait_until_healthy()
    hosts.shell("h3", "systemctl stop corosync-qnetd")
    assert "h1 has no connection to the quorum device" in " ".join(hosts.play("ha").output.split())
    assert "The quorum device does not vote" in hosts.modules("h1", "kvm_ha_drill", **drill)["msg"]
    hosts.play("ha", {"kvm_ha_quorum_device": ""})
    assert "Total votes: 2 Quorum: 1 Flags: 2Node Quorate" in quorum(hosts)

    hosts.set_hosts(["h1", "h2", "h3"])
    hosts.play("ha")
    assert "Total votes: 3 Quorum: 2 Flags: Quorate" in quorum(hosts)
    assert hosts.processes()[VM] == before
