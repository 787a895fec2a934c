# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to the disks of a running VM. Only I/O limits can be changed without a restart."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import Disk
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.iotune import TUNE
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.cases.disk.case_types import disk
from tests.unit.plugins.module_utils.domain_xml.cases.disk.iotune import TUNED
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, domain, make_plan, state, summaries

DISK = disk()
NEXT_BOOT: list[dict[str, Any]] = [
    {"bus": "sata"},
    {"target": "vdq"},
    {"boot_order": 1},
    {"cache": "none"},
    {"io": "threads"},
    {"discard": "unmap"},
    {"detect_zeroes": "on"},
    {"error_policy": "stop"},
    {"rerror_policy": "stop"},
    {"copy_on_read": True},
    {"iothread": 1},
    {"queues": 2},
    {"serial": "s"},
    {"wwn": "5000c50015ea71aa"},
    {"vendor": "v"},
    {"product": "p"},
    {"logical_block_size": 512},
    {"physical_block_size": 4096},
    {"readonly": True},
    {"shareable": True},
    {"transient": True},
]


@pytest.mark.parametrize("params", NEXT_BOOT, ids=[next(iter(params)) for params in NEXT_BOOT])
def test_changes_that_require_a_restart(params: dict[str, Any]) -> None:
    plan = make_plan(state(DISK, power="running"), FakePlanContext(), disks=[{"name": "d", **params}])
    assert [line.endswith("[next_boot]") for line in summaries(plan)] == [True]
    assert [message.startswith(f"disk d {next(iter(params))} is ") for message in plan.restart_required] == [True]


def test_limits_are_changed_live() -> None:
    params = {"name": "d", "iotune": {"read_bytes_sec": "5B", "read_iops_sec": 3}}
    plan = make_plan(state(DISK, power="running"), FakePlanContext(), disks=[params])
    lines = ["set disk d iotune.read_bytes_sec none -> 5B", "set disk d iotune.read_iops_sec none -> 3"]
    assert summaries(plan) == lines
    assert plan.restart_required == []


def test_removal_from_a_group_requires_a_restart() -> None:
    grouped = disk("<iotune><total_iops_sec>5</total_iops_sec><group_name>g</group_name></iotune>")
    plan = make_plan(
        state(grouped, power="running"), FakePlanContext(), disks=[{"name": "d", "iotune": {"group_name": ""}}]
    )
    assert plan.restart_required == ["disk d iotune.group_name is g and will be none"]


class Recorder:
    """A fake virDomain that records calls."""

    def __init__(self) -> None:
        self.calls: list[tuple[Any, ...]] = []

    def setBlockIoTune(self, *arguments: Any) -> None:
        self.calls.append(arguments)


ZERO = {
    f"{operation}_{unit}_sec{suffix}": 0
    for operation in ("total", "read", "write")
    for unit in ("bytes", "iops")
    for suffix in ("", "_max", "_max_length")
}


@pytest.mark.parametrize(
    ("elements", "limits"),
    [
        ("", {}),
        (TUNED, {"read_bytes_sec": 5, "read_bytes_sec_max": 9}),
        (
            "<iotune><group_name>g</group_name></iotune>",
            {"group_name": "g"},
        ),
    ],
    ids=["no limits", "limits", "group"],
)
def test_limits_are_set_in_one_call(elements: str, limits: dict[str, Any]) -> None:
    domain = Recorder()
    TUNE.apply(domain, parse_xml(disk(elements)), {"read_bytes_sec": 5})
    assert domain.calls == [("vda", {**ZERO, "size_iops_sec": 0, **limits}, 1)]


CONTROLLER = "<controller type='scsi' model='virtio-scsi' index='0'/>"
SCSI = "<disk type='file'><source file='/pool/a'/><target dev='sda' bus='scsi'/></disk>"


@pytest.mark.parametrize(
    ("configured", "live", "prerequisites"),
    [
        (CONTROLLER + SCSI, "", ["controller scsi 0"]),
        (CONTROLLER + SCSI, CONTROLLER, []),
        (SCSI, "", []),
        (SCSI.replace("scsi", "virtio"), "", []),
    ],
)
def test_prerequisites_of_a_scsi_disk(configured: str, live: str, prerequisites: list[str]) -> None:
    node = domain(configured).find("devices/disk")
    assert [
        device.title(device.name_at(found)) for device, found in Disk.prerequisites(domain(live), node)
    ] == prerequisites
