# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of images in Glance."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.templates.images import (
    resolve_images,
    with_osinfo,
)


def test_name_that_is_not_listed_is_explained():
    """kvm_image_info lists images by their ID if several projects use their name."""
    catalog = with_osinfo({}, [{"name": "glance:id-2", "id": "id-2", "url": "https://glance.invalid/id-2"}])
    with pytest.raises(ValidationError, match="or several projects use this name"):
        resolve_images([{"name": "a", "image": "glance:shared"}], catalog, "default")
