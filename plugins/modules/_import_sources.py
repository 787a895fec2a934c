#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: _import_sources
short_description: List the VMs in sources for an import (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbook C(import) uses this module. It can change in any release.
  - It reads descriptors, and changes nothing. It does not connect to a URL.
options:
  sources:
    description: Options of M(kvmops.datacenter.kvm_import). Here, C(src) can be a directory with many VMs.
    type: list
    elements: dict
    required: true
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.attributes
"""

EXAMPLES = r"""
- name: List the VMs of an export domain
  kvmops.datacenter._import_sources:
    sources:
      - src: /mnt/export
"""

RETURN = r"""
sources:
  description: For each source, whether this host has it, and its VMs with their names and needs, or with an error.
  returned: success
  type: list
  elements: dict
imported:
  description: The VMs of this host that were imported, with the identity of their sources.
  returned: success
  type: list
  elements: dict
"""

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._vm.importer.discovery import completed_imports, survey
from ..module_utils._vm.importer.spec import spec_of


def main() -> None:
    options = {"sources": {"type": "list", "elements": "dict", "required": True}, **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        sources = [survey(host, spec_of(source)) for source in module.params["sources"]]
        report({"sources": sources, "imported": completed_imports(host)})


if __name__ == "__main__":
    main()
