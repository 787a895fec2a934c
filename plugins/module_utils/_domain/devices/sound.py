# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sound cards."""

from __future__ import annotations

from typing import Any

from ..._core.text import check_xml_text
from ..._xml.composite_fields import OrderedList
from ..._xml.field_types import Discriminator, PositiveInteger
from .common import TypedElement
from .device import Device


class Codecs(OrderedList):
    """Codecs of the sound card. Duplicates are allowed."""

    def normalize(self, value: Any) -> Any:
        return [check_xml_text(self.name, codec) for codec in value] or None


class Sound(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#sound-devices."""

    tag = "sound"
    option = "sounds"
    noun = "sound card"
    doc = (
        "Sound cards of the VM. Sound cards that are not listed are removed.\n"
        "Changes to a running VM take effect at its next boot."
    )
    keys = ("model",)
    defaults = {"model": "ich9"}
    type_field = "model"
    model = Discriminator(
        "./@model",
        "Model of the sound card. Defaults to V(ich9) for a new one.",
        dependents="address",
        choices=("ich9", "ich6", "ac97", "es1370", "sb16", "pcspk", "usb"),
    )
    codecs = Codecs(
        ".",
        "Audio codecs of the sound card. Defaults to V(duplex).",
        tag="codec",
        key="type",
        choices=("duplex", "micro", "output"),
        only_for=("ich6", "ich9"),
    )
    audio = PositiveInteger("audio/@id", "O(audios[].id) of the audio backend. V(0) selects the first backend.")
