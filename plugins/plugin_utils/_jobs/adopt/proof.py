# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the entries that change nothing, by asking the modules for their plans in check mode.

The definition of an object is not always its present state. For example, a disk can be attached only to the running
VM, and a list of the defined disks would detach it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Callable

from ....module_utils._core.entries import Entry
from ....module_utils._core.facts import Facts

Preview = Callable[[Sequence[Entry]], Facts]
_FAILS = "site would fail: "


def _objections(preview: Preview, entries: Sequence[Entry]) -> dict[str, str]:
    """Return the first change or the error of each entry that has one."""
    if not entries:
        return {}
    result = preview(entries)
    if not result.get("failed"):
        return {line["name"]: f"site would {line['summary']}" for line in reversed(result["plan"])}
    names = {entry["name"] for entry in entries}
    errors = {name: text for name, text in (result.get("errors") or {}).items() if name in names}
    errors = errors or (dict.fromkeys(names, result["msg"]) if len(names) == 1 else {})
    if errors:
        others = [entry for entry in entries if entry["name"] not in errors]
        return {**_objections(preview, others), **{name: f"{_FAILS}{text}" for name, text in errors.items()}}
    middle = len(entries) // 2
    return {**_objections(preview, entries[:middle]), **_objections(preview, entries[middle:])}


def proven(kind: str, preview: Preview, choices: Sequence[tuple[Entry, Entry]]) -> tuple[list[Entry], list[str]]:
    """Return the first entry of each pair that changes nothing, and a note for each object without its full entry."""
    full = _objections(preview, [entry for entry, _short in choices])
    short = _objections(preview, [entry for _full, entry in choices if entry["name"] in full])
    entries = [pair[pair[0]["name"] in full] for pair in choices if pair[0]["name"] not in short]
    notes = [
        _left_out(kind, name, short[name].rstrip("."))
        if name in short
        else f"{kind} '{name}' is listed without its settings, because {reason.rstrip('.')}."
        for name, reason in sorted(full.items())
    ]
    return entries, notes


def _left_out(kind: str, name: str, reason: str) -> str:
    """Return the note for an object that even its shortest entry would change. An error has its own cure."""
    note = f"{kind} '{name}' is left out, because {reason}"
    if reason.startswith(_FAILS):
        return f"{note}."
    note += "; to accept that change, list it by hand."
    if kind == "VM":
        note += " To avoid it, move its option from kvm_vm_defaults to the other VMs, and run adopt again."
    return note
