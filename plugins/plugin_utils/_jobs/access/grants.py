# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The grants of kvm_access, and the level that they give a user on a VM.

Users choose the names of their VMs. Unlike in kvm_select, each word therefore has one meaning, whichever VMs exist.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, NamedTuple

from ....module_utils._core.arguments import argument_errors
from ....module_utils._core.as_typed import as_typed
from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import Located, Selector, words_of
from ....module_utils._core.text import printable
from ..._cluster.vm_pools import POOL
from ..._placement.inputs import named

# The levels on a VM. Each includes those before it.
VM_LEVELS = ("viewer", "user", "power_user", "admin")
LEVELS = ("viewer", "user", "power_user", "network_admin", "storage_admin", "admin")
# The word for the VMs whose owner is the user.
OWN = "own"
# The levels that accept each list.
_LISTS = {
    "users": LEVELS,
    "groups": LEVELS,
    "vms": ("viewer", "user", "power_user"),
    "vm_pools": ("user", "power_user"),
    "templates": ("power_user",),
    "networks": ("power_user",),
    "pools": ("power_user",),
}
_OPTIONS: Mapping[str, Any] = {
    "level": {"choices": LEVELS},
    **{name: {"type": "list", "elements": "str"} for name in _LISTS},
}
_MAX_LENGTH = 256


class Grant(NamedTuple):
    """An entry of kvm_access. `vm_pools`, `templates`, `networks`, and `pools` have names or patterns."""

    level: str
    users: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    vms: tuple[str, ...] = ()
    vm_pools: tuple[str, ...] = ()
    templates: tuple[str, ...] = ()
    networks: tuple[str, ...] = ()
    pools: tuple[str, ...] = ()

    def names(self, user: str, groups: Collection[str]) -> bool:
        """Return whether the grant is for a user with these groups. Names are compared exactly."""
        return user in self.users or any(group in groups for group in self.groups)

    def allows(self, option: str, name: str) -> bool:
        """Return whether `vm_pools`, `templates`, `networks`, or `pools` includes a name."""
        return self.level == "admin" or any(name == word or fnmatchcase(name, word) for word in getattr(self, option))


def is_off(value: Any) -> bool:
    """Return whether the variable removes the access control. With -e, it is text."""
    return value is False or (isinstance(value, str) and value.lower() in ("false", "no", "off"))


def read_grants(entries: Any) -> list[Grant]:
    """Return the grants of the variable. Raise ValidationError if one is invalid."""
    if entries is None or is_off(entries):
        return []
    if not isinstance(entries, (list, tuple)):
        raise ValidationError("kvm_access is not a list; begin each grant with '- level: '.")
    grants = []
    for number, entry in enumerate(entries, 1):
        with named(f"kvm_access, entry {number}"):
            grants.append(_grant(entry))
    return grants


def _grant(entry: Any) -> Grant:
    if not isinstance(entry, Mapping):
        raise ValidationError("it is not a dictionary; write {level: user, users: [NAME]}.")
    entry, errors = as_typed(_OPTIONS, entry)
    for error in errors or argument_errors(_OPTIONS, entry):
        raise ValidationError(error)
    level = entry.get("level")
    if level not in LEVELS:
        raise ValidationError(f"it has no level; set one of {', '.join(LEVELS)}.")
    lists = {name: _words(name, entry[name]) for name in _LISTS if name in entry}
    for name in (name for name in lists if level not in _LISTS[name]):
        raise ValidationError(f"{name} cannot limit the level {level}; remove it, or use {' or '.join(_LISTS[name])}.")
    if not lists.keys() & {"users", "groups"}:
        raise ValidationError("it names nobody; set users or groups.")
    if level == "power_user":
        lists["vms"] = tuple(dict.fromkeys((OWN, *lists.get("vms", ()))))
    default = {"viewer": (OWN,), "user": (OWN,), "admin": ("all",)}.get(level, ())
    return Grant(level, **{"vms": default, **lists})


def _words(option: str, value: Any) -> tuple[str, ...]:
    """Return the entries of a list, or of a text with commas. Names can contain spaces."""
    items = value if isinstance(value, (list, tuple)) else words_of(value)
    words = tuple(dict.fromkeys(str(item).strip() for item in items if item is not None))
    for word in words:
        if not 0 < len(word) <= _MAX_LENGTH or not word.isprintable():
            raise ValidationError(
                f"{option} has the invalid name '{printable(word[:60])}'; use 1 to {_MAX_LENGTH} printable characters, "
                "and single quotes around a name with a backslash."
            )
    return words


def owner_of(vm: Facts) -> str:
    """Return the owner of a VM, or "". A stateless desktop that has stopped has returned to its pool."""
    has_returned = is_borrowed(vm) and vm.get("state") not in ("running", "paused")
    return "" if has_returned else str(vm.get("owner") or "")


def is_borrowed(vm: Facts) -> bool:
    """Return whether a VM is a desktop that returns to its pool when it stops."""
    return bool(vm.get("stateless") and (vm.get("metadata") or {}).get(POOL))


def selector_of(vms: Iterable[Located]) -> Selector:
    """Return the selector for the words of grants. Use only its method `strictly`."""
    return Selector((host, {**vm, "owner": owner_of(vm)}) for host, vm in vms)


def grants_of(grants: Iterable[Grant], user: str, groups: Collection[str]) -> list[Grant]:
    """Return the grants for a user with these groups."""
    return [grant for grant in grants if grant.names(user, groups)]


def level_on(grants: Sequence[Grant], user: str, groups: Collection[str], vm: Facts, host: str = "") -> str:
    """Return the highest of `VM_LEVELS` that a user has on a VM, or "". Only its owner is power user of a VM."""
    is_own = bool(user) and owner_of(vm) == user
    is_desktop = bool((vm.get("metadata") or {}).get(POOL))
    selector = selector_of([(host, vm)])
    levels = []
    for grant in grants_of(grants, user, groups):
        if not any(is_own if word == OWN else selector.strictly(word) for word in grant.vms):
            continue
        if grant.level == "power_user" and (is_desktop or not is_own):
            levels.append("user")
        else:
            levels.append(grant.level)
    return max(levels, key=VM_LEVELS.index, default="")


def at_least(level: str, needed: str) -> bool:
    """Return whether a result of `level_on` includes another level."""
    return level in VM_LEVELS[VM_LEVELS.index(needed) :]
