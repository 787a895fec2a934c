# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The event service with real events, and the example rulebook with ansible-rulebook."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
from contextlib import contextmanager

import pytest

from tests.integration.playbooks.running import INVENTORY, ROOT
from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.guests import agent_command
from tests.integration.support.lab import SSH
from tests.integration.support.marks import memory_pool
from tests.integration.support.monitoring import (
    PREFIX,
    define,
    events,
    gauges,
    history,
    kill_qemu,
    monitored,
    sample,
    wait_until,
    with_watchdog,
)
from tools import bootstrap, oslib
from tools.pages import commands

__all__ = ["monitored"]
pytestmark = pytest.mark.usefixtures("monitored")

JOURNAL, RULEBOOK = commands("events.md")


def expect(run_module, name, *wanted):
    wait_until(lambda: len(events(run_module, "h1", name)) >= len(wanted))
    assert events(run_module, "h1", name) == list(wanted)


def lifecycle(*names):
    return [f"lifecycle {name}" for name in names]


@pytest.mark.debian12
def test_life_cycle_and_watchdog(lab, run_module):
    domain, hanging = define(lab, "a"), with_watchdog(lab, "hanging")
    for action in (hanging.create, domain.create, domain.suspend, domain.resume, domain.destroy, domain.create):
        action()
    kill_qemu(lab, "h1", domain.name())
    expect(
        run_module,
        domain.name(),
        *lifecycle("defined", "started", "suspended", "resumed", "stopped", "started", "crashed"),
    )
    expect(run_module, hanging.name(), *lifecycle("defined", "started"), "watchdog expired", "lifecycle suspended")
    journal = lab.exec("h1", *shlex.split(JOURNAL), f"KVMOPS_UUID={domain.UUIDString()}", "--output=cat")
    assert journal == f"{domain.name()}: lifecycle crashed (QEMU has ended unexpectedly)\n"
    text = sample(lab, "h1")
    assert gauges(text, vm=domain.name(), state="crashed") == gauges(text, state="watchdog") == {"vm_state": 1}


def test_io_error(lab, run_module, vm):
    vm.ensure(template=TEMPLATE, state="running", wait_for="agent", timeout=600)
    with memory_pool(lab, "h1", f"{PREFIX}pool", "1M") as directory:
        lab.exec("h1", "truncate", "--size=8M", f"{directory}/disk")
        source = f"<driver name='qemu' type='raw' error_policy='stop'/><source file='{directory}/disk'/>"
        vm.domain.attachDevice(f"<disk type='file'>{source}<target dev='vdy'/><alias name='ua-data'/></disk>")
        write = "until [ -b /dev/vdc ]; do sleep 1; done; dd if=/dev/urandom of=/dev/vdc bs=1M count=4; sync"
        agent_command(vm, "guest-exec", path="/bin/sh", arg=["-c", write])
        wait_until(lambda: "lifecycle suspended" in events(run_module, "h1", vm.name))
        errors = [event["detail"] for event in history(run_module)["events"] if event["kind"] == "io_error"]
        assert errors == ["disk data has no space; the VM was paused"]
        assert gauges(sample(lab, "h1"), vm=vm.name, state="io_error") == {"vm_state": 1}
        vm.domain.destroy()


def test_changes_while_libvirt_or_the_service_is_down(lab, run_module):
    killed, restarted = define(lab, "killed"), define(lab, "restarted")
    names = killed.name(), restarted.name()
    killed.create()
    restarted.create()
    expect(run_module, names[1], *lifecycle("defined", "started"))
    lab.exec("h1", "systemctl", "stop", "kvmops-events")
    restarted.destroy()
    restarted.create()
    lab.exec("h1", "systemctl", "start", "kvmops-events")
    expect(run_module, names[1], *lifecycle("defined", "started", "stopped", "started"))

    lab.disconnect("h1")
    sockets = lab.exec("h1", "systemctl", "list-units", "--state=active", "--plain", "--legend=no", "libvirtd*.socket")
    units = [line.split()[0] for line in sockets.splitlines()]
    lab.exec("h1", "systemctl", "stop", *units, "libvirtd")
    try:
        kill_qemu(lab, "h1", names[0])
        found = gauges(sample(lab, "h1", check=False))
        assert (found["libvirt_up"], found["history_up"], "host_memory_bytes" in found) == (0, 1, True)
    finally:
        lab.exec("h1", "systemctl", "start", *units)
    expect(run_module, "", "connection lost", "connection restored")
    wait_until(lambda: len(events(run_module, "h1", names[0])) == 3)
    assert events(run_module, "h1", names[0])[-1] in lifecycle("crashed", "stopped")
    lab.domain("h1", names[1]).suspend()
    expect(run_module, names[1], *lifecycle("defined", "started", "stopped", "started", "suspended"))


@pytest.fixture(scope="session")
def ansible_rulebook():
    """The directory of the program. Only this test needs it and Java, so both are installed here."""
    oslib.install(oslib.packages(ROOT, "rulebook"), print)
    directory = ROOT / ".cache" / "rulebook"
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", directory], check=True)
    install = ["uv", "pip", "install", "--python", directory, "--requirement", ROOT / "rulebook-requirements.txt"]
    subprocess.run(install, check=True, env=bootstrap.uv_environment())
    return directory / "bin"


@contextmanager
def running(command, log):
    with log.open("w") as output:
        environment = {**os.environ, "PYTHONUNBUFFERED": "1", "COLUMNS": "500"}
        options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, "start_new_session": True}
        process = subprocess.Popen(command, cwd=log.parent, env=environment, **options)

    def printed(text, count=1):
        wait_until(lambda: process.poll() is not None or log.read_text().count(text) >= count)
        assert log.read_text().count(text) == count, log.read_text()

    try:
        yield printed
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def test_example_rulebook(lab, ansible_rulebook, tmp_path):
    """An error from the time without SSH is delivered afterwards, and none is delivered twice."""
    old, first, missed = (define(lab, name) for name in ("old", "first", "missed"))
    for domain in (old, first, missed):
        domain.create()
    kill_qemu(lab, "h1", old.name())
    closed = tmp_path / "closed"
    ssh = tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\n[ -e {closed} ] && echo No route && exit 255\necho $$ >{ssh}.pid\nexec {SSH} "$@"\n')
    ssh.chmod(0o755)
    variables = {"kvm_event_hosts": ["h1"], "kvm_event_ssh": str(ssh), "kvm_event_screenshots": str(tmp_path)}
    (tmp_path / "events.yml").write_text(json.dumps(variables))
    shutil.copy(INVENTORY, tmp_path / "hosts.yml")
    program, *arguments = shlex.split(RULEBOOK)
    with running([ansible_rulebook / program, *arguments], tmp_path / "log") as printed:
        printed("h1 : host reachable")
        kill_qemu(lab, "h1", first.name())
        printed(f"h1 {first.name()}: lifecycle crashed")
        closed.touch()
        os.kill(int(ssh.with_suffix(".pid").read_text()), signal.SIGTERM)
        printed("h1 : host unreachable")
        kill_qemu(lab, "h1", missed.name())
        closed.unlink()
        printed(f"h1 {missed.name()}: lifecycle crashed")
        hanging = with_watchdog(lab, "hanging")
        hanging.create()
        printed("PLAY RECAP")
        printed("lifecycle crashed", 2)
    assert (tmp_path / f"{hanging.name()}.png").read_bytes().startswith(b"\x89PNG")
