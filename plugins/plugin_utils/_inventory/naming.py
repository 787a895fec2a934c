# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unique inventory names for guests, even if several hypervisors have a VM with the same name."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace

from ...module_utils._core.facts import Facts
from ...module_utils._core.text import printable


@dataclass(frozen=True)
class Guest:
    """A guest with its inventory name and its hypervisor."""

    name: str
    host: str
    facts: Facts


# Ansible parses each name in a list of hosts as a pattern, for example in `hosts: "{{ groups.kvm_guests }}"`.
# A name cannot stay marked as unsafe in AWX, so it must not open a template either.
_PATTERN = re.compile(r"[,:*?\[\]\\]|^[!&~@]|\{(?=[{%#])")


def unique_names(guests: Iterable[Guest], reserved: Collection[str]) -> tuple[list[Guest], list[str]]:
    """Return the guests of all hypervisors with unique names, and a warning for each renamed guest.

    If several VMs have the same name, the running one keeps it, or the one on the first hypervisor. A VM that is being
    migrated therefore keeps its name while it exists on both hosts. All others, and VMs with a `reserved` name, are
    renamed to name@host. Characters that are not printable, open a template, or belong to host patterns are replaced.
    """
    owners: dict[str, str] = dict.fromkeys(reserved, "a group or another host")
    renamed, warnings = [], []
    for guest in sorted(guests, key=lambda guest: guest.facts["state"] != "running"):
        safe_name = name = _PATTERN.sub("_", printable(guest.name))
        while name in owners:
            name = f"{name}@{guest.host}"
        if name != guest.name:
            duplicate = f"'{safe_name}' is already the name of {owners.get(safe_name)}"
            reason = duplicate if name != safe_name else "its name contains special characters"
            warnings.append(_warning(printable(guest.name), guest.host, name, reason))
        owners[name] = f"the VM on {guest.host}"
        renamed.append(replace(guest, name=name))
    return sorted(renamed, key=lambda guest: guest.name), warnings


def _warning(vm: str, host: str, name: str, reason: str) -> str:
    return (
        f"VM '{vm}' on {host} is named '{name}' in the inventory, because {reason}; "
        "rename the VM, or delete it if it is a duplicate."
    )
