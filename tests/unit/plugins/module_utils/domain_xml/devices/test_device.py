# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Matching of existing devices with options, device aliases, and required versions of libvirt."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.device import (
    alias,
    alias_of,
    has_user_alias,
    name_of,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import (
    Disk,
    free_target,
    seed_disk,
    source_of,
    target_of,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import Interface, mac_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.vm.fake_context import domain


def disk(target: str, alias_name: str = "") -> str:
    name = f"<alias name='{alias_name}'/>" if alias_name else ""
    return f"<disk type='file' device='disk'><target dev='{target}' bus='virtio'/>{name}</disk>"


def nic(mac: str, network: str, alias_name: str = "") -> str:
    name = f"<alias name='{alias_name}'/>" if alias_name else ""
    return f"<interface type='network'><mac address='{mac}'/><source network='{network}'/>{name}</interface>"


def rng(alias_name: str) -> str:
    return f"<rng model='virtio'><backend model='builtin'/><alias name='{alias_name}'/></rng>"


A, B = "52:54:00:00:00:0a", "52:54:00:00:00:0b"
MATCHES: list[tuple[str, str, list[dict[str, Any]], dict[str, str]]] = [
    ("disks", "", [{"name": "root"}], {}),
    ("disks", disk("vda", "ua-root"), [{"name": "root"}], {"root": "vda"}),
    (
        "disks",
        disk("vda", "ua-data") + disk("vdb", "ua-root"),
        [{"name": "root"}, {"name": "data"}],
        {"root": "vdb", "data": "vda"},
    ),
    ("disks", disk("vda") + disk("vdb"), [{"name": "vdb"}, {"name": "vda"}], {"vda": "vda", "vdb": "vdb"}),
    ("disks", disk("vda") + disk("vdb"), [{"name": "root"}], {"root": "vda"}),
    ("disks", disk("vda", "virtio-disk0"), [{"name": "root"}], {"root": "vda"}),
    ("disks", disk("vda", "ua-sys"), [{"name": "root"}], {}),
    ("disks", disk("vda", "ua-sys") + disk("vdb"), [{"name": "root"}], {}),
    ("disks", disk("vda"), [{"name": "vda"}, {"name": "root"}], {"vda": "vda"}),
    ("disks", disk("vda", "ua-vdb") + disk("vdb"), [{"name": "vdb"}], {"vdb": "vda"}),
    ("disks", disk("vda", "ua-a_b"), [{"name": "a.b"}], {"a.b": "vda"}),
    ("nics", nic(A, "lan", "ua-front"), [{"name": "front", "network": "other"}], {"front": A}),
    ("nics", nic(A, "lan"), [{"network": "lan"}], {"lan": A}),
    ("nics", nic(A, "lan"), [{"network": "other"}], {}),
    ("nics", nic(A, "lan"), [{"name": "x", "network": "other", "mac": A.upper()}], {"x": A}),
    (
        "nics",
        nic(A, "lan") + nic(B, "lan"),
        [{"name": "x", "network": "lan", "mac": B}, {"network": "lan"}],
        {"x": B, "lan": A},
    ),
    ("nics", nic(A, "lan", "ua-one"), [{"name": "two", "network": "lan"}], {}),
    ("nics", nic(A, "lan", "ua-one") + nic(B, "lan"), [{"name": "two", "network": "lan"}], {"two": B}),
    ("rngs", rng("rng0"), [{"name": "one", "backend": "builtin"}], {"one": "rng0"}),
    ("rngs", rng("rng0"), [{"name": "one", "backend": "random"}], {}),
    ("rngs", rng("ua-one"), [{"backend": "builtin"}], {"builtin": "ua-one"}),
    ("rngs", rng("ua-one"), [{"name": "two", "backend": "builtin"}], {}),
    ("rngs", rng("ua-one") + rng("rng1"), [{"name": "two", "backend": "builtin"}], {"two": "rng1"}),
]


@pytest.mark.parametrize(("option", "devices", "params", "keys"), MATCHES)
def test_match(option: str, devices: str, params: list[dict[str, Any]], keys: dict[str, str]) -> None:
    device = BY_OPTION[option]
    matches = device.match(device.nodes(domain(devices)), device.parse(params))
    key = {"disks": target_of, "nics": mac_of, "rngs": alias_of}[option]
    assert {name: key(node) for name, node in matches.items()} == keys


def test_disk_nodes_exclude_drives_and_cloud_init_seed() -> None:
    tree = domain("<disk device='cdrom'/><disk device='floppy'/><disk/><disk device='lun'/>" + disk("vdz", "ua-seed"))
    assert [node.get("device") for node in Disk.nodes(tree)] == [None]
    assert target_of(seed_disk(tree)) == "vdz"
    assert seed_disk(domain(disk("vda"))) is None


@pytest.mark.parametrize(
    ("targets", "bus", "free"),
    [
        ((), "virtio", "vda"),
        (("vda", "vdc"), "virtio", "vdb"),
        (("vda",), "scsi", "sda"),
        (tuple(f"vd{letter}" for letter in "abcdefghijklmnopqrstuvwxyz"), "virtio", "vdaa"),
        (("hda",), "sata", "sda"),
    ],
)
def test_free_target(targets: tuple[str, ...], bus: str, free: str) -> None:
    assert free_target(domain("".join(disk(target) for target in targets)), bus) == free


@pytest.mark.parametrize(
    ("source", "path"),
    [
        ("<source file='/a'/>", "/a"),
        ("<source dev='/dev/b'/>", "/dev/b"),
        ("<source protocol='rbd' name='pool/c'/>", "pool/c"),
        ("<source pool='p' volume='d'/>", "d"),
        ("<source/>", ""),
        ("", ""),
    ],
)
def test_source_of(source: str, path: str) -> None:
    assert source_of(parse_xml(f"<disk>{source}</disk>")) == path


@pytest.mark.parametrize(("name", "alias_name"), [("root", "ua-root"), ("a.b c", "ua-a_b_c"), ("x-1_y", "ua-x-1_y")])
def test_alias(name: str, alias_name: str) -> None:
    assert alias(name) == alias_name


@pytest.mark.parametrize(
    ("alias_name", "has_alias", "name"), [("ua-x", True, "x"), ("virtio-disk0", False, "vda"), ("", False, "vda")]
)
def test_generated_aliases_are_not_names(alias_name: str, has_alias: bool, name: str) -> None:
    node = parse_xml(disk("vda", alias_name))
    assert has_user_alias(node) == has_alias
    assert name_of(node, "vda") == name


def test_new_connection_replaces_the_source_of_a_nic() -> None:
    node = parse_xml(
        "<interface type='network'><source network='lan' portgroup='x'/><model type='virtio'/></interface>"
    )
    Interface.edit(node, {"bridge": "br0"})
    assert "".join(line.strip() for line in to_xml(node).splitlines()) == (
        '<interface type="bridge"><source bridge="br0"/><model type="virtio"/></interface>'
    )
    assert Interface.read(node) == {"bridge": "br0", "model": "virtio"}


def test_empty_network_is_ignored_if_a_bridge_is_set() -> None:
    (requested,) = Interface.parse([{"network": "", "bridge": "br0"}])
    assert (requested.name, dict(requested.fields)) == ("br0", {"bridge": "br0"})
