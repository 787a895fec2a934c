# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Number of vCPUs, and size of the memory without memory modules."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.memory_sizes import (
    memory_max_of,
    memory_of,
    same_memory,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

DIMM = "<memory model='dimm'><target><size unit='MiB'>256</size></target></memory>"
VIRTIO = (
    "<memory model='virtio-mem'><target><size unit='MiB'>512</size><requested unit='MiB'>128</requested>"
    "<current unit='MiB'>128</current></target></memory>"
)
# (<memory>, <currentMemory>, modules, memory, memory_max) in MiB. libvirt includes modules in both elements. For
# virtio-mem, <currentMemory> only includes the current size of the module.
MODULES: list[tuple[int, int | None, str, int, int]] = [
    (1024, None, DIMM, 768, 768),
    (1024, 1024, DIMM, 768, 768),
    (1024, 768, DIMM, 512, 768),
    (1024, 512, DIMM + DIMM, 0, 512),
    (1024, 640, VIRTIO, 512, 512),
    (1280, 896, DIMM + VIRTIO, 512, 512),
]


@pytest.mark.parametrize(("total", "current", "modules", "memory", "memory_max"), MODULES)
def test_memory_excludes_modules(total: int, current: int | None, modules: str, memory: int, memory_max: int) -> None:
    current_memory = f"<currentMemory unit='MiB'>{current}</currentMemory>" if current else ""
    devices = f"<devices>{modules}</devices>"
    tree = parse_xml(f"<domain><memory unit='MiB'>{total}</memory>{current_memory}{devices}</domain>")
    assert (memory_of(tree), memory_max_of(tree)) == (memory * MIB, memory_max * MIB)
    DomainProperties.edit(tree, {"memory": 256 * MIB, "memory_max": 320 * MIB})
    assert (memory_of(tree), memory_max_of(tree)) == (256 * MIB, 320 * MIB)


def test_same_memory_after_adding_a_module() -> None:
    tree = parse_xml(
        "<domain><memory unit='MiB'>512</memory><currentMemory unit='MiB'>512</currentMemory><devices/></domain>"
    )
    with same_memory(tree):
        tree.find("devices").append(parse_xml(DIMM))
    assert (memory_of(tree), memory_max_of(tree)) == (512 * MIB, 512 * MIB)
    assert tree.findtext("memory") == str(768 * 1024)


VALUES: list[tuple[str, dict[str, Any]]] = [
    ("<vcpu>4</vcpu>", {"vcpus": 4, "vcpus_max": 4}),
    ("<vcpu current='2'>4</vcpu>", {"vcpus": 2, "vcpus_max": 4}),
    (
        "<memory unit='GiB'>2</memory><currentMemory unit='GiB'>1</currentMemory>",
        {"memory": GIB, "memory_max": 2 * GIB},
    ),
    ("<memory>2048</memory>", {"memory": 2 * MIB, "memory_max": 2 * MIB}),
]


@pytest.mark.parametrize(("elements", "values"), VALUES)
def test_read_vcpus_and_memory(elements: str, values: dict[str, Any]) -> None:
    assert values.items() <= DomainProperties.read(parse_xml(f"<domain>{elements}</domain>")).items()


def test_edit_replaces_current_values() -> None:
    cpus = "<vcpu placement='static' current='1'>4</vcpu>"
    tree = parse_xml(f"<domain><memory>1</memory><currentMemory>1</currentMemory>{cpus}</domain>")
    DomainProperties.edit(tree, {"memory": GIB, "vcpus": 4})
    assert "".join(to_xml(tree).split("\n")).replace("  ", "") == (
        '<domain><memory unit="KiB">1048576</memory><vcpu placement="static">4</vcpu></domain>'
    )
