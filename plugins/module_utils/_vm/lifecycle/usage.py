# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the VMs of a host use of quotas, before and after plans that are not applied yet."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ..._core.hypervisor import NO_DOMAIN, Hypervisor, libvirt_errors, lookup_or_none
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._domain.devices.device import alias_of
from ..._domain.devices.disk import Disk, format_of, target_of
from ..._domain.devices.interface import Interface, mac_of
from ..._domain.memory_sizes import MemorySize, same_memory
from ..._domain.metadata import edit_metadata, read_metadata
from ..._domain.properties.vcpus_memory import vcpus_of
from ..._libvirt.domain_status import DomainStatus, all_statuses
from ..._storage.usage.identity import path_of
from ..._xml.xml import parse_xml, remove_element
from ..changes.config import Configure, DefineVm, DeleteIncompleteVm, SetMetadata, Undefine
from ..changes.live import AttachLive, DetachLive, UpdateLive
from ..context.plan_context import PlanContext
from ..current.state import VmState, read_domain
from .rebuild import ReplaceRootDisk

Use = dict[str, Any]
_KEYS = ("project", "owner")
_MEMORY = MemorySize("memory")
DISKS = "devices/disk[not(@device) or @device='disk' or @device='lun'][not(readonly)]"
_DIRECTIONS = ("inbound", "outbound")


def host_usage(
    host: Hypervisor, plans: Mapping[str, Sequence[Change]], stored: Mapping[str, str] | None = None
) -> list[dict[str, Any]]:
    """Return the use of each VM that has a project or an owner, `before` and `after` its changes in `plans`.

    `stored` has the present paths of images that the plans move into a pool.
    """
    statuses, context = all_statuses(host.connection), PlanContext(host)
    present = Meter(host, context)
    planned = Meter(
        host,
        context,
        {image: size for changes in plans.values() for image, size in _new_sizes(changes, context)},
        {context.image_of(path): file for path, file in (stored or {}).items()},
        # In check mode, an earlier task may create a volume or a network.
        0 if host.assumptions else None,
    )
    usage = []
    for name in sorted({*statuses, *plans}):
        with libvirt_errors(f"VM '{name}'"):
            state = _read(statuses.get(name))
            config, live = (state.config, state.live) if state else (None, None)
            before = after = present.use(state, config, live)
            if plans.get(name):
                config, live = definitions_after(config, live, plans[name])
                after = planned.use(state, config, live)
        if before or after:
            tree: Any = state.config if state else config
            usage.append({"name": name, "uuid": tree.findtext("uuid"), "before": before, "after": after})
    return usage


def _read(status: DomainStatus | None) -> VmState | None:
    """Return the state of a VM, unless another run has deleted it."""
    return lookup_or_none(lambda _name: read_domain(status), "", NO_DOMAIN) if status else None


def definitions_after(config: Any, live: Any, changes: Sequence[Change]) -> tuple[Any, Any]:
    """Return the configuration and the live XML after some changes. The latter is None unless the process stays."""
    config, live = deepcopy(config), deepcopy(live)
    for change in changes:
        config = _edited(config, change)
        if config is None or getattr(change, "after", "") == "stopped":
            live = None
        elif live is not None:
            _edit_live(live, change)
    return config, live


def _edited(config: Any, change: Change) -> Any:
    if isinstance(change, DefineVm):
        return parse_xml(change.xml)
    if isinstance(change, Configure):
        change.desired.edit(config)
    elif isinstance(change, ReplaceRootDisk):
        change.edit(config)
    elif isinstance(change, SetMetadata) and change.name in _KEYS:
        edit_metadata(config, {change.name: change.value})
    return None if isinstance(change, (Undefine, DeleteIncompleteVm)) else config


def _edit_live(live: Any, change: Change) -> None:
    devices = live.find("devices")
    with same_memory(live):
        if isinstance(change, AttachLive):
            devices.append(parse_xml(change.xml))
        elif isinstance(change, DetachLive):
            for node in [node for node in devices if alias_of(node) == change.alias]:
                remove_element(node)
        elif isinstance(change, UpdateLive) and (nic := parse_xml(change.element)).tag == "interface":
            for node in [node for node in Interface.nodes(live) if mac_of(node) == mac_of(nic)]:
                devices.replace(node, nic)


def _new_sizes(changes: Sequence[Any], context: PlanContext) -> Iterator[tuple[str, int]]:
    """Yield the identity and the capacity of each volume that is created, copied, or resized."""
    for change in (change for change in changes if hasattr(change, "capacity")):
        volume = context.volume(change.pool, change.name)
        path = volume.path if volume else f"{context.pool_path(change.pool)}/{change.name}"
        yield context.image_of(path), change.room.later if change.room else change.capacity


@dataclass(frozen=True)
class Meter:
    """Measures VMs."""

    host: Hypervisor
    context: PlanContext
    # The planned capacities of images, and the present paths of others, by identity.
    sizes: Mapping[str, int] = field(default_factory=dict)
    stored: Mapping[str, str] = field(default_factory=dict)
    # The amount for a file or a network that does not exist.
    missing: int | None = None

    def use(self, state: VmState | None, config: Any, live: Any) -> Use | None:
        """Return the larger of the use of the running VM and of that after a restart, or None if no quota can apply.

        `unknown` has the devices that are missing in a sum.
        """
        record = {} if config is None else read_metadata(config)
        if not any(map(record.get, _KEYS)):
            return None
        trees = [config] if live is None else [config, live]
        use: Use = {key: record.get(key) for key in _KEYS}
        use.update(vms=1, vcpus=max((vcpus_of(tree) or (1, 1))[1] for tree in trees), unknown={})
        use["memory"] = max(_MEMORY.read(tree) or 0 for tree in trees)
        for resource, measure in (("storage", partial(self._disks, state)), ("bandwidth", self._nics)):
            devices = list(map(measure, trees))
            use[resource] = max(sum(amount or 0 for _name, amount in found) for found in devices)
            unknown = max(([name for name, amount in found if amount is None] for found in devices), key=len)
            use["unknown"].update({resource: unknown} if unknown else {})
        return use

    def _nics(self, tree: Any) -> list[tuple[str, int | None]]:
        nodes = Interface.nodes(tree)
        return list(zip(Interface.names(nodes), map(self._rate, nodes)))

    def _rate(self, nic: Any) -> int | None:
        """Return the higher of the two average rates of a NIC or its port group. None if a direction has no limit."""
        limits = nic.xpath("bandwidth[*/@average > 0]")
        if not limits and nic.xpath("source/@network"):
            port = self.context.port(nic)
            if port is None:
                return self.missing
            group = "portgroup[@name=$group or (not($group) and @default='yes')]/bandwidth"
            limits = port.network.xpath(group, group=nic.xpath("string(source/@portgroup)"))
        rates = [int(limit.xpath(f"string({way}/@average)") or 0) for limit in limits for way in _DIRECTIONS]
        return max(rates) if rates and all(rates) else None

    def _disks(self, state: VmState | None, tree: Any) -> list[tuple[str, int | None]]:
        return [(Disk.name_at(node), self.disk_size(state, node)) for node in tree.xpath(DISKS)]

    def disk_size(self, state: VmState | None, disk: Any) -> int | None:
        """Return the virtual size of a disk, or None if it cannot be read."""
        path, image_format = path_of(self.host, disk), format_of(disk) or "raw"
        image = self.context.image_of(path)
        if image in self.sizes:
            return self.sizes[image]
        if image in self.stored:
            return self._size_of_file(self.stored[image], image_format)
        read = partial(self._capacity, state, path, image_format)
        size: int | None = self.host.cached(f"capacity of {path} as {image_format}", read)
        return self.missing if size is None and path.startswith("/") else size

    def _capacity(self, state: VmState | None, path: str, image_format: str) -> int | None:
        """Return the virtual size of an image. The format that libvirt detects can be forged by the guest."""
        with suppress(libvirt.libvirtError):
            volume = self.context.volume_at(path)
            if volume and volume.format == image_format:
                return volume.capacity
        if state:
            tree: Any = state.live if state.active else state.config
            for node in (node for node in tree.xpath(DISKS) if path_of(self.host, node) == path):
                with suppress(libvirt.libvirtError):
                    return int(self.host.connection.lookupByName(state.name).blockInfo(target_of(node))[0])
        return self._size_of_file(path, image_format)

    def _size_of_file(self, path: str, image_format: str) -> int | None:
        if not (self.host.is_local and path.startswith("/")):
            return None
        command = ["timeout", "20", "qemu-img", "info", "--force-share", "--output=json", "-f", image_format, path]
        code, output, _error = self.host.run_unchecked(command)
        return None if code else int(json.loads(output)["virtual-size"])
