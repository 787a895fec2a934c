#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: _web_console
short_description: Manage the web console of a host (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the role C(web_console) uses this module. It can change in any release.
options:
  state:
    description: V(prepared) checks the options, and creates the key for a certificate from the authority.
    type: str
    choices: [prepared, present, absent]
    required: true
  name:
    description: Inventory name of the host.
    type: str
    required: true
  address:
    description: Name or address of the host in links. The default is O(name).
    type: str
  port:
    description: TCP port for HTTPS.
    type: int
    default: 6080
  clients:
    description: Addresses or networks that can reach the port. If not set, the console has no firewall rules.
    type: list
    elements: str
  certificate:
    description: Path of the certificate of the user.
    type: str
    default: ""
  key:
    description: Path of the key of that certificate.
    type: str
    default: ""
  signed:
    description: The part of this host in the result of the phase C(sign) of M(kvmops.datacenter.kvm_host_trust).
    type: dict
  generation:
    description: Number of the authority that has signed it.
    type: int
    default: 1
  programs:
    description: Content of the programs of the service, by file name. It is too long for the log.
    type: dict
    default: {}
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: Remove the web console
  kvmops.datacenter._web_console:
    name: "{{ inventory_hostname }}"
    state: absent
"""

RETURN = r"""
host:
  description: With O(state=prepared), the C(missing_packages), the C(package_manager), and the C(identity) to sign.
  returned: success
  type: dict
plan:
  description: The changes that were made, or would be made in check mode, each with a C(summary).
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.resource_module import single_result
from ..module_utils._host.console.plan import configure_console, console_options
from ..module_utils._system.machine import local_machine


def main() -> None:
    module = KvmModule(argument_spec={**console_options(), **connection_options()}, supports_check_mode=True)
    with module_result(module) as report, local_machine(module) as host:
        report(single_result(configure_console(host, module.params, module.check_mode), "host", module._diff))


if __name__ == "__main__":
    main()
