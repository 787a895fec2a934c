# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The quotas of a request: those of kvm_quotas, and kvm_self_service_quota for a user who has none there."""

from __future__ import annotations

from collections.abc import Iterator

from ..._cluster import quotas
from ..._engine.picture import Cluster
from ..._placement.options import validated
from ..._placement.quotas import limits_of
from .request import Refusal, shown
from .view import Order, View


def check_quotas(view: View, order: Order, usage: quotas.Usage) -> None:
    """Raise Refusal if the plan in `usage` exceeds a quota, or if none limits a user who needs one."""
    cluster, name = next(c for c in view.clusters if order.host in c.hosts), order.arguments["vms"][0]["name"]
    project = next((vm["after"]["project"] for vm in usage[order.host] if vm["name"] == name and vm["after"]), None)
    uses = quotas.use_per_quota(cluster, usage)
    # The limits of other clusters do not apply to this host.
    applying = {use.limit[:2] for use in quotas.use_per_quota(cluster, {order.host: []})}
    if order.quota == "required" and ("owner", view.user) not in applying:
        default = list(_default_uses(view, cluster, usage))
        if not default and ("project", project) not in applying:
            raise Refusal(f"user {shown(view.user)} has no quota; ask an administrator for one.")
        uses += default
    errors = " ".join(filter(None, (use.error() for use in uses)))
    if errors:
        raise view.refusal(name, errors)


def _default_uses(view: View, cluster: Cluster, usage: quotas.Usage) -> Iterator[quotas.Use]:
    entry = {**(cluster.settings["self_service_quota"] or {}), "owner": view.user}
    silent = [name for name in {*view.silent, *cluster.silent} if name not in cluster.empty]
    # A VM that migrates is on two hosts. Its definition that changes counts.
    vms = sorted((vm for found in usage.values() for vm in found), key=lambda vm: vm["after"] != vm["before"])
    for limit in limits_of(validated({"hosts": [], "quotas": [entry]}, "kvm_self_service_quota")["quotas"]):
        use = quotas.Use(limit, sorted(silent))
        for vm in {(vm["name"], vm["uuid"]): vm for vm in vms}.values():
            use.add(vm)
        yield use
