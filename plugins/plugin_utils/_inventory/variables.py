# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables and groups of a guest in the inventory."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from ...module_utils._vm.guest.host_networks import usable_addresses
from .naming import Guest
from .ssh_jump import control_path

ALL_GUESTS = "kvm_guests"
_PREFIX = "kvm_"
# If ansible_host is not set, Ansible connects to the inventory name. This could be the name of another machine, and ssh
# parses `vm@h1` as the user vm on h1. Names below .invalid never resolve (RFC 6761).
_UNKNOWN_ADDRESS = "address-unknown.invalid"

# Facts of a guest that become variables. Other devices are omitted.
_FACTS = (
    "name",
    "state",
    "uuid",
    "title",
    "description",
    "vcpus",
    "memory",
    "autostart",
    "template",
    "fleet",
    "project",
    "owner",
    "tags",
    "metadata",
    "disks",
    "nics",
)


def host_variables(guest: Guest, jump: str | None, host_addresses: Collection[str]) -> dict[str, Any]:
    """Return the variables of a guest: its facts as kvm_*, and its connection variables.

    `host_addresses` are the addresses of all hypervisors and of the control node. They are never used for a guest.
    """
    facts = guest.facts
    addresses = {name: usable_addresses(ips, host_addresses) for name, ips in facts["status"]["addresses"].items()}
    ips = [ip for nic_addresses in addresses.values() for ip in nic_addresses]
    variables = {f"{_PREFIX}{key}": facts[key] for key in _FACTS if key in facts}
    variables[f"{_PREFIX}nics"] = [{**nic, "ips": addresses.get(nic["name"], [])} for nic in facts["nics"]]
    variables[f"{_PREFIX}host"] = guest.host
    variables[f"{_PREFIX}macs"] = [nic["mac"] for nic in facts["nics"] if nic.get("mac")]
    variables[f"{_PREFIX}ips"] = ips
    variables["ansible_host"] = ips[0] if ips else _UNKNOWN_ADDRESS
    if ips and jump:
        variables["ansible_ssh_common_args"] = jump
        variables["ansible_control_path"] = control_path(guest.host, str(facts["uuid"]), ips[0])
    return variables


def group_names(guest: Guest) -> list[str]:
    """Return the groups of a guest, before Ansible sanitizes their names."""
    facts = guest.facts
    template = (facts.get("template") or "").partition(":")[0]
    values = {"template": template, **{key: facts.get(key) for key in ("fleet", "project", "state")}}
    groups = [ALL_GUESTS, f"on_{guest.host}", *(f"tag_{tag}" for tag in facts["tags"] if tag)]
    return groups + [f"{key}_{value}" for key, value in values.items() if value]
