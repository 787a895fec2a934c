# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of kvm_backup."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.text import printable
from ..._core.units import parse_size
from ..options.spec import check_vm_name
from ..snapshot.spec import parse_age
from .manifest import ID, MAX_CHAIN
from .retention import PERIODS
from .target import check_storage, target_directory

PRESENT, VERIFIED, RESTORED, PRUNED, ABSENT = "present", "verified", "restored", "pruned", "absent"
LATEST, ALL = "latest", "all"
# The options that only some states have.
_STATES = {
    **dict.fromkeys(("mode", "max_increments", "if_older_than", "exclude_disks", "quiesce", "scratch"), (PRESENT,)),
    **dict.fromkeys(("new_name", "disks", "overwrite", "start", "host_devices", "usage"), (RESTORED,)),
    **dict.fromkeys(("protected", "take_over", "repair_libvirt"), (PRESENT,)),
    "keep": (PRESENT, PRUNED),
    "bandwidth": (PRESENT, RESTORED, VERIFIED),
    "backup": (PRESENT, VERIFIED, RESTORED, ABSENT),
    "pool": (VERIFIED, RESTORED),
    "boot": (VERIFIED,),
}
_MAX_KEPT = 10_000


@dataclass(frozen=True)
class BackupSpec:
    """The options of a task. `target` is a directory, and `bandwidth` is in bytes per second, or 0 for no limit."""

    target: str
    state: str = PRESENT
    names: Sequence[str] | None = None
    mode: str = "incremental"
    max_increments: int = 30
    older_than: timedelta | None = None
    exclude_disks: Sequence[str] = ()
    quiesce: bool = True
    scratch: str = ""
    repair_libvirt: bool = False
    keep: Mapping[str, int] = field(default_factory=dict)
    bandwidth: int = 0
    backup: str = ""
    new_name: str = ""
    disks: Sequence[str] | None = None
    overwrite: bool = False
    start: bool | None = None
    host_devices: bool = False
    usage: bool = False
    pool: str = ""
    boot: bool = False
    protected: bool | None = None
    take_over: bool = False
    timeout: int = 300


def backup_options() -> dict[str, Any]:
    """Return the argument spec of kvm_backup."""
    return {
        "names": {"type": "list", "elements": "str", "aliases": ["name"]},
        "target": {"type": "str", "required": True},
        "state": {"type": "str", "choices": [PRESENT, VERIFIED, RESTORED, PRUNED, ABSENT], "default": PRESENT},
        "mode": {"type": "str", "choices": ["incremental", "full"]},
        "max_increments": {"type": "int"},
        "keep": {"type": "dict", "options": {rule: {"type": "int"} for rule in PERIODS}},
        "scratch": {"type": "path"},
        **{name: {"type": "bool"} for name in ("protected", "take_over", "repair_libvirt")},
        **{name: {"type": "str"} for name in ("if_older_than", "bandwidth", "backup", "new_name", "pool")},
        **{name: {"type": "list", "elements": "str"} for name in ("exclude_disks", "disks")},
        **{name: {"type": "bool"} for name in ("quiesce", "overwrite", "start", "host_devices", "usage", "boot")},
    }


def read_spec(host: Hypervisor, params: Mapping[str, Any]) -> BackupSpec:
    """Return the options of a task. Raise ValidationError if they are invalid."""
    options = checked_options(params)
    if not host.is_local:
        raise ValidationError(f"The VMs of {host.uri} are not on this machine; run the module on the hypervisor.")
    return spec_on(host, params["target"], options)


def spec_on(host: Hypervisor, target: str, options: Mapping[str, Any]) -> BackupSpec:
    """Return checked options with their target. Raise ValidationError if the host lacks one of their directories."""
    spec = BackupSpec(target_directory(host, target), **options)
    if spec.state == PRESENT:
        check_storage(host, spec.target)
    if spec.scratch and not (os.path.isabs(spec.scratch) and os.path.isdir(spec.scratch)):
        raise ValidationError(f"scratch '{printable(spec.scratch)}' is not a directory; create it, or correct it.")
    return spec


def checked_options(params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of BackupSpec that are set, without the target. Raise ValidationError."""
    state = params.get("state") or PRESENT
    values = {name: params[name] for name in (*_STATES, "names", "timeout") if params.get(name) is not None}
    for name in (name for name, states in _STATES.items() if values.get(name) and state not in states):
        raise ValidationError(f"{name} does not apply to 'state: {state}'; remove it, or correct the state.")
    converters: dict[str, Any] = {
        "names": lambda names: list(dict.fromkeys(map(_existing_name, names))),
        "new_name": check_vm_name,
        "if_older_than": lambda age: parse_age(age, "if_older_than"),
        "bandwidth": lambda size: parse_size(size, "bandwidth"),
        "keep": _rules,
        "backup": str.strip,
    }
    values.update({name: convert(values[name]) for name, convert in converters.items() if name in values})
    if "if_older_than" in values:
        values["older_than"] = values.pop("if_older_than")
    _check_combination(BackupSpec("", state, **values))
    return {"state": state, **values}


def _existing_name(name: str) -> str:
    """Return the name of a VM. Other tools can give it one that a new VM must not have, such as '.old'."""
    return name if name and name.isprintable() and "/" not in name else check_vm_name(name)


def _rules(keep: Mapping[str, int | None]) -> dict[str, int]:
    rules = {rule: count for rule, count in keep.items() if count is not None}
    for rule in (rule for rule, count in rules.items() if not 0 <= count <= _MAX_KEPT):
        raise ValidationError(f"keep.{rule} {rules[rule]} is out of range; set 0 to {_MAX_KEPT}.")
    if rules and not any(rules.values()):
        raise ValidationError("keep selects no backup; set at least 'last: 1', or remove it to keep all.")
    return rules


def _check_combination(spec: BackupSpec) -> None:
    state, word, is_one = spec.state, ALL if spec.state == ABSENT else LATEST, len(spec.names or ()) == 1
    is_id = re.fullmatch(ID, spec.backup) is not None
    problems = {
        f"max_increments {spec.max_increments} is out of range; set 0 to {MAX_CHAIN}": (
            not 0 <= spec.max_increments <= MAX_CHAIN
        ),
        f"timeout {spec.timeout} is out of range; set at least 1": spec.timeout < 1,
        f"'state: {state}' selects no VMs; set names": spec.names is None and state not in (VERIFIED, PRUNED),
        "'state: pruned' has no rules; set keep": state == PRUNED and not spec.keep,
        f"'state: absent' selects no backup; set backup to its ID, or to {ALL}": state == ABSENT and not spec.backup,
        f"backup '{printable(spec.backup[:60])}' is invalid; set an ID such as 20260301-021500, or {word}": (
            not is_id and spec.backup not in ("", word)
        ),
        "backup only applies to 'state: present' with protected; set that, or correct the state": (
            state == PRESENT and spec.backup and spec.protected is None
        ),
        "new_name applies to one VM; set one name in names": spec.new_name and not is_one,
        "a VM with new_name replaces nothing; remove overwrite or new_name": spec.new_name and spec.overwrite,
        "disks is empty; name the disks to restore, or remove it to restore all": spec.disks == [],
    }
    for problem in filter(problems.get, problems):
        raise ValidationError(f"{problem}.")
