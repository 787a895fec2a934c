# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: image_catalog
short_description: Read image catalogs
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Reads all files with the suffix C(.yml) or C(.yaml) in directories on the control node, and returns the images that
    they define.
  - Each file maps image names to options of M(kvmops.datacenter.kvm_template), such as C(url), C(checksum), and
    C(defaults).
  - If several files define the same image, the last definition is used. Directories are read in the given order, and
    the files of a directory in alphabetical order.
options:
  _terms:
    description: Paths of the directories.
    type: list
    elements: path
    required: true
seealso:
  - module: kvmops.datacenter.kvm_template
  - module: kvmops.datacenter.kvm_image_info
  - plugin: kvmops.datacenter.resolve_images
    plugin_type: filter
"""

EXAMPLES = r"""
- name: List the names of all images
  ansible.builtin.debug:
    msg: "{{ lookup('kvmops.datacenter.image_catalog', '/etc/kvm/images.d', '~/images.d') | list }}"
"""

RETURN = r"""
_raw:
  description: Options of each image, by image name.
  type: list
  elements: dict
  sample:
    - debian12:
        url: https://images.example.org/debian-12-genericcloud-amd64.qcow2
        os: debian12
"""

import os
from typing import Any

from ansible.errors import AnsibleLookupError
from ansible.plugins.lookup import LookupBase

from ..module_utils._core.errors import KvmError
from ..plugin_utils._jobs.templates.images import read_catalog


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **_options: Any) -> list[dict[str, Any]]:
        """Return the merged catalog of all directories; raise AnsibleLookupError if one of them is invalid."""
        directories = [self._loader.path_dwim(os.path.expanduser(str(term))) for term in terms]
        try:
            return [read_catalog(directories)]
        except KvmError as error:
            raise AnsibleLookupError(str(error)) from None
