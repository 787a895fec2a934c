# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pictures of clusters for the tests of the planners."""

from __future__ import annotations

from collections import defaultdict

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Cluster, Host
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables import declarations

MEMBERS = ("h1", "h2", "h3")
OFFER = {"memory": "64GiB", "memory_available": "32GiB", "cpus": 4}


def vm(name, state="running", **facts):
    """Return a VM as the module _host_state does."""
    empty = {"fleet": None, "tags": [], "metadata": {}, "nics": [], "snapshots": []}
    found = {"name": name, "state": state, "memory": "1GiB", "vcpus": 1, **empty, **facts}
    return {**found, "needs": {"memory": found["memory"], "vcpus": found["vcpus"], **facts.get("needs", {})}}


def settings_of(role, **values):
    """Return the defaults of a role with other values."""
    options = declarations.inventory_options() if role == "kvm" else declarations.role_options(role)
    defaults = {name.removeprefix(f"{role}_"): option.get("default") for name, option in options.items()}
    return defaultdict(lambda: None, {**defaults, "hosts": list(MEMBERS), **values})


def cluster(role, vms, *, states=None, facts=None, results=None, step=None, outside=(), check_mode=False, **values):
    """Return a cluster of three members. Those in `vms` have answered. `states`, `facts`, and `results` are by host."""
    settings = settings_of(role, **values)
    hosts = {}
    for name, found in vms.items():
        state = {"vms": found, "maintenance": None, "placement": OFFER, "templates": {}, **(states or {}).get(name, {})}
        hosts[name] = Host(
            name, settings, {"state": state, **(facts or {}).get(name, {})}, (results or {}).get(name, {})
        )
    dead = [name for name in MEMBERS if name not in vms and name not in outside]
    return Cluster(MEMBERS, hosts, outside, dead, check_mode, step=step or {})


def steps_of(plan):
    """Return the steps that run, as "name" or "name:host,host"."""
    steps = [step for step in plan.steps if step.get("hosts", True)]
    return [step["name"] + (f":{','.join(step['hosts'])}" if "hosts" in step else "") for step in steps]
