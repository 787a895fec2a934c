# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules of polkit for a cluster: a fixed program, and as its data the grants and a table of the VMs by UUID.

polkit sees only the name and the UUID of a VM. All hosts get the whole table, so rights follow a VM to any of them.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import Located
from ..._variables.declarations import ROOT
from .grants import OWN, Grant, is_borrowed, selector_of

Policy = dict[str, Any]

FORMAT = 1
_PROGRAM = ROOT / "roles" / "access_control" / "files" / "rules.js"
# The program ends with this call, and the data takes the place of its argument.
_CALL, _END = "})(", ");\n"


def _power(vm: Facts, is_clustered: bool) -> list[str]:
    """Return the permissions of libvirt with which users may change the power state of a VM."""
    if is_clustered or vm.get("incomplete"):
        return []
    # The right to bind a filter cannot be limited to one VM, and libvirt needs it for both.
    if vm.get("filtered"):
        return ["init-control"]
    return ["init-control", "stop", *(() if is_borrowed(vm) else ("start",))]


def vm_table(grants: Sequence[Grant], vms: Iterable[Located], clustered: Collection[str]) -> dict[str, Facts]:
    """Return for each UUID the owner, the words of the grants that select the VM, and the permissions for its power.

    Copies with the same UUID have only the rights that they have in common.
    """
    words = sorted({word for grant in grants for word in grant.vms} - {OWN})
    selector = selector_of(vms)
    selected = {word: selector.strictly(word) for word in words}
    table: dict[str, Facts] = {}
    for index, (_host, vm) in enumerate(selector.vms):
        selecting = [word for word in words if index in selected[word]]
        entry: Facts = {"owner": vm["owner"], "words": selecting, "power": _power(vm, vm["name"] in clustered)}
        other = table.get(vm["uuid"], entry)
        table[vm["uuid"]] = {
            "owner": entry["owner"] if entry["owner"] == other["owner"] else "",
            **{key: [item for item in entry[key] if item in other[key]] for key in ("words", "power")},
        }
    return table


def policy_of(grants: Sequence[Grant], readers: Sequence[str], table: Mapping[str, Facts]) -> Policy:
    """Return the data of the rules. VMs that no grant can select are left out."""
    return {
        "format": FORMAT,
        "readers": sorted(readers),
        "grants": [
            {"level": grant.level, **{key: list(getattr(grant, key)) for key in ("users", "groups", "vms")}}
            for grant in grants
        ],
        "vms": {uuid: entry for uuid, entry in sorted(table.items()) if entry["owner"] or entry["words"]},
    }


def rules_of(policy: Policy) -> tuple[str, str]:
    """Return the file with the rules, and its version. Names are JSON in ASCII, so they cannot become code."""
    program = _PROGRAM.read_text(encoding="ascii").rpartition(_CALL)[0]
    version = hashlib.sha256((program + json.dumps(policy)).encode()).hexdigest()[:16]
    # One line for each grant and VM, for diffs.
    data = json.dumps({"version": version, "format": policy["format"], "readers": policy["readers"]})[:-1]
    grants = ",\n".join(map(json.dumps, policy["grants"]))
    vms = ",\n".join(f"{json.dumps(uuid)}: {json.dumps(entry)}" for uuid, entry in policy["vms"].items())
    return f'{program}{_CALL}\n{data}, "grants": [\n{grants}\n], "vms": {{\n{vms}\n}}}}{_END}', version


def policy_in(rules: str) -> Policy:
    """Return the data of a file with rules. Without a readable one, nobody has rights."""
    with suppress(ValueError):
        policy = json.loads(rules.rpartition(f"\n{_CALL}\n")[2].removesuffix(_END))
        if isinstance(policy, dict) and policy.get("format") == FORMAT:
            return policy
    return policy_of((), (), {})


def losers(old: Policy, new: Policy) -> list[str]:
    """Return the users and groups that the old policy gives something which the new one does not."""
    return sorted({right[0] for right in _rights(old) - _rights(new)})


def _rights(policy: Policy) -> set[tuple[str, ...]]:
    """Return who has which level through which word, and the owner and the words of each VM."""
    rights: set[tuple[str, ...]] = set()
    holders: dict[str, list[str]] = {}
    for grant in policy["grants"]:
        names = [*grant["users"], *(f"group {name}" for name in grant["groups"])]
        rights.update((name, grant["level"], word) for name in names for word in grant["vms"] or [""])
        for word in grant["vms"] if grant["level"] != "admin" else ():
            holders.setdefault(word, []).extend(names)
    for uuid, vm in policy["vms"].items():
        owners = [vm["owner"]] if vm["owner"] and OWN in holders else []
        rights.update((name, uuid) for name in (*owners, *(n for word in vm["words"] for n in holders.get(word, ()))))
    return rights
