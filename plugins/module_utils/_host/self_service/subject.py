# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host knows about the VM of a request, and about other uses of its name."""

from __future__ import annotations

import uuid
from collections.abc import Iterator
from typing import Any

from ..._core.hypervisor import NO_DOMAIN, Hypervisor, libvirt_errors, lookup_or_none
from ..._domain.devices.disk import Disk
from ..._domain.memory_sizes import memory_max_of
from ..._domain.metadata import read_metadata
from ..._domain.properties.vcpus_memory import vcpus_of
from ..._storage.contents.trash import VM, pool_directories, read_parts
from ..._vm.context.plan_context import PlanContext
from ..._vm.current.snapshots import read_snapshots
from ..._vm.current.state import config_of

_LABELS = ("owner", "project", "fleet", "tags", "metadata")
# What connects a VM to storage, to networks, and to its host. These values do not change while the VM runs.
_CONNECTIONS = (
    "devices/disk[not(@device='cdrom')]/target/@dev",
    "devices/interface/source/@network | devices/interface[@type!='network']/source[not(@network)]/@*",
    "devices/interface/*[self::filterref or self::vlan or self::bandwidth]//@* | devices/interface/source/@portgroup",
    "devices/*[self::hostdev or self::filesystem]/source//@*",
)


def subject_facts(host: Hypervisor, name: str, user: str) -> dict[str, Any]:
    """Return the `disks` of a VM and why each of its `snapshots` cannot be restored, or else the `uses` of its name."""
    with libvirt_errors(f"VM '{name}'"):
        domain = lookup_or_none(host.connection.lookupByName, name, NO_DOMAIN)
        if domain is None:
            return {"disks": [], "snapshots": {}, "uses": list(_uses(host, name, user)), "uuid": str(uuid.uuid4())}
        config = config_of(domain)
        snapshots = {snapshot.name: obstacle(config, snapshot.domain) for snapshot in read_snapshots(domain)}
        return {"disks": list(map(Disk.name_at, Disk.nodes(config))), "snapshots": snapshots, "uses": ["a VM"]}


def _uses(host: Hypervisor, name: str, user: str) -> Iterator[str]:
    """Yield the volumes that are named after a VM that does not exist here, and such VMs of others in the trash."""
    context = PlanContext(host)
    yield from (f"the kept disk {volume}" for volume in context.kept_disks(name))
    # The volumes of the VM web-2 also begin with "web-".
    own = (f"{name}.", *(f"{name}-{disk}" for disk in ("root.", "root-", "seed.", "seed-")))
    volumes = (volume for volume in context.all_volumes() if volume.name == name or volume.name.startswith(own))
    yield from (f"the volume {volume.pool}/{volume.name}" for volume in volumes)
    for record in (part.record for part in read_parts(pool_directories(host)) if part.is_known):
        if record["kind"] == VM and record["name"] == name and record["labels"].get("owner") != user:
            yield "a VM in the trash"


def obstacle(config: Any, earlier: Any) -> str:
    """Return why a user may not restore the definition in a snapshot, or "". It must not undo rights or quotas."""
    if earlier is None or _connections(config) != _connections(earlier):
        return "has another owner, other labels, or other devices than the VM; ask an administrator to restore it"
    if any(then > now for then, now in zip(_size(earlier), _size(config))):
        return "has more virtual CPUs or memory than the VM; resize the VM first"
    return ""


def _connections(tree: Any) -> list[Any]:
    record = read_metadata(tree)
    return [*(record.get(key) or None for key in _LABELS), *(sorted(tree.xpath(path)) for path in _CONNECTIONS)]


def _size(tree: Any) -> tuple[int, int]:
    return (vcpus_of(tree) or (1, 1))[1], memory_max_of(tree) or 0
