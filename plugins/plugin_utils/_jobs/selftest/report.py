# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The results of the playbook selftest for all clusters: one document, and its table."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._host.selftest.results import CURES, FAILED, PASSED, SKIPPED, Result
from ..._cluster.tables import table
from ..._engine.picture import Cluster, Host

FORMAT = 1
_TITLES = {
    "start": "start a VM",
    "kvm": "KVM",
    "links": "links of network {}",
    "shared": "pool {} is shared",
    "migration": "migration with pool {}",
    "backup": "backup and restore",
}


def _result(check: str, result: str, problem: object = "", subject: str = "", peer: str = "") -> Result:
    cure, text = CURES[check] if result == FAILED else "", " ".join(str(problem).split())
    return Result(check=check, subject=subject, peer=peer, result=result, problem=text, cure=cure)


def _error(result: Mapping[str, Any]) -> str:
    """Return the error of a task whose failure was ignored."""
    return str(result.get("msg", ""))


def _of_host(host: Host) -> Iterator[Result]:
    if "error" in host.facts:
        yield _result("host", FAILED, host.facts["error"])
        return
    if host.in_maintenance:
        yield _result("host", SKIPPED, "The host is in maintenance.")
        return
    checks, data, end = (host.results[phase] for phase in ("checks", "data", "end"))
    yield from checks.get("checks") or [_result("host", FAILED, _error(checks))]
    if "checks" in checks:
        yield from data.get("checks") or [_result("host", FAILED, _error(data))]
    yield from _links(host)
    yield _result("cleanup", FAILED if _error(end) else PASSED, _error(end))


def _links(host: Host) -> Iterator[Result]:
    links = host.results["links"]
    if _error(links):
        yield _result("links", FAILED, _error(links))
        return
    for name in (network["name"] for network in host.facts["interfaces"].get("networks", ())):
        problems = [problem for problem in links["problems"] if problem["network"] == name]
        if not problems:
            yield _result("links", PASSED, subject=name)
        for problem in problems:
            result = FAILED if problem["required"] else SKIPPED
            yield _result("links", result, f"{problem['problem']}.", name, problem["peer"] or "")


def document(clusters: Sequence[Cluster], versions: Mapping[str, str]) -> dict[str, Any]:
    """Return the versions, and the platform and the results of each host."""
    hosts: dict[str, dict[str, Any]] = {}
    for cluster in clusters:
        for name, host in cluster.hosts.items():
            hosts[name] = {**host.facts.get("platform", {}), "checks": list(_of_host(host))}
        hosts |= {name: {"checks": [_result("host", FAILED, "See its error above.")]} for name in cluster.dead}
        hosts |= {name: {"checks": [_result("host", SKIPPED, "The host is switched off.")]} for name in cluster.off}
    failures = sum(check["result"] == FAILED for host in hosts.values() for check in host["checks"])
    return {"format": FORMAT, **versions, "failures": failures, "hosts": hosts}


def _title(check: Result) -> str:
    title = _TITLES.get(check["check"], f"{check['check']} {{}}")
    if "{}" in title and not check["subject"]:
        return check["check"]
    return title.format(check["subject"])


def lines(report: Mapping[str, Any]) -> list[str]:
    """Return the table of a document, followed by each problem with its cure."""
    found = [(name, check) for name, host in report["hosts"].items() for check in host["checks"]]
    found.sort(key=lambda entry: (list(CURES).index(entry[1]["check"]), entry[1]["subject"]))
    rows: dict[tuple[str, str], list[str]] = {}
    problems: dict[tuple[str, str], list[str]] = {}
    for name, check in found:
        where = f"{name} -> {check['peer']}" if check["peer"] else name
        rows.setdefault((_title(check), check["result"]), []).append(where)
        if check["problem"]:
            text = f"{check['problem'].rstrip('.:')}. {check['cure']}".strip()
            problems.setdefault((_title(check), text), []).append(where)
    cells = [
        (title, result.upper() if result == FAILED else result, ", ".join(hosts))
        for (title, result), hosts in rows.items()
    ]
    notes = [f"{title} ({', '.join(hosts)}): {text}" for (title, text), hosts in problems.items()]
    return [*table(("CHECK", "RESULT", "HOSTS"), cells), *notes]
