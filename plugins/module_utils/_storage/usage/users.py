# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that write to an image or refer to a pool."""

from __future__ import annotations

from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._libvirt.domains import all_domain_xml, running_domain_xml
from ..contents.state import active_pools, all_volumes, refresh_active_pools, volumes_in
from .identity import Identities
from .in_use import image_use


def volume_in_use_by(host: Hypervisor, path: str) -> list[str]:
    """Return the sorted names of the VMs and the volumes ("pool/name") that use the image at `path`."""
    return list(image_use(host).use_of(path).users)


def pool_in_use_by(host: Hypervisor, pool: str) -> list[str]:
    """Return the sorted names of the VMs on this host that use volumes of a pool."""
    use = image_use(host)
    refresh_active_pools(host)
    found = (active for active in active_pools(host) if active.name() == pool)
    volumes = (volume for active in found for volume in volumes_in(active, all_volumes(active)))
    users = {user for volume in volumes for user in use.known_users(volume.path)}
    return sorted(user for user in users if "/" not in user)


def pool_referrers(host: Hypervisor, pool: str) -> list[str]:
    """Return the sorted names of the VMs on this host with a disk that refers to the pool by name."""
    referrers = (
        domain for domain in all_domain_xml(host) if any(source.get("pool") == pool for source in domain.iter("source"))
    )
    return sorted({domain.findtext("name") for domain in referrers})


def disk_of_running(host: Hypervisor, path: str) -> str | None:
    """Return the running VM that has the image at `path` as a disk, not only in a backing chain."""
    return _first_owner(host, path, running_domain_xml(host), writable=False)


def writer_of(host: Hypervisor, path: str) -> str | None:
    """Return the running VM that may write to the image at `path`: as a disk, or as the target of a block copy."""
    return _first_owner(host, path, running_domain_xml(host), writable=True)


def owner_of(host: Hypervisor, path: str) -> str | None:
    """Return the VM, running or not, that has the image at `path` as a writable disk."""
    return _first_owner(host, path, all_domain_xml(host), writable=True)


def _first_owner(host: Hypervisor, path: str, domains: list[Any], writable: bool) -> str | None:
    identities = Identities(host)
    image = identities.of(path)
    owners = (domain.findtext("name") for domain in domains if image in map(identities.of, _images(domain, writable)))
    return next(owners, None)


def _images(domain: Any, writable: bool) -> list[Any]:
    """Return the elements with the images of the disks of a domain, without their backing chains."""
    writable_disks = "devices/disk[not(readonly)]"
    return list(domain.xpath(f"{writable_disks} | {writable_disks}/mirror" if writable else "devices/disk"))
