#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_pool_check
short_description: Check whether hosts share the same storage
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Run one phase of the shared-storage check. One host writes a small probe volume to each pool. All hosts look for the
    probe volumes, and then delete them.
  - The task fails on a host if a pool has another type, target, or storage than on the first host, or if the user that
    runs QEMU cannot open the probe volume for writing. This user is only checked if the module runs as root.
  - The role C(kvmops.datacenter.storage) runs the complete check.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
attributes:
  check_mode:
    description: Can run in check mode. Without probe volumes, the content of writable pools is not compared.
    support: partial
  diff_mode:
    description: Not supported, because probe volumes are only temporary.
    support: none
options:
  phase:
    description:
      - V(write) - write a probe volume to each pool of type V(dir), V(fs), or V(netfs). Run this phase on one host.
      - V(compare) - compare the pools with those of the first host.
      - V(remove) - delete the probe volumes, and those of interrupted runs that are more than ten minutes old. Run this
        phase on every host, because libvirt lists the probe volumes until then.
      - Either this option or O(step) is required.
    type: str
    choices: [write, compare, remove]
  step:
    description:
      - Deprecated, use O(phase). All hosts run each step with O(pools). Errors are returned, and do not fail the task.
      - V(write) writes a probe volume, V(read) looks for O(marks), and V(remove) deletes them.
    type: str
    choices: [write, read, remove]
  marks:
    description: Deprecated, use O(probes). Result RV(marks) of all hosts. Used with O(step).
    type: list
    elements: dict
    default: []
    suboptions:
      pool:
        description: Name of the pool.
        type: str
        required: true
      name:
        description: Name of the probe volume.
        type: str
        required: true
  pools:
    description: Pools to check. Used with O(phase=write). Pools that are not active are ignored.
    type: list
    elements: dict
    default: []
    suboptions:
      name:
        description: Name of the pool.
        type: str
        required: true
      read_only:
        description: Do not write to the pool. The names of its volumes are compared instead, as for other pool types.
        type: bool
        default: false
  probes:
    description: Result RV(probes) of the first host. Used with O(phase=compare) and O(phase=remove).
    type: list
    elements: dict
    default: []
  timeout:
    description:
      - Maximum time in seconds until the probe volume must appear in a pool. With default settings, NFS shows files of
        other hosts after up to one minute.
    type: int
    default: 60
seealso:
  - module: kvmops.datacenter.kvm_pool
"""

EXAMPLES = r"""
- name: Check that all hosts share the same storage
  block:
    - name: Write a probe volume
      kvmops.datacenter.kvm_pool_check:
        phase: write
        pools:
          - name: shared
      run_once: true
      register: written

    - name: Compare the pool with that of the first host
      kvmops.datacenter.kvm_pool_check:
        phase: compare
        probes: "{{ written.probes }}"
  always:
    - name: Delete the probe volume
      kvmops.datacenter.kvm_pool_check:
        phase: remove
        probes: "{{ written.probes }}"
"""

RETURN = r"""
probes:
  description: Properties of the pools on this host, with the names of the probe volumes.
  returned: with O(phase=write)
  type: list
  elements: dict
  sample:
    - pool: shared
      host: h1
      type: netfs
      target: /srv/kvm
      name: kvmops-check.1795291575.0123456789abcdef
pools:
  description: Deprecated. The pools on this host.
  returned: with O(step)
  type: list
  elements: dict
  contains:
    name: {description: Name of the pool., type: str, returned: always}
    state: {description: "V(active), V(inactive), or V(absent).", type: str, returned: always}
    type: {description: Type of the pool., type: str, returned: if the pool exists}
    target: {description: Path of the pool., type: str, returned: if the pool has one}
errors:
  description: Deprecated. Error messages by pool.
  returned: with O(step)
  type: dict
marks:
  description: Deprecated. The probe volumes that were written.
  returned: with O(step=write)
  type: list
  elements: dict
clock:
  description: Deprecated. The clock of the host in relation to that of the control node.
  returned: with O(step=write)
  type: dict
  contains:
    offset: {description: Seconds by which the host is ahead., type: float, returned: always}
    uncertainty: {description: Maximum error of the offset in seconds., type: float, returned: always}
missing:
  description: Deprecated. The entries of O(marks) that this host cannot read.
  returned: with O(step=read)
  type: list
  elements: dict
volumes:
  description: Deprecated. Names of the volumes by pool, for pools without probe volumes.
  returned: with O(step=read)
  type: dict
"""

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.deprecated_check import run_step
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.shared_check import (
    check_options,
    check_pools,
)


def main() -> None:
    module = KvmModule(
        argument_spec={**check_options(), **connection_options()},
        required_one_of=[("phase", "step")],
        mutually_exclusive=[("phase", "step")],
        supports_check_mode=True,
    )
    if module.params["step"]:
        module.deprecate(
            "Options 'step' and 'marks' are deprecated; use 'phase' and 'probes'.",
            version="2.0.0",
            collection_name="kvmops.datacenter",
        )
    check = run_step if module.params["step"] else check_pools
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        report(check(host, module.params, dry_run=module.check_mode))


if __name__ == "__main__":
    main()
