# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A refusal stops the playbook site. A comparison continues without the object or the host that has caused it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ..picture import Cluster, Host
from .findings import Unknown

Result = dict[str, Any]


def without_refused(run: Callable[[Result], Result], arguments: Result) -> Result:
    """Return the result of a module for the objects that it can plan. The others are in `errors`, without a failure."""
    result = run(arguments)
    errors = result.get("errors") or {}
    if errors and "plan" not in result:
        # The errors of templates also have their version.
        names = {*errors, *(name.partition(":")[0] for name in errors)}
        rest = {option: _without(value, names) for option, value in arguments.items()}
        result = without_refused(run, rest) if rest != arguments else result
    if errors and "plan" in result:
        return {**result, "failed": False, "errors": {**errors, **result.get("errors", {})}}
    return result


def _without(value: Any, names: set[str]) -> Any:
    if not isinstance(value, list):
        return value
    return [entry for entry in value if not (isinstance(entry, Mapping) and str(entry.get("name")) in names)]


def without_failed(cluster: Cluster) -> tuple[Cluster, list[Unknown]]:
    """Return the cluster without the hosts whose reader or later task has failed, and the errors of the readers."""
    unknown = [Unknown(host.name, "", reason) for host in cluster.hosts.values() for reason in _errors(host)]
    failed = {entry.host for entry in unknown}
    failed |= {name for name, host in cluster.hosts.items() if any(map(_has_failed, host.results.values()))}
    hosts = {name: host for name, host in cluster.hosts.items() if name not in failed}
    dead = [name for name in cluster.members if name not in hosts and name not in cluster.outside]
    return replace(cluster, hosts=hosts, dead=dead, is_drift=True), unknown


def _has_failed(result: Any) -> bool:
    return isinstance(result, Mapping) and bool(result.get("failed"))


def _errors(host: Host) -> Iterator[str]:
    yield from (str(result.get("msg")) for result in host.facts.values() if _has_failed(result))
    yield from filter(None, [host.facts.get("invalid")])
