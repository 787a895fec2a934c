# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role backup: all hosts check the policies, and those with differences install their timers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import BARE, Selector
from ....module_utils._vm.backup.policy import Policy, inventory_policies, policies_of
from ..._cluster.selection import play_selector
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Reader, Step, changed_hosts, check_previews, read_state
from ..._engine.planner import Planner, in_any_batches
from .backups import check_words

_MODULE = "_backup_timers"


def _policies(settings: Facts) -> list[dict[str, Any]]:
    return inventory_policies(settings["policies"], settings["default_target"], settings["storage_pools"])


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    try:
        _policies(settings)
    except ValidationError as error:
        yield str(error)


def read(host: Reader) -> dict[str, Any]:
    """Return the changes that a host needs, and its VMs."""
    policies = _policies(host.settings)
    preview = host.preview(_MODULE, name=host.name, policies=policies)
    return {_MODULE: preview, "policies": policies, **(read_state(host) if policies else {})}


def plan_timers(cluster: Cluster) -> Plan:
    """Return the step of the hosts. Raise ValidationError if a host has refused a policy."""
    check_previews(cluster, _MODULE)
    parts = {name: {"policies": host.facts["policies"]} for name, host in cluster.hosts.items()}
    selector = play_selector(cluster)
    notes: set[str] = set()
    for policies in {id(host.settings["policies"]): host.facts["policies"] for host in cluster.hosts.values()}.values():
        check_words(selector, policies)
        notes.update(_notes(selector, policies))
    changed = changed_hosts(cluster, _MODULE)
    plan = Plan([Step("roles/backup/tasks/timers.yml", changed)], parts, sorted(notes))
    plan.vms = [("backups", text) for text in _schedules(cluster)] if changed else []
    return plan


def _time(schedule: str) -> str:
    return f"at {schedule}" if ":" in schedule else f"({schedule or 'on demand'})"


def _schedules(cluster: Cluster) -> list[str]:
    """Return each policy for the summary, with the number of its VMs."""
    counts: dict[tuple[str, str], int] = {}
    for host in cluster.hosts.values():
        policies = host.facts["policies"]
        selected = Counter(policy["name"] for vm in host.vms for policy in policies_of(policies, host.name, vm))
        for policy in policies:
            key = (policy["name"], _time(policy["schedule"]))
            counts[key] = counts.get(key, 0) + selected[policy["name"]]
    texts = [f"{name} {time} for {count} VM{'s' * (count != 1)}" for (name, time), count in counts.items()]
    return texts or ["remove the policies and their timers"]


def _notes(selector: Selector, policies: Sequence[Policy]) -> Iterator[str]:
    """Yield a note for each word that selects nothing, or that loses a VM to a later policy."""
    for number, policy in enumerate(policies):
        for word in policy["select"]:
            meanings = selector.meanings(word)
            label = f"Backup policy '{policy['name']}'"
            if word != "all" and not any(meanings.values()):
                yield f"{label}: '{word}' selects no VM yet."
            for kind in meanings.keys() & BARE:
                vms = [selector.vms[index] for index in meanings[kind]]
                if any(policy not in policies_of(policies[number:], host, vm) for host, vm in vms):
                    yield f"{label}: a later policy takes VMs of '{word}'; to prevent this, write {kind}_{word}."


TIMERS = Planner(read, plan_timers, "backup", check=check, is_joint=in_any_batches)
