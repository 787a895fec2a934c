# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Differences from the plans of check mode. A step that only follows from another one is no difference."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._xml.fields import format_value
from .findings import CHANGED, MISSING, RESTART, Difference, Finding, Unknown

Entry = Mapping[str, Any]

# The objects of all other modules are hosts.
_KINDS = {
    "kvm_fleet": "vm",
    "kvm_network": "network",
    "kvm_pool": "pool",
    "kvm_security_group": "security_group",
    "kvm_template": "template",
}
_REASON = re.compile(r"(.+?) is (?:(.*) and will be (.*)|(still attached|not attached yet))", re.DOTALL)


def findings_in(module: str, arguments: Entry, result: Entry, host: str) -> Iterator[Finding]:
    """Yield the findings in the result of a module, whose plan has values."""
    kind, own = _KINDS.get(module, "host"), host
    if module == "kvm_ha_cluster" and arguments.get("phase") == "resources":
        kind, own = "cluster", "Pacemaker"
    plans: dict[str, list[Entry]] = {}
    for entry in result.get("plan") or ():
        plans.setdefault(entry.get("name", own) if module in _KINDS else own, []).append(entry)
    pending = result.get("restart_required") or {}
    pending = pending if isinstance(pending, Mapping) else {own: pending}
    states = {vm["name"]: vm.get("state") for vm in result.get("vms") or ()}
    for name in {**plans, **pending}:
        subject = Difference(kind, name, host, CHANGED, "state", None, states.get(name), "")
        found = _differences(subject, plans.get(name, ()))
        options = {difference.option for difference in found}
        restarts = (_restart(subject, reason) for reason in pending.get(name, ()))
        yield from (*found, *(restart for restart in restarts if restart.option not in options))
    for name, message in (result.get("errors") or {}).items():
        yield Unknown(host, f"{kind} {name}", message)


def planned_changes(changes: Iterable[tuple[str, str]]) -> Iterator[Difference]:
    """Yield the differences in the changes that a planner names for the summary, by host."""
    for host, text in changes:
        option, expected = ("packages", text.removeprefix("install ")) if text.startswith("install ") else ("", text)
        yield Difference("host", host, host, CHANGED, option or "state", expected, None, text)


def _differences(subject: Difference, entries: Sequence[Entry]) -> list[Difference]:
    """Return the differences of one object. Its creation or deletion implies all others."""
    itself = ("VM", f"{subject.kind} {subject.name}")
    for entry in entries:
        what, before, after = entry["what"], entry["before"], entry["after"]
        if (what in itself and before is None) or (what, before) == ("state", "absent"):
            return [subject._replace(type=MISSING, expected="present", actual=None, summary=entry["summary"])]
        if (what in itself and after is None) or (what, after) == ("state", "absent"):
            return [subject._replace(actual=subject.actual or "present", summary=entry["summary"])]
    causes = [entry for entry in entries if not _is_consequence(entry)] or entries
    # A property can differ in the configuration and in the running object. The configuration comes last.
    return list({found.option: found for found in (_difference(subject, entry) for entry in causes)}.values())


def _is_consequence(entry: Entry) -> bool:
    what, before, after = entry["what"], entry["before"], entry["after"]
    is_volume = what.startswith("volume ") and None in (before, after)
    is_activation = what in ("reconnected VMs", "restarted units") or what.endswith(" built") or after == "restarted"
    return is_volume or is_activation or (before is None and after is None)


def _difference(subject: Difference, entry: Entry) -> Difference:
    option = entry["what"].removeprefix(f"{subject.kind} {subject.name} ").removesuffix(" in the running network")
    # Such an entry has commands instead of values.
    if entry["what"] == entry["summary"]:
        return subject._replace(option=option, expected="done", actual="pending", summary=entry["summary"])
    before = subject.actual if option == "state" and entry["before"] is None else entry["before"]
    is_file = option.startswith("/") and any(map(_is_content, (before, entry["after"])))
    expected, actual = _contents(entry["after"], before) if is_file else map(_text, (entry["after"], before))
    return subject._replace(option=option, expected=expected, actual=actual, summary=entry["summary"])


def _is_content(value: Any) -> bool:
    return isinstance(value, list) or "\n" in str(value)


def _contents(*values: Any) -> tuple[str | None, str | None]:
    """Describe the expected and the actual content of a file. Its lines can contain secrets, as in a hook."""
    expected, actual = (value.splitlines() if isinstance(value, str) else value for value in values)
    if expected is None or actual is None:
        return (None, "present") if expected is None else ("present", None)
    added, removed = (len(set(one) - set(other)) for one, other in ((actual, expected), (expected, actual)))
    change = f"lines added: {added}, removed: {removed}" if added or removed else "other mode, group, or order"
    return "as written by site", change


def _text(value: Any) -> str | None:
    return None if value is None else str(value).lower() if isinstance(value, bool) else format_value(value)


def _restart(subject: Difference, reason: str) -> Difference:
    pending = subject._replace(type=RESTART, summary=f"restart required: {reason}")
    match = _REASON.fullmatch(reason)
    if not match:
        return pending._replace(option=reason, expected="in effect", actual="pending")
    option, actual, expected, device = match.groups()
    if device:
        expected, actual = (None, "attached") if device == "still attached" else ("attached", None)
    return pending._replace(option=option, expected=expected, actual=actual)
