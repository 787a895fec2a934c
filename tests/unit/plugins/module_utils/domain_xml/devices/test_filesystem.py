# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""virtiofs requires shared memory."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.filesystem import shares_memory
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION

from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.case_types import SHARED_MEMORY
from tests.unit.plugins.module_utils.domain_xml.cases.host_devices.filesystem import ALL_OPTIONS, DIRECTORY, NINE_P
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import converge, minimal_domain, only_device

CELLS = "<cpu><numa><cell id='0' memory='1'{}/><cell id='1' memory='1'{}/></numa></cpu>"
MEMORY: list[tuple[str, bool]] = [
    ("", False),
    (SHARED_MEMORY, True),
    ("<memoryBacking><access mode='private'/></memoryBacking>", False),
    ("<memoryBacking><source type='memfd'/></memoryBacking>", False),
    (CELLS.format("", ""), False),
    (CELLS.format(" memAccess='shared'", " memAccess='shared'"), True),
    (CELLS.format(" memAccess='shared'", ""), False),
    (SHARED_MEMORY + CELLS.format(" memAccess='shared'", ""), True),
    (SHARED_MEMORY + CELLS.format(" memAccess='private'", ""), False),
]


@pytest.mark.parametrize(
    ("properties", "shared"),
    MEMORY,
    ids=[
        "default",
        "shared",
        "private",
        "memfd only",
        "default cells",
        "shared cells",
        "one shared cell",
        "shared with one shared cell",
        "shared with one private cell",
    ],
)
def test_virtiofs_requires_shared_memory(properties: str, shared: bool) -> None:
    tree = minimal_domain(properties=properties)
    assert shares_memory(tree) == shared
    device = BY_OPTION["filesystems"]
    assert device.attachable(tree, only_device(minimal_domain(ALL_OPTIONS), "filesystems")) == shared
    if shared:
        assert [edit.verb for edit in converge("filesystems", tree, device.parse([DIRECTORY]))] == ["attach"]
        return
    with pytest.raises(ValidationError, match="set 'source: memfd' and 'access: shared' in 'memory_backing'"):
        converge("filesystems", tree, device.parse([DIRECTORY]))


def test_9p_without_shared_memory() -> None:
    edits = converge("filesystems", minimal_domain(), BY_OPTION["filesystems"].parse([NINE_P]))
    assert [edit.verb for edit in edits] == ["attach"]
