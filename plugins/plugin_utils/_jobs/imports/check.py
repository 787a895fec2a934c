# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook import: the plans of all hosts as one. A VM that is refused does not stop the others."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.facts import Facts
from ..._cluster import quotas
from ..._cluster.tables import table
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, refuse
from ..._engine.planner import Planner
from ..._placement.filters import amount
from .hosts import NEW_IDENTITY
from .sources import with_variables

Row = dict[str, Any]
_IDENTITY = ("name", "uuid")


def read_previews(host: Reader) -> dict[str, Any]:
    """Plan the imports of a host. Its options are by the position of their row."""
    previews = {}
    for index, options in host.values["options"].items():
        preview: Facts = {}
        if not host.values["rows"][int(index)]["is_imported"]:
            preview = host.preview(
                "kvm_import",
                **options,
                password=host.settings["import_password"] or None,
                cluster_macs=host.values["cluster_macs"],
                usage="project" in options or "owner" in options,
            )
        found = {key: preview[key] for key in ("failed", "msg", "entry", "dropped", "space") if key in preview}
        usage = [vm for vm in preview.get("usage", ()) if vm["name"] == preview["entry"]["name"]]
        previews[index] = {**found, "options": options, "usage": usage}
    return {"previews": previews}


class _Space:
    """The bytes that the accepted VMs need in each pool. A shared pool has no host."""

    def __init__(self, hosts: Mapping[str, Host]) -> None:
        pools = ((name, pool) for name, host in hosts.items() for pool in host.state["placement"]["pools"])
        self._shared = {(name, pool["name"]) for name, pool in pools if pool["shared"]}
        self._needed: Counter[tuple[str, str]] = Counter()
        self._free: dict[tuple[str, str], int] = {}

    def take(self, host: str, needs: Sequence[Facts]) -> str:
        """Count a VM. If it does not fit beside those before it, return the problem instead."""
        by_key = {(need["pool"], "" if (host, need["pool"]) in self._shared else host): need for need in needs}
        for key, need in by_key.items():
            left = self._free.setdefault(key, need["free"]) - self._needed[key]
            if need["needed"] > left:
                return (
                    f"it needs {amount(need['needed'])} in pool '{key[0]}', but the VMs before it leave "
                    f"{amount(left)}; free up space, or use another pool."
                )
        self._needed.update({key: need["needed"] for key, need in by_key.items()})
        return ""

    def lines(self) -> list[str]:
        rows = [
            (pool, host or "shared", amount(needed), amount(self._free[pool, host]))
            for (pool, host), needed in sorted(self._needed.items())
        ]
        return table(("POOL", "HOST", "NEEDED", "FREE"), rows) if rows else []


class _Identities:
    """The VMs of all hosts by their names, UUIDs, and MAC addresses."""

    def __init__(self, hosts: Mapping[str, Host]) -> None:
        self._owners: dict[tuple[str, str], list[tuple[str, str]]] = {}
        for name, host in hosts.items():
            for vm in host.vms:
                for key in self._keys(vm):
                    self._owners.setdefault(key, []).append((name, vm["name"]))

    @staticmethod
    def _keys(vm: Facts) -> list[tuple[str, str]]:
        return [*((key, vm[key]) for key in _IDENTITY), *(("mac", nic.get("mac")) for nic in vm.get("nics", ()))]

    def conflicts(self, host: str, entry: Facts) -> Iterator[str]:
        """Yield why a host cannot get a VM. It has checked its own VMs."""
        for kind, value in self._keys(entry):
            for other, vm in self._owners.get((kind, value), ()):
                if other != host and kind == "name":
                    yield f"VM '{vm}' exists on {other}; if it is another VM, set kvm_import_name."
                elif other != host:
                    yield f"VM '{vm}' on {other} has {value} of the source; {NEW_IDENTITY}."


def check_imports(cluster: Cluster) -> Plan:
    """Return the `sources` that each host imports, the `lines` of the plan, and the `problems` for the end of the run.

    The step has the `rows` of hosts.py and its `host`, and each host has the result `previews`.
    """
    hosts = {name: host for name, host in sorted(cluster.play.items()) if host}
    rows: list[Row] = [dict(row) for row in cluster.step["rows"]]
    space, identities = _Space(hosts), _Identities(hosts)
    for index, row in enumerate(rows):
        previews = hosts[row["host"]].results["previews"]["previews"] if row["host"] in hosts else {}
        row.update(previews.get(str(index), {}))
        if row["problem"] or row["is_imported"]:
            continue
        if "entry" not in row:
            row["problem"] = with_variables(
                row.get("msg") or f"{row['host']} has not answered; run the playbook again."
            )
            continue
        row["name"] = row["entry"]["name"]
        conflict = next(identities.conflicts(row["host"], row["entry"]), "")
        row["problem"] = conflict or space.take(row["host"], row["space"])
    accepted = [row for row in rows if not row["problem"]]
    problems = [_problem(row) for row in rows if row["problem"]]
    refuse([] if accepted else problems)
    lines = [*table(("VM", "HOST", "SPACE", "ACTION"), map(_cells, rows)), *space.lines()]
    lines += [f"{row['name']} does not get: {', '.join(row['dropped'])}" for row in accepted if row.get("dropped")]
    counts = quotas.are_set(cluster) and any(row.get("usage") for row in accepted)
    parts: dict[str, Any] = {name: {"sources": [], "usage": [], "problems": [], "counts": counts} for name in hosts}
    for row in (row for row in accepted if "options" in row):
        parts[row["host"]]["sources"].append({"name": row["name"], "options": row["options"]})
        parts[row["host"]]["usage"] += row["usage"]
    # The planner runs on this host.
    parts[cluster.step["host"]].update(lines=[*lines, *problems], problems=problems)
    return Plan(parts=parts)


def _problem(row: Row) -> str:
    subject = " on ".join(filter(None, (row["location"], row["host"])))
    return str(row["problem"] if row["problem"].startswith(row["location"]) else f"{subject}: {row['problem']}")


def _cells(row: Row) -> list[str]:
    if row["problem"]:
        return [row["name"] or row["location"], row["host"], "", "refused"]
    if row["is_imported"]:
        return [row["name"], row["host"], "", "imported earlier"]
    needed = sum(need["needed"] for need in row["space"])
    return [row["name"], row["host"], amount(needed) if needed else "", "import"]


def check_quotas(cluster: Cluster) -> Plan:
    """Raise Report if the imports exceed a quota. Each host has its `present` use, and the result of `checked`."""

    def planned(host: Host) -> Host:
        new = host.results["checked"]["hosts"][host.name]["usage"]
        names = {vm["name"] for vm in new}
        kept = [vm for vm in host.results["present"]["usage"] if vm["name"] not in names]
        return replace(host, results={"preview": {"usage": [*kept, *new]}})

    hosts = {name: planned(host) for name, host in cluster.hosts.items()}
    others = {name: host and planned(host) for name, host in cluster.others.items()}
    return quotas.check_plans(replace(cluster, hosts=hosts, others=others))


PREVIEWS = Planner(read_previews)
CHECK = Planner(plan=check_imports)
QUOTAS = Planner(plan=check_quotas)
