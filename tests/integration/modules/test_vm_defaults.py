# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recommended settings of new VMs, advice for existing ones, and the defaults of a list."""

from __future__ import annotations

from tests.integration.playbooks.running import ROOT, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.vms import plan

FOREIGN = """
<domain type='qemu'><name>{name}</name><memory unit='MiB'>32</memory>
  <os><type arch='x86_64' machine='pc'>hvm</type></os>
  <metadata><o:libosinfo xmlns:o='http://libosinfo.org/xmlns/libvirt/domain/1.0'>
    <o:os id='http://microsoft.com/win/10'/></o:libosinfo></metadata>
  <devices><disk type='file' device='disk'><driver type='qcow2'/><source file='/srv/shared/{name}.qcow2'/>
    <target dev='hda' bus='ide'/></disk></devices>
</domain>"""


def advice(vm):
    return assert_success(vm.modules(vm.host, "kvm_vm_info", names=[vm.name]))["status"][vm.name]["advice"]


def test_space_that_the_guest_frees_returns_to_the_pool(vm):
    disks = [{"name": "root"}, {"name": "data", "size": "32MiB"}]
    result = vm.ensure_idempotent(template=TEMPLATE, nics=[], disks=disks, state="running", wait_for="agent")

    def used():
        return int(vm.lab.exec(vm.host, "du", "-m", result["status"]["disks"]["data"]).split()[0])

    run_in_guest(vm, "dd if=/dev/urandom of=/dev/vdb bs=1M count=16; sync")
    assert used() >= 16
    run_in_guest(vm, "blkdiscard /dev/vdb; sync")
    assert used() < 4
    assert advice(vm) == []


def test_windows_starts_with_its_settings(vm):
    """The VM has no Windows, and runs under emulation, so this only shows that libvirt and QEMU accept them."""
    options = {"os": "win11", "memory": "128MiB", "vcpus": 1, "nics": [], "disks": [{"size": "1MiB"}]}
    facts = vm.ensure_idempotent(**options, state="paused")["vm"]
    assert (facts["firmware"], facts["clock"]["offset"]) == ("efi", "localtime")
    assert vm.live.xpath("devices/tpm and devices/input[@type='tablet'] and features/hyperv/relaxed[@state='on']")
    assert advice(vm) == []
    volume = {"pool": "default", "volume": f"{vm.name}-drivers.iso"}
    assert_success(
        vm.modules(vm.host, "kvm_volume", pool="default", name=volume["volume"], capacity="1MiB", format="raw")
    )
    assert vm.ensure_idempotent(cdroms=[{"name": "drivers", **volume}])["restart_required"] == []
    assert vm.live.xpath("devices/disk[@device='cdrom']/source")


def test_cores_of_windows_follow_its_vcpus(vm):
    def cores(tree):
        return tree.xpath("number(cpu/topology[@sockets=1]/@cores)")

    options = {"os": "win10", "memory": "128MiB", "nics": [], "disks": [], "state": "paused"}
    vm.ensure_idempotent(**options, vcpus=2)
    result = vm.ensure_idempotent(**options, vcpus=4)
    assert [line["when"] for line in result["plan"] if "cores 2 -> 4" in line["summary"]] == ["next_boot"]
    assert (cores(vm.live), cores(vm.config)) == (2, 4)
    vm.domain.destroy()
    vm.ensure_idempotent(**options, vcpus=3, vcpus_max=6)
    assert cores(vm.live) == 6


def test_playbooks_of_the_page_about_windows(vm):
    """The media are empty, so this shows the definitions and the seed, but no Windows."""
    connection = vm.lab.libvirt(vm.host)
    media = [{"pool": "default", "name": name} for name in ("windows.iso", "virtio-win.iso")]
    variables = {"win_memory": "128MiB", "win_disk": "1MiB", "vault_windows_password": "not-to-be-told"}
    remove_all(connection, "win-")
    for medium in media:
        assert_success(vm.modules(vm.host, "kvm_volume", **medium, capacity="1MiB", format="raw"))
    for playbook, name in (("windows_install.yml", "win-golden"), ("windows_vms.yml", "win-app01")):
        for is_first in (True, False):
            run = run_playbook(ROOT / "docs" / "examples" / playbook, variables)
            assert (run.code, "not-to-be-told" in run.output) == (0, False), run.output
            ((_host, result),) = run.results("kvm_vm")
            assert result["changed"] == is_first
        connection.lookupByName(name).destroy()
    assert (result["vm"]["cpu"]["topology"]["cores"], result["vm"]["firmware"]) == (2, "efi")
    remove_all(connection, "win-")
    for medium in media:
        connection.storagePoolLookupByName("default").storageVolLookupByName(medium["name"]).delete()


def test_foreign_vm_gets_advice_and_no_defaults_of_new_vms(vm):
    vm.lab.libvirt(vm.host).defineXML(FOREIGN.format(name=vm.name))
    before = vm.xml
    defaults = {"template": TEMPLATE, "cloud_init": {"packages": ["vim"]}}
    result = vm.modules(vm.host, "kvm_fleet", vms=[{"name": vm.name}], defaults=defaults)
    assert (plan(result), result.get("warnings", []), vm.xml) == ([], [], before)

    expected = ("cache: none", "discard: unmap", "bus: virtio", "guest_agent", "features.hyperv", "hypervclock")
    assert [word in text for word, text in zip(expected, advice(vm), strict=True)] == [True] * len(expected)
    vm.ensure(disks=[{"name": "hda", "cache": "none", "io": "native", "discard": "ignore"}])
    assert len(advice(vm)) == len(expected) - 2
    vm.ensure_idempotent(disks=[{"name": "hda", "cache": "writeback"}])
    assert vm.config.find("devices/disk/driver").get("io") is None

    vm.ensure(disks=[])
    own = vm.modules(vm.host, "kvm_fleet", vms=[{"name": vm.name, **defaults}], defaults=defaults)
    assert any("seed" in line for line in plan(own))
