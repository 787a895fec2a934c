# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: host_problems
short_description: Combine the preflight checks of a cluster into one report
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Returns the problems of all hosts. It also reports clocks that differ by more than 2 seconds, different MTUs at the
    ends of a route, and equal host names.
options:
  _input:
    description: Results of M(kvmops.datacenter.kvm_host_check) by inventory name.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Show the problems of two hosts
  ansible.builtin.debug:
    msg: "{{ {'h1': hostvars.h1.preflight, 'h2': hostvars.h2.preflight} | kvmops.datacenter.host_problems }}"
"""

RETURN = r"""
_value:
  description: A line with host, check, and message for each problem.
  type: list
  elements: str
"""

from typing import Any, Callable


def host_problems(results: dict[str, Any]) -> list[str]:
    """Return the problems of all hosts."""
    from ansible_collections.kvmops.datacenter.plugins.module_utils._host.check.comparison import cluster_problems

    return cluster_problems(results)


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"host_problems": host_problems}
