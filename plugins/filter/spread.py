# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: spread
short_description: Assign VMs to hosts
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Assigns each VM to a host. The filter does not connect to the hosts and does not change anything.
  - Existing VMs stay on their host. A new VM with a C(host) is assigned to that host. All other new VMs are assigned to
    the host with the fewest VMs, or to the first one if several hosts have the same number. VMs with state V(absent) do
    not count.
  - The same input always produces the same result.
  - Fails if a VM exists on two hosts, or if it has a C(host) but exists on another one.
  - Also fails if a host is unreachable and a VM neither has a C(host) nor exists on any other host. The VM may exist on
    the unreachable host. A second VM with the same name would use the same disks or the same IP address.
positional: hosts
options:
  _input:
    description:
      - VMs in the format of O(kvmops.datacenter.kvm_fleet#module:vms).
      - Each VM can have an additional option C(host), the name of the host on which it is created.
    type: list
    elements: dict
    required: true
  hosts:
    description: Names of the hosts, in order of preference.
    type: list
    elements: str
    required: true
  existing:
    description: Names of all VMs on each reachable host, by hostname. VMs that are not in the input also count.
    type: dict
    default: {}
  unreachable:
    description: Names of unreachable hosts.
    type: list
    elements: str
    default: []
  maintenance:
    description: Names of hosts in maintenance. New VMs are not assigned to them.
    type: list
    elements: str
    default: []
seealso:
  - module: kvmops.datacenter.kvm_fleet
"""

EXAMPLES = r"""
- name: Assign three VMs to two hosts
  ansible.builtin.debug:
    msg: "{{ vms | kvmops.datacenter.spread(['h1', 'h2'], existing={'h1': ['web01', 'db01'], 'h2': []}) }}"
  vars:
    vms:
      - name: web01
      - name: web02
      - name: web03
        host: h1
  # h1 gets web01 (exists there) and web03 (has this host), h2 gets web02
"""

RETURN = r"""
_value:
  description:
    - VMs for each reachable host, by hostname. They are in the order of the input, and do not have a C(host).
  type: dict
  sample:
    h1:
      - name: web01
    h2:
      - name: web02
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError


def spread_filter(
    vms: Sequence[Mapping[str, Any]],
    hosts: Sequence[str],
    existing: Mapping[str, Sequence[str]] | None = None,
    unreachable: Sequence[str] = (),
    maintenance: Sequence[str] = (),
) -> dict[str, list[dict[str, Any]]]:
    """Return the VMs for each host; raise AnsibleFilterError with a message for each VM that cannot be assigned."""
    from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
    from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.provision.spread import spread

    _check_types(vms, hosts, existing or {}, unreachable, maintenance)
    try:
        return spread(vms, hosts, existing or {}, unreachable, maintenance)
    except ValidationError as error:
        raise AnsibleFilterError(str(error)) from error


def _check_types(vms: Any, hosts: Any, existing: Any, unreachable: Any, maintenance: Any) -> None:
    errors = [
        error
        for error, is_valid in (
            ("the input must be a list of dictionaries", _is_list(vms, Mapping)),
            ("'hosts' must be a list of names", _is_list(hosts, str)),
            ("'existing' must be a dictionary with a list of names for each host", _is_dict_of_lists(existing)),
            ("'unreachable' must be a list of names", _is_list(unreachable, str)),
            ("'maintenance' must be a list of names", _is_list(maintenance, str)),
        )
        if not is_valid
    ]
    if errors:
        raise AnsibleFilterError(f"kvmops.datacenter.spread: {', and '.join(errors)}.")


def _is_list(value: Any, element: type) -> bool:
    is_sequence = isinstance(value, Sequence) and not isinstance(value, str)
    return is_sequence and all(isinstance(item, element) for item in value)


def _is_dict_of_lists(value: Any) -> bool:
    return isinstance(value, Mapping) and all(_is_list(names, str) for names in value.values())


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"spread": spread_filter}
