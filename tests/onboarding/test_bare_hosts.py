# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The preflight checks on bare hosts, and the demo."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.integration.playbooks.running import ROOT, play
from tests.integration.support.job_templates import run_job_template
from tests.integration.support.lab import Lab
from tests.onboarding.support import UNCHANGED, bare_lab, shell
from tools.pages import commands


def replaced(path: str, expression: str) -> tuple[str, str]:
    """The hosts share hardware and kernel with this machine, so the files that describe them are faked."""
    return f"file=$(mktemp); sed '{expression}' {path} >$file; mount --bind $file {path}", f"umount {path}"


def created(directory: str, file: str, text: str) -> tuple[str, str]:
    return f"echo '{text}' | install -D /dev/stdin {directory}/{file}", f"rm -r {directory}"


LISTEN = "systemd-run --unit=other --socket-property=ListenStream=49200 sleep 1"
FAKE_CLOCK = """apt-get install -qy libfaketime
printf '#!/bin/sh\nFAKETIME=+1h LD_PRELOAD=%s exec python3 "$@"\n' /usr/lib/*/faketime/libfaketime.so.1 >/opt/python3
chmod +x /opt/python3"""
# The beginning of each line of the report, with the commands that cause and remove the problem. Containers have no
# firmware and no kernel.
PROBLEMS = {
    "h1: virtualization: The CPU has neither": replaced("/proc/cpuinfo", "s/ vmx//g; s/ svm//g"),
    "h1: iommu: The firmware reports no IOMMU": ("", ""),
    "h1: kernel: kernel: the host is a container": ("", ""),
    "h1: memory: The host has 512 MiB": replaced("/proc/meminfo", "s/^MemTotal.*/MemTotal: 524288 kB/"),
    "h1: disk: /var/log has": ("mount -t tmpfs -o size=16m none /var/log", "umount --lazy /var/log"),
    "h1: packages: These packages are partly installed: netcat-openbsd": (
        "cd /tmp; apt-get update; apt-get download netcat-openbsd; dpkg --unpack netcat-openbsd*.deb",
        "dpkg --purge netcat-openbsd",
    ),
    "h1: manager: oVirt manages this host (/etc/vdsm/vdsm.conf)": created("/etc/vdsm", "vdsm.conf", ""),
    "h1: manager: OpenStack manages this host (VM a)": created(
        "/etc/libvirt", "qemu/a.xml", '<instance xmlns="http://openstack.org/xmlns/libvirt/nova/1.1"/>'
    ),
    "h2: version: Debian GNU/Linux 11": replaced(
        "/etc/os-release", 's|^PRETTY.*|PRETTY_NAME="Debian GNU/Linux 11"|; s/^VERSION_ID.*/VERSION_ID=11/'
    ),
    "h2: names: The name h3 cannot be resolved": replaced("/etc/hosts", "/h3/d"),
    "h2: manager: Proxmox VE manages": created("/var/lib/pve-cluster", "config.db", ""),
    "h2: certificates: The host has TLS files of another": created("/etc/pki/qemu", "server-key.pem", "key"),
    "h2: ports: systemd listens on port 49200": (LISTEN, "systemctl stop other.socket"),
    "h2: mtu: The MTU is 1400 at 10.77.0.12, but 1500": ("ip link set eth0 mtu 1400", "ip link set eth0 mtu 1500"),
    "h3: clock: The clock differs from that of h1 by at least 3": (f"apt-get update; {FAKE_CLOCK}", ""),
    "h3: hostname: The name h1.lab is also that of h1": ("hostname h1", "hostname h3"),
}


@pytest.fixture(scope="module")
def lab() -> Lab:
    return bare_lab()


@pytest.fixture
def _problems(lab: Lab) -> Iterator[None]:
    for line, (cause, _removal) in PROBLEMS.items():
        shell(lab, line[:2], cause)
    yield
    for line, (_cause, removal) in PROBLEMS.items():
        shell(lab, line[:2], removal)


@pytest.mark.usefixtures("_problems")
def test_all_problems_are_in_one_report(lab: Lab, tmp_path: Path) -> None:
    hosts = {
        "h1": {"kvm_allow_emulation": False, "kvm_kernel_settings": {"iommu": True}},
        "h3": {"ansible_python_interpreter": "/opt/python3"},
    }
    (tmp_path / "hosts.json").write_text(json.dumps({"kvm_hosts": {"hosts": hosts}}))
    run = play("site", {}, f"--inventory={tmp_path}/hosts.json")
    assert (run.code, set(run.changed.values())) == (2, {0}), run.output
    (report,) = [message for message in run.failures() if isinstance(message, list)]
    assert [line[: len(start)] for line, start in zip(report[1:], PROBLEMS, strict=False)] == list(PROBLEMS), report
    assert len(report[1:]) == len(PROBLEMS)
    assert "libvirt" not in lab.exec("h3", "dpkg-query", "--show")


@pytest.mark.usefixtures("lab")
def test_demo() -> None:
    command = [sys.executable, "-m", "tools.demo"]
    demo = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert demo.returncode == 0, demo.stdout + demo.stderr
    assert "All 6 guests were reached over SSH." in demo.stdout
    page = Path(demo.stdout.splitlines()[-1].partition(": ")[2])
    assert [text for text in ('"name":"db01"', 'id="history-hosts"') if text not in page.read_text()] == []
    assert page.stat().st_mode & 0o004
    assert not re.search("is skipped|deprecat", demo.stderr, re.I), demo.stderr


def test_commands_after_the_demo() -> None:
    _, check, apply, graph, uptime, _ = commands("quickstart.md")

    def output(command: str) -> str:
        done = subprocess.run(
            command.split(), cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    assert re.findall(r"changed=(\d+)", output(check) + output(apply)) == ["0"] * 6
    assert "@tag_web:" in output(graph)
    assert output(uptime).count("load average") == 3


def test_second_run_after_a_reboot_changes_nothing(lab: Lab) -> None:
    """The host shuts down its guests first, and starts them again."""
    vms = lab.exec("h3", "virsh", "list", "--name").split()
    lab.reboot("h3", timeout=400)
    log = lab.exec("h3", "journalctl", "--unit=libvirt-guests")
    assert sorted(re.findall(r"Shutdown of guest (\w+) complete", log)) == sorted(vms) != []
    job = run_job_template("site", {}, ROOT / "inventories" / "lab")
    assert (job.code, job.changed) == (0, UNCHANGED), job.output
