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
# The address of h3, and another one for it.
OLD, NEW = "10.77.0.13", "10.77.0.23"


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


def devices(**changed: Any) -> dict[str, Any]:
    """Return variables that replace the fence devices of some hosts."""
    by_host = {**{host: [fence_device(host)] for host in ("h1", "h2", "h3", "h4")}, **changed}
    return {"by_host": by_host, "kvm_ha_fence_devices": "{{ by_host[inventory_hostname] }}"}


def edit_host(cluster: Cluster, name: str = "h3", **variables: Any) -> None:
    """Write the inventory with another name or more variables for h3."""
    cluster.set_hosts(cluster.hosts)
    inventory = yaml.safe_load(cluster.inventory.read_text())
    hosts = inventory["kvm_hosts"]["hosts"]
    hosts[name] = {**hosts.pop("h3"), **variables}
    cluster.inventory.write_text(yaml.safe_dump(inventory))


def management(*addresses: str) -> dict[str, Any]:
    """Return the variables of a network in which h3 has these addresses."""
    by_host = {"h1": "10.77.0.11/24", "h2": "10.77.0.12/24", "h3": [f"{address}/24" for address in addresses]}
    return {"kvm_cluster_networks": [{"name": "lan", "uplink": "eth0", "roles": ["management"], "addresses": by_host}]}


def is_unchanged(run: Run) -> bool:
    return set(run.changed.values()) == {0}


def runtime(cluster: Cluster, name: str) -> set[str]:
    """Return the values that the running Corosync has on the hosts."""
    return {cluster.shell(host, f"corosync-cmapctl -g {name}").split()[-1] for host in cluster.hosts}
