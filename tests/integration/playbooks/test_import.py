# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the page about imports."""

from __future__ import annotations

import re

import yaml

from tests.integration.modules.test_import import FETCH, NOTHING, PASSWORD
from tests.integration.playbooks.running import ROOT, run_command
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.imports import importer
from tools.pages import commands

__all__ = ["importer"]

OVA, PROXMOX, VCENTER = commands("import.md")
INVENTORY = yaml.safe_load(re.search(r"```yaml\n(.*?)```", (ROOT / "docs/import.md").read_text(), re.DOTALL)[1])


def run(command, code=0, **variables):
    result = run_command(command.replace("\\\n", " "), {**INVENTORY, **variables})
    assert result.code == code, result.output
    return result


def imported(result):
    return next(found for _host, found in result.results("kvm_import"))


def test_ova(importer):
    result = run(f"{OVA} --limit h1".replace("/srv/import/web01.ova", importer.pack("ovirt")))
    importer.check_content(imported(result))
    for text in (
        "kvm_vms:",
        f"- name: {importer.name}",
        "AutoStartup",
        "state: present",
        f"{importer.name}: define VM",
    ):
        assert text in result.output


def test_proxmox_in_a_cluster(importer):
    vm, src = importer, importer.pack("proxmox")
    vm.sh("mkdir storage; mv proxmox/images storage")
    command = PROXMOX.replace("/srv/import/100.conf", src).replace("/mnt/proxmox", f"{vm.directory}/storage")
    assert "kvm_vms:" in run(f"{command} --check").output
    assert vm.volumes() == []
    assert imported(run(command))["vm"]["nics"][1]["mtu"] == 1400
    assert not any(run(command).changed.values())


def test_preview_has_the_storage_for_the_quotas(importer):
    usage = importer.run(importer.pack("ovirt"), check=True, project="t-import", usage=True)["usage"]
    assert [vm["after"]["storage"] for vm in usage if vm["name"] == importer.name] == [7 << 20]


def test_quotas(importer, lab, run_module):
    vm, command = importer, OVA.replace("/srv/import/web01.ova", importer.pack("ovirt"))
    other = {"name": f"{vm.name}-other", "memory": "32MiB", "vcpus": 3, "disks": [], "nics": [], "project": "t-import"}
    assert_success(run_module("h2", "kvm_vm", **other))

    def limited(code, **limits):
        variables = {"kvm_import_project": "t-import", "kvm_quotas": [{"project": "t-import", **limits}]}
        return run(command, code, **variables)

    try:
        assert "the limit is 4, 3 is in use, and 2 is requested" in limited(2, vcpus=4).output
        assert vm.volumes() == []
        result = limited(0, vcpus=5)
        assert re.search(r"project t-import +vcpus +5 +3 +5", result.output)
        assert imported(result)["entry"]["project"] == "t-import"
    finally:
        remove_all(lab.libvirt("h2"), vm.name)


def test_vcenter_with_a_stand_in(importer):
    importer.install("nbdkit", NOTHING)
    importer.install("virt-v2v", FETCH)
    command = f"{VCENTER} --limit h1 -vvv".replace("app01", importer.name).replace("example.com", "invalid")
    limited = {"kvm_import_owner": "t-import", "kvm_quotas": [{"owner": "t-import", "storage": "1TiB"}]}
    assert "the size of these disks cannot be read" in run(command.replace(" --limit h1", ""), 2, **limited).output
    result = run(command, kvm_import_password=PASSWORD)
    importer.check_content(imported(result))
    assert importer.sh("cat password") == PASSWORD
    assert "pa55" not in result.output
