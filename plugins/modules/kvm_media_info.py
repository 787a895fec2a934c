#!/usr/bin/python
# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: kvm_media_info
short_description: Find and identify installation media
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Find ISO 9660 images in storage pools, in files of the host, and at URLs. For each image, return its label, its
    operating system, whether a VM can boot from it, and any problem with it.
  - Only a few sectors of each image are read. Images at URLs are not downloaded.
  - The operating system is identified by libosinfo from the IDs in the image. Some operating systems, such as those of
    Microsoft, share the same IDs and cannot be distinguished.
  - Pools are refreshed first, so that images added by other hosts are found. Volumes that are not ISO 9660 images and
    cloud-init seeds (C(cidata)) are not returned.
extends_documentation_fragment:
  - kvmops.datacenter.kvm.connection
  - kvmops.datacenter.kvm.info_attributes
  - kvmops.datacenter.kvm.query
requirements:
  - python3-gi, gir1.2-libosinfo-1.0 and osinfo-db on the host, to identify operating systems
options:
  pools:
    description:
      - Names of the pools to search. They must be active.
      - If O(pools), O(paths), and O(urls) are not set, all active pools are searched.
    type: list
    elements: str
  paths:
    description:
      - Paths of images. An image that is not a volume of an active pool is read from the host on which the module runs.
      - They are always returned. If an image cannot be read or is not valid, RV(media[].invalid) is set.
    type: list
    elements: str
  urls:
    description:
      - URLs of images, V(http) or V(https). The server must support range requests, which VMs also require.
      - They are always returned. If an image cannot be read or is not valid, RV(media[].invalid) is set.
    type: list
    elements: str
  timeout:
    description:
      - Time limit in seconds for each of the two read operations per URL. A slow server does not delay other URLs.
    type: int
    default: 30
seealso:
  - module: kvmops.datacenter.kvm_template
  - module: kvmops.datacenter.kvm_vm
  - module: kvmops.datacenter.kvm_volume_info
"""

EXAMPLES = r"""
- name: Get information about all installation media
  kvmops.datacenter.kvm_media_info:
  register: all_media

- name: List the valid installation media in a pool
  kvmops.datacenter.kvm_media_info:
    pools: [iso]
    query: "[?installer && !invalid].{os: os, volume: volume}"
  register: installers

- name: Check whether VMs can boot from an image on a web server
  kvmops.datacenter.kvm_media_info:
    urls: [https://images.example.org/debian-12.iso]
    timeout: 10
  register: remote_image
"""

RETURN = r"""
media:
  description:
    - The media. Those in pools come first, sorted by pool and volume, followed by O(paths) and O(urls) in the given
      order.
  returned: success
  type: list
  elements: dict
  contains:
    pool:
      description: Pool of the volume.
      type: str
      returned: if the medium is in an active pool
    volume:
      description: Name of the volume.
      type: str
      returned: if the medium is in an active pool
    path:
      description: Path of the image on the host.
      type: str
      returned: if the medium is not at a URL
    url:
      description: URL of the image, without credentials and other parts that can be secret.
      type: str
      returned: if the medium is from O(urls)
    size:
      description: Size of the image in bytes.
      type: int
      returned: always
    volume_id:
      description: Volume ID (label) of the medium. Empty if the medium cannot be read.
      type: str
      returned: always
    system_id:
      description: System ID of the medium, such as V(LINUX).
      type: str
      returned: always
    publisher_id:
      description: Publisher ID of the medium.
      type: str
      returned: always
    application_id:
      description: Application ID of the medium.
      type: str
      returned: always
    boot:
      description: Firmware types that can boot from the medium, V(bios) and V(efi), according to its El Torito boot
        catalog.
      type: list
      elements: str
      returned: always
    bootable:
      description: Whether any firmware can boot from the medium.
      type: bool
      returned: always
    os:
      description: libosinfo short ID of the operating system, as used by O(kvmops.datacenter.kvm_vm#module:os). Empty
        if libosinfo cannot identify the medium.
      type: str
      returned: always
    arch:
      description: Architecture of the operating system.
      type: str
      returned: if known to libosinfo
    live:
      description: Whether the medium contains a live system, which runs without installation.
      type: bool
      returned: always
    installer:
      description: Whether the medium contains an installer.
      type: bool
      returned: always
    kernel:
      description: Path of the kernel on the medium.
      type: str
      returned: if known to libosinfo
    initrd:
      description: Path of the initial RAM disk on the medium.
      type: str
      returned: if known to libosinfo
    script:
      description: Profiles for unattended installation that libosinfo supports, such as V(jeos) and V(desktop), as used
        by O(kvmops.datacenter.kvm_vm#module:install.profile).
      type: list
      elements: str
      returned: always
    invalid:
      description: Problem with the medium. For example, it is incomplete, damaged, not bootable, or missing.
      type: str
      returned: if there is a problem
  sample:
    - pool: iso
      volume: debian-11.iso
      path: /srv/iso/debian-11.iso
      size: 395313152
      volume_id: Debian 11.0.0 amd64 n
      system_id: ''
      publisher_id: ''
      application_id: XORRISO-1.5.2 2019.10.26.180001, LIBISOBURN-1.5.2, LIBISOFS-1.5.2, LIBBURN-1.5.2
      boot: [bios, efi]
      bootable: true
      os: debian11
      live: false
      installer: true
      script: [desktop, jeos]
      arch: x86_64
      kernel: install.amd/vmlinuz
      initrd: install.amd/initrd.gz
result:
  description: Result of O(query), which is applied to RV(media).
  returned: if O(query) is set
  type: raw
  sample:
    - os: debian11
      volume: debian-11.iso
"""


from ..module_utils._core.hypervisor import connect
from ..module_utils._core.module import KvmModule, connection_options, module_result, timeout_option
from ..module_utils._core.query import apply_query, query_option
from ..module_utils._storage.media.listing import MediaQuery, read_media


def main() -> None:
    options = {
        **connection_options(),
        **query_option(),
        **timeout_option(30),
        **{name: {"type": "list", "elements": "str"} for name in ("pools", "paths", "urls")},
    }
    module = KvmModule(argument_spec=options, supports_check_mode=True)
    with module_result(module) as report, connect(module.params["uri"]) as host:
        media, warnings = read_media(host, MediaQuery.from_params(module.params))
        report({**apply_query("media", media, module.params["query"]), "warnings": warnings})


if __name__ == "__main__":
    main()
