# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: resolve_images
short_description: Resolve the image names of templates
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Takes templates with the options of M(kvmops.datacenter.kvm_template). Instead of a source, such as C(url), a
    template can have an C(image), which is the name of an image in a catalog. The filter replaces it with the options
    of that image.
  - Options that are set for a template take precedence over the options of its image.
  - Images that are not in the catalog are looked up in O(known).
  - Fails if an image does not exist, if a template has both an C(image) and another source, or if it has an unknown
    option.
positional: catalog, pool, known
options:
  _input:
    description: Templates.
    type: list
    elements: dict
    required: true
  catalog:
    description: Image catalog, as returned by the lookup P(kvmops.datacenter.image_catalog#lookup).
    type: dict
    default: {}
  catalogue:
    description: Deprecated name of O(catalog), for the deprecated name C(from_catalogue) of this filter.
    type: dict
    default: {}
  pool:
    description: Pool for templates that do not set one.
    type: str
    default: default
  known:
    description:
      - Images and installers, as M(kvmops.datacenter.kvm_image_info) returns them.
    type: list
    elements: dict
    default: []
  token:
    description: Token of OpenStack for the templates whose image is one of Glance in O(known).
    type: str
    default: ''
seealso:
  - module: kvmops.datacenter.kvm_template
  - plugin: kvmops.datacenter.image_catalog
    plugin_type: lookup
"""

EXAMPLES = r"""
- name: Create templates from images in a catalog
  kvmops.datacenter.kvm_template:
    templates: "{{ templates | kvmops.datacenter.resolve_images(images, 'shared') }}"
  vars:
    templates:
      - name: web
        image: debian12
    images: "{{ lookup('kvmops.datacenter.image_catalog', '/etc/kvm/images.d') }}"
"""

RETURN = r"""
_value:
  description: Templates in the format of the options of M(kvmops.datacenter.kvm_template). Each has a C(pool).
  type: list
  elements: dict
  sample:
    - name: web
      pool: shared
      url: https://images.example.org/debian-12-genericcloud-amd64.qcow2
      os: debian12
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError

Images = Mapping[str, Mapping[str, Any]]


def resolve_images(
    templates: Sequence[Mapping[str, Any]],
    catalog: Images | None = None,
    pool: str = "default",
    known: Sequence[Mapping[str, Any]] = (),
    catalogue: Images | None = None,
    token: str = "",
) -> list[dict[str, Any]]:
    """Return the templates with the options of their images; raise AnsibleFilterError if an entry is invalid."""
    from ..module_utils._core.errors import ValidationError
    from ..plugin_utils._jobs.templates import images

    try:
        return images.resolve_images(templates, images.with_osinfo(catalog or catalogue or {}, known, token), pool)
    except ValidationError as error:
        raise AnsibleFilterError(str(error)) from None


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"resolve_images": resolve_images}
