# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The firmware that the source of a template names, as part of its defaults."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._storage.image.ova import SECURE_BOOT


def with_firmware(defaults: Mapping[str, Any], source: Mapping[str, str]) -> Mapping[str, Any]:
    """Return the defaults of the user, completed with the firmware of an appliance.

    Secure Boot is set explicitly, because libvirt may enable it by default, and most appliances are not signed.
    """
    if "firmware" not in source or defaults.get("firmware", "efi") != "efi":
        return defaults
    return {"firmware": "efi", "secure_boot": source["firmware"] == SECURE_BOOT, **defaults}
