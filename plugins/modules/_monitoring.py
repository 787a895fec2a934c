#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _monitoring
short_description: Manage the sampler and the event service of a host (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the role C(monitoring) and the playbook C(retire) use this module. It can change in any release.
options:
  state:
    description: V(absent) keeps the database.
    type: str
    choices: [present, absent]
    required: true
  name:
    description: Inventory name of the host.
    type: str
    required: true
  history_size:
    description: Maximum size of the database.
    type: str
    default: 256MiB
  metrics_directory:
    description: Directory of the textfile collector of the node exporter, or an empty string.
    type: str
    default: /var/lib/prometheus/node-exporter
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Remove the monitoring
  kvmops.datacenter._monitoring:
    name: "{{ inventory_hostname }}"
    state: absent
"""

RETURN = r"""
plan:
  description: The changes that were made, or would be made in check mode, each with a C(summary).
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.resource_module import single_result
from ..module_utils._host.monitoring.plan import configure_monitoring
from ..module_utils._host.monitoring.spec import monitoring_options
from ..module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**monitoring_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_monitoring(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
