# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks and commands in the manual."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests.integration.playbooks.running import ROOT, Run, run_command, run_playbook
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import TEMPLATE, TINY, assert_success
from tests.integration.support.lab import SSH, Lab
from tests.integration.support.modules import Modules
from tests.onboarding.support import LAB_VARIABLES, Cluster, commands, examples

VM = "shop-db"
PREFIXES = ("shop", "web01", "app0", "debian12", "win01", "virtio-win")
KEY = "/var/lib/kvmops-lab/id_ed25519.pub"
NEW_GUEST = ("-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", "-oConnectTimeout=120")


@pytest.fixture
def host(lab: Lab, prepared_host: str) -> Iterator[str]:
    """The host of the examples. Their VMs and templates are removed before and after the tests."""
    for prefix in PREFIXES:
        remove_all(lab.libvirt(prepared_host), prefix)
    yield prepared_host
    for prefix in PREFIXES:
        remove_all(lab.libvirt(prepared_host), prefix)


def update_summaries(run: Run) -> list[str]:
    """Return the summaries of both updates in the example."""
    return [line["summary"] for _host, result in list(run.results("kvm_vm"))[1:] for line in result["plan"]]


def test_update_running_vm(lab: Lab, host: str) -> None:
    (command,) = commands("vms.md")
    run = run_command(command, {"template": TEMPLATE})
    assert run.code == 0, run.output
    labels = [line.split(" (")[0] for line in update_summaries(run)]
    assert sorted(labels) == [
        "attach NIC backup",
        "attach disk data",
        "attach watchdog",
        f"create volume {VM}-data.qcow2 in pool default",
        f"record new volumes: default/{VM}-data.qcow2",
        "set vcpus 1 -> 2",
    ]
    (restart_required,) = [result["restart_required"] for _host, result in list(run.results("kvm_vm"))[1:]]
    assert restart_required == ["watchdog is not attached yet"]
    assert [result["plan"] for _host, result in run.results("kvm_fleet")] == [[]]
    live = lab.libvirt(host).lookupByName(VM).XMLDesc(0)
    assert live.count("<interface ") == 2
    assert "current='2'" in live


def test_template_from_vm(lab: Lab, host: str) -> None:
    """Sealing takes more than a minute under emulation, so only test_template_of_vm.py does it."""
    (command,) = commands("templates.md")
    run = run_command(command, {"template": TEMPLATE, "seal": False})
    assert run.code == 0, run.output
    templates = [result["template"] for _host, result in run.results("kvm_template")]
    assert [template["defaults"]["memory"] for template in templates] == ["128MiB", "128MiB"]
    ((_host, fleet),) = run.results("kvm_fleet")
    assert [(vm["template"], vm["memory"]) for vm in fleet["vms"]] == [("shop:1", "128MiB"), ("shop:1", "256MiB")]
    assert [result["result"] for _host, result in run.results("kvm_template_info")] == [["shop-web1", "shop-web2"]]


def in_guest(host: str, login: str, command: str) -> str:
    """Run a command in a guest, through its host."""
    return subprocess.run(
        [SSH, "-J", host, *NEW_GUEST, login, command], capture_output=True, text=True, check=True
    ).stdout


def test_first_vm_of_the_readme(lab: Lab, host: str, tmp_path: Path) -> None:
    """The tiny guest replaces the cloud image."""
    install, _, _, _, create = commands("../README.md")
    home = Cluster(tmp_path, lab)
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/id_ed25519.pub").symlink_to(KEY)
    (tmp_path / "debian-12-genericcloud-amd64.qcow2").symlink_to(TINY)
    (tmp_path / "first_vm.yml").write_text((ROOT / "docs/examples/first_vm.yml").read_text())
    home.set_variables("group_vars/all.json", **LAB_VARIABLES)
    home.run(install)
    (address,) = re.findall(r'web01.status.ip"?: "?([\d.]+)', home.run(create))
    assert in_guest(host, f"root@{address}", "hostname") == "web01\n"
    assert "changed=0" in home.run(create)


def test_create_a_vm(lab: Lab, host: str, tmp_path: Path) -> None:
    """The tiny guest has no bash, and its boot loader is not signed."""
    text = (
        "".join(examples("create-vm.md")).replace("192.168.122.", "192.168.101.").replace("~/.ssh/id_ed25519.pub", KEY)
    )
    tasks = yaml.safe_load(text.replace("debian12", TEMPLATE).replace("/bin/bash", "/bin/sh"))
    drivers = {"pool": "default", "name": "virtio-win.iso", "capacity": "1MiB", "format": "raw"}
    tasks.insert(0, {"kvmops.datacenter.kvm_volume": drivers})
    (tmp_path / "create.yml").write_text(yaml.safe_dump([{"hosts": host, "gather_facts": False, "tasks": tasks}]))
    run = run_playbook(tmp_path / "create.yml", {})
    assert run.code == 0, run.output
    assert in_guest(host, "ops@192.168.101.5", "id -un") == "ops\n"
    uefi = lab.domain(host, "app02")
    assert (uefi.isActive(), "secure='yes'" in uefi.XMLDesc(0), "<tpm " in uefi.XMLDesc(0)) == (True, True, True)
    assert "virtio-win.iso" in lab.domain_xml(host, "win01")
    assert lab.domain_xml(host, "app03").count("<hostdev ") == 3


def test_commands_of_the_playbooks_page(lab: Lab, host: str) -> None:
    check, apply, part = commands("playbooks.md")

    def plans(command: str, vcpus: int) -> set[str]:
        variables = {
            **{name: [] for name in ("kvm_networks", "kvm_pools", "kvm_templates")},
            "kvm_manage_hosts": False,
            "kvm_vm_defaults": {"template": TEMPLATE, "vcpus": vcpus},
            "kvm_vms": [{"name": name, "host": host} for name in ("web01", "app01")],
        }
        run = run_command(command, variables)
        assert run.code == 0, run.output
        return {name for _host, _type, name in run.plans()}

    assert plans(check, 1) == plans(apply, 1) == {"web01", "app01"}
    assert plans(part, 2) == {"web01"}
    assert [lab.domain(host, name).info()[3] for name in ("web01", "app01")] == [2, 1]


def test_remove_the_recorded_format(lab: Lab, run_module: Modules, host: str) -> None:
    (command,) = commands("storage.md")
    volume = assert_success(run_module(host, "kvm_volume", name="shop.qcow2", pool="default", capacity="1MiB"))
    path = f"/var/lib/libvirt/images/{volume['volume']['name']}"
    assert 'user.kvmops.format="qcow2"' in lab.exec(host, "getfattr", "-d", path)
    lab.exec(host, *command.replace("FILE", path).split())
    assert "user.kvmops.format" not in lab.exec(host, "getfattr", "-d", path)
