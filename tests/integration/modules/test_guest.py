# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_guest with the real agent of the tiny guest."""

from __future__ import annotations

import shlex
import subprocess
import time
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.wait import wait_for

from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import agent_command, run_in_guest
from tests.integration.support.modules import ROOT
from tests.integration.support.vms import Vm, plan
from tools.pages import commands

COMMAND, MAINTAIN, FREEZE, THAW, FACTS, VM_LOAD, HOST_LOAD, _ = commands("guest-agent.md")
SECRET = "correct-horse-7"
TIMEOUT = 300


@pytest.fixture
def guest(vm: Vm) -> Vm:
    """A running guest without a network."""
    disks = [{"name": "root", "discard": "unmap"}]
    vm.ensure(template=TEMPLATE, nics=[], disks=disks, state="running", wait_for="agent", timeout=TIMEOUT)
    # The agent needs it there to set the clock.
    run_in_guest(vm, "ln -s /bin/busybox /sbin/hwclock")
    return vm


def run(vm: Vm, **options: Any) -> dict[str, Any]:
    result = vm.modules(vm.host, "kvm_guest", **{"name": None if "names" in options else vm.name, **options})
    assert "Internal error" not in result.get("msg", "")
    return result


def idempotent(vm: Vm, **options: Any) -> list[str]:
    """Run kvm_guest in check mode, for real, and again without changes. Return the plan."""
    checked = plan(run(vm, check=True, **options))
    assert plan(run(vm, **options)) == checked
    assert not assert_success(run(vm, **options))["changed"]
    return checked


def is_frozen(vm: Vm) -> bool:
    return bool(agent_command(vm, "guest-fsfreeze-status") == "frozen")


@pytest.mark.quick
def test_command_and_facts(guest: Vm) -> None:
    assert idempotent(guest, command="touch '/root/a b'", creates="/root/a b") == ["run touch"]
    info = guest.modules(guest.host, "kvm_vm_info", names=[guest.name], guest=True, statistics=True, timeout=TIMEOUT)
    status = assert_success(info)["status"][guest.name]
    assert status["guest"]["hostname"] == run(guest, command=["hostname"])["stdout"] == guest.name
    assert status["statistics"]["memory"] == 128 * 1024**2


def test_encodings_of_the_output(guest: Vm) -> None:
    def output(script, **options):
        result = run(guest, command=["sh", "-c", script], **options)
        return result["stdout"], ["set output_encoding" in warning for warning in result.get("warnings", ())]

    cp850 = r"printf 'B\201ro\r\n'"
    assert output(cp850) == output(f"{cp850}; exit 1") == ("B\ufffdro", [True])
    assert output(cp850, output_encoding="cp850") == ("Büro", [])
    assert output(cp850, output_encoding="base64") == ("QoFybw0K", [])
    cut, warnings = output("yes ä | head -c 1200000")
    assert (cut[-3:], warnings) == ("ä\n\ufffd", [])


@pytest.mark.debian12
def test_results_of_commands(guest: Vm) -> None:
    failed = run(guest, command=["sh", "-c", r"wc -c; printf 'a\tä\033[2J\377\n' >&2; exit 3"], stdin=SECRET)
    assert (failed["failed"], failed["changed"], failed["rc"]) == (True, True, 3)
    assert (failed["stdout"], failed["stderr"]) == (str(len(SECRET)), "a\tä\\x1b[2J\ufffd")
    assert run(guest, command=["sh", "-c", "kill -9 $$"])["rc"] == -9
    missing = run(guest, command=["/bin/missing"])
    assert ("has refused guest-exec" in missing["msg"], missing["changed"]) == (True, False)
    slow = run(guest, command=["sleep", "600"], timeout=5)
    assert ("continues to run" in slow["msg"], slow["changed"]) == (True, True)
    long = assert_success(run(guest, command=["sh", "-c", "yes abc | head -c 1200000"]))
    assert (long["truncated"], len(long["stdout"])) == (True, 1024**2 - 1)
    assert "write large output to a file" in run(guest, command=["sh", "-c", "yes abc | head -c 3300000"])["msg"]
    assert run(guest, command=["echo", "still there"])["stdout"] == "still there"


def test_vms_that_fail_do_not_stop_the_others(guest: Vm) -> None:
    off, bare, missing = (f"{guest.name}-{name}" for name in ("off", "bare", "missing"))
    vms = [{"name": off}, {"name": bare, "state": "running"}]
    defaults = {"memory": "16MiB", "disks": [], "nics": []}
    assert_success(guest.modules(guest.host, "kvm_fleet", vms=vms, defaults=defaults))
    result = run(guest, names=[off, bare, missing, guest.name], command=["echo", "done"])
    assert [vm.get("stdout") for vm in result["vms"]] == [None, None, None, "done"]
    for name, problem in ((off, "is stopped"), (bare, "has no running guest agent"), (missing, "does not exist")):
        assert problem in result["errors"][name]
    assert plan(run(guest, names=[off], fsfreeze="frozen")) == []


def test_password_and_keys(guest: Vm, tmp_path: Any) -> None:
    def stored_hash() -> str:
        return run_in_guest(guest, "grep ^root: /etc/shadow | cut -d: -f2").strip()

    # The full name runs the module through Ansible, which writes the arguments to the journal.
    options = {"set_password": {"user": "root", "password": SECRET}, "command": ["true", f"{SECRET}-argument"]}
    result = guest.modules(guest.host, "kvmops.datacenter.kvm_guest", diff=True, name=guest.name, **options)
    assert plan(result) == ["set the password of root", "run true"]
    journal = guest.lab.exec(guest.host, "journalctl", "--since=-10min", "--output=verbose", "--all")
    logged = [line for line in journal.splitlines() if "Invoked with" in line and "set_password=" in line]
    assert logged
    assert [line for line in (*journal.splitlines(), str(result)) if SECRET in line] == []
    hashed = stored_hash()
    assert run_in_guest(guest, f"mkpasswd -m sha512 {SECRET} '{hashed.split('$')[2]}'").strip() == hashed
    for value in ("!", hashed):
        assert idempotent(guest, set_password={"user": "root", "password_hash": value}) == ["set the password of root"]
        assert stored_hash() == value
    assert run(guest, set_password={"user": "nobody-here", "password": SECRET})["failed"]

    for name in "ab":
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / name], check=True)
    old, new = ((tmp_path / f"{name}.pub").read_text().strip() for name in "ab")
    fingerprint = subprocess.check_output(["ssh-keygen", "-lf", tmp_path / "a"], text=True).split()[1]
    run_in_guest(guest, "rm -rf /root/.ssh")
    assert idempotent(guest, ssh_keys={"user": "root", "add": [old]}) == [f"add SSH key {fingerprint} of root"]
    run_in_guest(guest, "printf '\\n# kept\\n' >> /root/.ssh/authorized_keys")
    assert len(idempotent(guest, ssh_keys={"user": "root", "add": [new], "remove": [" ".join(old.split()[:2])]})) == 2
    assert idempotent(guest, ssh_keys={"user": "root", "add": [f"no-pty {new}"]})[0].startswith("update SSH key")
    lines = run_in_guest(guest, "cat /root/.ssh/authorized_keys").splitlines()
    assert list(filter(None, lines)) == ["# kept", f"no-pty {new}"]
    assert run(guest, ssh_keys={"user": "nobody-here", "remove": [old]})["failed"]


def test_time_and_trim(guest: Vm) -> None:
    def allocation() -> int:
        return int(
            guest.lab.exec(guest.host, "du", "-k", guest.live.find("devices/disk/source").get("file")).split()[0]
        )

    run_in_guest(guest, "date -s '2001-02-03 04:05'")
    assert idempotent(guest, set_time=True) == ["set the clock"]
    earliest = time.time()
    assert earliest - 2 < int(run_in_guest(guest, "date +%s")) < time.time() + 2
    run_in_guest(guest, "yes | head -c 8388608 > /root/data; sync; rm /root/data; sync")
    before = allocation()
    assert plan(run(guest, trim=True, check=True)) == ["trim the file systems"]
    assert allocation() >= before
    trimmed = assert_success(run(guest, trim=True))
    assert ([entry["mountpoint"] for entry in trimmed["trimmed"]], trimmed.get("warnings")) == (["/"], None)
    assert allocation() < before - 4096


def test_freeze(guest: Vm) -> None:
    def units() -> str:
        return guest.lab.exec(guest.host, "systemctl", "list-units", "--no-legend", f"*{guest.domain.UUIDString()}*")

    assert idempotent(guest, fsfreeze="frozen", thaw_after=600) == ["freeze the file systems for 600 s at most"]
    assert is_frozen(guest)
    assert "is frozen" in run(guest, command=["true"])["msg"]
    info = guest.modules(guest.host, "kvm_vm_info", names=[guest.name], guest=True)
    assert info["status"][guest.name]["guest"]["agent"] == "frozen"
    assert "thaw it first" in guest.modules(guest.host, "kvm_snapshot", vm=guest.name, name="a", memory=True)["msg"]
    assert idempotent(guest, fsfreeze="thawed") == ["thaw the file systems"]
    assert (is_frozen(guest), units()) == (False, "")

    # Another tool freezes the guest, and later thaws it while the timer runs.
    guest.domain.fsFreeze()
    assert "another tool" in run(guest, fsfreeze="frozen")["warnings"][0]
    assert run(guest, fsfreeze="thawed")["changed"]
    assert_success(run(guest, fsfreeze="frozen", thaw_after=600))
    guest.domain.fsThaw()
    assert assert_success(run(guest, fsfreeze="frozen", thaw_after=600))["changed"]
    assert_success(run(guest, fsfreeze="thawed"))

    # The run dies, and the first attempt of the host fails, because the VM is paused.
    options = {"name": guest.name, "fsfreeze": "frozen", "thaw_after": 5}
    guest.modules.kill_after_call(guest.host, "kvm_guest", "virDomain.fsFreeze", **options)
    guest.domain.suspend()
    wait_for(lambda: "auto-restart" in units() or not units(), TIMEOUT, "the timer did not expire")
    guest.domain.resume()
    wait_for(lambda: not is_frozen(guest), TIMEOUT, "the host did not thaw the guest")
    wait_for(lambda: not units(), TIMEOUT, "the timer was not removed")


def test_commands_of_the_manual(guest: Vm) -> None:
    def output(command: str) -> str:
        words = shlex.split(command.replace("INVENTORY", "inventories/lab/hosts.yml").replace("web01", guest.name))
        process = subprocess.run(words, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        assert process.returncode == 0, process.stdout + process.stderr
        return process.stdout

    assert "CHANGED" in output(COMMAND)
    assert run_in_guest(guest, "ls /root/done") == "/root/done\n"
    assert "mountpoint: /" in output(MAINTAIN)
    assert ("CHANGED" in output(FREEZE), is_frozen(guest)) == (True, True)
    assert ("CHANGED" in output(THAW), is_frozen(guest)) == (True, False)
    assert f"hostname: {guest.name}" in output(FACTS)
    assert "memory: 134217728" in output(VM_LOAD)
    assert "iowait_percent: " in output(HOST_LOAD)
