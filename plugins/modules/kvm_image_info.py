#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_image_info
short_description: Find cloud images of operating systems
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the disk images that the libosinfo database of the host lists, one for each operating system that publishes
    images for the architecture. Cloud images are preferred to other images, and qcow2 is preferred to raw.
  - No image is downloaded. libosinfo provides no checksums. How current the list is depends on the package C(osinfo-db)
    of the host.
requirements:
  - libosinfo on the host (C(python3-gi), C(gir1.2-libosinfo-1.0) and C(osinfo-db) on Debian and Ubuntu)
options:
  arch:
    description: Architecture of the images. Defaults to the architecture of the host.
    type: str
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.actiongroup
  - kvmops.datacenter.kvm.query
seealso:
  - module: kvmops.datacenter.kvm_template
  - plugin: kvmops.datacenter.image_catalog
    plugin_type: lookup
"""

EXAMPLES = r"""
- name: Find the image of Rocky Linux 8
  kvmops.datacenter.kvm_image_info:
    query: "[?name=='rocky8'] | [0]"
  register: rocky

- name: Create a template from the image
  kvmops.datacenter.kvm_template:
    name: rocky8
    url: "{{ rocky.result.url }}"
    os: "{{ rocky.result.os }}"
  when: rocky.result
"""

RETURN = r"""
images:
  description: The images, sorted by name.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the image. Equal to RV(images[].os).
      type: str
      returned: always
    os:
      description: libosinfo short ID of the operating system.
      type: str
      returned: always
    description:
      description: Full name of the operating system.
      type: str
      returned: always
    url:
      description: URL of the image.
      type: str
      returned: always
    format:
      description: Format of the image, V(qcow2) or V(raw).
      type: str
      returned: always
    cloud_init:
      description: Whether the image contains cloud-init.
      type: bool
      returned: always
  sample:
    - name: rocky8
      os: rocky8
      description: Rocky Linux 8
      url: https://download.example.org/rocky/8/images/x86_64/Rocky-8-GenericCloud.latest.x86_64.qcow2
      format: qcow2
      cloud_init: true
result:
  description: Result of O(query), which is applied to RV(images).
  returned: if O(query) is set
  type: raw
"""

from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import (
    KvmModule,
    connection_options,
    module_result,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.query import apply_query, query_option
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts.capabilities import capabilities_facts
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.images import OsImage, os_images


def main() -> None:
    options = {"arch": {"type": "str"}, **query_option(), **connection_options()}
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"]) as host:
        arch = module.params["arch"] or capabilities_facts(host.connection.getCapabilities())["arch"]
        report(apply_query("images", [_facts(image) for image in os_images(arch)], module.params["query"]))


def _facts(image: OsImage) -> dict[str, Any]:
    named = {"name": image.os, "os": image.os, "description": image.title}
    return {**named, "url": image.url, "format": image.format, "cloud_init": image.cloud_init}


if __name__ == "__main__":
    main()
