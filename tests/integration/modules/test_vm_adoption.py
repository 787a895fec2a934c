# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs that were created by other tools: everything that no option describes is preserved."""

from __future__ import annotations

from typing import Any

import pytest
from lxml import etree

from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm, canonical, plan

# Unusual on purpose: units, values, and elements that the collection never writes, and metadata of other tools.
FOREIGN = """
<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
  <name>{name}</name>
  <title>made by hand</title>
  <metadata>
    <libosinfo:libosinfo xmlns:libosinfo="http://libosinfo.org/xmlns/libvirt/domain/1.0">
      <libosinfo:os id="http://debian.org/debian/12"/>
    </libosinfo:libosinfo>
    <acme:owner xmlns:acme="urn:acme:1" cost="7">somebody else</acme:owner>
  </metadata>
  <memory unit='MB'>70</memory>
  <currentMemory unit='KiB'>40000</currentMemory>
  <vcpu placement='static' current='1'>4</vcpu>
  <cputune><shares>100</shares></cputune>
  <os><type arch='x86_64' machine='pc'>hvm</type><bootmenu enable='yes' timeout='3000'/><smbios mode='sysinfo'/></os>
  <sysinfo type='smbios'><system><entry name='manufacturer'>Acme</entry></system></sysinfo>
  <features><acpi/><pae/><vmport state='off'/></features>
  <cpu mode='custom' match='exact'><model fallback='allow'>qemu64</model><feature policy='disable' name='svm'/></cpu>
  <clock offset='timezone' timezone='Europe/Vienna'/>
  <on_crash>preserve</on_crash>
  <pm><suspend-to-mem enabled='no'/></pm>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2' cache='writethrough' detect_zeroes='on'/>
      <source file='{images}/{name}-own.qcow2'/>
      <target dev='hda' bus='ide'/>
      <boot order='2'/>
      <iotune><total_bytes_sec>10000000</total_bytes_sec></iotune>
      <wwn>5000c50015ea71aa</wwn>
    </disk>
    <disk type='file' device='cdrom'><target dev='hdc' bus='ide' tray='open'/><readonly/></disk>
    <interface type='network'>
      <mac address='52:54:00:AB:CD:01'/>
      <source network='default'/>
      <model type='rtl8139'/>
      <bandwidth><inbound average='1000'/></bandwidth>
      <boot order='1'/>
      <link state='down'/>
    </interface>
    <interface type='user'><mac address='52:54:00:ab:cd:02'/><model type='e1000'/></interface>
    <input type='tablet' bus='usb'/>
    <graphics type='vnc' port='-1' autoport='yes' passwd='secret12' keymap='de'/>
    <sound model='ich6'/>
    <watchdog model='i6300esb' action='pause'/>
  </devices>
  <qemu:commandline><qemu:env name='ODD' value='1'/></qemu:commandline>
</domain>
"""

Change = tuple[dict[str, Any], str, list[tuple[str, str]]]


@pytest.fixture
def vm(lab: Lab, run_module: Modules, prepared_host: str, name_prefix: str) -> Vm:
    """A VM that was defined with libvirt."""
    vm = Vm(lab, run_module, prepared_host, f"{name_prefix}hand")
    images = "/var/lib/libvirt/images"
    lab.exec(prepared_host, "qemu-img", "create", "-q", "-f", "qcow2", f"{images}/{vm.name}-own.qcow2", "10M")
    lab.libvirt(prepared_host).storagePoolLookupByName("default").refresh()
    lab.libvirt(prepared_host).defineXML(FOREIGN.format(name=vm.name, images=images))
    return vm


def edited_xml(xml: str, edits: list[tuple[str, str]]) -> str:
    """Return XML with changed elements or attributes, such as ("devices/disk/@x", "y"). An empty value removes them."""
    tree = etree.fromstring(xml)
    for location, value in edits:
        path, _at, attribute = location.partition("/@")
        node = tree.find(path)
        if attribute and value:
            node.set(attribute, value)
        elif attribute:
            node.attrib.pop(attribute)
        elif value:
            node.text = value
        else:
            node.getparent().remove(node)
    return canonical(etree.tostring(tree, encoding="unicode"))


def test_no_options_cause_no_changes(vm: Vm) -> None:
    before = vm.xml
    assert plan(vm.ensure()) == []
    assert plan(vm.ensure(state="stopped")) == []
    assert vm.xml == before


EQUAL_OPTIONS = [
    {"memory": "40000KiB"},
    {"memory_max": "70000000B"},
    {"vcpus": 1},
    {"title": "made by hand"},
    {"disks": [{"name": "root"}]},
    {"disks": [{"name": "hda", "cache": "writethrough"}]},
    {"disks": [{"size": "10MiB", "pool": "default"}]},
    {"tags": []},
    {"project": ""},
    {"cloud_init": {"enabled": False}},
]


@pytest.mark.parametrize("options", EQUAL_OPTIONS)
@pytest.mark.debian12
def test_equal_options_cause_no_changes(vm: Vm, options: dict[str, Any]) -> None:
    before = vm.xml
    assert plan(vm.ensure(**options)) == []
    assert vm.xml == before


CHANGES: list[Change] = [
    (
        {"memory": "80MiB"},
        "set memory 40000KiB -> 80MiB",
        [("memory", "81920"), ("currentMemory", "81920")],
    ),
    ({"memory": "50MiB"}, "set memory 40000KiB -> 50MiB", [("currentMemory", "51200")]),
    ({"vcpus": 4}, "set vcpus 1 -> 4", [("vcpu/@current", "")]),
    ({"title": "adopted"}, "set title made by hand -> adopted", [("title", "adopted")]),
    ({"title": ""}, "set title made by hand -> none", [("title", "")]),
    (
        {"disks": [{"name": "hda", "cache": "none"}]},
        "set disk hda cache writethrough -> none",
        [("devices/disk/driver/@cache", "none")],
    ),
]


@pytest.mark.parametrize(("options", "summary", "edits"), CHANGES)
def test_update_changes_nothing_else(
    vm: Vm, options: dict[str, Any], summary: str, edits: list[tuple[str, str]]
) -> None:
    before = vm.xml
    assert plan(vm.ensure_idempotent(**options)) == [summary]
    assert canonical(vm.xml) == edited_xml(before, edits)
    assert vm.domain.isPersistent()


def test_metadata_of_other_tools_is_preserved(vm: Vm) -> None:
    before = etree.fromstring(vm.xml)
    assert plan(vm.ensure_idempotent(tags=["legacy"])) == ["set tags none -> legacy"]
    after = etree.fromstring(vm.xml)
    (metadata,) = (node for node in after.find("metadata") if "kvmops" in node.tag)
    after.find("metadata").remove(metadata)
    assert canonical(etree.tostring(after, encoding="unicode")) == canonical(etree.tostring(before, encoding="unicode"))


def test_match_existing_nics(vm: Vm) -> None:
    nics = [
        {"mac": "52:54:00:ab:cd:01", "network": "default"},
        {"name": "second", "network": "default", "mac": "52:54:00:ab:cd:02"},
    ]
    before = vm.xml
    result = vm.ensure_idempotent(nics=nics)
    assert plan(result) == ["set NIC second network none -> default"]
    expected = edited_xml(before, [("devices/interface[2]/@type", "network")])
    after = etree.fromstring(vm.xml)
    after.find("devices/interface[2]").remove(after.find("devices/interface[2]/source"))
    assert canonical(etree.tostring(after, encoding="unicode")) == expected


def test_add_disk(vm: Vm) -> None:
    before = etree.fromstring(vm.xml).find("devices/disk")
    vm.ensure_idempotent(disks=[{"name": "hda"}, {"name": "data", "size": "5MiB"}])
    disks = vm.config.findall("devices/disk[@device='disk']")
    assert [disk.find("target").get("dev") for disk in disks] == ["hda", "vda"]
    assert etree.tostring(disks[0]) == etree.tostring(before)


def test_passwords_are_preserved(vm: Vm) -> None:
    vm.ensure(memory="80MiB", disks=[{"name": "hda", "cache": "none"}])
    assert vm.config.find("devices/graphics").get("passwd") == "secret12"


def test_warning_for_template_of_existing_vm(vm: Vm) -> None:
    result = vm.ensure(template=TEMPLATE)
    assert plan(result) == []
    assert result["warnings"] == [
        (
            f"{vm.name}: it was not created from a template; template '{TEMPLATE}' is ignored, because it is only used "
            "at creation."
        )
    ]


def test_transient_vm(vm: Vm) -> None:
    vm.domain.undefine()
    # Some kernels do not support bandwidth limits, which are only applied when the VM is started.
    xml = FOREIGN.replace("<bandwidth><inbound average='1000'/></bandwidth>", "")
    vm.lab.libvirt(vm.host).createXML(xml.format(name=vm.name, images="/var/lib/libvirt/images"))
    assert plan(vm.ensure(state="running")) == []
    assert "is transient" in vm.expect_error(memory="80MiB")
    assert plan(vm.ensure(state="absent"))[1:] == ["power off", "undefine VM"]
    assert vm.name not in vm.lab.names(vm.host)["domains"]
