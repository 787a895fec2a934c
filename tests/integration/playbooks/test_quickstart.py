# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory for one machine. tests/onboarding runs the demo."""

from __future__ import annotations

from tests.integration.playbooks.running import ROOT, run_playbook
from tests.integration.support.lab import Lab

SITE = "kvmops.datacenter.site"
HOST = "h3"
# Variables that redirect the host of an inventory to a lab host.
LOGIN = {
    "ansible_connection": "ssh",
    "ansible_host": HOST,
    "ansible_ssh_common_args": "-F /run/kvmops-lab/ssh_config",
    "ansible_control_path_dir": "/run/kvmops-lab/ansible",
}


def test_single_host_inventory_in_check_mode(lab: Lab) -> None:
    before = lab.dump(HOST)
    run = run_playbook(SITE, LOGIN, "--check", "--diff", inventory=ROOT / "inventories" / "single_host" / "hosts.yml")
    assert run.code == 0, run.output
    assert {object_type for _host, object_type, _name in run.plans()} == {"network", "pool"}
    assert lab.dump(HOST) == before
