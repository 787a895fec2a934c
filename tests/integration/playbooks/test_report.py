# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook report with real guests, faults, and dead hosts."""

from __future__ import annotations

import base64
import csv
import io
import json
import re
import shlex

import libvirt
import pytest
import yaml
from PIL import Image

from tests.integration.playbooks.running import INVENTORY, run_playbook
from tests.integration.support.browser import until
from tests.integration.support.fixtures import assert_success
from tests.integration.support.guests import agent_command, run_in_guest
from tests.integration.support.monitoring import monitoring
from tests.integration.support.records import cleaned
from tests.integration.support.vms import Vm
from tools.pages import commands

SHOW, WRITE = commands("report.md")
PREFIX = "t-report-"
FOLDER, SHARED = f"/var/tmp/{PREFIX}pool", f"/srv/shared/{PREFIX}pool"
EMPTY = {"memory": "32MiB", "disks": [], "nics": []}
HOSTILE = "=cmd()<script>alert(1)</script>{{ 7*7 }}\x1b[2J"
SECRETS = {"vnc": "pLant3d1", "next": "pLant3d2", "seed": "pLant3d3", "metadata": "pLant3d4"}
MAINTENANCE = "/etc/libvirt/hooks/qemu.d/kvmops-maintenance"


class Reporter:
    """Runs the commands of the manual. ssh counts its attempts to reach a dead host, and fails."""

    def __init__(self, directory):
        self.directory, self.files, self.attempts = directory, directory / "report", directory / "attempts"

    def run(self, *hosts, dead=(), code=0, command=WRITE, options=(), groups=None, **variables):
        lost = {"ansible_host": "lost", "ansible_ssh_extra_args": f"-o 'ProxyCommand=sh -c \"echo >>{self.attempts}\"'"}
        inventory = yaml.safe_load(INVENTORY.read_text())
        inventory["kvm_hosts"]["hosts"] = {name: lost if name in dead else {} for name in hosts}
        (self.directory / "hosts.yml").write_text(yaml.safe_dump({**inventory, **(groups or {})}, sort_keys=False))
        self.attempts.write_text("")
        playbook, *given = shlex.split(command.replace("=report", f"={self.files}"))[3:]
        variables = {"kvm_report_formats": "text,json,csv", **variables} if given else variables
        run = run_playbook(playbook, variables, *given, *options, inventory=self.directory / "hosts.yml")
        assert run.code == code, run.output
        return run

    @property
    def report(self):
        return json.loads((self.files / "report.json").read_text())

    def one(self, key, name):
        (found,) = [entry for entry in self.report[key] if entry["name"] == name]
        return found

    def findings(self, prefix=PREFIX, host=None):
        """Return the parameters by kind and object."""
        own = (each for each in self.report["findings"] if prefix in each["object"] and host in (None, each["host"]))
        return {(found["kind"], found["object"].replace(PREFIX, "")): found["parameters"] for found in own}


@pytest.fixture
def reporter(tmp_path, lab, prepared_host):
    with cleaned(lab, PREFIX, FOLDER, SHARED):
        yield Reporter(tmp_path)


@pytest.fixture
def machine(reporter, lab, run_module):
    return lambda name, host="h1": Vm(lab, run_module, host, PREFIX + name)


@pytest.fixture
def small_pool(reporter, lab, run_module):
    lab.exec("h1", "sh", "-c", f"mkdir {FOLDER} && mount -t tmpfs -o size=4m tmpfs {FOLDER}")
    assert_success(run_module("h1", "kvm_pool", name=f"{PREFIX}pool", target=FOLDER))
    yield f"{PREFIX}pool"
    lab.exec("h1", "umount", "--lazy", FOLDER)


def near(expected, whole=None):
    return pytest.approx(expected, abs=0.02 * (whole or expected))


def test_guest_with_hostile_name_and_secrets(reporter, machine, lab):
    vm = machine("guest")
    vm.ensure(
        template="t-tiny",
        memory="128MiB",
        state="running",
        wait_for="agent",
        project="=1+1",
        graphics=[{"type": "vnc", "password": SECRETS["vnc"]}],
        cloud_init={"user_data": f"#cloud-config\npassword: {SECRETS['seed']}\n"},
        metadata={"token": SECRETS["metadata"]},
    )
    vm.ensure(graphics=[{"type": "vnc", "password": SECRETS["next"]}], apply="next_boot", wait_for="ip")
    encoded = base64.b64encode(HOSTILE.encode()).decode()
    run_in_guest(vm, f"echo {encoded} | base64 -d > /proc/sys/kernel/hostname")

    run = reporter.run("h1", options=["-vvv"], kvm_report_formats=None)

    found, shown = reporter.one("vms", vm.name), HOSTILE.replace("\x1b", "\\x1b")
    files = {file.name: file.read_text() for file in reporter.files.iterdir()}
    (row,) = [row for row in csv.DictReader(io.StringIO(files["report-vms.csv"])) if row["name"] == vm.name]
    assert (found["hostname"], row["hostname"], row["project"]) == (shown, f"'{shown}", "'=1+1")
    assert shown in files["report.txt"]
    (lines,) = [line["result"]["msg"] for line in run.lines if line.get("action") == "ansible.builtin.debug"]
    assert shown in "\n".join(lines)
    texts = {**files, "output": run.output}
    assert [(name, bad) for name in texts for bad in (*SECRETS.values(), "\x1b[2J") if bad in texts[name]] == []
    assert "<script>alert" not in files["report.html"]
    assert {file.stat().st_mode & 0o777 for file in reporter.files.iterdir()} == {0o600}
    assert found["os"] == agent_command(vm, "guest-get-osinfo")["pretty-name"]
    assert found["addresses"][0] in lab.exec("h1", "virsh", "domifaddr", vm.name)
    image = Image.open(io.BytesIO(base64.b64decode(found["screenshot"])))
    assert (image.width, len(image.getcolors()) > 1) == (400, True)


def test_figures_agree_with_proc_and_virsh(reporter, machine, lab, small_pool):
    vm = machine("figures")
    disk = {"name": "root", "size": "64MiB", "format": "raw", "pool": small_pool, "overcommit": True}
    vm.ensure(**{**EMPTY, "disks": [disk]}, vcpus=2, state="running")
    lab.exec("h1", "sh", "-c", f"dd if=/dev/urandom of={FOLDER}/{vm.name}-root.raw bs=1M count=2 conv=notrunc,nocreat")
    vm.domain.suspend()

    def numbers(*command):
        return {
            key: int(value) for key, value in re.findall(r"^(\w[\w ()]*?):? +(\d+)", lab.exec("h1", *command), re.M)
        }

    before = numbers("cat", "/proc/meminfo")
    # A screenshot would add to the memory of QEMU.
    reporter.run("h1", kvm_report_screenshots=False)
    samples = [before, numbers("cat", "/proc/meminfo")]

    capacity, found = reporter.one("hosts", "h1")["capacity"], reporter.one("vms", vm.name)
    total, used = before["MemTotal"] * 1024, [(each["MemTotal"] - each["MemAvailable"]) * 1024 for each in samples]
    assert (capacity["memory"]["total"], capacity["cpu"]["total"]) == (total, numbers("virsh", "nodeinfo")["CPU(s)"])
    assert min(used) - total / 50 < capacity["memory"]["used"] < max(used) + total / 50
    info, block = vm.domain.info(), vm.domain.blockInfo("vda")
    assert (found["vcpus"], found["memory"], found["storage"]) == (info[3], info[2] * 1024, block[0])
    assert found["storage_used"] == near(block[1])
    assert found["memory_used"] == near(numbers("virsh", "dommemstat", vm.name)["rss"] * 1024)
    assert found["cpu_percent"] == near(0, 100)
    lab.exec("h1", "virsh", "pool-refresh", small_pool)
    pool = numbers("virsh", "pool-info", "--bytes", small_pool)
    expected = {"total": pool["Capacity"], "assigned": block[0], "used": near(pool["Allocation"])}
    assert reporter.one("pools", small_pool)["storage"] == expected


def test_what_needs_attention(reporter, machine, lab, run_module, small_pool):
    for version in "12":
        image = "/var/cache/kvmops-lab/guests/hello.img"
        assert_success(run_module("h1", "kvm_template", name=f"{PREFIX}base", version=version, src=image))
    machine("old").ensure(template=f"{PREFIX}base:1", memory="32MiB", project=f"{PREFIX}shop")
    assert_success(run_module("h1", "kvm_snapshot", vm=f"{PREFIX}old", name="before"))
    machine("deleted").ensure(**{**EMPTY, "disks": [{"name": "root", "size": "1MiB"}]})
    machine("deleted").ensure(state="absent", remove_disks=True)
    assert_success(run_module("h1", "kvm_volume", pool=small_pool, name="orphan.qcow2", capacity="1MiB"))
    for name in ("crashed", "changed", "healthy"):
        machine(name).ensure(memory="32MiB", disks=[{"name": "root", "size": "1MiB"}], state="running")
    lab.exec("h1", "sh", "-c", f"kill -9 $(cat /run/libvirt/qemu/{PREFIX}crashed.pid)")
    machine("changed").ensure(vcpus=2, nics=[], apply="next_boot")
    options = {**EMPTY, "disks": [{"name": "root", "size": "1MiB"}]}
    run_module.kill_after_call("h1", "kvm_vm", "virConnect.defineXML", name=f"{PREFIX}half", **options)
    full = machine("full")
    disks = [
        {"name": "root"},
        {"name": "data", "size": "16MiB", "format": "raw", "pool": small_pool, "overcommit": True},
    ]
    full.ensure(template="t-tiny", memory="128MiB", disks=disks, state="running", wait_for="agent")
    script = "sleep 1; dd if=/dev/urandom of=/dev/vdb bs=1M count=8 conv=fsync"
    agent_command(full, "guest-exec", path="/bin/sh", arg=["-c", script])
    until(lambda: full.domain.state()[0] == libvirt.VIR_DOMAIN_PAUSED)
    state = '# state: {"state": "maintenance", "vms": {}}'
    lab.exec("h2", "sh", "-c", f"mkdir -p $(dirname {MAINTENANCE}); echo '{state}' > {MAINTENANCE}")
    before = lab.dump("h1")

    try:
        reporter.run("h1", "h2", kvm_report_snapshot_days=0, kvm_quotas=[{"project": f"{PREFIX}shop", "vms": 1}])
    finally:
        lab.exec("h2", "rm", MAINTENANCE)

    found = reporter.findings()
    assert set(found) == {
        ("vm_crashed", "crashed"),
        ("vm_io_error", "full"),
        ("vm_restart", "changed"),
        ("vm_interrupted", "half"),
        ("pool_full", "pool"),
        ("volumes_unused", "pool"),
        ("snapshots_old", "old"),
        ("template_outdated", "base:1"),
        ("quota_near", "project shop"),
    }
    assert {"vcpus", "NIC"} <= {name.split()[0] for name in found["vm_restart", "changed"]["names"]}
    assert found["volumes_unused", "pool"]["names"] == ["orphan.qcow2"]
    default = reporter.findings("default", "h1")
    assert f"{PREFIX}deleted" in default["trash", "default"]["names"]
    assert PREFIX not in str(default.get(("volumes_unused", "default")))
    assert (reporter.one("hosts", "h2")["state"], reporter.one("vms", f"{PREFIX}crashed")["state"]) == (
        "maintenance",
        "crashed",
    )
    assert not [each for each in reporter.report["findings"] if each["kind"] == "source_failed"]
    assert lab.dump("h1")["domains"] == before["domains"]


def test_vms_of_a_dead_first_host_are_in_the_records(reporter, machine, run_module):
    pool = {"name": f"{PREFIX}shared", "target": SHARED}
    for host in ("h2", "h3"):
        assert_success(run_module(host, "kvm_pool", **pool, _records={"host": host, "pools": [pool["name"]]}))
    machine("shared", "h2").ensure(**{**EMPTY, "disks": [{"name": "root", "size": "1MiB", "pool": pool["name"]}]})

    run = reporter.run("h2", "h3", dead=["h2"], code=4)

    assert f"{PREFIX}shared" in reporter.findings("h2")["host_silent", "h2"]["vms"]
    found = reporter.one("vms", f"{PREFIX}shared")
    assert (found["host"], found["state"], found["memory"]) == ("h2", "unknown", 32 * 2**20)
    assert ("volumes_unused", "shared") not in reporter.findings()
    assert "Not read: h2." in run.output
    assert reporter.attempts.read_text() == "\n"


def test_all_hosts_are_dead(reporter, machine):
    machine("last", "h2").ensure(**EMPTY)
    groups = {
        "east": {"children": {"one": {"hosts": {"h2": {"kvm_cluster": "one"}}}}},
        "two": {"hosts": {"h3": {"kvm_cluster": "two"}}},
    }
    reporter.run("h2", groups={"east": groups["east"]})

    reporter.run("h2", "h3", dead=["h2", "h3"], code=4, groups=groups)

    found = reporter.findings("h")
    assert set(found) == {("host_silent", "h2"), ("host_silent_unknown", "h3")}
    assert f"{PREFIX}last" in found["host_silent", "h2"]["vms"]
    centers = [{"name": "east", "clusters": ["one"]}, {"name": None, "clusters": ["two"]}]
    assert reporter.report["data_centers"] == centers
    assert reporter.attempts.read_text() == "\n\n"


def test_host_without_libvirt_fails_after_the_report(reporter):
    groups = {"broken": {"hosts": {"h3": {"kvm_uri": "qemu:///system?socket=/nonexistent"}}}}
    run = reporter.run("h2", "h3", code=2, groups=groups)
    assert [reporter.one("hosts", name)["state"] for name in ("h2", "h3")] == ["up", "silent"]
    assert run.failures() == [reporter.findings("h3")["source_failed", "h3"]["error"]]


def test_broken_pool_and_hanging_agent_lose_nothing_else(reporter, machine, lab, run_module):
    vm = machine("hanging")
    vm.ensure(template="t-tiny", memory="128MiB", state="running", wait_for="agent")
    agent_command(vm, "guest-exec", path="/bin/sh", arg=["-c", "sleep 1; kill -STOP $(pidof qemu-ga)"])
    assert_success(run_module("h1", "kvm_pool", name=f"{PREFIX}pool", target=FOLDER))
    lab.exec("h1", "rmdir", FOLDER)

    reporter.run("h1")

    lab.exec("h1", "mkdir", FOLDER)
    assert set(reporter.findings()) == {("vm_agent_silent", "hanging")}
    assert reporter.findings("h1")["source_failed", "h1"]["source"] == f"pool {PREFIX}pool"
    found = reporter.one("vms", vm.name)
    assert (found["state"], found["hostname"], bool(found["storage"] and found["screenshot"])) == (
        "running",
        None,
        True,
    )
    assert lab.libvirt("h1").storagePoolLookupByName(f"{PREFIX}pool").isActive()


def test_text_only_check_mode_and_mistakes(reporter, machine):
    for name in "ab":
        machine(name).ensure(**EMPTY)
    run = reporter.run("h1", command=SHOW, kvm_select=f"{PREFIX}a")
    assert (run.changed, f"{PREFIX}a" in run.output, f"{PREFIX}b" in run.output) == ({"h1": 0}, True, False)
    assert "Would write" in reporter.run("h1", options=["--check"]).output
    assert not reporter.files.exists()
    reporter.files.touch()
    run = reporter.run("h1", code=2)
    assert (f"{PREFIX}a" in run.output, "cannot be written" in run.failures()[0]) == (True, True)


def test_history_events_and_drift(reporter, machine, lab, run_module):
    vm = machine("watched", "h2")
    with monitoring(lab, run_module, "h2"):
        vm.ensure(**EMPTY, state="running")
        lab.exec("h2", "systemctl", "start", "kvmops-sample.service")
        variables = {"kvm_manage_hosts": False, "kvm_vms": [{"name": vm.name, "host": "h2", "vcpus": 2}]}
        run = reporter.run("h3", "h2", dead=["h3"], code=4, kvm_report_drift=True, **variables)

    report = reporter.report
    assert any(reporter.one("vms", vm.name)["history"]["day"]["metrics"]["memory_used"])
    assert set(reporter.one("hosts", "h2")["history"]) == {"day", "month", "quarter"}
    assert (vm.name, "started") in [(event["vm"], event["event"]) for event in report["events"]]
    assert (vm.name, "vcpus") in [(each["name"], each["option"]) for each in report["drift"]["differences"]]
    assert (report["drift"]["status"], "Not compared on h3" in run.output) == ("incomplete", True)
    assert (reporter.one("hosts", "h3")["state"], reporter.attempts.read_text()) == ("silent", "\n")


def test_shared_storage_that_hangs(reporter, machine, lab, run_module):
    assert_success(run_module("h3", "kvm_pool", name=f"{PREFIX}shared", target=SHARED))
    machine("local", "h3").ensure(**EMPTY, state="running")
    client = lab.exec("h3", "pgrep", "-f", "^[^ ]*glusterfs .* /srv/shared$").split()
    lab.exec("h3", "kill", "-STOP", *client)
    try:
        reporter.run("h3", kvm_report_timeout=20)
    finally:
        lab.exec("h3", "kill", "-CONT", *client)

    failed = [each["parameters"]["source"] for each in reporter.report["findings"] if each["kind"] == "source_failed"]
    assert f"pool {PREFIX}shared" in failed
    assert reporter.one("pools", f"{PREFIX}shared")["free"] is None
    assert (reporter.one("hosts", "h3")["state"], reporter.one("vms", f"{PREFIX}local")["state"]) == ("up", "running")


@pytest.mark.debian12
def test_values_that_libvirt_adds_at_the_start_need_no_restart(reporter, machine):
    vm = machine("rich")
    disks = [{"name": "root", "size": "1MiB"}, {"name": "data", "size": "1MiB", "bus": "scsi"}]
    options = {"memory": "64MiB", "memory_max": "128MiB", "vcpus": 1, "vcpus_max": 2, "cpu": {"mode": "host-model"}}
    vm.ensure(
        **options, disks=disks, firmware="efi", tpm={"enabled": True}, watchdog={"enabled": True}, state="running"
    )
    assert_success(vm.modules("h1", "kvm_snapshot", vm=vm.name, name="running"))
    vm.domain.suspend()
    reporter.run("h1", kvm_report_screenshots=False)
    assert reporter.findings() == {}
