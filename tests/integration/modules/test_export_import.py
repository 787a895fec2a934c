# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An export and its import give the same disks and options, and an edited export reaches nothing of the host."""

from __future__ import annotations

import json

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.exports import exported
from tests.integration.support.fixtures import TINY, assert_success
from tests.integration.support.marks import disk, marked

__all__ = ["exported", "marked", "saved"]

OPTIONS = {
    "vcpus": 4,
    "cpu": {"topology": {"sockets": 2, "cores": 2, "threads": 1}},
    "memory": "128MiB",
    "description": "a <b> & ü",
    "disks": [{"name": "root", "size": "4MiB"}, {"name": "data", "size": "4MiB", "format": "raw", "serial": "d1"}],
    "nics": [{"network": "default", "mac": "52:54:00:0e:00:02"}],
    "tags": ["web"],
    "watchdog": {"action": "poweroff"},
}


def options_of(vm):
    (found,) = assert_success(vm.modules(vm.host, "kvm_vm_info", names=[vm.name]))["vms"]
    return found


def import_task(vm, source, **options):
    return vm.modules(vm.host, "kvm_import", src=source, pool=vm.pool, **options)


def round_trip(vm, export, **options):
    """Replace a VM with its import, and return its options before and after."""
    before = options_of(vm)
    vm.delete()
    result = assert_success(import_task(vm, export["path"], **options))
    assert export["format"] != "qcow2" or result["dropped"] == []
    vm.compare_with(vm.images(export), [disk["target"] for disk in options_of(vm)["disks"]])
    return before, options_of(vm)


@pytest.mark.debian12
def test_qcow2_keeps_all_options_and_the_firmware(exported):
    exported.create(firmware="efi", secure_boot=False, tpm={}, **OPTIONS)
    exported.write(1)
    exported.write(2, "vdb")
    exported.domain.destroy()
    export = exported.export(tpm_state=True)

    before, after = round_trip(exported, export)

    assert (after, exported.read(), exported.read("vdb")) == (before, 1, 2)
    tpm = f"/var/lib/libvirt/swtpm/{after['uuid']}/tpm2/tpm2-00.permall"
    # Before libvirt 9.2, the XML of a stopped VM does not have the path.
    variables = f"/var/lib/libvirt/qemu/nvram/{exported.name}_VARS.fd"
    for name, path in {"uefi-variables": variables, "tpm2-00.permall": tpm}.items():
        assert exported.digest(path) == export["files"][name]["sha256"]


def test_vm_of_another_tool_keeps_its_system_and_lists_other_xml(exported):
    system = "http://microsoft.com/win/11"
    exported.define(disk(exported.image("own.qcow2"), more="<geometry cyls='8' heads='16' secs='63'/>"))
    osinfo = f"<libosinfo><os id='{system}'/></libosinfo>"
    exported.virsh("metadata", "http://libosinfo.org/xmlns/libvirt/domain/1.0", "--key", "libosinfo", "--set", osinfo)
    path, before = exported.export()["path"], options_of(exported)
    exported.delete()

    result = assert_success(import_task(exported, path))

    assert result["dropped"] == ["devices/disk/geometry (in the domain XML)"]
    assert exported.config.xpath("metadata/*[local-name()='libosinfo']/*/@id") == [system]
    after = options_of(exported)
    assert after.keys() == before.keys()
    assert after["clock"]["offset"] == before["clock"]["offset"] == "utc"


def test_template_becomes_a_vm_like_its_clones(exported):
    template, clone = f"{exported.name}-template", exported.other("clone")
    source = {"src": TINY, "pool": exported.pool, "os": "win11"}
    assert_success(exported.modules(exported.host, "kvm_template", name=template, version="1", **source))
    clone.ensure(template=template, pool=exported.pool)

    assert_success(import_task(exported, exported.export(templates=[template])["path"], name=exported.name))

    imported, cloned = (
        (*(vm[key] for key in ("vcpus", "memory", "firmware", "clock", "tpm")), [nic["model"] for nic in vm["nics"]])
        for vm in (options_of(exported), options_of(clone))
    )
    assert imported == cloned


@pytest.mark.parametrize("export_format", ["ovirt", "vmware"])
def test_ova_keeps_what_it_describes(exported, export_format):
    exported.create(state="stopped", **OPTIONS)
    exported.io("write -P 1 0 1M")
    exported.io("write -P 2 3M 1M", target="vdb")
    export = exported.export(format=export_format)
    exported.compare_with(exported.images(export))

    found = round_trip(exported, export, convert=False)

    before, after = (
        (vm["vcpus"], vm["cpu"]["topology"], vm["memory"], vm["description"], vm["nics"][0]["mac"]) for vm in found
    )
    assert after == before


def test_edited_export(exported):
    exported.create(state="stopped")
    directory, copy = exported.export()["path"], exported.other("copy")
    manifest = json.loads(exported.sh("cat", f"{directory}/export.json"))
    host_file = f"{exported.directory}/of-the-host"

    def edited():
        exported.lab.exec(exported.host, "tee", f"{directory}/export.json", stdin=json.dumps(manifest))
        return import_task(exported, directory, name=copy.name, identity="new")

    manifest["options"]["disks"][0]["path"] = host_file
    manifest["options"] |= {
        **dict.fromkeys(("kernel", "emulator", "xml_transform"), host_file),
        "serials": [{"type": "file", "path": host_file}, {"type": "pty", "log_file": host_file}],
        "cdroms": [{"name": "cd", "path": host_file}],
        "filesystems": [{"source": host_file, "target": "x"}],
        "graphics": [{"type": "vnc", "listen": {"type": "address", "address": "192.0.2.1"}}],
    }
    assert {"kernel", "serials[0]", "disks[0].path"} <= set(assert_success(edited())["dropped"])
    assert [text for text in (host_file, "192.0.2.1") if text in copy.domain.XMLDesc()] == []
    copy.delete()
    manifest["files"]["vdb.qcow2"]["sha256"] = "0" * 64
    assert "does not match its checksum" in edited()["msg"]
    manifest["disks"][0]["file"] = "../of-the-host"
    assert "has no checksum" in edited()["msg"]
