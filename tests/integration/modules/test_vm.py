# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_vm: create, update, and delete VMs, without starting a guest."""

from __future__ import annotations

from typing import Any

import pytest
from lxml import etree

from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.lab import Lab
from tests.integration.support.vms import Vm, plan

CONFIG = 2  # VIR_DOMAIN_AFFECT_CONFIG
IMAGES = "/var/lib/libvirt/images"
TEMPLATE_IMAGE = f"{IMAGES}/{TEMPLATE}+1.template.qcow2"
# A VM without template and NICs is created quickly. Its firmware halts because it has no boot device.
BARE: dict[str, Any] = {"memory": "32MiB", "nics": []}


@pytest.mark.quick
def test_create_from_template(vm: Vm) -> None:
    before = vm.lab.dump(vm.host)
    check_result = vm.ensure(check=True, diff=True, template=TEMPLATE)
    assert vm.lab.dump(vm.host) == before
    assert check_result["vm"] == {"name": vm.name, "state": "absent"}

    result = vm.ensure(diff=True, template=TEMPLATE)
    assert plan(result) == plan(check_result)
    assert result["diff"] == check_result["diff"]
    assert result["vm"]["state"] == "stopped"
    assert result["vm"]["template"] == f"{TEMPLATE}:1"
    assert result["vm"]["memory"] == "128MiB"
    assert [disk["name"] for disk in result["vm"]["disks"]] == ["root"]
    assert [nic["network"] for nic in result["vm"]["nics"]] == ["default"]
    assert vm.volumes() == [f"default/{vm.name}-root.qcow2", f"default/{vm.name}-seed.iso"]

    xml = vm.xml
    second_run = vm.ensure(template=TEMPLATE)
    assert (second_run["changed"], second_run["plan"]) == (False, [])
    assert vm.xml == xml


def test_create_without_template(vm: Vm) -> None:
    result = vm.ensure_idempotent(**BARE, disks=[{"size": "10MiB"}, {"name": "data", "size": "20MiB", "format": "raw"}])
    assert vm.volumes() == [f"default/{vm.name}-data.raw", f"default/{vm.name}-root.qcow2"]
    assert [disk["name"] for disk in result["vm"]["disks"]] == ["root", "data"]
    assert result["vm"]["nics"] == []


OPTIONS = [
    ({"vcpus": 1}, {"vcpus": 3}, {"vcpus": 3}),
    ({"memory": "32MiB"}, {"memory": "40MiB"}, {"memory": "40MiB"}),
    ({"memory": "32MiB"}, {"memory": "0.0625GiB"}, {"memory": "64MiB"}),
    ({"title": "old"}, {"title": "new <&> title"}, {"title": "new <&> title"}),
    ({"title": "old"}, {"title": ""}, {}),
    ({"description": "old"}, {"description": "several\nlines"}, {"description": "several\nlines"}),
    ({"description": "old"}, {"description": ""}, {}),
    ({"tags": ["b", "a"]}, {"tags": ["c", "a"]}, {"tags": ["a", "c"]}),
    ({"tags": ["b", "a"]}, {"tags": []}, {"tags": []}),
    ({"project": "one"}, {"project": "two"}, {"project": "two"}),
    ({"project": "one"}, {"project": ""}, {"project": None}),
    ({"autostart": False}, {"autostart": True}, {"autostart": True}),
    ({"autostart": True}, {"autostart": False}, {"autostart": False}),
]


@pytest.mark.parametrize(("first", "options", "facts"), OPTIONS)
def test_update_option(vm: Vm, first: dict[str, Any], options: dict[str, Any], facts: dict[str, Any]) -> None:
    vm.ensure(**{**BARE, **first})
    uuid = vm.domain.UUIDString()
    result = vm.ensure_idempotent(**options)
    assert len(result["plan"]) == 1
    assert {key: result["vm"][key] for key in facts} == facts
    assert all(key in facts or key not in result["vm"] for key in options)
    assert result["vm"]["uuid"] == uuid


DISKS: list[tuple[dict[str, Any], str, str]] = [
    ({"cache": "writeback"}, "driver/@cache", "writeback"),
    ({"discard": "ignore"}, "driver/@discard", "ignore"),
    ({"serial": "S-1"}, "serial/text()", "S-1"),
    ({"bus": "scsi"}, "target/@bus", "scsi"),
    ({"readonly": True}, "name(readonly)", "readonly"),
]


@pytest.mark.parametrize(("option", "xpath", "value"), DISKS)
def test_create_disk_with_option(vm: Vm, option: dict[str, Any], xpath: str, value: str) -> None:
    vm.ensure_idempotent(**BARE, disks=[{"size": "10MiB", **option}])
    xml_value = vm.config.find("devices/disk").xpath(xpath)
    assert xml_value in ([value], value)
    facts = vm.modules(vm.host, "kvm_vm_info", names=[vm.name])["vms"][0]["disks"][0]
    assert {key: facts[key] for key in option} == option


@pytest.mark.parametrize("option", [option for option, _place, _value in DISKS if "bus" not in option])
def test_update_disk_option(vm: Vm, option: dict[str, Any]) -> None:
    vm.ensure(**BARE, disks=[{"size": "10MiB"}])
    result = vm.ensure_idempotent(disks=[{"name": "root", **option}])
    assert len(result["plan"]) == 1
    assert {key: result["vm"]["disks"][0][key] for key in option} == option


@pytest.mark.parametrize(
    "nic",
    [
        {"network": "default", "mac": "52:54:00:AA:00:01", "model": "e1000"},
        {"network": "default", "name": "front"},
        {"bridge": "virbr0", "name": "raw"},
    ],
)
def test_create_nic_with_option(vm: Vm, nic: dict[str, Any]) -> None:
    result = vm.ensure_idempotent(memory="32MiB", nics=[nic])
    facts = result["vm"]["nics"][0]
    assert facts["model"] == nic.get("model", "virtio")
    assert {key: facts[key] for key in nic if key != "mac"} == {key: nic[key] for key in nic if key != "mac"}
    assert facts["mac"] == nic.get("mac", facts["mac"]).lower()


def test_update_list_of_nics(vm: Vm) -> None:
    nics = [{"network": "default", "name": "one"}, {"network": "default", "name": "two", "model": "e1000e"}]
    macs = [nic["mac"] for nic in vm.ensure_idempotent(memory="32MiB", nics=nics)["vm"]["nics"]]
    assert len(set(macs)) == 2
    result = vm.ensure_idempotent(nics=[{"network": "default", "name": "two", "model": "virtio"}])
    assert plan(result) == ["set NIC two model e1000e -> virtio", "detach NIC one"]
    assert [nic["mac"] for nic in result["vm"]["nics"]] == [macs[1]]
    assert vm.ensure_idempotent(nics=[])["vm"]["nics"] == []


def test_linked_and_full_clones(vm: Vm, name_prefix: str) -> None:
    full = Vm(vm.lab, vm.modules, vm.host, f"{name_prefix}full")
    vm.ensure_idempotent(template=TEMPLATE, nics=[])
    full.ensure_idempotent(template=TEMPLATE, clone="full", nics=[])
    chains = {
        name: vm.lab.exec(vm.host, "qemu-img", "info", f"{IMAGES}/{name}-root.qcow2") for name in (vm.name, full.name)
    }
    assert f"backing file: {TEMPLATE_IMAGE}" in chains[vm.name]
    assert "backing file" not in chains[full.name]
    assert "virtual size: 96 MiB" in chains[full.name]


@pytest.mark.parametrize("clone", ["linked", "full"])
def test_root_disk_larger_than_template(vm: Vm, clone: str) -> None:
    vm.ensure_idempotent(template=TEMPLATE, clone=clone, nics=[], disks=[{"size": "150MiB"}])
    assert "virtual size: 150 MiB" in vm.lab.exec(vm.host, "qemu-img", "info", f"{IMAGES}/{vm.name}-root.qcow2")


@pytest.mark.quick
def test_add_and_resize_disks(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[{"size": "10MiB"}])
    disks = [{"size": "20MiB"}, {"name": "data", "size": "5MiB"}]
    vm.ensure_idempotent(disks=disks)
    assert vm.volumes() == [f"default/{vm.name}-data.qcow2", f"default/{vm.name}-root.qcow2"]
    assert "virtual size: 20 MiB" in vm.lab.exec(vm.host, "qemu-img", "info", f"{IMAGES}/{vm.name}-root.qcow2")
    assert "cannot shrink from 20MiB to 10MiB" in vm.expect_error(disks=[{"size": "10MiB"}, {"name": "data"}])
    assert "journal" not in vm.xml


def test_unlisted_disk_is_detached_and_kept(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[{"size": "10MiB"}, {"name": "data", "size": "5MiB"}])
    assert plan(vm.ensure_idempotent(disks=[{"name": "root"}])) == ["detach disk data"]
    assert f"default/{vm.name}-data.qcow2" in vm.volumes()
    volume = {"name": "data", "pool": "default", "volume": f"{vm.name}-data.qcow2"}
    vm.ensure_idempotent(disks=[{"name": "root"}, volume])
    assert [disk["target"] for disk in vm.ensure()["vm"]["disks"]] == ["vda", "vdb"]


def test_boot_disk_is_only_detached_with_an_empty_list(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[{"size": "10MiB"}, {"name": "data", "size": "5MiB"}])
    assert plan(vm.ensure_idempotent(disks=[{"name": "data"}])) == []
    assert sorted(plan(vm.ensure_idempotent(disks=[]))) == ["detach disk data", "detach disk root"]
    assert len(vm.volumes()) == 2


def test_disks_are_kept_or_deleted_with_the_vm(vm: Vm, name_prefix: str) -> None:
    names = ("root", "data", "taken")
    options: dict[str, Any] = {
        "template": TEMPLATE,
        "disks": [{"name": "root"}, *({"name": n, "size": "5MiB"} for n in names[1:])],
    }
    vm.ensure(nics=[], **options)
    result = vm.ensure_idempotent(state="absent")
    assert result["vm"] == {"name": vm.name, "state": "absent"}
    volumes = [{"name": name, "pool": "default", "volume": f"{vm.name}-{name}.qcow2"} for name in names]
    assert vm.volumes() == sorted(f"default/{disk['volume']}" for disk in volumes)
    assert "attach it with 'volume' and 'pool', or delete it" in vm.expect_error(nics=[], **options)

    vm.ensure(**BARE, disks=volumes)
    vm.ensure(state="absent")
    # Another VM uses two of the disks: one was attached by the module, and detached again, the other by libvirt.
    other = Vm(vm.lab, vm.modules, vm.host, f"{name_prefix}beside")
    other.ensure(**BARE, disks=[volumes[1]])
    other.domain.detachDeviceFlags(etree.tostring(other.config.find("devices/disk"), encoding="unicode"), CONFIG)
    attach_disk(vm.lab, other, f"{IMAGES}/{vm.name}-taken.qcow2")
    result = vm.ensure_idempotent(state="absent", remove_disks=True)
    assert plan(result) == [f"delete volume {vm.name}-root.qcow2 of pool default"]
    assert result["warnings"] == [f"{vm.name}: kept {IMAGES}/{vm.name}-taken.qcow2: it is used by {other.name}."]
    assert vm.volumes() == [f"default/{vm.name}-data.qcow2", f"default/{vm.name}-taken.qcow2"]


@pytest.mark.quick
@pytest.mark.parametrize("state", ["stopped", "running", "paused"])
def test_delete_vm_with_disks(vm: Vm, state: str) -> None:
    vm.ensure(template=TEMPLATE, nics=[], disks=[{"name": "root"}, {"name": "data", "size": "5MiB"}], state=state)
    vm.ensure_idempotent(state="absent", remove_disks=True)
    assert vm.volumes() == []
    assert [name for name in vm.lab.names(vm.host)["domains"] if name.startswith(vm.name)] == []


def test_delete_saved_vm(vm: Vm) -> None:
    vm.ensure(**BARE, disks=[], state="running")
    vm.ensure(state="saved")
    vm.ensure_idempotent(state="absent")
    assert f"{vm.name}.save" not in vm.lab.exec(vm.host, "ls", "/var/lib/libvirt/qemu/save")


def test_volumes_in_use_are_kept(vm: Vm, name_prefix: str) -> None:
    names = {usage: f"{name_prefix}{usage}.qcow2" for usage in ("shared", "base", "top", "other", "mine")}
    attached = ("shared", "base", "other", "mine")
    create = ("qemu-img", "create", "-q", "-f", "qcow2")
    for usage in attached:
        vm.lab.exec(vm.host, *create, f"{IMAGES}/{names[usage]}", "1M")
    disks = [{"name": usage, "pool": "default", "volume": names[usage], "format": "qcow2"} for usage in attached]
    vm.ensure(**BARE, disks=[{**disk, "readonly": disk["name"] == "shared"} for disk in disks])
    vm.lab.exec(vm.host, *create, "-b", f"{IMAGES}/{names['base']}", "-F", "qcow2", f"{IMAGES}/{names['top']}", "1M")
    other = Vm(vm.lab, vm.modules, vm.host, f"{name_prefix}beside")
    other.ensure(**BARE)
    attach_disk(vm.lab, other, f"{IMAGES}/{names['other']}")

    result = vm.ensure(state="absent", remove_disks=True)
    assert result["warnings"] == [
        f"{vm.name}: kept {IMAGES}/{names['shared']}: the disk is read-only or shared.",
        f"{vm.name}: kept {IMAGES}/{names['base']}: it is used by default/{names['top']}.",
        f"{vm.name}: kept {IMAGES}/{names['other']}: it is used by {other.name}.",
    ]
    remaining = [volume for volume in vm.lab.names(vm.host)["volumes"] if volume.startswith(f"default/{name_prefix}")]
    assert remaining == sorted(f"default/{names[usage]}" for usage in ("shared", "base", "top", "other"))


def attach_disk(lab: Lab, vm: Vm, path: str) -> None:
    """Attach a disk to a VM with libvirt."""
    content = f"<driver name='qemu' type='qcow2'/><source file='{path}'/><target dev='vdx'/>"
    lab.domain(vm.host, vm.name).attachDeviceFlags(f"<disk type='file' device='disk'>{content}</disk>", CONFIG)


def test_template_image_is_kept(vm: Vm) -> None:
    vm.ensure(**BARE)
    attach_disk(vm.lab, vm, TEMPLATE_IMAGE)
    result = vm.ensure(state="absent", remove_disks=True)
    assert result["warnings"] == [f"{vm.name}: kept {TEMPLATE_IMAGE}: it is the image of a template."]
    assert f"default/{TEMPLATE}+1.template.qcow2" in vm.lab.names(vm.host)["volumes"]


@pytest.mark.quick
def test_facts_are_valid_options(vm: Vm) -> None:
    data = {"name": "data", "size": "5MiB", "cache": "none"}
    vm.ensure(template=TEMPLATE, disks=[{"name": "root"}, data], tags=["a"], project="p", title="t", autostart=True)
    facts = vm.modules(vm.host, "kvm_vm_info", names=[vm.name])["vms"][0]
    assert plan(vm.ensure(**{option: value for option, value in facts.items() if option != "name"})) == []
