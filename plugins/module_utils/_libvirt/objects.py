# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Types of libvirt objects, such as pools and networks: how they are looked up, read, and defined."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Callable

from .._core.errors import NotFoundError
from .._core.hypervisor import Hypervisor
from .._core.libs import libvirt

_INVALID_ARGUMENT = 8  # VIR_ERR_INVALID_ARG
_INACTIVE = 1  # VIR_STORAGE_XML_INACTIVE and VIR_NETWORK_XML_INACTIVE


def inactive_xml(obj: Any) -> str:
    """Return the persistent XML of an object, which is used at its next start."""
    try:
        return str(obj.XMLDesc(_INACTIVE))
    except libvirt.libvirtError as error:
        # Drivers without separate live XML, such as libvirt's test driver, do not support the flag.
        if error.get_error_code() != _INVALID_ARGUMENT:
            raise
        return str(obj.XMLDesc(0))


@dataclass(frozen=True)
class ObjectType:
    """A type of libvirt object, with functions to find an object by name (or None) and to define it from XML.

    `remainder` describes what remains after an object is undefined. It is appended to the summary of `Undefine`.
    """

    noun: str
    find: Callable[[Hypervisor, str], Any | None]
    define: Callable[[Hypervisor, str], Any]
    remainder: str = ""

    def require(self, host: Hypervisor, name: str) -> Any:
        """Return the object with this name. Raise NotFoundError if it was deleted during the run."""
        obj = self.find(host, name)
        if obj is None:
            label = f"{self.noun.capitalize()} '{name}'"
            raise NotFoundError(f"{label} no longer exists on {host.uri}; run the task again to recreate it.")
        return obj
