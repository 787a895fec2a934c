# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pool types that the libvirt of a host has loaded."""

from __future__ import annotations

from ..._core.errors import ValidationError
from ..._core.hypervisor import NO_SUPPORT, Hypervisor
from ..._core.libs import libvirt
from ..._xml.xml import parse_xml


def require_backend(host: Hypervisor, pool: str, pool_type: str) -> None:
    """Raise ValidationError if libvirt has no backend for a pool type."""
    if pool_type in host.cached("missing pool backends", lambda: _missing(host)):
        raise ValidationError(
            f"Pool '{pool}': libvirt has no backend for the type {pool_type}; install the package "
            f"libvirt-daemon-driver-storage-{pool_type} and restart libvirt, or run the playbook onboard, which does "
            "both. The RHEL family does not have the types gluster, iscsi-direct, and zfs."
        )


def _missing(host: Hypervisor) -> list[str]:
    try:
        capabilities = parse_xml(host.connection.getStoragePoolCapabilities())
    except libvirt.libvirtError as error:
        if error.get_error_code() != NO_SUPPORT:
            raise
        return []  # Other drivers, such as the test driver, have no backends to load.
    return list(capabilities.xpath("pool[@supported='no']/@type"))
