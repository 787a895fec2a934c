# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role access_control: all hosts of a cluster get the same rules, with the VMs of all of them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._host.access.rules import check_peer_uris, pack, unpack
from ..._engine.picture import Cluster
from ..._engine.plan import Plan, Reader, Step, check_previews, read_state, refuse
from ..._engine.planner import Planner
from .grants import OWN, Grant, is_off, read_grants, selector_of
from .policy import Policy, losers, policy_in, policy_of, rules_of, vm_table

_MODULE = "_access"
_MAX_NAMES = 10


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    try:
        read_grants(settings["grants"])
    except ValidationError as error:
        yield str(error)


def read(host: Reader) -> dict[str, Any]:
    """Return the VMs and the current rules of a host."""
    return {**read_state(host, "ha"), _MODULE: host.preview(_MODULE, state="read", name=host.name)}


def plan_access(cluster: Cluster) -> Plan:
    """Return the steps that install, update, or remove access control."""
    plan = _plan_rules(cluster)
    if is_off(cluster.settings["grants"]):
        plan.steps = [Step("roles/access_control/tasks/configure.yml", state="absent")]
        return plan
    check_peer_uris([cluster.settings_of(name)["peer_uri"] or "" for name in cluster.hosts])
    plan.parts = {name: dict(host.facts[_MODULE]["host"], rules="") for name, host in cluster.hosts.items()}
    missing = {name: part["missing_packages"] for name, part in plan.parts.items() if part["missing_packages"]}
    plan.changes = [(name, f"install {', '.join(names)}") for name, names in missing.items()]
    update, *again = plan.steps
    values = {"rules": update["rules"], "admins": update["admins"]}
    plan.steps = [
        Step("roles/access_control/tasks/packages.yml", missing),
        Step("roles/access_control/tasks/configure.yml", state="present", **values),
        *again,
    ]
    plan.notes += _unused_words(cluster)
    return plan


def plan_refresh(cluster: Cluster) -> Plan:
    """Return the steps that update the rules of the hosts which have some."""
    plan = _plan_rules(cluster)
    bare = [name for name, rules in _installed(cluster).items() if not rules]
    if bare and not cluster.step and not is_off(cluster.settings["grants"]):
        plan.notes.append(f"{', '.join(bare)}: access control is not installed; run the playbook site.")
    return plan


def _installed(cluster: Cluster) -> dict[str, str]:
    return {name: unpack(host.facts[_MODULE]["host"]["rules"])[0] for name, host in cluster.hosts.items()}


def _plan_rules(cluster: Cluster) -> Plan:
    check_previews(cluster, _MODULE)
    refuse(
        f"kvm_access differs between {cluster.first.name} and {name}, but rights follow a VM to each host of its "
        "cluster; set it, and kvm_access_readers, for the whole cluster."
        for name, host in cluster.hosts.items()
        if any(host.settings[key] != cluster.settings[key] for key in ("grants", "readers"))
    )
    grants, installed = read_grants(cluster.settings["grants"]), _installed(cluster)
    old = [policy_in(rules) for rules in dict.fromkeys(installed.values())]
    table = {**_unseen(old if cluster.silent else []), **vm_table(grants, cluster.vms(), _clustered(cluster))}
    policy = policy_of(grants, cluster.settings["readers"], table)
    _warn_of_old_rules(cluster, sorted({name for each in old for name in losers(each, policy)}))
    rules, version = rules_of(policy)
    outdated = [name for name, text in installed.items() if text and text != rules]
    steps = [
        Step(
            "roles/access_control/tasks/configure.yml",
            outdated,
            state="updated",
            rules=pack(rules, version),
            admins=_admins(grants),
        )
    ]
    # Another run may have changed VMs since they were read, and its newer rules may just have been overwritten.
    if outdated and not (cluster.check_mode or cluster.step):
        steps.append(Step("roles/access_control/tasks/again.yml"))
    return Plan(steps)


def _unseen(policies: Sequence[Policy]) -> dict[str, Facts]:
    """Return the entries on which the hosts agree. The VMs of silent hosts keep them, for example for a failover."""
    table: dict[str, Facts] = {uuid: entry for policy in policies for uuid, entry in policy["vms"].items()}
    return {uuid: entry for uuid, entry in table.items() if all(p["vms"].get(uuid, entry) == entry for p in policies)}


def _clustered(cluster: Cluster) -> set[str]:
    """Return the names of the VMs of Pacemaker. If it does not answer, any VM of its host may be one."""
    known = {name for host in cluster.hosts.values() for name in host.ha.get("vms", ())}
    return known | {vm["name"] for host in cluster.hosts.values() if host.ha.get("error") for vm in host.vms}


def _admins(grants: Sequence[Grant]) -> dict[str, list[str]]:
    admins = [grant for grant in grants if grant.level == "admin"]
    return {key: sorted({name for grant in admins for name in getattr(grant, key)}) for key in ("users", "groups")}


def _warn_of_old_rules(cluster: Cluster, names: Sequence[str]) -> None:
    hosts = ", ".join([*cluster.silent, *cluster.off])
    if not hosts or cluster.is_drift:
        return
    shown = ", ".join(names[:_MAX_NAMES]) + (" and others" if len(names) > _MAX_NAMES else "")
    problem = f"the rights that {shown} lost are NOT REVOKED there" if names else "the old rules stay in effect there"
    Display().warning(
        f"Access control was not updated on {hosts}: {problem}; run 'site --tags access' for all hosts of the cluster "
        "as soon as they answer."
    )


def _unused_words(cluster: Cluster) -> list[str]:
    """Return a note for words that may be misspelled. They are no error, because their VMs may come later."""
    # Their VMs may be on the hosts that were not read.
    if cluster.silent or cluster.off:
        return []
    words = dict.fromkeys(word for grant in read_grants(cluster.settings["grants"]) for word in grant.vms)
    selector = selector_of(cluster.vms())
    unused = [word for word in words if word not in (OWN, "all") and not selector.strictly(word)]
    hint = "a word without a prefix such as tag_ or project_ is the name of a VM"
    return [f"kvm_access: no VM of this cluster matches {', '.join(unused)}; {hint}."] if unused else []


ACCESS = Planner(read, plan_access, "access_control", check=check)
REFRESH = replace(ACCESS, plan=plan_refresh)
