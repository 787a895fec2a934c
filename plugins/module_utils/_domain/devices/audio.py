# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Audio backends."""

from __future__ import annotations

from typing import Any

from ..._xml.field_types import Discriminator, Integer, PositiveInteger, Text
from .common import TypedElement
from .device import Device


class Audio(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#audio-backends."""

    tag = "audio"
    option = "audios"
    noun = "audio"
    doc = (
        "Audio backends of the VM. Backends that are not listed are removed.\n"
        "libvirt adds a default backend, V(spice) with SPICE graphics and V(none) otherwise. It is kept if it is not "
        "listed.\n"
        "Changes to a running VM take effect at its next boot."
    )
    keys = ("id",)
    # libvirt does not preserve aliases of audio backends.
    nameable = False
    defaults = {"id": 1, "type": "none"}
    id = Integer("./@id", "ID of the backend for O(sounds[].audio) and O(graphics[].audio). Defaults to V(1).", least=1)
    type = Discriminator(
        "./@type",
        "Type of the backend. Defaults to V(none) for a new backend.",
        dependents="@*[name()!='id'] | *",
        choices=("none", "spice", "file", "alsa", "oss", "pulseaudio", "jack", "sdl", "dbus", "coreaudio"),
    )
    path = Text("./@path", "Path of the output file on the host.", only_for=("file",))
    server_name = Text("./@serverName", "Host name of the PulseAudio server.", only_for=("pulseaudio",))
    driver = Text("./@driver", "Audio driver of SDL.", choices=("esd", "alsa", "arts", "pulseaudio"), only_for=("sdl",))
    timer_period = PositiveInteger("./@timerPeriod", "Timer period in microseconds. V(0) restores the default of QEMU.")

    @classmethod
    def is_implicit(cls, node: Any) -> bool:
        return node.get("id") == "1" and node.get("type") in ("none", "spice")
