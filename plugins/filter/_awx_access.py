# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _awx_access
short_description: Compare the teams with those of AWX (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
positional: prefix, survey, current
options:
  _input:
    description: The desired teams.
    type: list
    required: true
  prefix:
    description: First word of the names in AWX.
    type: str
    required: true
  survey:
    description: The questions for all requests.
    type: dict
    required: true
  current:
    description: The users, teams, members, and job templates of AWX.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the result
  ansible.builtin.debug:
    msg: "{{ teams | kvmops.datacenter._awx_access('kvm', survey, current) }}"
"""

RETURN = r"""
_value:
  description: The job templates for requests, and what to change in AWX.
  type: dict
"""

from typing import Any, Callable

from ..plugin_utils._jobs.self_service.setup import as_filter, awx_access


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_awx_access": as_filter(awx_access)}
