# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Input as people write it, with real libvirt: sizes, choices, names, and repeated elements."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.integration.playbooks.running import run_playbook
from tests.integration.support.fixtures import TEMPLATE, TINY
from tests.integration.support.lab import Lab
from tests.integration.support.vms import Vm, vm

__all__ = ["vm"]

QEMU = {"qemu": "http://libvirt.org/schemas/domain/qemu/1.0"}
ARGUMENTS = ["-device", "pvpanic", "-device", "isa-debug-exit"]
SEPARATE = [
    {"xpath": "/domain", "xml": "<qemu:commandline/>"},
    *({"xpath": "/domain/qemu:commandline", "xml": f"<qemu:arg value='{word}'/>"} for word in ARGUMENTS),
]
WRAPPED = [
    {"xpath": "/domain", "xml": f"<qemu:commandline><qemu:arg value='{word}'/></qemu:commandline>"}
    for word in ARGUMENTS
]
TEMPLATES = """\
- import_playbook: kvmops.datacenter.templates
  vars:
    kvm_templates:
      - {name: NAME, version: 24.04, src: IMAGE}
      - {name: NAME, version: 24.10, src: IMAGE, defaults: {memory: 128M, firmware: BIOS}}
"""
VMS = """\
- import_playbook: kvmops.datacenter.provision
  vars:
    kvm_vms:
      - name: NAME
        host: h1
        template: NAME
        state: Stopped
        tags: [1.10]
        cloud_init:
          runcmd: [[chmod, 0755, /x]]
"""


def test_sizes_choices_and_names(vm: Vm) -> None:
    disks = [
        {"name": "data", "size": "1.1G", "bus": "SATA"},
        {"name": "raw", "size": "5000001B", "format": "RAW"},
        {"name": "odd", "size": "5000001B"},
    ]
    options = {"template": TEMPLATE, "memory": "0.11GiB", "disks": disks, "state": "Paused"}
    vm.ensure_idempotent(**options)
    assert vm.ensure(**options)["restart_required"] == []
    assert vm.config.xpath("devices/disk/target[@bus='sata']")
    disks[0]["size"] = "1.2G"
    assert vm.ensure_idempotent(**options)["changed"]


@pytest.mark.parametrize("extra_xml", [SEPARATE, WRAPPED], ids=["separate", "wrapped"])
def test_repeated_arguments_of_qemu(vm: Vm, extra_xml: list[dict[str, str]]) -> None:
    vm.ensure_idempotent(memory="64M", extra_xml=extra_xml, state="paused")
    assert vm.live.xpath("qemu:commandline/qemu:arg/@value", namespaces=QEMU) == ARGUMENTS
    vm.ensure_idempotent(extra_xml=[], state="stopped", force=True)
    assert not vm.config.xpath("qemu:commandline", namespaces=QEMU)


def test_repeated_devices(vm: Vm) -> None:
    nic = {"xpath": "/domain/devices", "xml": "<interface type='user'><model type='virtio'/></interface>"}
    for count in (3, 1):
        vm.ensure_idempotent(memory="64M", extra_xml=[nic] * count)
        assert len(vm.config.xpath("devices/interface[@type='user']")) == count


def test_numbers_in_the_variables_of_roles(vm: Vm, lab: Lab, tmp_path: Path) -> None:
    playbook, inventory = tmp_path / "play.yml", {"kvm_pools": [{"name": "default", "role": "templates"}]}
    for text, options in ((TEMPLATES, ["--limit=h1"]), (VMS, [])):
        playbook.write_text(text.replace("NAME", vm.name).replace("IMAGE", TINY))
        run = run_playbook(playbook, inventory, *options)
        assert run.code == 0, run.output
    facts = vm.ensure()["vm"]
    assert (facts["state"], facts["memory"]) == ("stopped", "128MiB")
    assert vm.config.xpath("metadata//@version") == ["24.10"]
    assert facts["tags"] == ["1.10"]
    seed = f"/var/lib/libvirt/images/{vm.name}-seed.iso"
    assert '"0755"' in lab.exec(vm.host, "isoinfo", "-R", "-x", "/user-data", "-i", seed)
