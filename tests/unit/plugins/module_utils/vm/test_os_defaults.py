# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defaults of a new VM that depend on its operating system.

Options of the user take precedence over the template, libosinfo, and the defaults of the collection. The test replaces
the database of libosinfo, because it differs between hosts.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import NotFoundError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import Platform, select_platform
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.requirements import OsRequirements
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.vm.fake_context import TINY, FakePlanContext, make_plan, state, summaries

WINDOWS = "http://microsoft.com/win/11"
MODERN = OsRequirements("Modern", 2, 3 * GIB, 20 * GIB, True, True, False)
SYSTEMS = {
    "modern": MODERN,
    "silent": replace(MODERN, vcpus=None, memory=None),
    "windows": OsRequirements("Windows", 2, 4 * GIB, 64 * GIB, False, False, True, WINDOWS),
}
WITH_OS = replace(TINY, name="osful", os="modern")
UNKNOWN_OS = replace(TINY, name="strange", os="custom")
SIZED = replace(TINY, name="sized", os="modern", defaults={"memory": "5GiB"})
WITH_WINDOWS = replace(TINY, name="win", os="windows")
# As from a VM with 2 of 4 vCPUs.
CAPTURED = replace(TINY, name="captured", defaults={"vcpus": 2, "cpu": {"topology": {"sockets": 1, "cores": 4}}})


@dataclass
class HostWithOsinfo(FakePlanContext):
    """A host with a few operating systems in libosinfo."""

    def os_requirements(self, os_id: str) -> OsRequirements:
        if os_id not in SYSTEMS:
            raise NotFoundError(f"The operating system '{os_id}' is not known.")
        return SYSTEMS[os_id]

    def known_system(self, os_id: str) -> OsRequirements | None:
        return SYSTEMS.get(os_id)


def new_domain(**params: Any) -> Any:
    """Return the domain XML of a new VM."""
    host = HostWithOsinfo(templates=(TINY, WITH_OS, UNKNOWN_OS, SIZED, WITH_WINDOWS, CAPTURED))
    plan = make_plan(None, host, cloud_init={"enabled": False}, **params)
    return parse_xml([change.xml for change in plan.changes if isinstance(change, DefineVm)][-1])


# (module parameters, (vCPUs, memory in GiB, disk buses, NIC models))
DEFAULTS: list[tuple[dict[str, Any], tuple[int, int, list[str], list[str]]]] = [
    ({}, (1, 1, [], ["virtio"])),
    ({"os": "modern"}, (2, 3, [], ["virtio"])),
    ({"os": "silent"}, (1, 1, [], ["virtio"])),
    ({"os": "modern", "vcpus": 5}, (5, 3, [], ["virtio"])),
    ({"os": "modern", "memory": "7GiB"}, (2, 7, [], ["virtio"])),
    ({"os": "modern", "disks": [{"size": "1GiB"}]}, (2, 3, ["virtio"], ["virtio"])),
    ({"os": "windows", "disks": [{"size": "1GiB"}]}, (2, 4, ["sata"], ["e1000e"])),
    (
        {
            "os": "windows",
            "disks": [{"size": "1GiB", "bus": "virtio"}, {"name": "b", "size": "1GiB"}],
            "nics": [{"network": "lan", "model": "virtio"}, {"network": "default"}],
        },
        (2, 4, ["virtio", "sata"], ["virtio", "e1000e"]),
    ),
    # The drivers depend on the image of the template, not on libosinfo.
    ({"os": "windows", "template": "tiny"}, (2, 4, ["virtio"], ["virtio"])),
    ({"os": "modern", "template": "sized"}, (2, 5, ["virtio"], ["virtio"])),
    ({"template": "sized", "memory": "6GiB"}, (2, 6, ["virtio"], ["virtio"])),
    ({"template": "osful"}, (2, 3, ["virtio"], ["virtio"])),
    ({"template": "osful", "os": "windows"}, (2, 4, ["virtio"], ["virtio"])),
    ({"template": "strange"}, (1, 1, ["virtio"], ["virtio"])),
]


@pytest.mark.parametrize(("params", "expected"), DEFAULTS)
def test_defaults(params: dict[str, Any], expected: tuple[int, int, list[str], list[str]]) -> None:
    tree = new_domain(**params)
    sizes = (int(tree.findtext("vcpu")), int(tree.findtext("memory")) // 2**20)
    buses = [node.get("bus") for node in tree.iterfind("devices/disk[@device='disk']/target")]
    models = [node.get("type") for node in tree.iterfind("devices/interface/model")]
    assert (*sizes, buses, models) == expected


@pytest.mark.parametrize(("params", "expected"), [({"os": "windows"}, True), ({"os": "modern"}, False), ({}, False)])
def test_uefi_and_tpm_if_required(params: dict[str, Any], expected: bool) -> None:
    for tree in (new_domain(**params), new_domain(**params, template="tiny")):
        assert (tree.find("os").get("firmware") == "efi", tree.find("devices/tpm") is not None) == (expected, expected)
    assert new_domain(**params, template="tiny", firmware="bios").find("os").get("firmware") is None


def topologies(tree):
    return [tuple(int(node.get(level)) for level in ("sockets", "cores", "threads")) for node in tree.iter("topology")]


@pytest.mark.parametrize(
    ("params", "expected"),
    [
        ({"os": "modern"}, []),
        ({"os": "windows"}, [(1, 2, 1)]),
        ({"os": "windows", "vcpus": 1}, [(1, 1, 1)]),
        ({"os": "windows", "vcpus": 2, "vcpus_max": 8, "cpu": {"model": "EPYC"}}, [(1, 8, 1)]),
        ({"os": "windows", "cpu": {"topology": {"sockets": 4}}}, [(4, 1, 1)]),
        (
            {
                "os": "windows",
                "extra_xml": [{"xpath": "/domain/cpu", "xml": "<topology sockets='2' cores='1' threads='1'/>"}],
            },
            [(2, 1, 1)],
        ),
        ({"template": "win", "vcpus": 6}, [(1, 6, 1)]),
        ({"template": "captured"}, [(1, 2, 1)]),
        ({"template": "captured", "vcpus": 3, "vcpus_max": 6}, [(1, 6, 1)]),
    ],
)
def test_windows_gets_cores(params, expected):
    assert topologies(new_domain(**params)) == expected


def changed_windows(**params):
    """Return the XML of a Windows VM with 4 vCPUs after another task."""
    current = replace(state(), config=new_domain(os="windows", vcpus=4))
    (change,) = make_plan(current, HostWithOsinfo(), os="windows", **params).changes
    return change.desired.applied_to(current.config)[0]


@pytest.mark.parametrize(
    ("params", "expected"),
    [
        ({"vcpus": 6}, (1, 6, 1)),
        ({"vcpus": 1}, (1, 1, 1)),
        ({"vcpus": 2, "vcpus_max": 8}, (1, 8, 1)),
        ({"cpu": {"topology": {"sockets": 4}}}, (4, 1, 1)),
        ({"vcpus": 8, "cpu": {"topology": {"sockets": 2, "threads": 2}}}, (2, 2, 2)),
    ],
)
def test_cores_follow_later_changes(params, expected):
    assert topologies(changed_windows(**params)) == [expected]


@pytest.mark.parametrize("topology", [{"cores": 4}, {"sockets": 4}])
def test_topology_of_the_user_must_fit(topology):
    with pytest.raises(ValidationError, match="but the maximum of the VM is 6"):
        changed_windows(vcpus=6, cpu={"topology": topology})


def test_existing_windows_vm_keeps_its_sockets():
    current = replace(state(), config=new_domain(os="windows", vcpus=4))
    current.config.find("cpu").remove(current.config.find("cpu/topology"))
    assert summaries(make_plan(current, HostWithOsinfo(), os="windows", vcpus=6)) == ["set vcpus 4 -> 6"]


def hyperv(tree):
    return {node.tag for node in tree.iterfind("features/hyperv/*[@state='on']")}


def test_windows_gets_the_features_that_its_hypervisor_has():
    basic = {"relaxed", "vapic", "spinlocks"}
    assert hyperv(new_domain(os="windows")) == basic
    assert hyperv(new_domain(os="windows", domain_type="kvm")) == {
        *basic,
        "vpindex",
        "synic",
        "stimer",
        "tlbflush",
        "ipi",
    }
    assert hyperv(new_domain(os="windows", arch="aarch64", machine="virt")) == hyperv(new_domain(os="modern")) == set()


def test_options_of_a_windows_vm_take_precedence():
    own = new_domain(os="windows", domain_type="kvm", features={"hyperv": {"vapic": True}}, clock={"offset": "utc"})
    assert (hyperv(own), own.find("clock").get("offset")) == ({"vapic"}, "utc")
    without_timer = new_domain(os="windows", domain_type="kvm", clock={"timers": []}, cdroms=[], inputs=[])
    assert "stimer" not in hyperv(without_timer)
    assert not without_timer.xpath("clock/timer | devices/disk | devices/input")


@pytest.mark.parametrize(
    ("disk", "expected"),
    [
        ({"size": "1GiB"}, {"discard": "unmap"}),
        ({"size": "1GiB", "preallocation": "falloc"}, {"discard": "ignore"}),
        ({"size": "1GiB", "discard": "default"}, {}),
        ({"size": "1GiB", "encryption": {"secret": "key"}}, {}),
        ({"path": "/data/a.img", "format": "raw"}, {}),
        ({"path": "/shared/a.img", "format": "raw"}, {"cache": "none"}),
        ({"path": "/dev/sdb", "format": "raw"}, {"cache": "none", "io": "native", "discard": "unmap"}),
        ({"path": "/dev/sdb", "format": "raw", "cache": "writeback"}, {"cache": "writeback", "discard": "unmap"}),
    ],
)
def test_disks_get_the_settings_of_their_storage(disk, expected):
    driver = new_domain(disks=[disk]).find("devices/disk/driver")
    assert {name: value for name, value in driver.items() if name not in ("name", "type")} == expected


def test_tpm_can_be_disabled() -> None:
    assert new_domain(os="windows", tpm={"enabled": False}).find("devices/tpm") is None


def test_unknown_os_is_only_an_error_for_new_vms() -> None:
    with pytest.raises(NotFoundError, match="'nothing' is not known"):
        make_plan(None, HostWithOsinfo(), os="nothing")
    assert summaries(make_plan(state(), HostWithOsinfo(), os="nothing")) == []


CAPABILITIES = """<capabilities><host><cpu><arch>x86_64</arch></cpu></host><guest><os_type>hvm</os_type>
<arch name='x86_64'><emulator>/usr/bin/qemu</emulator><machine>q35</machine>{types}</arch></guest></capabilities>"""
EMULATORS: list[tuple[str, str, str, str]] = [
    ("<domain type='qemu'/><domain type='kvm'/>", "auto", "kvm", "/usr/bin/qemu"),
    (
        "<domain type='kvm'><emulator>/usr/bin/kvm</emulator></domain><domain type='qemu'/>",
        "auto",
        "kvm",
        "/usr/bin/kvm",
    ),
    (
        "<domain type='kvm'><emulator>/usr/bin/kvm</emulator></domain><domain type='qemu'/>",
        "qemu",
        "qemu",
        "/usr/bin/qemu",
    ),
    ("<domain type='qemu'/>", "auto", "qemu", "/usr/bin/qemu"),
]


@pytest.mark.parametrize(("domain_types", "requested", "selected", "emulator"), EMULATORS)
def test_emulator_of_the_platform(domain_types: str, requested: str, selected: str, emulator: str) -> None:
    assert select_platform(CAPABILITIES.format(types=domain_types), requested) == Platform(
        selected, "x86_64", "q35", emulator
    )
