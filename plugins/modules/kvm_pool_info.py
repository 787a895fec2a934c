#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_pool_info
short_description: Get information about storage pools
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the storage pools of a libvirt host in the format of the options of M(kvmops.datacenter.kvm_pool).
  - Optionally, discover storage from which pools can be created.
options:
  names:
    description:
      - Names of the pools to return. If not set, all pools are returned.
      - A pool that does not exist is returned with state V(absent).
    type: list
    elements: str
  find:
    description:
      - Discover storage from which pools can be created, and return it as RV(sources).
      - The host needs the programs that libvirt uses for this, such as C(showmount) for V(netfs), C(gluster) for
        V(gluster) and V(netfs), C(iscsiadm) for V(iscsi), and the LVM tools for V(logical).
    type: dict
    suboptions:
      type:
        description:
          - Pool type.
          - V(netfs) - exports of a file server.
          - V(gluster) - GlusterFS volumes.
          - V(iscsi), V(iscsi-direct) - targets of an iSCSI server.
          - V(logical) - LVM volume groups of the host.
        type: str
        choices: [netfs, gluster, iscsi, iscsi-direct, logical]
        required: true
      host:
        description: Hostname or IP address of the server. Required for all types except V(logical).
        type: str
      port:
        description: Port of the server. Only for V(iscsi) and V(iscsi-direct).
        type: int
      initiator:
        description: IQN that the host uses as iSCSI initiator. Only for V(iscsi) and V(iscsi-direct).
        type: str
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
seealso:
  - module: kvmops.datacenter.kvm_pool
"""

EXAMPLES = r"""
- name: Get information about all storage pools
  kvmops.datacenter.kvm_pool_info:
  register: all_pools

- name: Find pools with less than 10 GiB of free space
  kvmops.datacenter.kvm_pool_info:
    query: "[?available < `10737418240`].name"
  register: full_pools

- name: Discover the exports of a file server
  kvmops.datacenter.kvm_pool_info:
    names: []
    find:
      type: netfs
      host: nas.example.org
  register: exports

- name: Create a pool from the first export
  kvmops.datacenter.kvm_pool:
    name: nas
    type: netfs
    source: "{{ exports.sources[0] }}"
    target: /srv/nas
"""

RETURN = r"""
pools:
  description: The storage pools, sorted by name, in the format of RV(kvmops.datacenter.kvm_pool#module:pool).
  returned: success
  type: list
  elements: dict
sources:
  description: Discovered storage, in the format of O(kvmops.datacenter.kvm_pool#module:source).
  returned: if O(find) is set
  type: list
  elements: dict
  sample:
    - host: nas.example.org
      dir: /export/images
      format: nfs
result:
  description: Result of O(query), which is applied to RV(pools).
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
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.discovery import (
    find_options,
    find_sources,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.state import pool_facts, read_pool


def main() -> None:
    named = {"names": {"type": "list", "elements": "str"}}
    options = {**named, **find_options(), **query_option(), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"]) as host:
        names = host.pool_names() if module.params["names"] is None else module.params["names"]
        facts = [pool_facts(read_pool(host, name), name) for name in sorted(set(names))]
        report(apply_query("pools", facts, module.params["query"]))
        if module.params["find"]:
            report({"sources": find_sources(host, module.params["find"])})


if __name__ == "__main__":
    main()
