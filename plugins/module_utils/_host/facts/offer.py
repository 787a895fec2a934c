# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host offers to VMs, and what its VMs take, in the formats of the options of kvm_placement."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.units import KIB
from ..._libvirt.capacity import hardware_facts
from ..._libvirt.cpus import host_cpu
from ..._libvirt.needs import needs_of
from ..._libvirt.pool_types import DIRECTORIES, POOL_TYPES
from ..._storage.usage.image_names import Mount, is_on_shared_mount, read_mounts, shared_name
from ..._storage.usage.named_images import location_of
from ..._vm.current.state import VmState
from ..._xml.xml import parse_xml

_SHARED_TYPES = ("netfs", "iscsi", "iscsi-direct", "scsi", "rbd", "gluster")


class Offer:
    """The active pools of a host are read once, for the host and for the disks of all its VMs."""

    def __init__(self, host: Hypervisor, period: int | None = None, with_disks: bool = True) -> None:
        self._host, self._load, self._with_disks = host, None, with_disks
        if period is not None:
            from .load import Load

            self._load = Load(host, period)
        self._pools: dict[str, dict[str, Any]] = {}
        self._directories: dict[str, str] = {}
        mounts = read_mounts() if host.is_local else []
        for pool in host.connection.listAllStoragePools(libvirt.VIR_CONNECT_LIST_STORAGE_POOLS_ACTIVE):
            # A temporary pool of another run can disappear.
            with suppress(libvirt.libvirtError):
                tree = parse_xml(pool.XMLDesc(0))
                name, path = pool.name(), tree.findtext("target/path") or ""
                is_shared = is_shared_pool(tree.get("type"), path, mounts)
                # The space of a shared pool is the same on all hosts, and a server that hangs must not be asked.
                self._pools[name] = {
                    "name": name,
                    "shared": is_shared,
                    "free": None if is_shared else self._free(tree, path),
                }
                self._directories[path] = name

    def _free(self, pool: Any, path: str) -> str | None:
        """Return the free space. What libvirt reports is as old as the last refresh of the pool."""
        if self._host.is_local and pool.get("type") in DIRECTORIES:
            with suppress(OSError):
                status = os.statvfs(path)
                return f"{status.f_bavail * status.f_frsize}B"
        kind = POOL_TYPES.get(pool.get("type"))
        return f"{pool.findtext('available')}B" if kind and kind.reports_usage else None

    def of_host(self) -> dict[str, Any]:
        """Return the entry of the host, without its name and its state. `cpu` is for the baseline of its cluster."""
        connection = self._host.connection
        hardware, cells = hardware_facts(connection), parse_xml(connection.getCapabilities()).findall(".//cells/cell")
        networks = [*connection.listNetworks(), *(self._names("/sys/class/net/*/bridge", 1))]
        available = hardware["memory_available"]
        return {
            "memory": f"{hardware['memory']}B",
            "memory_available": None if available is None else f"{available}B",
            "cpus": hardware["cpus"],
            "cpu": host_cpu(connection),
            "cpu_models": self._cpu_models(),
            "hugepages": _huge_pages(cells),
            "numa_nodes": [
                {"memory": f"{cell.findtext('memory') or 0}KiB", "cpus": len(cell.findall("cpus/cpu"))}
                for cell in cells
            ],
            "networks": sorted({*networks, *self._switches()}),
            "pools": [self._pools[name] for name in sorted(self._pools)],
            "devices": [*self._names("/sys/bus/pci/devices/*"), *self._names("/sys/bus/mdev/devices/*"), *self._usb()],
            **(self._load.of_host() if self._load else {}),
        }

    def of_vm(self, vm: VmState) -> dict[str, Any]:
        """Return the needs of a VM. The size of a disk is what a migration copies."""
        sources = vm.config.iterfind("devices/disk[@device='disk']/source") if self._with_disks else ()
        disks = list(filter(None, map(self._disk, sources)))
        load = self._load.of_vm(vm) if self._load else {}
        return {**needs_of(vm.config, vm.live if vm.active else None), **({"disks": disks} if disks else {}), **load}

    def _disk(self, source: Any) -> dict[str, str] | None:
        location = location_of(source)
        name = location.pool or self._directories.get(os.path.dirname(location.name), "")
        if name not in self._pools:
            return None
        size = 0
        with suppress(libvirt.libvirtError):
            if not self._pools[name]["shared"]:
                pool = self._host.cached(f"offered pool {name}", lambda: self._host.pool(name))
                size = pool.storageVolLookupByName(os.path.basename(location.name)).info()[2]
        return {"pool": name, "size": f"{size}B"}

    def _cpu_models(self) -> list[str] | None:
        with suppress(libvirt.libvirtError):
            capabilities = parse_xml(self._host.connection.getDomainCapabilities())
            return list(map(str, capabilities.xpath("cpu/mode[@name='custom']/model[@usable!='no']/text()"))) or None
        return None

    def _paths(self, pattern: str) -> list[Path]:
        return sorted(Path("/").glob(pattern.lstrip("/"))) if self._host.is_local else []

    def _names(self, pattern: str, above: int = 0) -> list[str]:
        return [path.parts[-1 - above] for path in self._paths(pattern)]

    def _switches(self) -> list[str]:
        """Return the bridges of Open vSwitch, which the kernel does not list as bridges."""
        if not self._paths("/sys/class/net/ovs-system"):
            return []
        return self._host.run_unchecked(["ovs-vsctl", "--timeout=5", "list-br"])[1].split()

    def _usb(self) -> Iterator[str]:
        for vendor in self._paths("/sys/bus/usb/devices/*/idVendor"):
            with suppress(OSError):
                yield ":".join(file.read_text("ascii").strip() for file in (vendor, vendor.with_name("idProduct")))


def is_shared_pool(pool_type: str, path: str, mounts: list[Mount]) -> bool:
    """Return whether other hosts can have the same pool."""
    if pool_type in _SHARED_TYPES:
        return True
    return bool(path and mounts) and (is_on_shared_mount(path, mounts) or bool(shared_name(path, mounts)))


def _huge_pages(cells: list[Any]) -> dict[str, str]:
    """Return the memory in huge pages by their size. The first size of a NUMA node is that of ordinary pages."""
    sums: Counter[int] = Counter()
    for pages in (pages for cell in cells for pages in cell.findall("pages")[1:]):
        sums[int(pages.get("size")) * KIB] += int(pages.text)
    return {f"{size}B": f"{size * count}B" for size, count in sums.items() if count}
