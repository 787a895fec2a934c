# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: variable_errors
short_description: Find misspelled variables of the playbooks and roles
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Compares the variables of a host with those that the playbooks and roles of this collection use. Returns a message
    for each variable that is probably misspelled, such as C(kvm_prallel).
  - Only variables that start with C(kvm_) or with the name of a role of the collection are
    checked. Names that are not similar to a variable of the collection, such as C(kvm_rack), are allowed.
  - Shows a warning for each deprecated variable.
options: {}
seealso:
  - plugin: kvmops.datacenter.option_errors
    plugin_type: filter
"""

EXAMPLES = r"""
- name: Check the names of all variables
  ansible.builtin.assert:
    that: errors | length == 0
    fail_msg: "{{ errors | join(' ') }}"
  vars:
    errors: "{{ query('kvmops.datacenter.variable_errors') }}"
"""

RETURN = r"""
_raw:
  description: A message for each misspelled variable. Empty if there are none.
  type: list
  elements: str
  sample:
    - "Variable 'kvm_prallel' does not exist; did you mean 'kvm_parallel'? If it is your own, rename it."
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ..plugin_utils._variables.declarations import variable_errors


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **_options: Any) -> list[str]:
        return variable_errors(list(variables or ()))
