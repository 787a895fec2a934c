# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which guests are shrunk, by how much, and when they get their memory back."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import VmMetadata, edit_metadata
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.facts.load import vm_usage
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.balloon.resource import guest_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.balloon.sizes import Guest, new_sizes
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml


@pytest.mark.parametrize(
    ("guests", "available", "expected"),
    [
        # Memory, current, floor, and resident in GiB. The limit is 4 GiB.
        ([(8, 8, 4, 8)], 4, {}),
        ([(8, 8, 4, 8), (16, 16, 8, 16)], 3, {"0": 7, "1": 14}),
        ([(8, 8, 4, 8)], 0, {"0": 4}),
        ([(8, 4, 4, 4)], 0, {}),
        # Only resident memory helps the host.
        ([(16, 16, 4, 10), (8, 8, 4, 2)], 3, {"0": 7}),
        ([(8, 4, 6, 4)], 0, {"0": 6}),
        ([(8, 4, 4, 4)], 8, {}),
        ([(8, 4, 4, 4), (16, 8, 8, 8)], 9, {"0": 5, "1": 10}),
        # The second run: the guests have not used their new memory yet.
        ([(8, 5, 4, 4), (16, 10, 8, 8)], 9, {}),
        ([(8, 4, 4, 4)], 40, {"0": 8}),
    ],
)
def test_sizes(guests, available, expected):
    found = [Guest(str(number), *(size * GIB for size in sizes)) for number, sizes in enumerate(guests)]
    assert {name: size / GIB for name, size in new_sizes(found, available * GIB, 4 * GIB).items()} == expected


def test_no_limit_returns_all_memory():
    assert new_sizes([Guest("a", 8 * GIB, 4 * GIB, 4 * GIB, 4 * GIB)], GIB, 0) == {"a": 8 * GIB}


DRIVER = {"last_update": 1, "available": 1000 * 1024, "usable": 900 * 1024}


@pytest.mark.parametrize(
    ("metadata", "xml", "stats", "floor"),
    [
        ({"memory_min": "512MiB"}, "", DRIVER, 512),
        ({"memory_min": "128MiB"}, "", DRIVER, 356),
        ({"memory_min": "128MiB"}, "<devices><memballoon autodeflate='on'/></devices>", DRIVER, 128),
        ({"memory_min": "2GiB"}, "", DRIVER, 1024),
        ({"memory_min": ""}, "", DRIVER, None),
        ({"memory_min": "512MiB"}, "", {}, None),
        ({"memory_min": "512MiB"}, "<memoryBacking><hugepages/></memoryBacking>", DRIVER, None),
        ({"memory_min": "512MiB", "migration": {"source": "h1"}}, "", DRIVER, None),
        # The guarantee was removed while the VM was shrunk.
        ({"ballooned_from": "2GiB"}, "", DRIVER, 2048),
    ],
)
def test_floor(metadata, xml, stats, floor):
    domain = parse_xml(f"<domain><memory unit='GiB'>1</memory>{xml}</domain>")
    edit_metadata(domain, VmMetadata.normalize(metadata))
    guest = guest_of(VmState("a", domain, domain, "running"), stats)
    assert (guest and guest.floor / MIB) == floor


def test_peaks_do_not_count_and_idle_vms_are_equal():
    samples = {"peak": [1, 90, 1, 95, 1], "idle": [3, 3, 3, 3, 3], "busy": [60, 0, 61, 62, 63]}
    assert vm_usage(samples) == {"peak": 2, "idle": 2, "busy": 61}
