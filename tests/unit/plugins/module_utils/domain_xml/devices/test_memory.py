# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Memory modules require slots, and do not change the other memory of a VM."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)

from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.case_types import MEMORY_SLOTS
from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.memory import module
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import converge, libvirt_xml, minimal_domain


@pytest.mark.parametrize(
    "properties",
    ["", MEMORY_SLOTS.partition("<cpu>")[0], "<cpu>" + MEMORY_SLOTS.partition("<cpu>")[2]],
    ids=["neither", "no NUMA cell", "no maximum"],
)
def test_module_requires_memory_slots(properties: str) -> None:
    with pytest.raises(
        ValidationError, match=r"the VM has no memory slots; set 'memory_hotplug_max' and a node in 'cpu\.numa'"
    ):
        converge(
            "memory_modules",
            minimal_domain(properties=properties),
            BY_OPTION["memory_modules"].parse([{"size": "512MiB"}]),
        )


@pytest.mark.parametrize(
    "params",
    [[{"size": "512MiB"}], [{"size": "512MiB", "model": "virtio-mem"}], []],
    ids=["dimm", "virtio-mem", "none"],
)
def test_modules_do_not_change_other_memory(params: list[dict[str, Any]]) -> None:
    tree = libvirt_xml(minimal_domain(module(), properties=MEMORY_SLOTS))
    before = DomainProperties.facts(tree)
    converge("memory_modules", tree, BY_OPTION["memory_modules"].parse(params))
    after = DomainProperties.facts(libvirt_xml(tree))
    assert [after[name] for name in ("memory", "memory_max")] == [before[name] for name in ("memory", "memory_max")]
