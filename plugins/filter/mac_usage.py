# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: mac_usage
short_description: Find the owners and collisions of MAC addresses in a cluster
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Returns the VM of each MAC address, and the addresses that several VMs use.
  - VMs with the same name on several hosts count as one VM.
positional: planned
options:
  _input:
    description: RV(kvmops.datacenter.kvm_vm_info#module:vms) of each host, by inventory name.
    type: dict
    required: true
  planned:
    description: Options of VMs that may not exist yet. They own their addresses, unless an existing VM has them.
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
- name: Show the collisions between two hosts
  ansible.builtin.debug:
    msg: "{{ ({'h1': hostvars.h1.info.vms, 'h2': hostvars.h2.info.vms} | kvmops.datacenter.mac_usage).collisions }}"
"""

RETURN = r"""
_value:
  description: C(owners) has the name of a VM for each address. C(collisions) has a message for each shared address.
  type: dict
"""

from typing import Any, Callable

from ..plugin_utils._cluster.macs import mac_usage


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"mac_usage": mac_usage}
