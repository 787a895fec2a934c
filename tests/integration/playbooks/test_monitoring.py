# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role monitoring: installation, figures, migrations, and faults of its host."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import time

import pytest

from tests.integration.playbooks.running import play, run_command
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.guests import run_in_guest
from tests.integration.support.marks import memory_pool
from tests.integration.support.monitoring import (
    PREFIX,
    STATE,
    define,
    events,
    gauges,
    history,
    monitored,
    sample,
    sql,
    uninstall,
    wait_until,
)
from tests.integration.support.updates import update_source
from tools.pages import commands

__all__ = ["monitored"]

INSTALL, SAMPLE, SHOW = commands("monitoring.md")
LINK, READING = "/var/lib/prometheus/node-exporter/kvmops.prom", "/run/kvmops-monitoring/reading.json"


@pytest.fixture
def removed(lab, run_module):
    yield
    uninstall(lab, run_module, "h1")


def install(*options, code=0, **variables):
    run = run_command(" ".join([INSTALL, "--limit=h1", *options]), {"kvm_monitoring": True, **variables})
    assert run.code == code, run.output
    return run


def configure(run_module, state):
    return run_module("h1", "_monitoring", name="h1", state=state)


def plans(run):
    return [line["summary"] for _host, result in run.results("_monitoring") for line in result["plan"]]


def files(lab):
    names = ("-name", "kvmops-sample.*", "-o", "-name", "kvmops-events.*", "-o", "-name", "kvmops*.p[ry][oz]*")
    return lab.exec("h1", "find", "/etc", "/usr/local", "/var/lib/prometheus", "/var/tmp", *names, check=False).split()


@pytest.mark.quick
@pytest.mark.usefixtures("removed")
def test_site_takes_the_first_sample(lab, run_module):
    """The inventory has a variable of its own that resembles one of the role."""
    install(monitoring_host="nagios.example.org")
    lab.exec("h1", *shlex.split(SAMPLE))
    found = gauges(lab.exec("h1", *shlex.split(SHOW)))
    assert (found["libvirt_up"], found["history_up"]) == (1, 1)
    assert found["host_memory_bytes"] in history(run_module, ["h1"])["periods"]["hour"]["hosts"]["h1"]["memory"]


@pytest.mark.usefixtures("removed")
def test_install_change_and_remove(lab, run_module):
    assert "Plan the monitoring" not in install(kvm_monitoring=None).output
    checked = install("--check", "--diff")
    assert files(lab) == []
    assert plans(install()) == plans(checked) != []
    assert install().changed == {"h1": 0}
    first = gauges(lab.exec("h1", "cat", LINK))["sample_timestamp_seconds"]
    wait_until(lambda: gauges(lab.exec("h1", "cat", LINK))["sample_timestamp_seconds"] > first)

    lab.exec("h1", "systemctl", "stop", "kvmops-events")
    assert [line["summary"] for line in configure(run_module, "present")["plan"]] == ["start kvmops-events.service"]
    install(kvm_metrics_directory="/var/tmp/t monitoring/", kvm_history_size="16m")
    assert "kvmops_libvirt_up" in lab.exec("h1", "cat", "/var/tmp/t monitoring/kvmops.prom")
    assert LINK not in files(lab)

    install(kvm_monitoring=False)
    lab.exec("h1", "rmdir", "/var/tmp/t monitoring")
    assert files(lab) == []
    assert lab.exec("h1", "systemctl", "is-active", "kvmops-events", check=False).strip() == "inactive"
    assert not assert_success(configure(run_module, "absent"))["changed"]
    assert history(run_module, ["h1"])["hosts"]["h1"]["installed"] is False
    assert "host" in sql(lab, "h1", "SELECT kind FROM objects")

    sql(lab, "h1", "PRAGMA user_version = 2")
    assert "from a later version" in configure(run_module, "present")["msg"]
    assert "kvm_history_size 1MiB is out of range" in install(code=2, kvm_history_size="1MiB").output
    assert files(lab) == []


def reference(lab, vm):
    """Return what /proc and virsh show."""
    script = f"cat /proc/stat /proc/meminfo; virsh domstats {vm.name}"
    text = lab.exec(vm.host, "sh", "-c", script)
    found = {name: int(value) for name, value in re.findall(r"^ *([\w.]+)(?:=|: +)(\d+)", text, re.MULTILINE)}
    ticks = [int(number) for number in text.split()[1:8]]
    return {**found, "total": sum(ticks), "busy": sum(ticks) - ticks[3] - ticks[4]}


def bracketed_sample(lab, vm):
    """Return a sample, its monotonic time, and the references around it. The counters of a paused VM stand still."""
    vm.domain.suspend()
    begin, before, text = time.monotonic(), reference(lab, vm), sample(lab, vm.host)
    after, end = reference(lab, vm), time.monotonic()
    vm.domain.resume()
    moment = json.loads(lab.exec(vm.host, "cat", READING))["vms_time"]
    assert begin < moment < end  # The hosts have the clock of this machine.
    return text, moment, before, after


@pytest.mark.usefixtures("monitored")
@pytest.mark.debian12
def test_figures_agree_with_proc_and_virsh(lab, run_module, vm):
    options = {"template": TEMPLATE, "vcpus": 2, "nics": [{"network": "default"}], "balloon": {"stats_period": 1}}
    vm.ensure(state="running", wait_for="ip", timeout=600, **options)
    vm.ensure(wait_for="agent", timeout=600)
    _text, begin, early, old = bracketed_sample(lab, vm)
    run_in_guest(
        vm, "dd if=/dev/urandom of=/root/a bs=1M count=4; sync; echo 3 >/proc/sys/vm/drop_caches; md5sum /root/a"
    )
    run_in_guest(vm, "ping -c 5 -s 30000 192.168.101.1")
    time.sleep(max(begin + 30 - time.monotonic(), 0))
    text, end, new, late = bracketed_sample(lab, vm)
    found, seconds = {**gauges(text), **gauges(text, vm=vm.name)}, end - begin

    def rate(group, counter):
        keys = [f"{group}.{number}.{counter}" for number in range(new[f"{group}.count"])]
        return sum(new[key] - old[key] for key in keys) / seconds

    def middle(first, second, key):
        return (first[key] + second[key]) / 2

    busy, total = (middle(new, late, key) - middle(early, old, key) for key in ("busy", "total"))
    expected = {
        "vm_cpu_usage_ratio": (middle(new, late, "cpu.time") - middle(early, old, "cpu.time")) / 1e9 / seconds / 2,
        "vm_memory_bytes": new["balloon.current"] * 1024,
        "vm_memory_resident_bytes": new["balloon.rss"] * 1024,
        "vm_memory_used_bytes": (late["balloon.available"] - late["balloon.usable"]) * 1024,
        "vm_disk_read_bytes_per_second": rate("block", "rd.bytes"),
        "vm_disk_write_bytes_per_second": rate("block", "wr.bytes"),
        "vm_network_receive_bytes_per_second": rate("net", "rx.bytes"),
        "vm_network_transmit_bytes_per_second": rate("net", "tx.bytes"),
        "host_cpu_usage_ratio": busy / total,
        "host_memory_bytes": new["MemTotal"] * 1024,
        "host_memory_used_bytes": (new["MemTotal"] - middle(new, late, "MemAvailable")) * 1024,
    }
    print(*(f"{name}: {found[name]} ({found[name] / value - 1:+.2%})" for name, value in expected.items()), sep="\n")
    # Ratios have three digits.
    assert {name: found[name] for name in expected} == pytest.approx(expected, rel=0.02, abs=0.001)
    stored = history(run_module, ["h1"])["periods"]["hour"]["vms"][vm.domain.UUIDString()]
    assert found["vm_disk_write_bytes_per_second"] in stored["disk_write"]


@pytest.mark.usefixtures("monitored")
def test_pool_is_measured_without_a_refresh(lab):
    name = f"{PREFIX}pool"
    with memory_pool(lab, "h1", name, "64M") as directory:
        lab.exec("h1", "fallocate", "--length=16M", f"{directory}/grown")
        found, pool = gauges(sample(lab, "h1"), pool=name), lab.libvirt("h1").storagePoolLookupByName(name)
        assert pool.info()[2] == 0
        pool.refresh()
        assert [found[f"pool_{size}_bytes"] for size in ("capacity", "allocation", "available")] == pool.info()[1:]
        pool.setAutostart(1)
        pool.destroy()
        assert gauges(sample(lab, "h1"), pool=name) == {"pool_up": 0}


def start_migration(lab, domain):
    """Return the process of a migration to h2 that cannot complete, once it transfers memory."""
    options = ("--live", "--persistent", "--undefinesource", "--bandwidth=1")
    process = subprocess.Popen(lab.ssh("h1", "virsh", "migrate", *options, domain.name(), "qemu+ssh://h2/system"))
    wait_until(lambda: domain.jobStats().get("memory_processed"))
    return process


@pytest.mark.usefixtures("monitored")
@pytest.mark.debian12
def test_sample_during_a_migration_and_history_after_it(lab, run_module):
    moving, staying = define(lab, "moving", "dirty.img", memory=160), define(lab, "staying")
    name, uuid = moving.name(), moving.UUIDString()
    moving.create()
    staying.create()
    wait_until(lambda: moving.memoryStats()["rss"] > 150 * 1024)
    sample(lab, "h1")
    with start_migration(lab, moving) as process:
        moving.abortJob()
    assert process.returncode
    with start_migration(lab, moving) as process:
        try:
            source, destination = sample(lab, "h1"), sample(lab, "h2")
            assert process.poll() is None
        finally:
            moving.migrateSetMaxSpeed(10_000)
            moving.migrateSetMaxDowntime(100_000)
    assert process.returncode == 0
    assert gauges(source, vm=name)["vm_cpu_usage_ratio"] > 0
    assert "vm_disk_read_bytes_per_second" in gauges(source, vm=staying.name())
    assert gauges(destination, vm=name, state="migrating") == {"vm_state": 1}
    assert "vm_memory_bytes" not in gauges(destination, vm=name)
    assert gauges(destination, vm=name, event="failed") == {"vm_recent_events": 1}

    lab.domain("h2", name).suspend()
    wait_until(lambda: time.time() // 60 > gauges(source)["sample_timestamp_seconds"] // 60)
    lab.domain("h2", name).resume()
    assert "vm_cpu_usage_ratio" not in gauges(sample(lab, "h2"), vm=name)
    after = gauges(sample(lab, "h2"), vm=name)["vm_cpu_usage_ratio"]
    lab.domain("h2", name).destroy()
    assert gauges(sample(lab, "h1"), vm=name) == {}
    merged = history(run_module)
    *_earlier, first, last = (cpu for cpu in merged["periods"]["hour"]["vms"][uuid]["cpu_percent"] if cpu is not None)
    assert [first, last] == pytest.approx([100 * gauges(source, vm=name)["vm_cpu_usage_ratio"], 100 * after])
    assert merged["vms"][uuid]["host"] == "h2"
    moves = [[each for each in events(run_module, host, name) if each.startswith("migration")] for host in ("h1", "h2")]
    arrivals = ["migration incoming", "migration failed", "migration incoming", "migration arrived"]
    assert moves == [["migration departed"], arrivals]


@pytest.mark.usefixtures("monitored")
def test_full_disk_and_damaged_file(lab, run_module):
    def shell(script):
        lab.exec("h1", "sh", "-ec", script)

    shell(f"mount -t tmpfs -o size=1M t {STATE}; systemctl restart kvmops-events")
    try:
        sample(lab, "h1")
        wait_until(lambda: "states" in sql(lab, "h1", "SELECT name FROM notes"))
        shell(f"cat /dev/zero >{STATE}/filler || true")
        name = define(lab, "full").name()
        found = gauges(sample(lab, "h1", check=False))
        assert (found["history_up"], "host_cpu_usage_ratio" in found) == (0, True)
        wait_until(
            lambda: "disk is full" in lab.exec("h1", "journalctl", "--since=-3min", "--identifier=kvmops-events")
        )
        assert name in lab.exec("h1", "journalctl", "--identifier=kvmops-events")
        shell(f"rm {STATE}/filler")
        assert gauges(sample(lab, "h1"))["history_up"] == 1
        assert wait_until(lambda: events(run_module, "h1", name)) == ["lifecycle defined"]

        shell(f"dd if=/dev/zero of={STATE}/history.db bs=100 count=1 conv=notrunc; echo '{{' >{READING}")
        assert "cannot be read" in history(run_module)["hosts"]["h1"]["problem"]
        assert gauges(sample(lab, "h1"))["history_up"] == 1
        assert "was damaged" in history(run_module)["hosts"]["h1"]["problem"]
    finally:
        shell(f"umount --lazy {STATE}")


@pytest.mark.usefixtures("monitored")
def test_upgrade_with_a_reboot(lab, run_module):
    boot = lab.exec("h2", "cat", "/proc/sys/kernel/random/boot_id")
    first = history(run_module, ["h2"])["hosts"]["h2"]["last_sample"]
    with update_source(lab, ["h2"]) as updates:
        updates.publish("2")
        variables = {"kvm_upgrade_packages": "t-upgrade*", "kvm_upgrade_reboot": "always", "kvm_monitoring": True}
        run = play("upgrade", variables, "--limit=h2")
        assert run.code == 0, run.output
    lab.disconnect("h2")
    assert lab.exec("h2", "cat", "/proc/sys/kernel/random/boot_id") != boot
    wait_until(lambda: history(run_module, ["h2"])["hosts"]["h2"]["last_sample"] > first)
    name = define(lab, "later", host="h2").name()
    assert wait_until(lambda: events(run_module, "h2", name)) == ["lifecycle defined"]
    assert [event for event in history(run_module, ["h2"])["events"] if event["severity"] != "info"] == []
