# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firewall rules of the host and of its web console leave each other alone. The firewalls are fakes."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.setup import firewall

LISTED = {
    "ufw": [
        "ufw allow 16514/tcp comment 'kvmops.datacenter'",
        "ufw allow 6080/tcp comment 'kvmops.datacenter console'",
    ],
    "firewalld": [
        'rule priority="-16513" port port="16514" protocol="tcp" reject',
        'rule priority="-16511" port port="6080" protocol="tcp" reject',
    ],
}


@pytest.mark.parametrize("program", LISTED)
@pytest.mark.parametrize(("own", "deleted"), [(firewall.HOST_RULES, "16514"), (firewall.CONSOLE_RULES, "6080")])
def test_only_the_own_rules_are_deleted(monkeypatch, program, own, deleted):
    monkeypatch.setattr(firewall, "_active_firewall", lambda _host: program)
    host = Hypervisor(None, "", lambda _command: (0, "\n".join(LISTED[program]), ""))
    commands = str([change.commands for change in firewall.plan_firewall(host, {}, [], own)]).replace("-16514", "")
    assert [port for port in ("16514", "6080") if port in commands] == [deleted]
