# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_quotas: the use of each limit on all hosts to which it applies, from the result `usage` of their modules."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from .._engine.picture import Cluster, is_temporary
from .._engine.plan import Plan, Report
from .._engine.planner import Planner
from .._placement.options import validated
from .._placement.quotas import Limit, limits_of
from .tables import table

# The VMs of each host that was read.
Usage = Mapping[str, Sequence[Facts]]
_MOST_DEVICES = 5
_UNKNOWN = {
    "storage": ("the size of these disks cannot be read", "start their pools or VMs, or detach them"),
    "bandwidth": ("these NICs are unlimited", "set the average of their inbound and outbound bandwidth"),
}


@dataclass
class Use:
    """The use of a limit before the plans, and the `total` after them."""

    limit: Limit
    # Hosts to which the limit applies, and that were not read.
    silent: Sequence[str]
    used: int = 0
    total: int = 0
    # Devices that are missing in the total, and those of VMs that get more of them.
    unknown: list[str] = field(default_factory=list)
    added: list[str] = field(default_factory=list)

    def add(self, vm: Facts) -> None:
        """Count a VM."""
        key, name, resource = self.limit[:3]
        before, after = (use if use and use[key] == name else {} for use in (vm["before"], vm["after"]))
        old, new = (use.get("unknown", {}).get(resource, ()) for use in (before, after))
        used, total = before.get(resource, 0), after.get(resource, 0)
        # A limit for a NIC that had none is no growth.
        self.used += max(used, total) if len(new) < len(old) else used
        self.total += total
        devices = [f"{device} of {vm['name']}" for device in new]
        self.unknown += devices
        self.added += devices if len(new) > len(old) else []

    @property
    def grows(self) -> bool:
        return self.total > self.used

    def error(self) -> str:
        """Return why the plans must not be applied, or ""."""
        if self.added or (self.grows and self.unknown):
            return self._about(self.added or self.unknown)
        return self.limit.error(self.used, self.total, self.silent)

    def warning(self) -> str:
        """Return what the user should know if the plans are applied, or ""."""
        return self._about(self.unknown) if self.unknown else self.limit.warning(self.used, self.total)

    def _about(self, devices: Sequence[str]) -> str:
        problem, cure = _UNKNOWN[self.limit.resource]
        more = f", and {len(devices) - _MOST_DEVICES} more" * (len(devices) > _MOST_DEVICES)
        text = self.limit.described(self.used, self.total)
        return f"{text}, but {problem}: {', '.join(devices[:_MOST_DEVICES])}{more}; {cure}."


def _limits(quotas: Sequence[Facts] | None) -> list[Limit]:
    return list(limits_of(validated({"hosts": [], "quotas": quotas}, "kvm_quotas")["quotas"])) if quotas else []


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    try:
        _limits(settings["quotas"])
    except ValidationError as error:
        yield str(error)


def are_set(cluster: Cluster) -> bool:
    """Return whether a host of the play has quotas. All clusters are then counted before the first one is changed."""
    return any(host.settings["quotas"] for host in cluster.play.values() if host)


def _scopes(cluster: Cluster) -> dict[Limit, set[str]]:
    """Return the hosts of each limit: all members of the clusters in which a host has the same limit."""
    play = cluster.play
    found: dict[int, tuple[Sequence[Facts], set[str]]] = {}
    for name in dict.fromkeys([*cluster.members, *play, *cluster.groups.get("kvm_hosts", ())]):
        host = play.get(name)
        settings = host.settings if host else cluster.settings_of(name)
        members = (settings["hosts"] if "hosts" in list(settings) else cluster.groups.get(settings["cluster"])) or ()
        # A play of the user can be meant for some of the hosts.
        if name in members:
            found.setdefault(id(settings["quotas"]), (settings["quotas"], set()))[1].update(members)
    scopes: dict[Limit, set[str]] = {}
    for quotas, hosts in found.values():
        for limit in _limits(quotas):
            scopes.setdefault(limit, set()).update(hosts.difference(cluster.empty))
    return scopes


def use_per_quota(cluster: Cluster, usage: Usage) -> list[Use]:
    """Return the use of each limit that applies to a host in `usage`.

    During a migration, a VM is on two hosts. It counts once. Temporary copies do not count.
    """
    hosts = filter(None, cluster.play.values())
    temporary = {(host.name, vm["name"]) for host in hosts for vm in host.vms if is_temporary(vm)}
    vms: dict[tuple[str, str], list[tuple[str, Facts]]] = {}
    for host, vm in ((name, vm) for name in usage for vm in usage[name] if (name, vm["name"]) not in temporary):
        for key in {(key, use[key]) for use in (vm["before"], vm["after"]) if use for key in ("project", "owner")}:
            vms.setdefault(key, []).append((host, vm))
    uses = []
    for limit, scope in sorted(_scopes(cluster).items()):
        use = Use(limit, sorted(scope.difference(usage)))
        own = sorted((vm for host, vm in vms.get((limit.key, limit.name), ()) if host in scope), key=_rank)
        for vm in {(vm["name"], vm["uuid"]): vm for vm in own}.values():
            use.add(vm)
        uses += [use] if scope.intersection(usage) else []
    return uses


def _rank(vm: Facts) -> tuple[str, bool, bool]:
    """Return the key by which the last definition of a VM is one that stays, and one that changes."""
    return vm["name"], bool(vm["after"]), vm["after"] != vm["before"]


def use_table(uses: Sequence[Use]) -> list[str]:
    """Return the lines of a table with the use of each limit."""

    def row(use: Use) -> list[str]:
        limit, more = use.limit, "+" * bool(use.unknown or use.silent)
        amounts = (limit.shown(limit.limit), limit.shown(use.used) + more, limit.shown(use.total) + more)
        return [f"{limit.key} {limit.name}", limit.resource, *amounts]

    return table(("QUOTA", "RESOURCE", "LIMIT", "BEFORE", "AFTER"), map(row, uses))


def _counted(cluster: Cluster) -> list[Use]:
    results = {name: host.results["preview"] for name, host in cluster.play.items() if host}
    return use_per_quota(cluster, {name: result["usage"] for name, result in results.items() if "usage" in result})


def check_plans(cluster: Cluster) -> Plan:
    """Raise Report if the `preview` of the hosts of all clusters exceeds a quota.

    The part of each host has the `lines` to show, the limits that have `grown`, and the clones that are `postponed`.
    """
    uses = _counted(cluster)
    errors = list(filter(None, (use.error() for use in uses)))
    if errors:
        raise Report([*errors, "No VM was changed.", *use_table(uses)])
    lines = [*use_table(uses), *(f"Warning: {text}" for text in (use.warning() for use in uses) if text)]
    silent = sorted({host for use in uses for host in use.silent})
    lines += [f"Not counted: {', '.join(silent)}. Until a run reads them, their quotas cannot grow."] * bool(silent)
    part = {"lines": lines, "grown": [use.limit.label for use in uses if use.grows and not cluster.check_mode]}
    previews = {name: host.results["preview"] for name, host in cluster.play.items() if host}
    return Plan(parts={name: {**part, "postponed": found.get("postponed", [])} for name, found in previews.items()})


def check_again(cluster: Cluster) -> Plan:
    """Return the `lines` to show after the changes. The step has the limits that have `grown`."""
    grown = [use for use in _counted(cluster) if use.limit.label in cluster.step["grown"]]
    lines = [
        f"Warning: {use.limit.label}: the limit is {use.limit.shown(use.limit.limit)}, and "
        f"{use.limit.shown(use.total)} is in use, which is more than this run has planned; check what another run has "
        "added at the same time, and delete VMs or raise the limit."
        for use in grown
        if use.limit.is_exceeded(use.total)
    ]
    return Plan(parts={name: {"lines": lines} for name in cluster.play})


QUOTAS = Planner(plan=check_plans)
RECOUNT = Planner(plan=check_again)
