#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_network_info
short_description: Get information about virtual networks
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the virtual networks of a libvirt host in the format of the options of M(kvmops.datacenter.kvm_network).
options:
  names:
    description:
      - Names of the networks to return. If not set, all networks are returned.
      - A network that does not exist is returned with state V(absent).
    type: list
    elements: str
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
seealso:
  - module: kvmops.datacenter.kvm_network
"""

EXAMPLES = r"""
- name: Get information about all virtual networks
  kvmops.datacenter.kvm_network_info:
  register: all_networks

- name: List active networks
  kvmops.datacenter.kvm_network_info:
    query: "[?state == 'active'].name"
  register: active_networks
"""

RETURN = r"""
networks:
  description: The virtual networks, sorted by name, in the format of RV(kvmops.datacenter.kvm_network#module:network).
  returned: success
  type: list
  elements: dict
result:
  description: Result of O(query), which is applied to RV(networks).
  returned: if O(query) is set
  type: raw
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.query import apply_query, query_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.state import (
    network_facts,
    read_network,
)


def main() -> None:
    options = {"names": {"type": "list", "elements": "str"}, **query_option(), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"]) as host:
        names = host.network_names() if module.params["names"] is None else module.params["names"]
        facts = [network_facts(read_network(host, name), name) for name in sorted(set(names))]
        report(apply_query("networks", facts, module.params["query"]))


if __name__ == "__main__":
    main()
