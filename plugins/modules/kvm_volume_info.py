#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_volume_info
short_description: Get information about storage volumes
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the volumes in the active pools of a libvirt host, in the format of the options of
    M(kvmops.datacenter.kvm_volume). The backing chain and the users of each volume are included.
  - Pools are refreshed first, so that volumes added by other hosts are found.
options:
  pool:
    description: Name of the pool whose volumes are returned. It must be active. If not set, all active pools are used.
    type: str
  names:
    description:
      - Names of the volumes to return. If not set, all volumes are returned.
      - A volume that does not exist is returned with state V(absent).
    type: list
    elements: str
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
seealso:
  - module: kvmops.datacenter.kvm_volume
  - module: kvmops.datacenter.kvm_pool_info
  - module: kvmops.datacenter.kvm_template_info
"""

EXAMPLES = r"""
- name: Get information about the volumes of a pool
  kvmops.datacenter.kvm_volume_info:
    pool: images
  register: volumes

- name: List unused volumes
  kvmops.datacenter.kvm_volume_info:
    query: "[?!used_by].[pool, name]"
  register: unused_volumes

- name: List the VMs and volumes that use an image
  kvmops.datacenter.kvm_volume_info:
    pool: images
    names: [base.qcow2]
    query: "[0].used_by"
  register: image_users

- name: List all volumes that have the image in their backing chain
  kvmops.datacenter.kvm_volume_info:
    query: "[?chain[?name=='base.qcow2' && pool=='images']].[pool, name]"
  register: linked_volumes
"""

RETURN = r"""
volumes:
  description:
    - The volumes, sorted by pool and name, in the format of RV(kvmops.datacenter.kvm_volume#module:volume).
    - Volumes in O(names) that do not exist come last.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the volume.
      type: str
      returned: always
    pool:
      description: Name of the pool.
      type: str
      returned: if the volume exists or O(pool) is set
    state:
      description: V(present) or V(absent).
      type: str
      returned: always
    capacity:
      description: Virtual size of the volume.
      type: str
      returned: if the volume exists
    format:
      description: Format of the volume, as detected by libvirt from its header.
      type: str
      returned: if the volume exists
    path:
      description: Path of the volume on the host.
      type: str
      returned: if the volume exists
    allocation:
      description: Allocated space in bytes.
      type: int
      returned: if the volume exists
    encrypted:
      description: Whether the volume is encrypted.
      type: bool
      returned: if the volume is encrypted
    encryption:
      description: libvirt secret of the encryption, as C(secret).
      type: dict
      returned: if known to libvirt, until the pool is refreshed
    backing_path:
      description: Path of the backing image.
      type: str
      returned: if the volume has a backing image
    backing:
      description: Name and pool of the backing volume.
      type: dict
      returned: if the backing image is a volume of an active pool
    chain:
      description:
        - Backing chain of the volume, starting with its backing image. Each image has a C(path) and a C(format).
          Volumes of active pools also have a C(name) and a C(pool).
        - The chain ends at the first image that is not in an active pool, because its backing image is not known.
      type: list
      elements: dict
      returned: if the volume exists
    used_by:
      description:
        - Users of the volume. These are VMs of this host with the volume in the backing chain of a disk (by name),
          volumes in its active pools that have it in their backing chain (as C(pool/volume)), and the template to which
          the volume belongs (as C(name:version)).
        - VMs of other hosts that share the pool are not included.
      type: list
      elements: str
      returned: if the volume exists
  sample:
    - name: web01.qcow2
      pool: images
      state: present
      capacity: 30GiB
      format: qcow2
      path: /var/lib/libvirt/images/web01.qcow2
      allocation: 200704
      backing_path: /var/lib/libvirt/images/base.qcow2
      backing:
        name: base.qcow2
        pool: images
      chain:
        - path: /var/lib/libvirt/images/base.qcow2
          format: qcow2
          name: base.qcow2
          pool: images
      used_by:
        - web01
result:
  description: Result of O(query), which is applied to RV(volumes).
  returned: if O(query) is set
  type: raw
  sample:
    - [images, old.qcow2]
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.query import apply_query, query_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.listing import read_volumes


def main() -> None:
    options = {
        **connection_options(),
        **query_option(),
        "pool": {"type": "str"},
        "names": {"type": "list", "elements": "str"},
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        volumes = read_volumes(host, module.params["pool"], module.params["names"])
        report({**apply_query("volumes", volumes, module.params["query"]), "warnings": host.warnings})


if __name__ == "__main__":
    main()
