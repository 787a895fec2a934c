# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_template. It transfers images from the control node if the host needs them."""

from __future__ import annotations

from typing import Any

from ..module_utils._storage.image.formats import image_format
from ..module_utils._storage.image.image_ref import Checksum, ImageRef
from ..plugin_utils._actions.transfer import TransferAction


class ActionModule(TransferAction):
    _module = "kvmops.datacenter.kvm_template"
    _list_option = "templates"

    def _label(self, options: dict[str, Any]) -> str:
        return f"Template '{options.get('name')}'"

    def _local_image(self, options: dict[str, Any]) -> ImageRef | None:
        """Return the image in `src`. If `checksum` is set, the image is only read if it is needed.

        The module rejects invalid combinations of options.
        """
        if not options.get("src") or options.get("path") or options.get("url") or options.get("state") == "absent":
            return None
        file = self._find_src(options, "copy the image to the host and set path, or remove async")
        checksum = Checksum.parse(str(options["checksum"])) if options.get("checksum") else None
        image = ImageRef("src", str(options["src"]), checksum).with_header(file, image_format)
        return image if checksum else image.read()
