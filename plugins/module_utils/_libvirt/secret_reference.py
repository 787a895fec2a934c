# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""References to libvirt secrets, which hold passphrases and keys. The secret values are never read."""

from __future__ import annotations

import re
from typing import Any

from .._core.errors import ValidationError
from .._xml.field_types import Text
from .._xml.xml import Path

_UUID = re.compile(r"[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}", re.IGNORECASE)


def secret_key(secret: str) -> str:
    """Return the XML attribute for a reference: "uuid" or "usage"."""
    return "uuid" if _UUID.fullmatch(secret) else "usage"


class SecretReference(Text):
    """Reference to a libvirt secret by UUID or usage. The reference itself is not confidential."""

    def __init__(self, path: str | Path, doc: str = "", **more: Any) -> None:
        super().__init__(path, doc, not_secret=True, **more)

    def read(self, node: Any) -> Any:
        element = self.path.find(node)
        return None if element is None else element.get("uuid") or element.get("usage")

    def write(self, node: Any, value: Any) -> None:
        element = self.path.make(node)
        for key in ("uuid", "usage"):
            element.attrib.pop(key, None)
        element.set(secret_key(value), value)
        self.write_type(node, element)

    def write_type(self, _node: Any, element: Any) -> None:
        """Set the type of the secret on the element that refers to it."""
        element.set("type", "passphrase")

    def normalize(self, value: Any) -> Any:
        """Raise ValidationError for an empty value, because a reference can be changed but not removed."""
        text = super().normalize(value)
        if not text:
            raise ValidationError(f"{self.name} must not be empty; set the UUID or usage of a libvirt secret.")
        return text.lower() if secret_key(text) == "uuid" else text
