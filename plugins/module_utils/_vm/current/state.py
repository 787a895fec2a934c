# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Current state of a VM: its configuration, its live XML, and its power state."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import NO_SUPPORT, Hypervisor
from ..._core.libs import libvirt
from ..._libvirt.domain_status import DomainStatus

_INACTIVE = 2  # VIR_DOMAIN_XML_INACTIVE
_SECURE = 1  # VIR_DOMAIN_XML_SECURE: without it, redefining the domain would lose its passwords


def require_domain(host: Hypervisor, vm: str) -> Any:
    """Return the domain; raise KvmError if it no longer exists."""
    domain = host.domain(vm)
    if domain is None:
        raise KvmError(f"VM '{vm}' was deleted by another process during this run; run the play again.")
    return domain


def config_of(domain: Any) -> Any:
    """Return the persistent domain XML, including passwords."""
    from ..._xml import xml

    return xml.parse_xml(domain.XMLDesc(_SECURE | _INACTIVE))


@dataclass
class VmState:
    """Current state of a VM.

    `config` is the persistent domain XML, which applies at the next boot. `live` is the XML of the running or saved VM.
    `power` is a value of the option `state`.
    """

    name: str
    config: Any
    live: Any | None = None
    power: str = "stopped"
    autostart: bool = False
    persistent: bool = True
    # The guest shut down by itself.
    stopped_by_guest: bool = False

    @property
    def active(self) -> bool:
        """Return whether a QEMU process exists."""
        return self.power in ("running", "paused")

    @cached_property
    def record(self) -> dict[str, Any]:
        """Return the metadata that this collection stores in the domain XML."""
        from ..._domain import metadata

        return metadata.read_metadata(self.config)

    @property
    def names(self) -> set[str]:
        """Return the name of the VM, and its former names."""
        return {self.name, *self.record.get("former_names", ())}

    @property
    def copy_of(self) -> str | None:
        """Return the UUID of the member of a fleet from which another program has copied this VM, or None."""
        member: str | None = self.record.get("member")
        return None if member == self.config.findtext("uuid") else member

    @property
    def fleet(self) -> str | None:
        """Return the fleet of the VM, or None. The copy of a member is not a member."""
        return None if self.copy_of else self.record.get("fleet")

    def check_unprotected(self, operation: str, is_requested: bool = False) -> None:
        """Raise ValidationError if the VM is protected, or if this `is_requested`. `operation` is a participle."""
        if is_requested or self.record.get("protected"):
            raise ValidationError(
                f"VM '{self.name}' is protected, and cannot be {operation}; keep it as it is, or set 'protected: "
                "false' for it in an earlier run."
            )


def read_domain(status: DomainStatus) -> VmState:
    """Return the current state of a domain. For a transient domain, `config` is the live XML."""
    from ..._xml import xml

    domain = status.domain
    live = xml.parse_xml(domain.XMLDesc(_SECURE)) if status.active else _saved(status)
    config = config_of(domain) if status.persistent else live
    return VmState(
        domain.name(), config, live, status.power, status.autostart, status.persistent, status.stopped_by_guest
    )


def _saved(status: DomainStatus) -> Any | None:
    """Return the XML with which a saved VM will resume, or None if the VM is not saved."""
    if status.power != "saved":
        return None
    try:
        from ..._xml import xml

        return xml.parse_xml(status.domain.managedSaveGetXMLDesc(_SECURE))
    except libvirt.libvirtError as error:
        # Some drivers can save VMs but do not support this call.
        if error.get_error_code() != NO_SUPPORT:
            raise
        return None
