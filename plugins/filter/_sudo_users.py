# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _sudo_users
short_description: Get the users of the rule for sudo (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this filter. It can change in any release.
options:
  _input:
    description: The variable C(kvm_access) of each host.
    type: list
    required: true
"""

EXAMPLES = r"""
- name: Show the result
  ansible.builtin.debug:
    msg: "{{ [kvm_access] | kvmops.datacenter._sudo_users }}"
"""

RETURN = r"""
_value:
  description: Users and groups in the syntax of sudoers.
  type: list
"""

from typing import Any, Callable

from ..plugin_utils._jobs.self_service.setup import as_filter, sudo_users


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"_sudo_users": as_filter(sudo_users)}
