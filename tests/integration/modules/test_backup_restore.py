# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All ways to restore a backup, and backups that somebody has forged."""

from __future__ import annotations

import hashlib
import json
import re
from dataclasses import replace

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.marks import disk, marked
from tests.integration.support.vms import plan

__all__ = ["marked", "saved"]

OUTSIDE = "/root/t-backup-outside"


def variables_of(vm):
    """libvirt 9.0 only names the file while the VM runs."""
    return vm.live.findtext("os/nvram") or f"/var/lib/libvirt/qemu/nvram/{vm.name}_VARS.fd"


def state_of(vm):
    """Return the checksums of the firmware variables, the TPM state, and the seed."""
    tpm = f"/var/lib/libvirt/swtpm/{vm.domain.UUIDString()}/tpm2/tpm2-00.permall"
    return [vm.digest(path) for path in (variables_of(vm), tpm, vm.path("vdz"))]


def complete_vm(vm):
    graphics = [{"type": "vnc", "password": "pass0rd"}]
    vm.create(cloud_init={}, firmware="efi", memory="128MiB", tpm={}, tags=["a"], autostart=True, graphics=graphics)
    vm.write(1)
    vm.domain.destroy()
    vm.flip(variables_of(vm), 60000)
    vm.back_up()
    return state_of(vm)


@pytest.mark.debian12
def test_deleted_vm(saved):
    state, before, files = complete_vm(saved), saved.ensure()["vm"], saved.files()
    saved.delete()

    result = saved.do(state="restored")

    assert "its console has a random password" in result["warnings"][0]
    assert (saved.ensure()["vm"], saved.files(), saved.read(), state_of(saved)) == (before, files, 1, state)
    assert saved.config.find("devices/graphics").get("passwd") not in (None, "pass0rd")
    assert not saved.do(state="restored")["changed"]
    assert not saved.ensure(cloud_init={}, disks=[{"name": "root", "size": "4MiB"}, {"name": "data"}])["changed"]
    saved.write(2)


def test_in_place(saved):
    state = complete_vm(saved)
    saved.flip(variables_of(saved), 60000)
    disks = [{"name": "root"}, {"name": "data"}, {"name": "later", "size": "4MiB"}]
    saved.ensure(tags=["b"], disks=disks, state="paused", protected=True)
    saved.write(2)
    saved.write(3, "vdc")
    assert "is protected" in saved.error(state="restored", overwrite=True)
    saved.ensure(protected=False)

    result = saved.do(state="restored", overwrite=True, start=False, timeout=1)

    assert result["warnings"] == [
        f"{saved.name}: disk later keeps its present content, because it is not in the backup."
    ]
    assert (saved.read(), saved.read("vdc"), state_of(saved), saved.ensure()["vm"]["tags"]) == (1, 3, state, ["b"])
    assert saved.config.find("devices/graphics").get("passwd") == "pass0rd"
    names = ["before-restore.tar", "data.qcow2", "root.qcow2"]
    assert sorted(entry["name"] for entry in saved.trash()) == [f"{saved.name}-{name}" for name in names]
    assert saved.files() == [
        f"{saved.name}-{name}" for name in ("data-2.qcow2", "later.qcow2", "root-2.qcow2", "seed-2.iso")
    ]
    assert not saved.ensure(cloud_init={}, disks=disks)["changed"]
    saved.write(4)


def test_new_name(saved):
    state = complete_vm(saved)
    saved.ensure(nics=[{"network": "default"}], state="paused")
    saved.back_up()
    copy = saved.other("-copy")

    saved.do(state="restored", new_name=copy.name)

    assert (copy.read(), state_of(copy)[::2], copy.domain.autostart()) == (1, state[::2], 0)
    for path in ("uuid/text()", "devices/interface/mac/@address", "devices/disk/source/@file"):
        assert copy.config.xpath(path)
        assert set(copy.config.xpath(path)).isdisjoint(saved.config.xpath(path))
    assert not saved.do(state="restored", new_name=copy.name)["changed"]
    copy.write(2)
    assert variables_of(copy) != variables_of(saved)
    assert saved.read() == 1


def test_single_disk(saved):
    saved.create(state="running")
    for mark in (1, 2):
        saved.write(mark)
        saved.write(mark, "vdb")
        saved.back_up() if mark == 1 else saved.ensure(tags=["later"])
    assert "has no disk 'log'; choose from: root, data" in saved.error(state="restored", disks=["log"], overwrite=True)

    result = saved.do(state="restored", disks=["data"], overwrite=True, timeout=1)

    facts = saved.ensure()["vm"]
    assert (saved.read(), saved.read("vdb"), facts["tags"], facts["state"]) == (2, 1, ["later"], "running")
    assert "shut down" in plan(result)


def test_vm_keeps_its_snapshots(saved):
    saved.create(state="stopped")
    saved.write(1)
    saved.back_up()
    saved.write(2)
    saved.snapshot("s")
    saved.do(state="restored", overwrite=True)
    assert saved.read() == 1
    saved.snapshot("s", "reverted")
    assert saved.read() == 2


def test_host_that_only_has_the_directory(saved):
    saved.ensure(template=TEMPLATE, pool=saved.pool, nics=[], state="stopped")
    saved.back_up()
    other = replace(saved, host="h2", target="/srv/copy of the backups")
    other.sh("sh", "-c", f"rm -rf '{other.target}'; mkdir '{other.target}'")
    saved.lab.exec("h1", "sh", "-c", f"tar -C {saved.target} -cS . | ssh h2 \"tar -C '{other.target}' -x\"")
    assert_success(other.modules("h2", "kvm_pool", name="default", target="/var/lib/libvirt/images"))
    assert f"this host has no pool '{saved.pool}'; set pool to one of" in other.error(state="restored")
    try:
        assert other.do(state="verified", boot=True, pool="default", timeout=900)["vms"][0]["booted"] == saved.ids()[0]
        assert not [name for names in other.lab.names("h2").values() for name in names if "kvmops-verify" in name]
        other.do(state="restored", pool="default")
        other.compare(other.image_in(saved.ids()[0]), other.path())
    finally:
        other.ensure(state="absent", remove_disks=True, trash_days=0)
        other.sh("rm", "-r", other.target)


def test_guest_that_does_not_boot(saved):
    saved.create(firmware="efi", memory="128MiB")
    saved.back_up()
    before = saved.lab.names(saved.host)
    assert "did not pass the boot test" in saved.error(state="verified", boot=True, timeout=1)
    assert saved.lab.names(saved.host) == before
    assert "kvmops-verify" not in saved.sh("ls", "/var/lib/libvirt/qemu/nvram")


def test_renamed_and_recreated_vms(saved):
    saved.create(state="stopped")
    saved.write(1)
    saved.back_up()
    renamed = saved.other("-new")
    renamed.ensure(renamed_from=saved.name)
    assert "is now named" in saved.error(state="restored")
    assert (renamed.reasons(), len(renamed.ids())) == ([None, None], 2)

    uuid = renamed.domain.UUIDString()
    renamed.delete()
    renamed.create(state="stopped")
    renamed.back_up(keep={"last": 1})
    assert f"several VMs '{renamed.name}'" in renamed.error(state="restored", overwrite=True)
    renamed.do(names=[uuid], state="restored", overwrite=True)
    assert renamed.read() == 1


@pytest.mark.debian12
def test_full_pool(saved):
    saved.create(state="running", disks=[{"size": "64MiB"}])
    saved.io("write -P 1 0 16M")
    saved.back_up()
    saved.io("write -P 2 16M 16M")
    saved.back_up()
    files, xml = saved.files(), saved.xml
    saved.sh("mount", "-o", "remount,size=56M", saved.directory)
    assert re.search("but 3[34] MiB are required", saved.error(state="restored", overwrite=True))

    # Another writer can take the room during the restore.
    saved.sh("mount", "-o", "remount,size=128M", saved.directory)
    options = {**saved.options, "state": "restored", "overwrite": True, "bandwidth": "4MiB"}
    wait = saved.modules.start_async(saved.host, "kvm_backup", **options)
    shrink = f"until ls {saved.directory}/*-2.qcow2; do sleep 0.1; done; mount -o remount,size=56M {saved.directory}"
    saved.sh("timeout", "300", "sh", "-c", shrink)
    assert "No space left on device" in wait()["msg"]
    # libvirt 9.0 keeps the empty element after the journal is removed.
    assert (saved.files(), saved.xml.replace("  <metadata/>\n", ""), saved.domain.state()[0]) == (files, xml, 1)


def forge(vm, edit=lambda _manifest: None):
    """Give the only backup the checksums of its present files."""
    directory = vm.image_in(vm.ids()[0]).rpartition("/")[0]
    manifest = json.loads(vm.sh("cat", f"{directory}/manifest.json"))
    for name in manifest["files"]:
        size = int(vm.sh("stat", "-Lc%s", f"{directory}/{name}"))
        manifest["files"][name] = {"size": size, "sha256": vm.digest(f"{directory}/{name}")}
    edit(manifest)
    text = json.dumps(manifest)
    sums = {name: file["sha256"] for name, file in manifest["files"].items()}
    sums["manifest.json"] = hashlib.sha256(text.encode()).hexdigest()
    lines = "".join(f"{digest}  {name}\n" for name, digest in sorted(sums.items()))
    for name, content in (("manifest.json", text), ("SHA256SUMS", lines)):
        vm.lab.exec(vm.host, "tee", f"{directory}/{name}", stdin=content)


FORGED_IMAGES = {
    "backing file": (f"qemu-img create -f qcow2 -b {OUTSIDE} -F raw $0 4M", "has a wrong header"),
    "data file": (f"qemu-img create -f qcow2 -o data_file={OUTSIDE},data_file_raw=on $0 4M", "has a wrong header"),
    "other format": ("qemu-img create -f vmdk $0 4M", "has a wrong header"),
    "link": (f"mv $0 {OUTSIDE}; ln -s {OUTSIDE} $0", "Too many levels of symbolic links"),
}


@pytest.mark.parametrize(("command", "problem"), FORGED_IMAGES.values(), ids=FORGED_IMAGES)
def test_forged_image(saved, command, problem):
    saved.create(state="stopped")
    image = saved.image_in(saved.back_up()["id"])
    saved.sh("sh", "-ec", f"rm -f {OUTSIDE}; truncate -s 4M {OUTSIDE}; {command}", image)
    forge(saved)
    assert problem in saved.error(state="restored", overwrite=True)
    saved.sh("rm", OUTSIDE)


def test_forged_definition(saved):
    complete_vm(saved)
    victim = saved.image("victim.qcow2")
    path = saved.image_in(saved.ids()[0]).replace("vda.qcow2", "domain.xml")
    variables = variables_of(saved)
    saved.delete()
    saved.sh("sh", "-c", f"printf '#!/bin/sh\\ntouch {OUTSIDE}.run' > {OUTSIDE}; chmod +x {OUTSIDE}")
    before = saved.digest(OUTSIDE)
    devices = (
        f"<disk><source file='{OUTSIDE}'/><target dev='vdx'/></disk>"
        f"<disk device='cdrom'><source file='{OUTSIDE}'/><target dev='sdx'/></disk>"
        f"<serial type='file'><source path='..{OUTSIDE}'/></serial>"
        f"<filesystem><source dir='{OUTSIDE}'/><target dir='x'/></filesystem></devices>"
        f"<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='{OUTSIDE}'/></commandline>"
    )
    journal = f"<kvmops:journal><kvmops:volume operation='update' name='{saved.pool}/victim.qcow2'/></kvmops:journal>"
    xml = saved.sh("cat", path).replace(variables, OUTSIDE).replace("</devices>", devices)
    xml = xml.replace("</os>", f"<kernel>{OUTSIDE}</kernel></os>").replace("</kvmops:vm>", f"{journal}</kvmops:vm>")
    saved.lab.exec(saved.host, "tee", path, stdin=xml.replace("/usr/bin/qemu-system-x86_64", OUTSIDE))
    forge(saved)

    warnings = " ".join(saved.do(state="restored")["warnings"])

    assert f"of its host: kernel, serial, filesystem, commandline, {OUTSIDE};" in warnings
    assert "it does not get disk vdx" in warnings
    assert (OUTSIDE in saved.xml, saved.ensure()["changed"], saved.digest(OUTSIDE)) == (False, False, before)
    saved.sh("sh", "-ec", f"test -e {victim}; test ! -e {OUTSIDE}.run; rm {OUTSIDE}")


def test_later_format(saved):
    saved.create(state="stopped")
    saved.back_up()
    forge(saved, lambda manifest: manifest.update(format=2))
    assert "it has format 2, which needs a later version" in saved.error(state="restored", overwrite=True)
    assert "is kept until you remove it" in saved.do(keep={"last": 1})["warnings"][0]
    assert len(saved.ids()) == 2


def test_checkpoint_of_another_tool(saved):
    saved.create()
    saved.virsh("checkpoint-create-as", "theirs")
    saved.back_up()
    (warning,) = saved.do(state="restored", overwrite=True)["warnings"]
    assert "lack the bitmaps of its checkpoints (theirs); remove these with 'virsh checkpoint-delete" in warning
    saved.virsh("checkpoint-delete", "--metadata", "theirs")


def test_one_vm_does_not_stop_the_others(saved):
    vms = damaged, present, good = [saved.other(suffix) for suffix in ("-a", "-b", "-c")]
    for vm in vms:
        vm.create(state="stopped")
        vm.write(1)
        vm.back_up()
    damaged.sh("rm", damaged.image_in(damaged.ids()[0]))
    names = ["missing", damaged.domain.UUIDString(), present.name, good.name]
    damaged.delete()
    good.delete()

    assert list(saved.task(names=names, state="verified")["errors"]) == ["missing", damaged.name]
    result = saved.task(names=names, state="restored")

    assert list(result["errors"]) == ["missing", damaged.name, present.name]
    assert ([vm["name"] for vm in result["vms"]], good.read()) == ([good.name], 1)


def test_ignition_and_devices_of_the_host(saved):
    serial = f"<serial type='file'><source path='{saved.directory}/log'/></serial>"
    usb = "<source startupPolicy='optional'><vendor id='0x1234'/><product id='0xbeef'/></source>"
    saved.define(disk(saved.image("root.qcow2")), serial, f"<hostdev type='usb'>{usb}</hostdev>")
    ignition = {"ignition": {"version": "3.3.0"}}
    saved.ensure(ignition=ignition, pool=saved.pool)
    saved.back_up()

    def restored(**options):
        warnings = " ".join(saved.do(state="restored", **options).get("warnings", ()))
        assert json.loads(saved.sh("cat", saved.config.find("sysinfo/entry").get("file"))) == ignition
        assert not saved.ensure(ignition=ignition)["changed"]
        return len(saved.config.xpath("devices/hostdev | devices/serial[@type='file']")), "of its host" in warnings

    assert restored(overwrite=True) == (2, False)
    saved.delete()
    assert (restored(), saved.config.xpath("devices/serial/@type")) == ((0, True), ["pty"])
    assert restored(overwrite=True, host_devices=True) == (2, False)


@pytest.mark.debian12
def test_firmware_of_the_host(saved):
    code, template = f"{saved.directory}/code.fd", f"{saved.directory}/template.fd"
    saved.sh("cp", "/usr/share/OVMF/OVMF_CODE_4M.fd", code)
    saved.sh("cp", "/usr/share/OVMF/OVMF_VARS_4M.fd", template)
    firmware = f"<loader readonly='yes' type='pflash'>{code}</loader><nvram template='{template}'/>"
    saved.define(disk(saved.image("root.qcow2")), boot=firmware)
    saved.ensure(state="paused")
    variables = variables_of(saved)
    saved.domain.destroy()
    saved.flip(variables, 60000)
    whole = ([code, template], saved.digest(variables))
    saved.back_up()

    def restored(**options):
        warnings = " ".join(saved.do(state="restored", **options).get("warnings", ()))
        saved.ensure(state="paused")
        paths = saved.live.xpath("os/loader[@type='pflash']/text() | os/nvram/@template")
        digest = saved.digest(variables_of(saved))
        saved.domain.destroy()
        return (paths, digest), warnings

    assert restored(overwrite=True) == (whole, "")
    saved.delete()
    (paths, digest), warnings = restored()
    assert "of its host: loader, nvram; if you trust the backup, set 'host_devices: true'" in warnings
    assert [path.startswith("/usr/share/") for path in paths] == [True, True]
    assert digest != whole[1]
    assert restored(overwrite=True, host_devices=True) == (whole, "")


def test_rest_of_a_definition_starts(saved):
    kernel = f"<kernel>{saved.directory}/kernel</kernel><cmdline>quiet</cmdline>"
    audio = f"<audio id='1' type='file' path='{saved.directory}/out.wav'/><sound model='ich6'><audio id='1'/></sound>"
    saved.define(disk(saved.image("root.qcow2")), audio, boot=kernel)
    saved.back_up()
    saved.delete()
    assert "of its host: kernel, audio, cmdline;" in " ".join(saved.do(state="restored", start=True)["warnings"])


def test_error_names_what_was_left_out(saved):
    saved.define(disk(saved.image("root.qcow2")), boot="<loader readonly='yes' type='pflash'>/opt/a</loader>")
    saved.back_up()
    path = saved.image_in(saved.ids()[0]).replace("vda.qcow2", "domain.xml")
    saved.delete()
    # No UEFI firmware of the host supports this machine type.
    saved.sh("sed", "-i", "s/pc-i440fx-[0-9.]*/isapc/", path)
    forge(saved)
    assert "loader, nvram; if you trust the backup, set 'host_devices: true'" in saved.error(state="restored")


def test_trash_does_not_complete_a_vm_from_a_backup(saved):
    saved.define(disk(saved.image("other-name.qcow2")))
    saved.write(1)
    saved.back_up()
    saved.write(2)
    saved.delete()
    (entry,) = saved.trash()
    saved.do(state="restored")

    assert "a VM with this name exists; delete it with its disks" in saved.restore(entry["id"])["msg"]

    saved.delete()
    assert_success(saved.restore(entry["id"]))
    assert saved.read() == 2
