# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hardware requirements of operating systems, and the message for an unknown OS."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import NotFoundError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.requirements import (
    os_requirements,
    requirements_of,
)

from tests.unit.plugins.module_utils.osinfo.library import GIB, FakeObject, Host, system

PCI = "http://pcisig.com/pci/1af4/"


def resources(arch: str, cpus: int = -1, ram: int = -1, storage: int = -1) -> FakeObject:
    return FakeObject(get_architecture=arch, get_n_cpus=cpus, get_ram=ram, get_storage=storage)


def firmware_support(firmware_type: str, supported: bool = True, arch: str = "x86_64") -> FakeObject:
    return FakeObject(get_architecture=arch, get_firmware_type=firmware_type, is_supported=supported)


@pytest.mark.parametrize(
    ("os_entity", "vcpus", "memory", "storage"),
    [
        (system(), None, None, None),
        (system((resources("x86_64", 2, 4 * GIB, 20 * GIB),)), 2, 4 * GIB, 20 * GIB),
        (system((resources("all", 1, GIB, GIB), resources("x86_64", 2, 2 * GIB, 3 * GIB))), 2, 2 * GIB, 3 * GIB),
        (system((resources("all", ram=GIB),)), None, GIB, None),
        (system((resources("aarch64", 4, GIB, GIB),)), None, None, None),
        (system((), (resources("x86_64", 1, GIB, GIB),)), 1, GIB, GIB),
        (system((), (resources("all", 1, GIB, GIB),)), 1, GIB, GIB),
        (system((resources("x86_64", ram=2 * GIB),), (resources("x86_64", 1, GIB, 5 * GIB),)), 1, 2 * GIB, 5 * GIB),
        (system((resources("all", ram=2 * GIB),), (resources("x86_64", ram=GIB),)), None, 2 * GIB, None),
        (system((resources("x86_64", 0, 0, 0),)), None, None, None),
    ],
)
def test_recommended_or_minimum_resources(
    os_entity: FakeObject, vcpus: int | None, memory: int | None, storage: int | None
) -> None:
    requirements = requirements_of(os_entity)
    assert (requirements.vcpus, requirements.memory, requirements.storage) == (vcpus, memory, storage)


@pytest.mark.parametrize(
    ("devices", "expected"),
    [
        ((), set()),
        ((f"{PCI}1001",), {"virtio_disk"}),
        ((f"{PCI}1042",), {"virtio_disk"}),
        ((f"{PCI}1000",), {"virtio_net"}),
        ((f"{PCI}1041",), {"virtio_net"}),
        ((f"{PCI}1002", "http://pcisig.com/pci/8086/100e"), set()),
    ],
)
def test_virtio_drivers(devices: tuple[str, ...], expected: set[str]) -> None:
    requirements = requirements_of(system(devices=devices))
    assert {name for name in ("virtio_disk", "virtio_net") if getattr(requirements, name)} == expected


@pytest.mark.parametrize(
    ("firmware", "tpm"),
    [
        ((), False),
        ((firmware_support("bios"),), False),
        ((firmware_support("bios"), firmware_support("efi")), False),
        ((firmware_support("efi"),), False),
        ((firmware_support("efi"), firmware_support("bios", supported=False)), True),
        ((firmware_support("efi", supported=False), firmware_support("bios", supported=False)), False),
        ((firmware_support("efi", arch="all"), firmware_support("bios", supported=False)), True),
        ((firmware_support("efi", arch="aarch64"), firmware_support("bios", supported=False)), False),
    ],
)
def test_os_without_bios_support_requires_a_tpm(firmware: tuple[FakeObject, ...], tpm: bool) -> None:
    assert requirements_of(system(firmware=firmware)).tpm == tpm


@pytest.mark.parametrize("os_id", ["debian12", "debian12-codename", "http://wonder.example/debian12"])
def test_os_by_short_id_or_uri(host: Host, os_id: str) -> None:
    assert os_requirements(os_id).name == "Wonder OS (debian12)"


@pytest.mark.parametrize(
    ("os_id", "advice"),
    [
        ("debian13", "use a similar ID (debian12, debian11)"),
        ("WIN-11", "use a similar ID (win11)"),
        ("plan9", "list the known IDs with 'osinfo-query os'"),
        ("", "list the known IDs with 'osinfo-query os'"),
    ],
)
def test_unknown_os(host: Host, os_id: str, advice: str) -> None:
    with pytest.raises(NotFoundError) as caught:
        os_requirements(os_id)
    assert str(caught.value) == (
        f"The OS '{os_id}' is not known to libosinfo on this host; {advice}, or update the package osinfo-db."
    )
