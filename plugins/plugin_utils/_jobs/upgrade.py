# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role cluster_upgrade: which hosts get their turn, in which order, and what remains to be done afterwards.

A turn is evacuation, update, reboot, verification, and return. The reason `upgrade` in the maintenance state of a host
says that it must return to service. Its record says that its update is not yet verified.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Any, NamedTuple, TypedDict

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.errors import KvmError, ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._core.selection import words_of
from .._cluster.stopping import check_stop
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, Step, by_hosts, check_is_on, read_state, refuse
from .._engine.planner import Planner

REASON = "upgrade"
# An update of these packages restarts the services of the cluster, even without a reboot.
_CLUSTER_PACKAGES = {"corosync", "pacemaker", "sbd"}


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    if settings["timeout"] < 1:
        yield f"kvm_upgrade_timeout {settings['timeout']} is out of range; set 1 second or more."


def _is_selected(name: str, settings: Facts) -> bool:
    words = words_of(settings["only"])
    return not words or any(name == word or fnmatchcase(name, word) for word in words)


def _is_managed(host: Reader) -> bool:
    return bool(boolean(host.variables_of(host.name).get("kvm_manage_hosts", True), strict=False))


def read(host: Reader) -> dict[str, Any]:
    """Read the updates and the quorum. After an interrupted update, libvirt may not run."""
    if not _is_managed(host):
        return read_state(host, "ha")
    settings = host.settings
    found = host.preview(
        "_host_update",
        phase="search" if _is_selected(host.name, settings) else "status",
        packages=words_of(settings["packages"]),
        skip=settings["skip_checks"],
        **{name: settings[name] for name in ("refresh", "reboot")},
    )
    if found.get("is_interrupted") or found.get("failed"):
        return {"update": found, "state": host.preview("_host_state", parts=["ha"]).get("state")}
    return {"update": found, **read_state(host, "ha")}


def version_key(version: str) -> list[list[int]]:
    """Return the numbers of the upstream version and of the revision of a package, without its epoch."""
    return [list(map(int, re.findall(r"\d+", part))) for part in version.rpartition(":")[2].rsplit("-", 1)]


class _Turn(NamedTuple):
    """What happens to a host. `found` is the result of its search."""

    name: str
    found: Facts
    is_resumed: bool
    evacuates: bool
    updates: bool
    reboots: bool
    returns: bool


class TurnPart(TypedDict):
    """How the other hosts compare at the time of a turn, and the `witness` that records its reboot."""

    older: list[str]
    newer: list[str]
    updated: list[str]
    evacuates: bool
    reboots: bool
    may_stop: bool
    witness: str
    is_watched: bool
    packages: list[str]


def _found(host: Host) -> Facts:
    return host.facts.get("update") or {}


def _turn(host: Host) -> _Turn:
    found, maintenance = _found(host), _found(host)["maintenance"] or {}
    is_ours = maintenance.get("reason") == REASON
    is_closed = maintenance.get("state") == "maintenance"
    reboots = bool(found["reboot"]) and host.settings["reboot"] != "never"
    updates = bool(found["updates"] or found["is_interrupted"] or reboots)
    # A host that an administrator has taken out of service stays as it is.
    returns = is_ours or (updates and not is_closed)
    is_empty = is_closed and found["is_interrupted"] and not (found["running"] and host.state)
    is_resumed = is_ours or found["is_interrupted"]
    return _Turn(host.name, found, is_resumed, updates and returns and not is_empty, updates, reboots, returns)


def _turns(cluster: Cluster) -> list[_Turn]:
    """Return the turns. Empty hosts come early, and then those with the oldest QEMU, whose VMs can go anywhere."""
    turns = [_turn(host) for host in cluster.hosts.values() if "updates" in _found(host)]
    return sorted(
        (turn for turn in turns if turn.updates or turn.returns),
        key=lambda turn: (not turn.is_resumed, turn.evacuates, version_key(turn.found["qemu"])),
    )


def _may_stop(host: Host) -> bool:
    """Return whether the host may leave its cluster. Some packages only ask for a reboot when they are installed."""
    return host.settings["reboot"] != "never" or not _CLUSTER_PACKAGES.isdisjoint(_found(host)["updates"])


def _problems(cluster: Cluster) -> Iterator[str]:
    hosts = [host for host in cluster.play.values() if host]
    check_is_on(cluster, *words_of(cluster.settings["only"]))
    for word in words_of(cluster.settings["only"]):
        if not any(name == word or fnmatchcase(name, word) for name in (*cluster.play, *cluster.members, *cluster.off)):
            yield f"kvm_only_hosts: no host matches '{word}'; choose from {', '.join(cluster.play)}."
    unknown = [set(_found(host)["unknown"]) for host in hosts if "unknown" in _found(host)]
    for word in sorted(set.intersection(*unknown)) if unknown else ():
        yield f"kvm_upgrade_packages: no installed package matches '{word}'; correct the name."
    results = {host.name: _found(host) for host in cluster.hosts.values()}
    yield from by_hosts((name, found["msg"]) for name, found in results.items() if found.get("failed"))
    for name in cluster.dead:
        if _is_selected(name, cluster.settings) and any(found.get("peer") == name for found in results.values()):
            yield (
                f"{name} has not answered since an upgrade has rebooted it; wait for it, or look at its console. To "
                f"update the other hosts anyway, add --limit '!{name}'."
            )


def _parts(cluster: Cluster, turns: Sequence[_Turn]) -> dict[str, TurnPart]:
    found = {name: _found(host) for name, host in cluster.hosts.items() if _found(host)}
    versions = {name: version_key(found[name]["qemu"]) for name in found if found[name]["qemu"]}
    waiting = {turn.name for turn in turns if turn.updates}
    parts: dict[str, TurnPart] = {}
    for turn in turns:
        host, before, after = cluster.hosts[turn.name], versions.get(turn.name), version_key(turn.found["new_qemu"])
        others = [name for name in found if name != turn.name]
        known = [name for name in others if before and name in versions]
        parts[turn.name] = {
            "older": [name for name in known if versions[name] < (before or [])],
            "newer": [name for name in known if versions[name] > after],
            "updated": [name for name in others if name not in waiting and "updates" in found[name]],
            "evacuates": turn.evacuates and not turn.is_resumed,
            "reboots": turn.reboots,
            "may_stop": _may_stop(host) and (bool(host.ha) or not host.state),
            "witness": min(others, key=lambda name: found[name]["peer"] != host.name, default=host.name),
            "is_watched": any(each["peer"] == turn.name for each in found.values()),
            "packages": words_of(host.settings["packages"]),
        }
        waiting.discard(turn.name)
        versions.update({turn.name: after} if before else {})
    return parts


def _steps(cluster: Cluster, turns: Sequence[_Turn]) -> Iterator[Step]:
    for turn in turns:
        if turn.evacuates and not cluster.check_mode:
            yield Step("roles/cluster_upgrade/tasks/maintenance.yml", host=turn.name, state="maintenance")
        if turn.updates:
            yield Step("roles/cluster_upgrade/tasks/update.yml", [turn.name])
        if turn.returns and not cluster.check_mode:
            yield Step("roles/cluster_upgrade/tasks/maintenance.yml", host=turn.name, state="active")


def _description(turn: _Turn) -> str:
    reason = (turn.found["maintenance"] or {}).get("reason")
    actions = {
        "complete an interrupted upgrade": turn.is_resumed,
        "evacuate": turn.evacuates,
        "update": turn.found["updates"],
        f"reboot ({', '.join(turn.found['reboot'])})": turn.reboots,
        "return to service" if turn.returns else "stay in maintenance" + f" for {reason}" * bool(reason): True,
    }
    return ", ".join(text for text in actions if actions[text])


def plan_preparation(cluster: Cluster) -> Plan[TurnPart]:
    """Return the steps that complete an interrupted run, and check all evacuations before the first one."""
    refuse(_problems(cluster))
    turns = _turns(cluster)
    for turn in (turn for turn in turns if turn.updates):
        if _may_stop(cluster.hosts[turn.name]):
            check_stop(cluster, [turn.name])
        if turn.reboots and turn.found["running"] and not turn.evacuates:
            names = ", ".join(turn.found["running"])
            refuse([f"{turn.name} needs a reboot, but runs {names}; stop them, or set kvm_upgrade_reboot to never."])
    notes = [f"{number}. {turn.name}: {_description(turn)}" for number, turn in enumerate(turns, 1)]
    notes += by_hosts(
        (turn.name, f"{name} {old or '(new)'} -> {new}")
        for turn in turns
        for name, (old, new) in sorted(turn.found["updates"].items())
    )
    resumed = [turn for turn in turns if turn.is_resumed]
    rehearses = any(turn.evacuates and not turn.is_resumed for turn in turns)
    if rehearses and resumed and cluster.check_mode:
        notes.append(f"Check mode cannot show where VMs would go, because {resumed[0].name} must return first.")
        rehearses = False
    changes = [(turn.name, "return to service") for turn in resumed if turn.returns and cluster.check_mode]
    steps = [*_steps(cluster, resumed), *([Step("roles/cluster_upgrade/tasks/rehearse.yml")] if rehearses else [])]
    return Plan(steps, _parts(cluster, turns), notes, changes)


def plan_turns(cluster: Cluster) -> Plan:
    """Return the steps of the hosts that were not interrupted."""
    turns = _turns(cluster)
    steps = _steps(cluster, [turn for turn in turns if not turn.is_resumed])
    return Plan([*steps, Step("roles/cluster_upgrade/tasks/report.yml", turns=[turn.name for turn in turns])])


def check_quorum(host: Reader) -> dict[str, Any]:
    """Raise KvmError if the cluster cannot do without the host now. Before a repair, libvirt may not answer."""
    found = host.preview("_host_state", parts=["ha"])
    advice = f"{host.name} stays in maintenance. Then run the playbook upgrade again."
    if found.get("failed") and host.values["is_updated"]:
        raise KvmError(f"{found['msg']} {advice}")
    try:
        check_stop(Cluster([host.name], {host.name: Host(host.name, facts=found)}), [host.name])
    except ValidationError as error:
        raise KvmError(str(error).replace("Nothing was changed.", advice)) from error
    return {}


def read_status(host: Reader) -> dict[str, Any]:
    """Read a host after all turns."""
    return {"update": host.require("_host_update", phase="status")} if _is_managed(host) else {}


def _remarks(cluster: Cluster, name: str) -> Iterator[tuple[str, str]]:
    """Yield what remains to be done for a host and its VMs, with their names."""
    if name not in cluster.hosts:
        silent = "it did not answer" if name in cluster.dead else "it is switched off"
        yield name, f"not updated: {'it is not part of this run' if name in cluster.outside else silent}"
        return
    host = cluster.hosts[name]
    found, before = _found(host), host.results["before"].get("update") or {}
    if "updates" not in before:
        yield name, f"not updated: {'it is not in kvm_only_hosts' if before else 'kvm_manage_hosts is false'}"
    if before.get("kept"):
        yield name, f"kept back, because they are held or would remove packages: {', '.join(before['kept'])}"
    # Check mode has left the host as it was. A real run would reboot it, and move its VMs.
    is_outdated = cluster.check_mode and name in cluster.step["turns"]
    if found.get("reboot") and not (is_outdated and host.settings["reboot"] != "never"):
        yield name, f"needs a reboot ({', '.join(found['reboot'])}); run upgrade with kvm_upgrade_reboot=if_needed"
    for vm, is_old in () if is_outdated else found.get("running", {}).items():
        if is_old:
            yield vm, f"still runs an old QEMU on {name}; migrate it, or restart it with the playbook power"


def plan_report(cluster: Cluster) -> Plan:
    """Return what remains to be done, as notes and as lines of the summary."""
    names: dict[str, list[str]] = {}
    for name, text in (remark for member in (*cluster.members, *cluster.off) for remark in _remarks(cluster, member)):
        names.setdefault(text, []).append(name)
    lines = [(", ".join(names[text]), text) for text in names]
    # As `changes` of a host, the summary would cut them off after those of its maintenance.
    return Plan(notes=[": ".join(line) for line in lines], vms=lines)


UPGRADE = Planner(read, plan_preparation, "cluster_upgrade", check=check)
TURNS = replace(UPGRADE, plan=plan_turns)
QUORUM = replace(UPGRADE, read=check_quorum)
REPORT = replace(UPGRADE, read=read_status, plan=plan_report)
