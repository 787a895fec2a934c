# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Smartcard readers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.text import check_xml_text
from ..._xml.field_types import Text, TextList
from .char import Source
from .device import Device

_CERTIFICATES = 3


class Certificates(TextList):
    """Names of three certificates. Their order is significant."""

    def read(self, node: Any) -> Any:
        return [child.text or "" for child in node.iterchildren(self.tag)] or None

    def normalize(self, value: Sequence[Any]) -> Any:
        if len(value) not in (0, _CERTIFICATES):
            raise ValidationError(f"{self.name} has {len(value)} names; set exactly {_CERTIFICATES}.")
        return [check_xml_text(self.name, word) for word in value] or None


class Smartcard(Source, Device):
    """Source: https://libvirt.org/formatdomain.html#smartcard-devices."""

    tag = "smartcard"
    option = "smartcards"
    noun = "smartcard"
    doc = (
        "Smartcard readers of the VM. QEMU supports one. Readers that are not listed are removed.\n"
        "Changes to a running VM take effect at its next boot."
    )
    keys = ("card",)
    # libvirt preserves an alias, but its schema does not allow one.
    nameable = False
    card = Text(
        "./@mode",
        "Source of the smartcard. V(passthrough) uses the card of a client, V(host) the card of the host, and "
        "V(host-certificates) emulates a card with certificates of the host. Defaults to V(passthrough) for a new "
        "reader.",
        choices=("passthrough", "host", "host-certificates"),
    )
    certificates = Certificates(".", "certificate", "Names of three certificates. Only for V(host-certificates).")
    database = Text(
        "database",
        "Path of the certificate database. An empty string restores the default. Only for V(host-certificates).",
    )

    @classmethod
    def defaults_for(cls, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the default mode, and for a passthrough reader the default type."""
        is_passthrough = fields.get("card", "passthrough") == "passthrough"
        return {"card": "passthrough", "type": "spicevmc" if is_passthrough else None}

    @classmethod
    def validate(cls, node: Any, values: Mapping[str, Any]) -> None:
        mode = node.get("mode")
        supported = {"host-certificates": ("certificates", "database"), "passthrough": tuple(Source.fields)}
        for name in values:
            if name not in ("card", *supported.get(mode, ())):
                raise ValidationError(f"smartcard: {name} is not supported with card {mode}; remove it.")
        super().validate(node, values)
