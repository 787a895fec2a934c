# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Memory balloon."""

from __future__ import annotations

from ..._xml.composite_fields import Group
from ..._xml.field_types import Discriminator, OnOff, PositiveInteger
from ..live_methods import LIVE, LiveMethod, only_value
from .common import VIRTIO_MODELS, SuppressibleDevice, VirtioDriver


class Balloon(SuppressibleDevice):
    """Sources: https://libvirt.org/formatdomain.html#memory-balloon-device, virDomainSetMemoryStatsPeriod."""

    tag = "memballoon"
    option = "balloon"
    noun = "memory balloon"
    doc = (
        "Memory balloon, which changes the memory of a running VM and reports memory statistics of the guest.\n"
        "libvirt adds one to every VM by default. Without it, changes to O(memory) take effect at the next boot."
    )
    many = False
    always_reported = True
    defaults = {"model": "virtio"}
    model = Discriminator(
        "./@model",
        "Model of the balloon. Defaults to V(virtio) for a new balloon.",
        dependents="address",
        choices=(*VIRTIO_MODELS, "xen"),
    )
    stats_period = PositiveInteger(
        "stats/@period",
        "Interval of memory statistics in seconds. V(0) disables them. Changes apply immediately to a running VM.",
        live=LiveMethod(lambda domain, _element, values: domain.setMemoryStatsPeriod(only_value(values) or 0, LIVE)),
    )
    autodeflate = OnOff("./@autodeflate", "Return memory to the guest before it runs out of memory.")
    free_page_reporting = OnOff("./@freePageReporting", "Return unused memory of the guest to the host.")
    virtio = Group("driver", VirtioDriver, "Virtio driver options.")
