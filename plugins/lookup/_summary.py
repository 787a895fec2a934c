# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _summary
short_description: Get the summary of a playbook (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this lookup. It can change in any release.
  - Returns what has changed since the first task of the playbook, and the hosts that have failed.
options: {}
"""

EXAMPLES = r"""
- name: Summary
  ansible.builtin.debug:
    msg: "{{ lookup('kvmops.datacenter._summary') }}"
"""

RETURN = r"""
_raw:
  description: One line for each object, or a single line.
  type: raw
"""

from typing import Any

from ansible.plugins.lookup import LookupBase

from ..plugin_utils._engine import summary


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **_options: Any) -> list[Any]:
        active = set(variables["ansible_play_hosts"])
        missing = [host for host in variables["ansible_play_hosts_all"] if host not in active]
        lines = summary.summary(summary.recorded(), variables["ansible_check_mode"], missing)
        # Ansible would join several values with commas.
        return lines if len(lines) == 1 else [lines]
