# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of the inventory lists of networks, pools, templates and VMs.

Each entry is a dictionary with the options of a module.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ...module_utils._core.arguments import argument_errors
from ...module_utils._core.as_typed import as_typed
from ...module_utils._core.errors import ValidationError
from ...module_utils._domain.argument_spec import member_arguments

Options = Mapping[str, Any]


# Each task compiles what it imports, so these functions import only the options that it needs.
def _network_options() -> Options:
    from ...module_utils._network.virtual.spec import network_options

    return network_options()


def _interface_options(is_uplink: bool) -> Options:
    from ...module_utils._network.host.spec import NETWORK_OPTIONS, UPLINK_OPTIONS

    return UPLINK_OPTIONS if is_uplink else NETWORK_OPTIONS


def _group_options() -> Options:
    from ...module_utils._network.security_group.spec import security_group_options

    return security_group_options()


def _pool_options() -> Options:
    from ...module_utils._storage.pool.spec import pool_options

    return pool_options()


def template_options() -> dict[str, Any]:
    """Return the options of a template that an inventory can set."""
    from ...module_utils._template import spec

    return {name: option for name, option in spec.template_options().items() if not name.startswith("_")}


# Options that only exist in inventories. The code that uses them validates their values.
_ANY = {"type": "raw"}

# Options of a pool of VMs. All others are options of its VMs.
VM_POOL_OPTIONS: Options = {
    "size": {"type": "int"},
    "prestarted": {"type": "int"},
    "max_per_user": {"type": "int"},
    "stateful": {"type": "bool"},
}

# For each type of entry, its name in messages and its options.
_ENTRY_TYPES: Mapping[str, tuple[str, Callable[[], Options]]] = {
    "network": ("Network", _network_options),
    "pool": ("Pool", lambda: {**_pool_options(), "shared": _ANY, "role": _ANY, "read_only": _ANY}),
    "security_group": ("Security group", _group_options),
    "template": ("Template", lambda: {**template_options(), "image": _ANY}),
    "vm": ("VM", lambda: {**member_arguments(), "host": _ANY}),
    "vm_pool": ("VM pool", lambda: {**member_arguments(), **VM_POOL_OPTIONS}),
    "cluster_network": ("Network", lambda: _interface_options(is_uplink=False)),
    "uplink": ("Uplink", lambda: _interface_options(is_uplink=True)),
}
ENTRY_TYPES = tuple(_ENTRY_TYPES)
# The type of the entries in the variables of the roles.
ENTRY_VARIABLES = {
    "cluster_networking_networks": "cluster_network",
    "cluster_networking_security_groups": "security_group",
    "cluster_networking_uplinks": "uplink",
    "cluster_networking_virtual_networks": "network",
    "storage_pools": "pool",
    "template_library_templates": "template",
    "vm_fleet_defaults": "vm",
    "vm_fleet_vm_pools": "vm_pool",
    "vm_fleet_vms": "vm",
    "kvm_vms": "vm",
}


def entry_errors(entry_type: str, entries: Any) -> list[str]:
    """Return a message for each entry without a name, and for each invalid option.

    If `entries` is a dictionary, it contains the defaults of all entries and needs no name.
    """
    label, options = _ENTRY_TYPES[entry_type]
    spec = options()
    if isinstance(entries, Mapping):
        return [f"{label} defaults: {error}" for error in _option_errors(spec, entries)]
    if not isinstance(entries, Sequence) or isinstance(entries, str):
        # ansible-core 2.18 cannot convert the text of a list back if it contains a date.
        dates = " Put dates in quotes." if "datetime." in str(entries) else ""
        return [f"{label} entries must be a list, each entry with a name.{dates}"]
    return [error for position, entry in enumerate(entries, 1) for error in _errors(label, spec, position, entry)]


def _errors(label: str, spec: Options, position: int, entry: Any) -> list[str]:
    if not isinstance(entry, Mapping) or not entry.get("name"):
        return [f"{label} entry {position} has no name; set 'name'."]
    return [f"{label} '{entry['name']}': {error}" for error in _option_errors(spec, entry)]


def _option_errors(spec: Options, entry: Options) -> list[str]:
    return argument_errors(spec, as_typed(spec, entry)[0])


def with_known_choices(entry_type: str, entries: Sequence[Any]) -> list[Any]:
    """Return valid entries with choices in the case of the module, such as `absent` for `Absent`."""
    spec = _ENTRY_TYPES[entry_type][1]()
    return [as_typed(spec, entry)[0] for entry in entries]


def read_entries(entry_type: str, entries: Any) -> Any:
    """Return entries as `as_typed` reads them. Raise ValidationError if one is invalid."""
    if entries == []:
        return entries
    label, options = _ENTRY_TYPES[entry_type]
    spec = options()

    def read(entry: Any, name: str) -> Any:
        typed, errors = as_typed(spec, entry)
        if errors:
            raise ValidationError(" ".join(f"{label} {name}: {error}" for error in errors))
        return typed

    if isinstance(entries, list):
        entries = [read(entry, _name(position, entry)) for position, entry in enumerate(entries, 1)]
    elif isinstance(entries, Mapping):
        entries = read(entries, "defaults")
    check_entries(entry_type, entries)
    return entries


def _name(position: int, entry: Any) -> str:
    name = entry.get("name") if isinstance(entry, Mapping) else None
    return f"'{name}'" if isinstance(name, str) else f"entry {position}"


def check_entries(entry_type: str, entries: Any) -> None:
    """Raise ValidationError if an entry has no name or an invalid option."""
    errors = entry_errors(entry_type, entries)
    if errors:
        raise ValidationError(" ".join(errors))
