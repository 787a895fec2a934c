# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Boot order of a domain."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.boot import boot_first
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

DISK = "<disk type='file' device='disk'><source file='/p/a'/><target dev='vda' bus='virtio'/>{}</disk>"


DRIVE = "<disk type='file' device='cdrom'><target dev='sda' bus='sata'/>{}</disk>"


CARD = "<interface type='network'><mac address='52:54:00:00:00:0a'/><source network='lan'/>{}</interface>"


def order(number: int) -> str:
    return f"<boot order='{number}'/>"


def domain(os_elements: str, devices: str) -> Any:
    return parse_xml(f"<domain><name>a</name><os>{os_elements}</os><devices>{devices}</devices></domain>")


# (elements of <os>, devices, type of the first boot device, boot order in <os>, boot order of devices by target)
CASES: list[tuple[str, str, str, list[str], list[tuple[str, str]]]] = [
    ("<boot dev='hd'/>", DISK + DRIVE, "cdrom", ["cdrom", "hd"], []),
    ("<boot dev='hd'/><boot dev='cdrom'/>", DISK + DRIVE, "cdrom", ["cdrom", "hd"], []),
    ("", DISK + CARD, "network", ["network"], []),
    ("<boot dev='network'/>", DISK + CARD, "hd", ["hd", "network"], []),
    (
        "",
        DISK.format(order(1)) + DRIVE.format("") + CARD.format(order(2)),
        "cdrom",
        [],
        [("vda", "2"), ("sda", "1"), ("", "3")],
    ),
    ("", DISK.format(order(2)) + DRIVE.format(order(1)), "hd", [], [("vda", "1"), ("sda", "2")]),
    (
        "",
        CARD.format(order(2)) + DRIVE.format(order(3)) + CARD.format(order(1)),
        "network",
        [],
        [("", "2"), ("sda", "3"), ("", "1")],
    ),
]


@pytest.mark.parametrize(("os_elements", "devices", "device_type", "os_order", "device_order"), CASES)
def test_boot_first(
    os_elements: str, devices: str, device_type: str, os_order: list[str], device_order: list[tuple[str, str]]
) -> None:
    tree = domain(os_elements, devices.replace("{}", ""))
    boot_first(tree, device_type)
    assert [boot.get("dev") for boot in tree.iterfind("os/boot")] == os_order
    bootable = [device for device in tree.find("devices") if device.find("boot") is not None]
    targets = [device.find("target") for device in bootable]
    names = [target.get("dev") if target is not None else "" for target in targets]
    assert list(zip(names, [device.find("boot").get("order") for device in bootable])) == device_order


def test_boot_first_without_matching_device() -> None:
    with pytest.raises(ValidationError, match="VM 'a': no device of type cdrom to boot from"):
        boot_first(domain("<boot dev='hd'/>", DISK.format("")), "cdrom")
