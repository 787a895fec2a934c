# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a VM needs of its host, in the format of the option `vms` of kvm_placement. The disks are not part of it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core.units import libvirt_bytes

DEFAULT_PAGE_SIZE = "2MiB"


def needs_of(config: Any, live: Any = None) -> dict[str, Any]:
    """Return the needs in a domain XML. A running VM needs the larger of its current and its next size."""
    versions = [config] if live is None else [config, live]
    sources = config.iterfind("devices/interface/source")
    has_own_features = config.xpath("cpu/feature[@policy='disable' or @policy='forbid']")
    nodes = config.xpath("string(numatune/memory[not(@mode) or @mode='strict']/@nodeset)")
    needs = {
        "memory": f"{max(map(_memory, versions))}B",
        "vcpus": max(map(_vcpus, versions)),
        "networks": sorted({source.get("network") or source.get("bridge") for source in sources} - {None}),
        "devices": list(filter(None, map(_device, config.iterfind("devices/hostdev")))),
        "cpu_model": "" if has_own_features else str(config.xpath("string(cpu[@mode='custom']/model)")),
        "hugepage_size": _page_size(config.find("memoryBacking/hugepages")),
        "single_numa_node": nodes.isdecimal(),
    }
    return {name: value for name, value in needs.items() if value}


def _memory(domain: Any) -> int:
    node = domain.xpath("currentMemory | memory")[-1]
    return libvirt_bytes(node.text, node.get("unit", "KiB"))


def _vcpus(domain: Any) -> int:
    return int(domain.xpath("string(vcpu/@current)") or domain.findtext("vcpu") or 1)


def _page_size(hugepages: Any) -> str:
    if hugepages is None:
        return ""
    page = hugepages.find("page")
    return DEFAULT_PAGE_SIZE if page is None else f"{libvirt_bytes(page.get('size'), page.get('unit', 'KiB'))}B"


def _device(node: Any) -> str:
    """Return the name of a host device as in the option `hostdevs`, or "" for other kinds."""

    def number(path: str) -> int:
        return int(node.xpath(f"string(source/{path})") or "0", 0)

    if node.get("type") == "pci":
        parts = (number(f"address/@{name}") for name in ("domain", "bus", "slot", "function"))
        return "{:04x}:{:02x}:{:02x}.{:x}".format(*parts)
    if node.get("type") == "usb" and node.find("source/vendor") is not None:
        return f"{number('vendor/@id'):04x}:{number('product/@id'):04x}"
    return str(node.xpath("string(source/address/@uuid)"))


def template_needs(pool: str, defaults: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options that a template in a pool gives a VM, and that matter for its host."""
    names = ("pool", "vcpus", "memory", "cpu", "memory_backing", "numatune", "nics")
    return {"pool": pool, **{name: defaults[name] for name in names if name in defaults}}
