# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a planner returns, and what its reader can ask of a host."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePath
from typing import Any, Generic, Protocol, TypeVar

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from .._variables.declarations import ROOT
from .drift.findings import Finding
from .picture import Cluster, Power

# What a host needs for its steps. Its tasks read this as PLAN.hosts[inventory_hostname].
Part = TypeVar("Part", bound=Facts)


class Step(dict[str, Any]):
    """A file of tasks, which read the `values` as `__kvm_step`. The path is a literal, so that a test can check it.

    The step runs on `hosts`, or on all hosts of the cluster that have answered.
    """

    def __init__(self, path: str, /, hosts: Iterable[str] | None = None, **values: Any) -> None:
        super().__init__({"name": PurePath(path).stem, "file": str(ROOT / path), **values})
        if hosts is not None:
            self["hosts"] = list(hosts)


@dataclass
class Plan(Generic[Part]):
    """The steps of a cluster, and the part of each host. A plan is a fact of Ansible, so it contains no secrets."""

    steps: list[Step] = field(default_factory=list)
    parts: dict[str, Part] = field(default_factory=dict)
    # Shown before the steps.
    notes: list[str] = field(default_factory=list)
    # For the summary: changes that no module of the collection reports, by host.
    changes: list[tuple[str, str]] = field(default_factory=list)
    # The same by VM, or by another subject.
    vms: list[tuple[str, str]] = field(default_factory=list)
    # Public results of the role. Each is a dictionary, and those of all clusters are merged.
    variables: dict[str, Mapping[str, Any]] = field(default_factory=dict)
    # If set, hosts are switched on by those in the keys, and closed ones return to service. Except in check mode, the
    # steps do not run then, but `after_wake`, which reads the hosts and plans again.
    wake: dict[str, list[str]] | None = None
    after_wake: Step | None = None
    # The hosts of all clusters run this step together, in place of their steps. It includes those as `inner_steps`.
    joint: Step | None = None
    # For the playbook drift: what no module reports.
    findings: list[Finding] = field(default_factory=list)


class Report(ValidationError):
    """An error with several lines."""

    def __init__(self, lines: Sequence[str]) -> None:
        super().__init__(" ".join(lines))
        self.lines = list(lines)


class Reader(Protocol):
    """A host before the plan. Its modules run in check mode."""

    name: str
    settings: Facts
    # Values that the task passes.
    values: Facts
    # The members of the cluster that are in the play, and have not failed before this task.
    active: Sequence[str]
    power: Power

    def preview(self, module: str, **arguments: Any) -> Facts:
        """Return the result of a module, which may have failed. Arguments that are None are omitted."""

    def require(self, module: str, **arguments: Any) -> Facts:
        """Return the result of a module. If it fails, the host leaves the play."""

    def answers(self) -> bool:
        """Return whether the machine responds to a connection. If it does not, it stays in the play."""

    def variables_of(self, host: str) -> Facts:
        """Return the inventory variables of a host."""


def read_state(host: Reader, *parts: str) -> dict[str, Any]:
    """Return the facts for the picture of the cluster. `parts` are those of the module _host_state."""
    return {"state": host.require("_host_state", parts=list(parts))["state"]}


def refuse(problems: Iterable[str]) -> None:
    """Raise ValidationError if there are problems."""
    text = " ".join(dict.fromkeys(filter(None, problems)))
    if text:
        raise ValidationError(f"{text} Nothing was changed.")


def check_is_on(cluster: Cluster, *names: str) -> None:
    """Raise ValidationError if the user has named a host that is off on purpose, and therefore in no play."""
    refuse(f"{name} is switched off, and has no VMs; switch it on first." for name in names if name in cluster.off)


def by_hosts(messages: Iterable[tuple[str, str]]) -> list[str]:
    """Return each message once, after the hosts that have reported it."""
    hosts: dict[str, list[str]] = {}
    for host, message in messages:
        hosts.setdefault(message, []).append(host)
    return [f"{', '.join(names)}: {message}" for message, names in hosts.items()]


def check_previews(cluster: Cluster, *modules: str) -> None:
    """Raise ValidationError if a host has refused its changes, or if objects would be deleted while a host is dead.

    A VM of the dead host may need them on the host that recovers it.
    """
    results = [(host.name, host.facts.get(module) or {}) for host in cluster.hosts.values() for module in modules]
    refuse(by_hosts((host, result["msg"]) for host, result in results if result.get("failed")))
    deleted = sorted({name for _host, result in results for name in result.get("deleted", ())})
    if deleted and cluster.dead and not cluster.is_drift:
        dead = ", ".join(cluster.dead)
        refuse(
            [f"{', '.join(deleted)}: a VM of {dead}, which did not answer, may use it; recover or retire {dead} first."]
        )


def preview_list(host: Reader, module: str, option: str, entries: Sequence[Facts], **more: Any) -> dict[str, Any]:
    """Return the preview of a module for a list of objects, with the names of those that are `deleted`."""
    if not entries:
        return {}
    result = host.preview(module, **{option: entries}, **more)
    absent = {str(entry.get("name")) for entry in entries if entry.get("state") == "absent"}
    return {**result, "deleted": sorted(absent & {line["name"] for line in result.get("plan", ())})}


def changed_hosts(cluster: Cluster, module: str) -> list[str]:
    """Return the hosts on which the preview of a module has changes."""
    return [host.name for host in cluster.hosts.values() if (host.facts.get(module) or {}).get("changed")]
