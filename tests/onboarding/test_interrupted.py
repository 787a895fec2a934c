# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The onboarding of a bare host is killed at random points, and the next run completes it."""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from kvmlab.cgroups import Group
from kvmlab.settings import Lab as LabSettings
from tests.integration.playbooks.running import ANSIBLE, ROOT, run_playbook
from tests.integration.support.lab import run_lab
from tests.onboarding.support import LAB_VARIABLES, bare_lab, shell

ONBOARD = "kvmops.datacenter.onboard"
HOST = LabSettings.from_environment(os.environ).host("h1")
# The files that the host has written. They show the progress of a run, whatever the speed of the machine.
FILES = HOST.disk / "upper"
# The installation writes about 700 lines.
DPKG_LINES = 600
TRUST_FILES = ("qemu/server-key.pem", "libvirt/private/serverkey.pem", "qemu/ca-cert.pem", "libvirt/servercert.pem")
SETTINGS = (
    ("kvmops-firewall.nft", "table"),
    ("systemd/system/kvmops-firewall.service", "nft"),
    ("libvirt/virtlogd.conf", "\nmax_backups"),
    ("libvirt/libvirtd.conf", "\nmax_clients"),
)


def content(name: str) -> str:
    return (FILES / name).read_text() if (FILES / name).exists() else ""


def interrupt(inventory: Path, is_reached: Callable[[], object], power_failure: bool) -> None:
    """Kill Ansible when a run reaches a point. Without a power failure, the module continues on the host."""
    command = [str(ANSIBLE), ONBOARD, f"--inventory={inventory}"]
    with subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL, start_new_session=True) as process:
        while not is_reached():
            assert process.poll() is None, "the run ended before this point"
            time.sleep(0.002)
        if power_failure:
            Group(HOST.lab, HOST.name).kill()
        os.killpg(process.pid, signal.SIGKILL)
    if power_failure:
        run_lab("kill", "h1")
        run_lab("start", "h1")


def test_next_run_completes_the_onboarding(pytestconfig: pytest.Config, tmp_path: Path) -> None:
    seed = pytestconfig.getoption("fault_seed")
    rng, lab, inventory = random.Random(seed), bare_lab(1), tmp_path / "hosts.json"
    variables = {
        **LAB_VARIABLES,
        # A shared connection would hang after a power failure.
        "ansible_ssh_args": "-o ControlPath=none",
        "kvm_host_profile": "minimal",
        "kvm_allow_emulation": True,
        "kvm_ca_directory": str(tmp_path),
        "kvm_libvirt_settings": {"libvirtd": {"max_clients": 4321}, "virtlogd": {"max_backups": 7}},
    }
    inventory.write_text(json.dumps({"kvm_hosts": {"hosts": {"h1": variables}}}))
    shell(lab, "h1", ": >/var/log/dpkg.log")
    lines, trust_file, (file, text) = rng.randrange(1, DPKG_LINES), rng.choice(TRUST_FILES), rng.choice(SETTINGS)
    print(f"seed {seed}: line {lines} of dpkg.log, {trust_file}, {file}")
    points = (
        lambda: content("var/log/dpkg.log").count("\n") >= lines,
        lambda: content(f"etc/pki/{trust_file}"),
        lambda: text in content(f"etc/{file}"),
    )
    for number, point in enumerate(points):
        interrupt(inventory, point, power_failure=(seed + number) % 3 != 1)

    completed, second = (run_playbook(ONBOARD, {}, inventory=inventory) for _run in range(2))
    assert completed.code == 0, completed.output
    assert (second.code, second.changed) == (0, {"h1": 0}), second.output
    assert shell(lab, "h1", "dpkg --audit; find /var/lib/kvmops-datacenter/journal -maxdepth 1 -type f") == ""
    assert shell(lab, "h1", "virsh -c qemu+tls://h1/system hostname") == "h1.lab"
    assert "4321" in shell(lab, "h1", "virt-admin server-clients-info libvirtd")
    assert "16514 reject" in shell(lab, "h1", "nft list table inet kvmops")
