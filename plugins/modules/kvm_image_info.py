#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_image_info
short_description: Find cloud images and installers of operating systems
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Return the disk images that the libosinfo database of the host lists, one for each operating system that publishes
    images for the architecture. Cloud images are preferred to other images, and qcow2 is preferred to raw.
  - It also returns the network installers in that database. With O(glance), it returns the images of OpenStack instead.
  - No image is downloaded. libosinfo provides no checksums. How current the list is depends on the package C(osinfo-db)
    of the host.
requirements:
  - libosinfo on the host (C(python3-gi), C(gir1.2-libosinfo-1.0) and C(osinfo-db) on Debian and Ubuntu),
    except with O(glance)
options:
  arch:
    description: Architecture of the images. Defaults to the architecture of the host.
    type: str
  glance:
    description: List the active disk images of this OpenStack Glance service, for all architectures.
    type: dict
    suboptions:
      url:
        description:
          - Endpoint of the service, such as V(https://cloud.example.org:9292). The host must trust its certificate.
        type: str
        required: true
      token:
        description: Token of OpenStack. It is only sent to O(glance.url), and not after a redirect.
        type: str
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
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
      description:
        - Name of the image. Equal to RV(images[].os), except with O(glance).
        - There, it is V(glance:NAME) for the newest image with a name that only one project uses, else V(glance:ID).
      type: str
      returned: always
    os:
      description: libosinfo short ID of the operating system.
      type: str
      returned: except with O(glance)
    description:
      description: Full name of the operating system, or the name in Glance.
      type: str
      returned: if there is one
    url:
      description: URL of the image.
      type: str
      returned: always
    format:
      description: Format of the image, such as V(qcow2) or V(raw).
      type: str
      returned: always
    cloud_init:
      description: Whether the image contains cloud-init.
      type: bool
      returned: except with O(glance)
    id:
      description: ID in Glance.
      type: str
      returned: with O(glance)
    version:
      description: Time at which the image was created, such as V(20260301.021500).
      type: str
      returned: with O(glance)
    checksum:
      description: Checksum of the image.
      type: str
      returned: if Glance has a SHA-256 or a SHA-512
    defaults:
      description: The firmware, as defaults of a template.
      type: dict
      returned: if Glance has the property C(hw_firmware_type=uefi)
  sample:
    - name: rocky8
      os: rocky8
      description: Rocky Linux 8
      url: https://download.example.org/rocky/8/images/x86_64/Rocky-8-GenericCloud.latest.x86_64.qcow2
      format: qcow2
      cloud_init: true
installers:
  description:
    - One network installer for each operating system that has any, sorted by name.
    - Each has a C(name) such as V(debian12-netinst), C(os), C(description), and its URL as C(iso).
  returned: except with O(glance)
  type: list
  elements: dict
result:
  description: Result of O(query), which is applied to RV(images).
  returned: if O(query) is set
  type: raw
"""

from typing import Any

from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result
from ..module_utils._core.query import apply_query, query_option
from ..module_utils._host.facts.capabilities import capabilities_facts
from ..module_utils._storage.image.glance import glance_images
from ..module_utils._storage.osinfo.images import OsImage, os_images, os_installers


def main() -> None:
    glance = {"url": {"type": "str", "required": True}, "token": {"type": "str", "no_log": True}}
    options = {"arch": {"type": "str"}, "glance": {"type": "dict", "options": glance}}
    module = KvmModule(
        argument_spec={**options, **query_option(), **connection_options()},
        mutually_exclusive=[("arch", "glance")],
        supports_check_mode=True,
    )
    with module_result(module) as report:
        if module.params["glance"]:
            images = glance_images(**module.params["glance"])
        else:
            with connect(module.params["uri"]) as host:
                arch = module.params["arch"] or capabilities_facts(host.connection.getCapabilities())["arch"]
            images = [_facts(image) for image in os_images(arch)]
            report({"installers": [_installer(image) for image in os_installers(arch)]})
        report(apply_query("images", images, module.params["query"]))


def _installer(image: OsImage) -> dict[str, Any]:
    return {"name": f"{image.os}-netinst", "os": image.os, "description": image.title, "iso": image.url}


def _facts(image: OsImage) -> dict[str, Any]:
    named = {"name": image.os, "os": image.os, "description": image.title}
    return {**named, "url": image.url, "format": image.format, "cloud_init": image.cloud_init}


if __name__ == "__main__":
    main()
