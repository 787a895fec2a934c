# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role vm_fleet: which VM is managed on which host, which ones are skipped, and which ones are purged."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, TypedDict

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.purge import REQUESTED_BY, check_purge
from ....module_utils._core.selection import Located, Selector, words_of
from ..._cluster import quotas, scheduling, waking
from ..._cluster.cpus import cpu_notes, cpu_option
from ..._cluster.macs import mac_usage
from ..._cluster.vm_pools import pool_vms
from ..._engine import created
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, read_state, refuse
from ..._engine.planner import Planner
from ..recover import plan_records
from .lists import Lists
from .origins import Origins, former_names
from .surge import delete_temporary

_OPTIONS = "vm_fleet_{0} (kvm_{0} for the playbooks)"
_AGAIN = Step("roles/vm_fleet/tasks/main.yml", name="plan again")


class FleetPart(TypedDict):
    """Options of kvm_fleet. Large dictionaries are JSON, because Ansible would convert each entry for each host."""

    vms: Sequence[Facts]
    existing: list[str]
    defaults: Facts
    cluster_macs: Facts
    cluster_cpu: str
    other_hosts: str
    assume_present: Facts
    # The VMs that a reinstalled host defines from their records.
    restored: Sequence[Facts]


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    yield from scheduling.check(settings)
    yield from quotas.check(settings)
    if not 0 <= settings["purge_limit"] <= 100:
        yield f"vm_fleet_purge_limit {settings['purge_limit']} is out of range. Set it to 0 to 100 percent."
    # The playbooks have a default for the name, but other projects can have the same.
    if settings["purge"] and (not settings["name"] or settings["has_name"] is False or settings["has_list"] is False):
        yield (
            "vm_fleet_purge requires vm_fleet_name, and kvm_purge requires kvm_fleet_name and kvm_vms, because a purge "
            "deletes the VMs of that fleet that are not listed. Set them, or do not purge."
        )
    if settings["select"] is not None and not words_of(settings["select"]):
        yield "vm_fleet_select (kvm_select for the playbooks) is empty. Name VMs, or remove it to manage all of them."
    if not settings["batch_size"].removesuffix("%").strip().isdecimal() and settings["batch_size"]:
        yield f"vm_fleet_batch_size '{settings['batch_size']}' is invalid. Set a number, or a percentage such as 25%."


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, the shared images that they use, the state of their records, and its room."""
    state = read_state(host, "images", "records", "templates", *scheduling.PARTS)
    facts: dict[str, Facts] = {**state, "created": created.on_host(host.name)}
    if host.settings["assumes"]:
        # The first host creates the templates in shared pools.
        creators = dict.fromkeys([host.name, host.active[0]])
        templates = [template for name in creators for template in created.TEMPLATES.get(name) or ()]
        facts["assume_present"] = {"pools": created.POOLS.get(host.name) or [], "templates": templates}
    return facts


def plan_fleet(cluster: Cluster) -> Plan[FleetPart]:
    """Return the VMs of each host, and what kvm_fleet must know about the other hosts."""
    record_steps, restored = plan_records(cluster)
    lists, listed, notes = _read_lists(cluster, {entry["name"] for entries in restored.values() for entry in entries})
    purged = _purged(cluster, listed)
    try:
        assigned, reasons = lists.assign({name for names in purged.values() for name in names})
    except ValidationError:
        if not cluster.power.closed:
            raise
        # A host that power saving has left closed may have the room. The run plans again after its return.
        return waking.with_wake(cluster, [], Plan(), _AGAIN)
    macs = mac_usage({name: host.vms for name, host in cluster.hosts.items()}, listed)
    notes += [*reasons, *cpu_notes(cluster), *macs["collisions"]]

    vms = {}
    for name in cluster.hosts:
        vms[name] = [*assigned[name], *({"name": vm, "options": {"state": "absent"}} for vm in purged[name])]
    parts = parts_of(cluster, vms, macs["owners"])
    for name, part in parts.items():
        part["restored"] = restored[name]

    placement = {name: [vm["name"] for vm in assigned[name]] for name in cluster.hosts}
    plan = Plan([*record_steps, *_steps(cluster)], parts, notes, variables={"vm_fleet_placement": placement})
    if cluster.others:
        # The hosts of a play get the same result of the planner, but each cluster has its own placement.
        plan.steps.insert(0, Step("roles/vm_fleet/tasks/placement.yml", placement=placement))
    if quotas.are_set(cluster):
        plan.joint = Step("roles/vm_fleet/tasks/quotas.yml")

    needed = [name for name in cluster.off if assigned[name]]
    plan.vms = [(vm["name"], f"create on {name}") for name in needed for vm in assigned[name]]
    if not needed:
        plan.notes += waking.off_notes(cluster)
    return waking.with_wake(cluster, needed, plan, _AGAIN)


def _steps(cluster: Cluster) -> list[Step]:
    if cluster.check_mode:
        return [Step("roles/vm_fleet/tasks/check.yml"), delete_temporary(cluster.hosts.values(), {})]
    if quotas.are_set(cluster):
        # The hosts have already planned their VMs in the joint step.
        return [Step("roles/vm_fleet/tasks/rollout.yml")]
    return [Step("roles/vm_fleet/tasks/converge.yml")]


def _read_lists(cluster: Cluster, recorded: Collection[str]) -> tuple[Lists, list[Facts], list[str]]:
    """Return the VMs that this run manages, all listed VMs, and notes about the difference."""
    lists = Lists(cluster)
    listed: list[Facts] = []
    notes: list[str] = []
    for hosts in with_same_lists(cluster):
        settings = hosts[0].settings
        vms = listed_vms(cluster, settings)
        origins = Origins(cluster, vms, settings["defaults"], recorded)
        selected, unknown = origins.without_unknown(_selected(cluster, vms, settings, origins))
        managed, skipped = _without_skipped(cluster, selected, recorded, origins)
        if settings["name"]:
            refuse(_taken_by_users(cluster, selected))
        lists.add(hosts, managed, origins)
        listed += vms
        notes += [*unknown, *skipped]
    refuse(_taken_uuids(cluster, listed))
    return lists, listed, notes


def parts_of(cluster: Cluster, vms: Mapping[str, Sequence[Facts]], mac_owners: Facts) -> dict[str, FleetPart]:
    """Return the values with which each host calls kvm_fleet for its references in `vms`."""
    positions = {name: number for number, name in enumerate(sorted([*cluster.members, *cluster.off]))}
    owners = json.dumps(mac_owners)
    cpu = json.dumps(cpu_option(cluster))
    parts = {}
    for name, host in cluster.hosts.items():
        defaults = {"mac_range": host.settings["mac_range"]}
        if in_batches(host):
            defaults["apply"] = "restart"
        parts[name] = FleetPart(
            vms=vms[name],
            existing=[vm["name"] for vm in host.vms],
            defaults=defaults,
            cluster_macs={"owners": owners, "hosts": len(positions), "position": positions[name]},
            cluster_cpu=cpu,
            other_hosts=json.dumps(cluster.other_images(name)) if len(cluster.members) > 1 else "",
            assume_present=host.facts.get("assume_present", {}),
            restored=[],
        )
    return parts


def _taken_uuids(cluster: Cluster, listed: Sequence[Facts]) -> Iterator[str]:
    """Yield a problem for each missing VM whose UUID exists under another name, as after virsh domrename."""
    deleted = {str(vm["name"]) for vm in listed if vm.get("state") == "absent"}
    holders = {vm.get("uuid"): (host, vm["name"]) for host, vm in cluster.vms() if vm["name"] not in deleted}
    known = deleted | {vm["name"] for _host, vm in cluster.vms()}
    for vm in listed:
        host, name = holders.get(str(vm.get("uuid")).lower(), ("", ""))
        if name and str(vm["name"]) not in known and str(vm.get("renamed_from")) != name:
            yield f"VM '{vm['name']}': its UUID belongs to '{name}' on {host}; use that name, or set renamed_from."


def _is_requested(vm: Facts) -> bool:
    return REQUESTED_BY in (vm.get("metadata") or {})


def _taken_by_users(cluster: Cluster, listed: Sequence[Facts]) -> Iterator[str]:
    """Yield a problem for each entry that would adopt the VM of a user by accident. That user is root in the guest."""
    owners = {vm["name"]: vm["owner"] for _host, vm in cluster.vms() if _is_requested(vm) and not vm["fleet"]}
    for name in (str(vm["name"]) for vm in listed if str(vm["name"]) in owners and vm.get("owner") is None):
        yield (
            f"VM '{name}': a user has created it through self_service; choose another name, or set "
            f"'owner: {owners[name]}' to manage this VM."
        )


def in_batches(host: Host) -> bool:
    """Return whether VMs are restarted in batches."""
    return bool(int(host.settings["batch_size"].removesuffix("%") or 0))


def with_same_lists(cluster: Cluster) -> list[list[Host]]:
    """Return the hosts that have the same lists of VMs. Usually, these are all hosts."""
    groups: dict[tuple[int, int], list[Host]] = {}
    for host in (*cluster.hosts.values(), *cluster.off.values()):
        groups.setdefault((id(host.settings["vms"]), id(host.settings["vm_pools"])), []).append(host)
    return list(groups.values())


def listed_vms(cluster: Cluster, settings: Facts) -> list[Facts]:
    """Return the VMs of the desktop pools, followed by those of the list."""
    if not settings["vm_pools"]:
        return list(settings["vms"])
    skipped = [vm["name"] for host in cluster.hosts.values() if host.in_maintenance for vm in host.vms]
    current = [vm for _host, vm in cluster.vms()]
    assign = {key: value for key, value in settings["assign"].items() if value is not None}
    assign["users"] = words_of(assign.get("users"))
    return [
        *pool_vms(settings["vm_pools"], current, skipped, defaults=settings["defaults"], **assign),
        *settings["vms"],
    ]


def _selected(cluster: Cluster, vms: Sequence[Facts], settings: Facts, origins: Origins) -> Sequence[Facts]:
    """Return the listed VMs that vm_fleet_select selects, by their desired tags and their current host."""
    if not settings["select"]:
        return vms
    hosts = origins.hosts()
    common = {"fleet": settings["name"], **settings["defaults"]}
    own: list[Located] = [
        (hosts.get(str(vm["name"])) or vm.get("host") or "", {**common, **vm, "listed": vm}) for vm in vms
    ]
    others = [(name, vm) for name, host in cluster.others.items() if host for vm in (*host.vms, *host.settings["vms"])]
    groups = Selector([*own, *others], [*cluster.play, *cluster.off], hint=" Only listed VMs can be selected.").select(
        settings["select"]
    )
    chosen = {id(vm.get("listed")) for group in groups for _host, vm in group}
    return [vm for vm in vms if id(vm) in chosen]


def _without_skipped(
    cluster: Cluster, vms: Sequence[Facts], recorded: Collection[str], origins: Origins
) -> tuple[list[Facts], list[str]]:
    """Return the VMs that this run can manage, and notes about the others.

    A missing VM may be on a silent host. It is only created if `host` names one that has answered, and not with
    --limit. VMs on hosts in maintenance are not changed, and none are created there. The options of `recorded` VMs,
    which this run defines from their records, are unknown until the next one.
    """
    found = origins.hosts()
    closed = [host.name for host in cluster.hosts.values() if host.in_maintenance]
    managed, unknown, waiting = [], [], []
    # The names of the instances of Molecule have the ID of their run.
    silent = [] if cluster.settings.get("has_new_names") else cluster.silent
    for vm in (vm for vm in vms if str(vm["name"]) not in recorded):
        name = str(vm["name"])
        if name not in found and silent and (cluster.outside or vm.get("host") not in (*cluster.hosts, *cluster.off)):
            unknown.append(name)
        elif found.get(name, origins.host_for(vm)) in closed:
            waiting.append(name)
        else:
            managed.append(vm)
    notes = {
        f"Skipped VMs that may be on {', '.join(silent)}, which is not reachable or not part of this run: "
        f"{', '.join(unknown)}. Run the play again with all hosts of the cluster. If a host is lost, run the "
        "playbook recover.": unknown,
        f"VMs from before the reinstallation of their host: {', '.join(sorted(recorded))}. They are defined from their "
        "records. The next run compares them with the inventory.": sorted(recorded),
        f"Skipped VMs of {', '.join(closed)}, which is in maintenance: {', '.join(waiting)}.": waiting,
    }
    return managed, [note for note, names in notes.items() if names]


def _purged(cluster: Cluster, listed: Sequence[Facts]) -> dict[str, list[str]]:
    """Return the members of the fleet that are not listed, by host.

    Each is deleted by name where it was found, so VMs that are created or moved during the run are not deleted.
    """
    names = {str(vm["name"]) for vm in listed} | former_names(listed, cluster.settings["defaults"])
    purged: dict[str, list[str]] = {name: [] for name in cluster.hosts}
    fleets: dict[str, Facts] = {}
    for host in cluster.hosts.values():
        if host.settings["purge"] and not host.settings["select"]:
            fleet = host.settings["name"]
            fleets.setdefault(fleet, host.settings)
            members = (vm["name"] for vm in host.vms if vm["fleet"] == fleet and not _is_requested(vm))
            purged[host.name] = [name for name in members if name not in names]
    for fleet, settings in fleets.items():
        found = {vm["name"] for _host, vm in cluster.vms() if vm["fleet"] == fleet and not _is_requested(vm)}
        if not settings["purge_all"]:
            try:
                check_purge(fleet, sorted(found - names), len(found), settings["purge_limit"], "", _OPTIONS)
            except ValidationError as error:
                raise ValidationError(f"{error} Nothing was changed.") from None
    return purged


FLEET = Planner(read, plan_fleet, "vm_fleet", check=check)
