# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take and return one VM of a desktop pool. The other VMs of the pool are left to the playbook assign."""

from __future__ import annotations

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ..._cluster.vm_pools import POOL, pool_vms
from ..._engine.picture import Cluster
from ..access.grants import is_borrowed, owner_of
from .request import Refusal, shown
from .view import Found, Order, View, fleet_arguments


def take(view: View, name: str) -> Order:
    """Return the order that gives the user one more VM of a pool. At the limit, it starts one that the user has."""
    pools = {
        str(pool["name"]): (cluster, pool)
        for cluster, host in reversed(list(view.hosts()))
        for grants in [view.grants(host)]
        for pool in host.settings["vm_pools"] or ()
        if any(grant.allows("vm_pools", str(pool["name"])) for grant in grants)
    }
    if name not in pools:
        raise Refusal(f"desktop pool {shown(name)} is not among yours; choose one of: {', '.join(pools) or 'none'}.")
    cluster, pool = pools[name]
    hosts = {vm["name"]: cluster.hosts[host] for host, vm in cluster.vms()}
    mine = [vm["name"] for _host, vm in cluster.vms() if _pool_of(vm) == name and owner_of(vm) == view.user]
    number = max(min(len(mine) + 1, int(pool.get("max_per_user", 1))), 1)
    specs = {spec["name"]: spec for spec in _specs(cluster, pool, view.user, number)}
    new = [vm for vm, spec in specs.items() if spec.get("owner") == view.user]
    chosen = next(iter([*new, *(vm for vm in mine if vm in specs)]), None)
    # The pool would also create a VM that is missing.
    if chosen not in hosts or hosts[chosen].in_maintenance:
        raise Refusal(f"desktop pool {shown(name)} has no free VM; try again later, or ask an administrator.")
    host = hosts[chosen]
    arguments = fleet_arguments(cluster, host, {**specs[chosen], "state": "running"}, host.settings["vm_defaults"])
    answer = f"{chosen} is yours." if new else f"{chosen} is already yours."
    return Order(host.name, "kvm_fleet", arguments, answer, "counted", changes_rights=True)


def _specs(cluster: Cluster, pool: Facts, user: str, number: int) -> list[Facts]:
    vms = [vm for _host, vm in cluster.vms()]
    skipped = [vm["name"] for host in cluster.hosts.values() if host.in_maintenance for vm in host.vms]
    try:
        return list(pool_vms([pool], vms, skipped, pool["name"], [user], number, cluster.settings["vm_defaults"]))
    except ValidationError as error:
        text = f"desktop pool {shown(pool['name'])} has no free VM for you; try again later, or ask an administrator."
        raise Refusal(text, str(error)) from None


def _pool_of(vm: Facts) -> str:
    return str((vm.get("metadata") or {}).get(POOL, ""))


def give_back(view: View, found: Found) -> Order:
    """Return the order that powers a borrowed desktop off. What its user has written is discarded anyway."""
    name = found.vm["name"]
    if not is_borrowed(found.vm) or owner_of(found.vm) != view.user:
        raise Refusal(f"VM {shown(name)} is no desktop that you have borrowed; to shut it down, use the action stop.")
    expected = {"owner": view.user, "state": found.vm["state"]}
    vm = {"name": name, "state": "stopped", "owner": "", "force": True, "timeout": 1, "expected": expected}
    arguments = fleet_arguments(found.cluster, found.host, vm)
    return Order(found.host.name, "kvm_fleet", arguments, f"{name} is back in its pool.", changes_rights=True)
