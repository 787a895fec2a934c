# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Samples from readings, their text for the node exporter, and the program. The lab tests have real readings."""

from __future__ import annotations

import os
import subprocess
import sys
from threading import Event

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring import (
    exporter,
    program,
    readings,
    spec,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.metrics import samples_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.textfile import exposition, gauges
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.programs import program_file

RATES = {"cpu_percent": 25, "disk_read": 10, "disk_write": 20, "network_receive": 30, "network_transmit": 40}


def reading(seconds, uptime=None, without="none", **vm):
    """Return a reading of a host and a VM whose counters have grown at RATES during the uptime."""
    grown = seconds if uptime is None else uptime
    record = {
        "cpu.time": grown * 5 * 10**8,
        "vcpu.current": 2,
        "block.count": 1,
        "net.count": 1,
        **{f"balloon.{name}": 8 for name in ("current", "maximum", "available")},
        "balloon.usable": 6,
        "balloon.last-update": grown,
        **{f"block.0.{name}": factor * grown for name, factor in (("rd.bytes", 10), ("wr.bytes", 20))},
        "block.0.name": "vda",
        "block.0.rd.reqs": 0,
        "block.0.wr.reqs": 0,
        "net.0.name": "vnet0",
        "net.0.rx.bytes": 30 * grown,
        "net.0.tx.bytes": 40 * grown,
        "net.0.rx.pkts": 0,
        "net.0.tx.pkts": 0,
    }
    record = {key: value for key, value in record.items() if not key.startswith(without)}
    host = {
        "cpu": {"user": seconds, "kernel": 0, "idle": 3 * seconds, "iowait": 0},
        "memory": 8,
        "memory_used": 2,
        "disks": {"sda": [10 * seconds, 20 * seconds, 0, 0]},
        "nics": {"eno1": [30 * seconds, 40 * seconds, 0, 0]},
    }
    vms = {"u1": {"name": "web", "state": "running", "id": 1, "record": record, **vm}}
    return {"host": host, "host_time": seconds, "vms": vms, "vms_time": seconds, "pools": {}, "problem": ""}


def rates(before, after, kind):
    found = [sample.values for sample in samples_of(before, after) if sample.kind == kind]
    return {name: values[name] for values in found for name in RATES if values.get(name) is not None}


@pytest.mark.parametrize(
    ("before", "after", "of_host", "of_vm"),
    [
        pytest.param(reading(60), reading(120), RATES, RATES, id="steady"),
        pytest.param({}, reading(120), {}, {}, id="boot"),
        pytest.param(reading(60), reading(180), {}, {}, id="missed sample"),
        pytest.param(reading(60), reading(120, 5), RATES, {}, id="lower counters"),
        pytest.param(reading(60, 1), reading(120, 50, id=2), RATES, {}, id="restart with higher counters"),
        pytest.param(reading(60), reading(120, state="migrating"), RATES, {}, id="migrating"),
        pytest.param(reading(60, state="migrating"), reading(120), RATES, {}, id="arrived"),
        pytest.param(reading(60), reading(120, state="stopped", id=None), RATES, {}, id="stopped"),
        pytest.param(
            reading(60),
            reading(120, without="block.0"),
            RATES,
            {name: rate for name, rate in RATES.items() if not name.startswith("disk")},
            id="busy",
        ),
    ],
)
def test_rates(before, after, of_host, of_vm):
    assert (rates(before, after, "host"), rates(before, after, "vm")) == (of_host, of_vm)


@pytest.mark.parametrize(("uptime", "used"), [(120, 2048), (60, None)])
def test_an_old_report_of_the_guest_is_a_gap(uptime, used):
    assert samples_of(reading(60), reading(120, uptime))[1].values.get("memory_used") == used


def test_labels_are_escaped():
    after = reading(120, name='a"\\\nkvmops_forged 1')
    text = exposition(gauges(120, after, samples_of(reading(60), after), []))
    assert r'kvmops_vm_cpu_usage_ratio{uuid="u1",vm="a\"\\\\nkvmops_forged 1"} 0.25' in text.splitlines()
    assert "\nkvmops_forged" not in text


@pytest.mark.parametrize(
    ("pool_type", "sizes"),
    [
        ("netfs", {"path": "/p"}),
        ("logical", {"capacity": 9, "allocation": 9, "available": 0}),
        ("iscsi", {"capacity": 9}),
    ],
)
def test_sizes_of_pools(pool_type, sizes):
    content = "<capacity>9</capacity><allocation>9</allocation><target><path>/p</path></target>"
    assert readings.pool_sizes(f"<pool type='{pool_type}'>{content}</pool>") == sizes


def test_libvirt_and_file_systems_that_hang(monkeypatch):
    """Both are replaced by functions that wait."""
    released = Event()
    monkeypatch.setattr(readings, "_LIBVIRT_SECONDS", 0)
    monkeypatch.setattr(readings, "_FILE_SYSTEM_SECONDS", 0)
    monkeypatch.setattr(readings, "_ask_libvirt", lambda _found: released.wait())
    status = os.statvfs("/")
    monkeypatch.setattr(os, "statvfs", lambda _path: released.wait() and status)
    try:
        found, pools = readings.take_reading(), readings._measured({"nfs": {"path": "/"}})
    finally:
        released.set()
    assert ("has not answered" in found["problem"], pools) == (True, {"nfs": {}})
    assert [sample.kind for sample in samples_of(reading(60), found)] == ["host"]


@pytest.mark.parametrize(
    ("command", "cure"),
    [
        ("/usr/bin/prometheus-node-exporter", ""),
        ("node_exporter --collector.textfile.directory /var/lib/prometheus/*/", ""),
        ("less --collector.textfile.directory=/x", ""),
        ("node_exporter", "start it with --collector.textfile.directory=/var/lib/prometheus/node-exporter."),
        ("prometheus-node-exporter --collector.textfile.directory=/x", "set kvm_metrics_directory to /x."),
    ],
)
def test_a_node_exporter_that_reads_another_directory(tmp_path, command, cure):
    (tmp_path / "7").mkdir()
    (tmp_path / "7" / "cmdline").write_text(f"{command} ".replace(" ", "\0"))
    warnings = exporter.exporter_warnings("/var/lib/prometheus/node-exporter/kvmops.prom", str(tmp_path))
    assert "".join(warnings).partition("; ")[2] == cure


def test_a_file_of_the_user_is_not_replaced(tmp_path):
    (tmp_path / "kvmops.prom").touch()
    link = spec.metrics_link(f"{tmp_path}/")
    assert exporter.deleted_link(link) == exporter.created_link(spec.metrics_link("")) == []
    with pytest.raises(ValidationError, match="is not from this collection"):
        exporter.created_link(link)


@pytest.mark.parametrize(
    ("check", "text"),
    [
        *((spec.history_size, text) for text in ("256", "15MiB", "1TiB", "")),
        *((spec.metrics_link, text) for text in ("relative", "/a\nExecStart=b")),
    ],
)
def test_invalid_settings(check, text):
    with pytest.raises(ValidationError, match=r"^kvm_"):
        check(text)


def test_the_program_contains_all_that_it_imports(tmp_path):
    path = str(tmp_path / "program.pyz")
    (change,) = program_file(path, program)
    change.apply(None)
    assert list(program_file(path, program)) == []
    done = subprocess.run([sys.executable, "-I", path], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr[:25]) == (2, "systemd runs this program")
