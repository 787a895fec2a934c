# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cloud-init of a real Debian guest reads a seed with input as people write it. This takes several minutes."""

from __future__ import annotations

import subprocess
import time

from tests.integration.support.fixtures import assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.lab import Lab
from tests.integration.support.modules import ROOT, Modules
from tests.integration.support.vms import Vm, plan

IMAGE = "/var/cache/kvmops-lab/guests/debian.qcow2"
TIMEOUT = 3600
USER_DATA = (
    "#cloud-config\n# A comment\nwrite_files:\n  - {path: /root/own, content: own 𠮷}\nruncmd: [touch /root/ran]"
)
NETWORK = """\
version: 2
ethernets:
  lan:
    match: {macaddress: "52:54:00:12:34:56"}
    addresses: [192.168.101.7/24]
"""
CLOUD_INIT = {
    "user_data": USER_DATA,
    "vendor_data": "#!/bin/sh\necho vendor > /root/vendor",
    "network_config": NETWORK,
    "write_files": [{"path": "/etc/motd", "content": "Hello 🚀\n"}, {"path": "/root/next", "content": "next\n"}],
    "users": [{"name": "ann", "sudo": ["ALL=(ALL) /bin/a,/bin/b", "ALL=(ALL) /bin/c"]}],
    "runcmd": "useradd -G adm,sudo ops",
}


def test_first_boot(lab: Lab, run_module: Modules, prepared_host: str, name_prefix: str) -> None:
    subprocess.run([ROOT / "tests/lab/lab", "build", "debian"], check=True)
    template = f"{name_prefix}image"
    assert_success(run_module(prepared_host, "kvm_template", name=template, src=IMAGE))
    vm = Vm(lab, run_module, prepared_host, f"{name_prefix}Debian 12.1")
    nics = [{"network": "default", "mac": "52:54:00:12:34:56"}]
    options = {"template": template, "memory": "768M", "nics": nics, "cloud_init": CLOUD_INIT}
    vm.ensure(**options, state="running", wait_for="agent", timeout=TIMEOUT)
    deadline = time.monotonic() + TIMEOUT
    while not (result := run_in_guest(vm, "cat /run/cloud-init/result.json || true")):
        assert time.monotonic() < deadline
        time.sleep(5)
    assert '"errors": []' in result
    assert run_in_guest(
        vm, "cat /etc/motd /root/next /root/vendor /root/ran /root/own; echo; hostname"
    ).splitlines() == [
        "Hello 🚀",
        "next",
        "vendor",
        "own 𠮷",
        f"{name_prefix.replace('_', '-')}Debian-12-1",
    ]
    assert set(run_in_guest(vm, "id -Gn ops").split()) == {"ops", "adm", "sudo"}
    assert "ann ALL=(ALL) /bin/a,/bin/b\nann ALL=(ALL) /bin/c\n" in run_in_guest(vm, "cat /etc/sudoers.d/*")
    assert "192.168.101.7/24" in run_in_guest(vm, "ip -4 address")
    assert plan(vm.ensure(**options)) == []
    vm.ensure(state="absent", remove_disks=True, force=True)
    assert_success(run_module(prepared_host, "kvm_template", name=template, state="absent"))


def test_clone(lab: Lab, run_module: Modules, prepared_host: str, name_prefix: str) -> None:
    """systemd-networkd asks for an address with its machine ID, which cloud-init leaves as it is."""
    subprocess.run([ROOT / "tests/lab/lab", "build", "debian"], check=True)
    template = f"{name_prefix}image"
    assert_success(run_module(prepared_host, "kvm_template", name=template, src=IMAGE))
    source, clone = (Vm(lab, run_module, prepared_host, f"{name_prefix}{name}") for name in ("source", "clone"))
    identities = []
    for vm, options in ((source, {"template": template, "memory": "768M"}), (clone, {"clone_of": source.name})):
        assert not vm.ensure(**options, state="running", wait_for="agent", timeout=TIMEOUT).get("warnings")
        deadline = time.monotonic() + TIMEOUT
        while not (result := run_in_guest(vm, "cat /run/cloud-init/result.json || true")):
            assert time.monotonic() < deadline
            time.sleep(5)
        assert '"errors": []' in result
        script = "hostname; cat /etc/machine-id /etc/ssh/ssh_host_ed25519_key.pub; hostname -I"
        identities.append(run_in_guest(vm, script).splitlines())
    assert [len({*values} - {""}) for values in zip(*identities, strict=True)] == [2] * 4
    assert identities[1][1] == clone.domain.UUIDString().replace("-", "")
