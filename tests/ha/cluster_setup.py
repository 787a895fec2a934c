# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the tests of the playbook ha."""

from __future__ import annotations

from typing import Any

import yaml

from tests.ha.support import Cluster, fence_device
from tests.integration.playbooks.running import Run
from tests.onboarding.support import examples

KEY = "/etc/corosync/authkey"


def example(variable: str) -> dict[str, Any]:
    """Return the documented example that sets a variable, with the values that it leaves to the reader."""
    (found,) = [block for block in map(yaml.safe_load, examples("ha-cluster.md")) if variable in block]
    return {
        **found,
        "bmc_address": fence_device("h1")["options"]["ip"],
        "bmc_port": "623{{ inventory_hostname[1] }}",
        "bmc_password": fence_device("h1")["secrets"]["password"],
        "management_address": "10.77.0.1{{ inventory_hostname[1] }}",
        "storage_address": "10.78.0.1{{ inventory_hostname[1] }}",
    }


def state_of(host: str, state: str = "absent") -> dict[str, Any]:
    """Return variables that set the state of one host."""
    return {"kvm_ha_state": f"{{{{ '{state}' if inventory_hostname == '{host}' else 'present' }}}}"}


def is_unchanged(run: Run) -> bool:
    return set(run.changed.values()) == {0}


def runtime(cluster: Cluster, name: str) -> set[str]:
    """Return the values that the running Corosync has on the hosts."""
    return {cluster.shell(host, f"corosync-cmapctl -g {name}").split()[-1] for host in cluster.hosts}
