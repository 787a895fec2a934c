# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: option_errors
short_description: Find misspelled options of networks, pools, security groups, templates, and VMs
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Checks a list of an inventory, such as C(kvm_networks), and returns a message for each unknown option, with the
    closest match. Nested options are also checked.
  - Entries without a name are reported too.
  - If the input is a dictionary, it is checked as the defaults of all entries, which do not need a name.
positional: kind
options:
  _input:
    description: Entries to check.
    type: list
    elements: dict
    required: true
  kind:
    description: Type of the entries.
    type: str
    choices: [network, pool, security_group, template, vm, cluster_network, uplink]
    required: true
seealso:
  - module: kvmops.datacenter.kvm_network
  - module: kvmops.datacenter.kvm_pool
  - module: kvmops.datacenter.kvm_template
  - module: kvmops.datacenter.kvm_vm
"""

EXAMPLES = r"""
- name: Check the options of all networks
  ansible.builtin.assert:
    that: errors | length == 0
    fail_msg: "{{ errors | join(' ') }}"
  vars:
    errors: "{{ kvm_networks | kvmops.datacenter.option_errors('network') }}"
"""

RETURN = r"""
_value:
  description: A message for each error. Empty if there are no errors.
  type: list
  elements: str
  sample:
    - "Network 'guests': unknown option 'brigde'; did you mean 'bridge'?"
"""

from typing import Any, Callable

from ansible.errors import AnsibleFilterError


def option_errors(entries: Any, kind: str) -> list[str]:
    """Return a message for each invalid option; raise AnsibleFilterError if the kind is not supported."""
    from ..plugin_utils._variables.entries import ENTRY_TYPES, entry_errors

    if kind not in ENTRY_TYPES:
        raise AnsibleFilterError(
            f"kvmops.datacenter.option_errors: '{kind}' is not supported; use {', '.join(ENTRY_TYPES)}."
        )
    return entry_errors(kind, entries)


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"option_errors": option_errors}
