# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _awx_teams
short_description: Get the teams of AWX for the grants (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
positional: prefix, playbooks
options:
  _input:
    description: The variable C(kvm_access) of each host.
    type: list
    required: true
  prefix:
    description: First word of the names in AWX.
    type: str
    required: true
  playbooks:
    description: The playbooks that have a job template.
    type: list
    required: true
"""

EXAMPLES = r"""
- name: Show the result
  ansible.builtin.debug:
    msg: "{{ [kvm_access] | kvmops.datacenter._awx_teams('kvm', ['site']) }}"
"""

RETURN = r"""
_value:
  description: The teams with their users, job templates, and workflows.
  type: list
"""

from typing import Any, Callable

from ..plugin_utils._jobs.self_service.setup import as_filter, awx_teams


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_awx_teams": as_filter(awx_teams)}
