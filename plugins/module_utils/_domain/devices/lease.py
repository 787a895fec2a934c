# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Device leases: locks on shared storage that a VM holds while it is running."""

from __future__ import annotations

from ..._xml.field_types import PatternText, PositiveInteger
from .device import Device


class Lease(Device):
    """Source: https://libvirt.org/formatdomain.html#device-leases."""

    tag = "lease"
    option = "leases"
    noun = "lease"
    doc = (
        "Leases of the host's lock manager that the VM holds while it is running, identified by lockspace and key.\n"
        "Leases that are not listed are detached. Changes apply immediately to a running VM."
    )
    nameable = False
    hotplug = "true()"
    keys = ("lockspace", "key")
    unique = True
    lockspace = PatternText("lockspace", "Name of the lockspace.", r"\S(.*\S)?", "cluster", required=True)
    key = PatternText(
        "key", "Name of the lease in the lockspace.", r"\S(.*\S)?", "web01", required=True, not_secret=True
    )
    path = PatternText(
        "target/@path", "Path of the file or device that holds the lease.", "/.+", "/srv/leases", required=True
    )
    offset = PositiveInteger("target/@offset", "Offset of the lease in the file or device, in bytes.", most=2**63 - 1)
