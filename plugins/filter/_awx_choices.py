# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _awx_choices
short_description: Get the choices of a survey of AWX (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
positional: variable
options:
  _input:
    description: The entries of a variable on all hosts.
    type: list
    required: true
  variable:
    description: Name of the variable.
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Show the result
  ansible.builtin.debug:
    msg: "{{ kvm_vms | kvmops.datacenter._awx_choices('kvm_vms') }}"
"""

RETURN = r"""
_value:
  description: The sorted names.
  type: list
  elements: str
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable


def awx_choices(entries: Sequence[Mapping[str, Any]], variable: str) -> list[str]:
    """Return the names, except those of absent VMs. An absent template stays, because a job must delete it."""
    names = {str(entry["name"]) for entry in entries if variable != "kvm_vms" or entry.get("state") != "absent"}
    return sorted(names, key=lambda name: (name.lower(), name))


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_awx_choices": awx_choices}
