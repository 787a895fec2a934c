#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_template_info
short_description: Get information about VM templates
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the templates in the active pools of a libvirt host, in the format of the options of
    M(kvmops.datacenter.kvm_template).
  - Pools are refreshed first, so that templates added by other hosts are found.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
options:
  names:
    description:
      - Templates to return. Use V(name) for all versions of a template, V(name:version) for one version, and
        V(name:latest) for the latest version. If not set, all templates are returned.
      - A template that does not exist is returned with state V(absent).
    type: list
    elements: str
  used_by:
    description:
      - Include the VMs and volumes that depend on each image. This reads the definition of every VM and volume of the
        host once per template.
    type: bool
    default: false
  outdated_vms:
    description:
      - Include the VMs of this host that were created from an earlier version of each template. This reads the
        definition of every VM of the host once.
      - The alias C(behind) is deprecated.
    type: bool
    aliases: [behind]
    default: false
seealso:
  - module: kvmops.datacenter.kvm_template
"""

EXAMPLES = r"""
- name: Get information about all templates
  kvmops.datacenter.kvm_template_info:
  register: all_templates

- name: List the VMs and volumes that depend on a template version
  kvmops.datacenter.kvm_template_info:
    names: [debian12:1]
    used_by: true
    query: "[0].used_by"
  register: dependents

- name: List VMs that were not created from the latest version of their template
  kvmops.datacenter.kvm_template_info:
    outdated_vms: true
    query: "[?latest && outdated_vms].{name: name, vms: outdated_vms}"
  register: outdated_vms

- name: List templates that cannot be used, with the reasons
  kvmops.datacenter.kvm_template_info:
    query: "[?invalid].{name: name, version: version, reasons: values(invalid)}"
  register: invalid_templates

- name: List the latest version of each template
  kvmops.datacenter.kvm_template_info:
    query: "[?latest].{name: name, version: version}"
  register: latest_versions
"""

RETURN = r"""
templates:
  description:
    - The templates, sorted by name and version, in the format of RV(kvmops.datacenter.kvm_template#module:template).
    - Templates in O(names) that do not exist come last.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the template.
      type: str
      returned: always
    version:
      description: Version of the template.
      type: str
      returned: if the template exists, or O(names) contains its version
    state:
      description: V(present) or V(absent).
      type: str
      returned: always
    pool:
      description: Storage pool of the template.
      type: str
      returned: if the template exists
    os:
      description: Operating system of the image. Empty if not set.
      type: str
      returned: if the template exists
    description:
      description: Description of the template. Empty if not set.
      type: str
      returned: if the template exists
    defaults:
      description: Default options for VMs created from the template, in the format of M(kvmops.datacenter.kvm_vm).
      type: dict
      returned: if the template exists
    iso:
      description: Installation medium, as C(pool/volume), path, or URL.
      type: str
      returned: if the template was created from an installation medium
    checksum:
      description: SHA-256 checksum of the original image.
      type: str
      returned: if the template exists and was not created from an installation medium
    path:
      description: Path of the image on the host. For templates created from an installation medium, this is an empty
        image that no VM uses.
      type: str
      returned: if the template exists
    capacity:
      description: Virtual size of the image in bytes. It is the default size of the root disk of VMs.
      type: int
      returned: if the template exists
    size:
      description: Size of the image file in bytes.
      type: int
      returned: if the template exists
    format:
      description: Format of the image, V(qcow2).
      type: str
      returned: if the template exists
    latest:
      description: Whether this is the latest version, which VMs use if they do not specify a version.
      type: bool
      returned: if the template exists
    invalid:
      description:
        - Reasons why no VM can be created from the template, each with a message. Empty if the template can be used.
        - V(image) - the image is missing or has a different size.
        - V(iso) - the installation medium is missing.
        - V(network), V(pool) - a network or pool that the defaults refer to is missing.
        - V(defaults) - the defaults are not valid.
        - V(form) - the template was written by a newer version of this collection.
        - M(kvmops.datacenter.kvm_vm) and M(kvmops.datacenter.kvm_fleet) fail with the same message, unless the VM
          overrides the affected options.
      type: dict
      returned: if the template exists
    used_by:
      description: VMs and volumes that depend on the image, as names of VMs and as C(pool/volume).
      type: list
      elements: str
      returned: if O(used_by=true) and the template exists
    outdated_vms:
      description:
        - Names of the VMs of this host that were created from an earlier version of the template, even if that version
          has been deleted. This is determined from the metadata of the VMs, not from their disks.
      type: list
      elements: str
      returned: if O(outdated_vms=true) and the template exists
    behind:
      description: Deprecated name of RV(templates[].outdated_vms).
      type: list
      elements: str
      returned: if O(outdated_vms=true) and the template exists
  sample:
    - name: debian12
      version: '1'
      state: present
      pool: default
      os: debian12
      description: ''
      defaults:
        vcpus: 2
        memory: 2GiB
      checksum: sha256:9b2ef5a1d2c7a5a8f6ff8b0e9e2b5f0d9a3f4d0f1c6f9e7a2b1c0d9e8f7a6b5c
      path: /var/lib/libvirt/images/debian12+1.template.qcow2
      capacity: 2147483648
      size: 348651520
      format: qcow2
      latest: true
      invalid: {}
result:
  description: Result of O(query), which is applied to RV(templates).
  returned: if O(query) is set
  type: raw
  sample:
    - default/web01-root.qcow2
    - web01
"""


from ..module_utils._core.deprecated import alias, with_behind
from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.query import apply_query, query_option
from ..module_utils._template.listing import read_templates


def main() -> None:
    options = {
        **connection_options(),
        **query_option(),
        "names": {"type": "list", "elements": "str"},
        "used_by": {"type": "bool", "default": False},
        "outdated_vms": {"type": "bool", "default": False, **alias("behind")},
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"], module.run_command) as host:
        templates = read_templates(host, *(module.params[name] for name in ("names", "used_by", "outdated_vms")))
        report(apply_query("templates", list(map(with_behind, templates)), module.params["query"]))
        report({"warnings": host.warnings})


if __name__ == "__main__":
    main()
