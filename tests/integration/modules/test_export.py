# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Export VMs and templates. Each image is compared with its disk. No real oVirt or VMware reads the archives."""

from __future__ import annotations

import json

import pytest
from lxml import etree

from tests.integration.modules.test_backup import secret
from tests.integration.support.backups import saved
from tests.integration.support.exports import FORMATS, exported
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.marks import PASSPHRASE, disk, marked
from tests.integration.support.vms import plan

__all__ = ["exported", "marked", "saved", "secret"]

NICS = [{"network": "default", "mac": "52:54:00:0e:00:01"}]
INSTALL = "apt-get -qq update; DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends virt-v2v"


def test_life_cycle(exported):
    exported.create(state="stopped")
    exported.io("write -P 1 0 1M")
    directory = f"{exported.target}/{exported.name}-qcow2"

    first = exported.export_task()

    assert plan(first) == [f"export to {directory}", "copy disk root (4MiB)", "copy disk data (4MiB)"]
    exported.compare_with(exported.images(first["exports"][0]))
    again = exported.export_task(overwrite=True)
    assert (again["changed"], again["exports"], again.get("warnings")) == (False, first["exports"], None)
    exported.io("write -P 2 0 64k")
    assert "have changed since; set 'overwrite: true'" in exported.refusal()
    exported.compare_with(exported.images(exported.export(overwrite=True)))
    assert exported.listing() == [f"{exported.name}-qcow2"]
    assert exported.sh("find", directory, "-perm", "/077") == ""


@pytest.mark.parametrize("state", ["stopped", "running", "saved"])
@pytest.mark.parametrize("export_format", FORMATS)
def test_linked_clone_with_a_snapshot_is_flattened(exported, export_format, state):
    exported.create(template=TEMPLATE, memory="64MiB", disks=[{"name": "root"}, {"name": "data", "size": "4MiB"}])
    exported.write(1, "vdb")
    exported.snapshot("one")
    exported.io("write -P 2 1M 64k", target="vdb")
    exported.ensure(state=state, force=True, timeout=1)

    found = exported.export(format=export_format)

    exported.compare_with(exported.images(found))
    assert found["consistency"] == ("stopped" if state == "stopped" else "crash")
    assert ("snapshots" in found["dropped"], exported.leftovers(), exported.bitmaps()) == (True, [], [])
    assert not assert_success(exported.export_task(format=export_format))["changed"]


def test_export_of_a_running_vm_is_kept_with_a_warning(exported):
    exported.create(state="running")
    assert "starts as after a power failure" in " ".join(
        exported.modules(exported.host, "kvm_export", name=exported.name, dest=exported.target)["warnings"]
    )
    exported.write(3)
    assert "for the present data, set 'overwrite: true'" in exported.export_task()["warnings"][0]
    assert exported.read_image(exported.images(exported.export(overwrite=True))[0]) == 3
    exported.domain.destroy()
    assert "have changed since" in exported.refusal()


@pytest.mark.parametrize("export_format", FORMATS)
def test_template(exported, export_format):
    found = exported.export(templates=[TEMPLATE], format=export_format)
    exported.compare(*exported.images(found), f"/var/lib/libvirt/images/{TEMPLATE}+1.template.qcow2")
    assert (found["name"], found["kind"], exported.listing()) == ("t-tiny:1", "template", [f"t-tiny-1-{export_format}"])
    assert not exported.export_task(templates=[f"{TEMPLATE}:1"], format=export_format)["changed"]


@pytest.mark.parametrize("export_format", ["vmware", "ovirt"])
def test_virt_v2v_reads_the_ova(exported, export_format):
    exported.sh("sh", "-c", f"command -v virt-v2v || {{ {INSTALL}; }}")
    cpu = {"topology": {"sockets": 2, "cores": 2, "threads": 1}}
    exported.create(state="stopped", vcpus=4, cpu=cpu, memory="128MiB", firmware="efi", nics=NICS)
    path = exported.export(format=export_format)["path"]

    output = exported.sh("env", "LIBGUESTFS_BACKEND=direct", "virt-v2v", "-i", "ova", path, "--print-source")

    expected = [f"source name: {exported.name}", "memory: 134217728 (bytes)", "nr vCPUs: 4", 'Bridge "default"']
    if export_format == "vmware":
        expected += ["firmware: uefi", "sockets: 2 cores/socket: 2", f"mac: {NICS[0]['mac']}", "0 [sata]", "1 [sata]"]
    assert [text for text in expected if text not in output] == [], output


@pytest.mark.parametrize("state", ["stopped", "paused"])
@pytest.mark.parametrize("image_format", ["qcow2", "luks"])
@pytest.mark.usefixtures("fake_cpu_time")
def test_encrypted_disk_only_leaves_on_request(exported, secret, image_format, state):
    options = "encrypt.format=luks,encrypt.key-secret=k,encrypt.iter-time=10"
    options = options if image_format == "qcow2" else "key-secret=k,iter-time=10"
    path = exported.image("root", image_format, "--object", f"secret,id=k,data={PASSPHRASE}", "-o", options)
    encryption = f"<encryption format='luks'><secret type='passphrase' uuid='{secret.UUIDString()}'/></encryption>"
    exported.define(disk(path, "vda", image_format.replace("luks", "raw"), encryption))
    exported.ensure(state=state)
    exported.write(7)

    assert ("set 'decrypt: true'" in exported.refusal(), exported.listing()) == (True, [])
    assert exported.read_image(*exported.images(exported.export(decrypt=True))) == 7


def test_secrets_stay(exported):
    secrets = {
        "cloud_init": {"user_data": "#cloud-config\npassword: s3cret"},
        "graphics": [{"type": "vnc", "password": "s3cret"}],
    }
    exported.create(firmware="efi", memory="128MiB", tpm={}, **secrets)
    exported.domain.destroy()

    result = exported.export_task()

    (found,) = result["exports"]
    assert sorted(found["files"]) == ["domain.xml", "uefi-variables", "variables.yml", "vda.qcow2", "vdb.qcow2"]
    assert exported.lab.exec(exported.host, "grep", "-rl", "s3cret", exported.target, check=False) == ""
    assert ("s3cret" in json.dumps(result), len(found["dropped"])) == (False, 3)
    assert "tpm2-00.permall" in exported.export(tpm_state=True, overwrite=True)["files"]
    assert "An OVA has no TPM state" in exported.refusal(tpm_state=True, format="ovirt")


def test_vm_of_another_tool_starts_from_its_definition(exported):
    shared = disk(exported.image("shared", "raw"), "vdc", "raw", "<shareable/>")
    volume = (exported.pool, exported.image("b", "raw").rpartition("/")[2])
    exported.define(disk(exported.image("a")), disk(volume, "vdb", "raw"), shared, disk(exported.image("d"), "vdd"))
    exported.write(5, "vdb")
    found = exported.export(exclude_disks=["vdd"])
    exported.compare_with(exported.images(found))
    assert found["dropped"] == ["disk vdc", "disk vdd"]
    domain = etree.fromstring(exported.sh("cat", f"{found['directory']}/domain.xml"))
    for source in domain.iterfind("devices/disk/source"):
        source.set("file", f"{found['directory']}/{source.get('file')}")
    domain.find("name").text += "copy"
    domain.remove(domain.find("uuid"))
    exported.sh("chmod", "755", found["directory"])
    exported.lab.libvirt(exported.host).defineXML(etree.tostring(domain, encoding="unicode"))
    exported.other("copy").write(6)

    assert exported.other("copy").read("vdb") == 5
    exported.write(8)
    assert f"{exported.name}copy" in exported.refusal(overwrite=True)


def test_only_exports_are_replaced(exported):
    exported.create(state="stopped")
    directory = f"{exported.target}/{exported.name}-qcow2"
    exported.sh("mkdir", directory)
    assert "is not an export" in exported.refusal(overwrite=True)
    exported.sh("rmdir", directory)
    exported.export()
    exported.sh("truncate", "-s", "1000", f"{directory}/vda.qcow2")
    assert "is damaged: vda.qcow2" in exported.refusal()
    exported.sh("touch", f"{directory}/notes")
    assert "has the file notes" in exported.refusal(overwrite=True)
    exported.sh("rm", f"{directory}/notes")
    exported.export(overwrite=True)
    exported.delete()
    exported.create(state="stopped")
    assert "the export of another VM" in exported.refusal()


def test_one_failure_does_not_stop_the_others(exported):
    exported.create(state="stopped")
    result = exported.export_task(names=["t-missing", exported.name], templates=["t-none"])
    assert (sorted(result["errors"]), exported.listing()) == (["t-missing", "t-none"], [f"{exported.name}-qcow2"])
    assert "is not a directory on this host" in exported.refusal(dest=f"{exported.target}/missing")
