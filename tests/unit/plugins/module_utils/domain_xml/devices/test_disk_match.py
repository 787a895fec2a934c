# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Matching of disks that were created by other tools."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import Disk

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import converge, is_same_xml, minimal_domain

CHANGED: list[tuple[str, dict[str, Any], str]] = [
    ("", {"name": "vda", "bus": "sata"}, "<target dev='sda' bus='sata'/><alias name='ua-vda'/>"),
    ("<alias name='virtio-disk0'/>", {"bus": "usb"}, "<target dev='sda' bus='usb'/><alias name='ua-root'/>"),
    ("", {"name": "vda", "target": "vdc"}, "<target dev='vdc' bus='virtio'/><alias name='ua-vda'/>"),
    ("", {"name": "vda", "cache": "none"}, "<target dev='vda' bus='virtio'/><driver cache='none'/>"),
    ("<alias name='ua-x'/>", {"name": "x", "bus": "sata"}, "<target dev='sda' bus='sata'/><alias name='ua-x'/>"),
]


@pytest.mark.parametrize(
    ("elements", "params", "after"),
    CHANGED,
    ids=["new bus", "new bus of the first disk", "new target", "other change", "existing alias"],
)
def test_new_target_keeps_the_name_of_a_disk_without_alias(elements: str, params: dict[str, Any], after: str) -> None:
    tree = minimal_domain(f"<disk type='file' device='disk'><target dev='vda' bus='virtio'/>{elements}</disk>")
    converge("disks", tree, Disk.parse([params]))
    assert is_same_xml(tree.find("devices/disk"), f"<disk type='file' device='disk'>{after}</disk>")
    assert converge("disks", tree, Disk.parse([params])) == []


def other_disk(target: str, serial: str = "", alias_name: str = "") -> str:
    """Return a disk that another tool attached."""
    serial_xml = f"<serial>{serial}</serial>" if serial else ""
    alias = f"<alias name='{alias_name}'/>" if alias_name else ""
    return (
        f"<disk type='file'><source file='/p/{target}'/><target dev='{target}' bus='virtio'/>{serial_xml}{alias}</disk>"
    )


MATCHES: list[tuple[str, list[dict[str, Any]], dict[str, str]]] = [
    (other_disk("vda", "S1") + other_disk("vdb", "S2"), [{"name": "S2"}], {"S2": "vdb"}),
    (other_disk("vda") + other_disk("vdb", "S2"), [{"name": "data", "serial": "S2"}], {"data": "vdb"}),
    (other_disk("vda") + other_disk("vdb"), [{"name": "data", "target": "vdb"}], {"data": "vdb"}),
    (other_disk("vda", "S1"), [{"name": "data", "serial": "S2"}], {}),
    (other_disk("vda", "S1", "ua-old"), [{"name": "data", "serial": "S1"}], {}),
    (other_disk("vda", "S1", "ua-old"), [{"name": "data", "target": "vda"}], {}),
    (other_disk("vda", "S1", "ua-data") + other_disk("vdb", "S2"), [{"name": "data", "serial": "S2"}], {"data": "vda"}),
    (
        other_disk("vda", "vdb") + other_disk("vdb"),
        [{"name": "a", "serial": "vdb"}, {"name": "vdb"}],
        {"a": "vda", "vdb": "vdb"},
    ),
]


@pytest.mark.parametrize(
    ("devices", "params", "targets"),
    MATCHES,
    ids=[
        "serial equals name",
        "serial",
        "target",
        "other serial",
        "serial of a disk with an alias",
        "target of a disk with an alias",
        "alias before serial",
        "serial before target",
    ],
)
def test_match_by_serial_or_target(devices: str, params: list[dict[str, Any]], targets: dict[str, str]) -> None:
    matches = Disk.match(Disk.nodes(minimal_domain(devices)), Disk.parse([{"size": "1GiB"}, *params])[1:])
    assert {name: node.find("target").get("dev") for name, node in matches.items()} == targets
