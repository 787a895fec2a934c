# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random number generators."""

from __future__ import annotations

from typing import Any

from ..._xml.composite_fields import Group
from ..._xml.field_types import Discriminator, PositiveInteger, Text
from ..._xml.fields import Element
from .char import Source
from .common import VIRTIO_MODELS, TypedElement, VirtioDriver, has_virtio_slot
from .device import Device


class DevicePath(Text):
    """Path of the entropy source on the host. Surrounding whitespace in the XML is ignored."""

    def parse(self, text: str, _node: Any) -> Any:
        return text.strip() or None


class Rate(Element):
    """Source: https://libvirt.org/formatdomain.html#random-number-generator-device."""

    bytes = PositiveInteger(
        "./@bytes", "Maximum number of bytes per period. Set this option and the period to V(0) to remove the limit."
    )
    period = PositiveInteger("./@period", "Length of a period in milliseconds. Defaults to V(1000).")


class Rng(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#random-number-generator-device."""

    tag = "rng"
    option = "rngs"
    noun = "random number generator"
    doc = (
        "Random number generators of the VM. Generators that are not listed are removed.\n"
        "If not set, a new VM gets one that reads C(/dev/urandom) of the host.\n"
        "Can be attached to and detached from a running VM."
    )
    hotplug = "true()"
    always_reported = True
    keys = ("backend",)
    defaults = {"model": "virtio", "backend": "random"}
    type_field = "backend"
    model = Discriminator(
        "./@model",
        "Virtio model. Defaults to V(virtio) for a new generator.",
        dependents="address",
        choices=VIRTIO_MODELS,
    )
    backend = Discriminator(
        "backend/@model",
        "Source of entropy. V(random) reads a device of the host, V(builtin) uses QEMU, and V(egd) connects to an EGD "
        "daemon. Defaults to V(random) for a new generator.",
        dependents="backend",
        choices=("random", "builtin", "egd"),
    )
    device = DevicePath(
        "backend", "Path of the host device. Defaults to V(/dev/urandom) for a new generator.", only_for=("random",)
    )
    egd = Group("backend", Source, "Connection to the EGD daemon.", only_for=("egd",))
    rate = Group("rate", Rate, "Rate limit for the guest.")
    virtio = Group("driver", VirtioDriver, "Virtio driver options.")

    @classmethod
    def attachable(cls, live: Any, node: Any) -> bool:
        return has_virtio_slot(live, node.get("model", ""))
