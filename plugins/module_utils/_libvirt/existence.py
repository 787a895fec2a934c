# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks for objects that a VM names, and that belong to optional drivers of libvirt."""

from __future__ import annotations

from .._core.hypervisor import NO_INTERFACE, NO_NWFILTER, NO_SUPPORT, Hypervisor
from .._core.libs import libvirt

# The function of the connection, the error code for a missing object, and the driver.
_LOOKUPS = {
    "interface": ("interfaceLookupByName", NO_INTERFACE, "interface"),
    "network filter": ("nwfilterLookupByName", NO_NWFILTER, "nwfilter"),
}


def is_missing(host: Hypervisor, object_type: str, name: str, warnings: list[str]) -> bool:
    """Return whether a host has no such interface or network filter. Add a warning if libvirt cannot tell."""
    function, not_found, driver = _LOOKUPS[object_type]
    try:
        getattr(host.connection, function)(name)
    except libvirt.libvirtError as error:
        if error.get_error_code() == not_found:
            return True
        cure = f"install the package libvirt-daemon-driver-{driver} there, and restart libvirt"
        advice = cure if error.get_error_code() == NO_SUPPORT else f"libvirt: {error.get_error_message()}"
        warnings.append(f"It was not checked whether the {object_type} '{name}' exists on {host.uri}; {advice}.")
    return False
