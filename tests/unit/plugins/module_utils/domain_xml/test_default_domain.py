# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Platform, default devices, and size of a new VM."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.default_domain import (
    Platform,
    default_domain,
    select_platform,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.memory_sizes import memory_max_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.machine_type import (
    Machine,
    family_of,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import schema
from tests.unit.plugins.module_utils.vm.fake_context import make_plan

Params = dict[str, Any]


@pytest.mark.parametrize(
    ("machine_type", "family"),
    [
        ("pc", "pc"),
        ("pc-i440fx-7.2", "pc"),
        ("pc-i440fx-rhel7.6.0", "pc"),
        ("pc-i440fx-jammy", "pc"),
        ("pc-i440fx-jammy-hpb", "pc"),
        ("pc-i440fx-noble-v2", "pc"),
        ("pc-1.3", "pc"),
        ("ubuntu", "pc"),
        ("ubuntu-q35", "q35"),
        ("pc-q35-noble-v2", "q35"),
        ("pc-q35-mantic-hpb-maxcpus", "q35"),
        ("s390-ccw-virtio-noble", "s390-ccw-virtio"),
        ("xenfv-4.2", "xenfv"),
        ("sbsa-ref", "sbsa-ref"),
        ("q35", "q35"),
        ("pc-q35-7.2", "q35"),
        ("pc-q35-rhel9.2.0", "q35"),
        ("virt", "virt"),
        ("virt-7.2", "virt"),
        ("virt-rhel9.2.0", "virt"),
        ("pseries-7.2", "pseries"),
        ("s390-ccw-virtio", "s390-ccw-virtio"),
        ("s390-ccw-virtio-7.2", "s390-ccw-virtio"),
        ("microvm", "microvm"),
        ("isapc", "isapc"),
        ("sifive_u", "sifive_u"),
    ],
)
def test_family_of(machine_type: str, family: str) -> None:
    assert family_of(machine_type) == family


@pytest.mark.parametrize(
    ("current", "desired", "matches"),
    [
        ("pc-q35-noble-v2", "q35", True),
        ("pc-q35-noble-v2", "ubuntu-q35", True),
        ("pc-i440fx-noble-v2", "ubuntu", True),
        ("pc-i440fx-noble-v2", "ubuntu-q35", False),
        ("pc-q35-noble", "pc-q35-noble-v2", False),
    ],
)
def test_alias_matches_all_versions(current: str, desired: str, matches: bool) -> None:
    assert Machine.machine.matches(current, desired) == matches


def host(*guests: str) -> str:
    """Return the capabilities of an x86_64 host."""
    return f"<capabilities><host><cpu><arch>x86_64</arch></cpu></host>{''.join(guests)}</capabilities>"


def guest(arch: str, *machines: str, domain_types: tuple[str, ...] = ("qemu",), os_type: str = "hvm") -> str:
    """Return a <guest> element of the capabilities."""
    listed = "".join(f"<machine>{name}</machine>" for name in machines)
    types = "".join(f"<domain type='{domain_type}'/>" for domain_type in domain_types)
    return f"<guest><os_type>{os_type}</os_type><arch name='{arch}'>{listed}{types}</arch></guest>"


PLATFORMS: list[tuple[str, str, Platform]] = [
    (host(guest("x86_64", "pc", "q35", domain_types=("qemu", "kvm"))), "auto", Platform("kvm", "x86_64", "q35")),
    (host(guest("x86_64", "pc", "q35", domain_types=("qemu", "kvm"))), "qemu", Platform("qemu", "x86_64", "q35")),
    (host(guest("x86_64", "pc", "q35")), "auto", Platform("qemu", "x86_64", "q35")),
    (host(guest("x86_64", "pc")), "auto", Platform("qemu", "x86_64", "")),
    (host(guest("i686", "pc", "q35"), guest("x86_64", "pc", "q35")), "auto", Platform("qemu", "x86_64", "q35")),
    (host(guest("i686", domain_types=("test",))), "auto", Platform("test", "i686", "")),
    (
        host(guest("x86_64", "pc", "q35", domain_types=("xen",), os_type="xen"), guest("i686", "pc", "q35")),
        "auto",
        Platform("qemu", "i686", "q35"),
    ),
]


@pytest.mark.parametrize(("capabilities", "domain_type", "platform"), PLATFORMS)
def test_select_platform_without_architecture(capabilities: str, domain_type: str, platform: Platform) -> None:
    assert select_platform(capabilities, domain_type) == platform


PC = guest("x86_64", "pc", "pc-i440fx-7.2", "q35", "pc-q35-7.2", domain_types=("qemu", "kvm"))
ARM = guest("aarch64", "virt", "virt-7.2", "raspi3b")
RISCV = guest("riscv64", "virt", "spike")
S390X = guest("s390x", "s390-ccw-virtio")


@pytest.mark.parametrize(
    ("guests", "arch", "machine_type", "platform"),
    [
        ((PC, ARM), "", "", Platform("kvm", "x86_64", "q35")),
        ((ARM, PC), "", "pc", Platform("kvm", "x86_64", "pc")),
        ((PC, ARM), "aarch64", "", Platform("qemu", "aarch64", "virt")),
        ((PC, ARM), "aarch64", "raspi3b", Platform("qemu", "aarch64", "raspi3b")),
        ((RISCV,), "", "", Platform("qemu", "riscv64", "virt")),
        ((PC, S390X), "s390x", "", Platform("qemu", "s390x", "")),
    ],
)
def test_select_platform_with_architecture_and_machine_type(
    guests: tuple[str, ...], arch: str, machine_type: str, platform: Platform
) -> None:
    assert select_platform(host(*guests), "auto", arch, machine_type) == platform


@pytest.mark.parametrize(
    ("arch", "machine_type", "message"),
    [
        ("riscv64", "", "Architecture 'riscv64' is not supported by the host, only aarch64, x86_64; install QEMU for"),
        ("", "virt", "Machine type 'virt' is not supported by the host for x86_64; choose one of pc, q35"),
        ("aarch64", "q35", "Machine type 'q35' is not supported by the host for aarch64; choose one of raspi3b, virt"),
    ],
)
def test_unsupported_architecture_and_machine_type(arch: str, machine_type: str, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        select_platform(host(PC, ARM), "auto", arch, machine_type)


@pytest.mark.parametrize(
    ("platform", "ports", "video", "cpu_mode", "timers"),
    [
        (Platform("kvm", "x86_64", "q35"), 16, "vga", "host-model", 3),
        (Platform("qemu", "x86_64", "pc-q35-7.2"), 16, "vga", "maximum", 3),
        (Platform("qemu", "x86_64", "pc"), 0, "vga", "maximum", 3),
        (Platform("qemu", "aarch64", "virt"), 16, "virtio", "maximum", 0),
        (Platform("kvm", "aarch64", "virt-7.2"), 16, "virtio", "host-passthrough", 0),
    ],
)
def test_default_domain(platform: Platform, ports: int, video: str, cpu_mode: str, timers: int) -> None:
    tree = default_domain("a", platform)
    DomainProperties.edit(tree, {"vcpus": 1, "memory": GIB, "arch": platform.arch, "machine": platform.machine})
    schema().assertValid(tree)
    assert len(tree.findall("devices/controller[@model='pcie-root-port']")) == ports
    assert tree.find("devices/video/model").get("type") == video
    assert tree.find("cpu").get("mode") == cpu_mode
    assert len(tree.findall("clock/timer")) == timers
    assert (tree.find("features/acpi") is not None) == bool(timers)


@pytest.mark.parametrize(
    ("params", "inferred"),
    [
        ({}, {}),
        ({"cpu": {"topology": {"sockets": 2, "cores": 4}}}, {"vcpus": 8}),
        (
            {"cpu": {"numa": [{"id": 0, "memory": "1GiB"}, {"id": 1, "memory": "2GiB"}]}},
            {"memory": 3 * GIB},
        ),
    ],
)
def test_infer_vcpus_and_memory(params: Params, inferred: Params) -> None:
    assert DomainProperties.infer(DomainProperties.normalize(params)) == inferred


@pytest.mark.parametrize(
    ("params", "vcpus", "memory"),
    [
        ({"machine": "pc"}, "1", GIB),
        ({"cpu": {"topology": {"sockets": 2, "cores": 2}}}, "4", GIB),
        ({"template": "big", "cpu": {"topology": {"threads": 2}}}, "2", 3 * GIB),
        ({"template": "big", "vcpus": 1, "vcpus_max": 2, "cpu": {"topology": {"threads": 2}}}, "2", 3 * GIB),
        ({"vcpus": 2, "cpu": {"numa": [{"id": 0, "cpus": "0-1", "memory": "2GiB"}]}}, "2", 2 * GIB),
        ({"memory": "1GiB", "cpu": {"numa": [{"id": 0, "memory": "2GiB"}]}}, "1", 2 * GIB),
    ],
)
def test_vcpus_and_memory_of_a_new_vm(params: Params, vcpus: str, memory: int) -> None:
    tree = parse_xml(next(change.xml for change in make_plan(None, **params).changes if isinstance(change, DefineVm)))
    schema().assertValid(tree)
    assert (tree.findtext("vcpu"), memory_max_of(tree)) == (vcpus, memory)
