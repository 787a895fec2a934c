# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The database of a host, and the merged history of several hosts, with real SQLite files."""

from __future__ import annotations

import json
import sqlite3
from contextlib import closing

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring import database, history
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.database import DAY, HOUR, MINUTE
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.monitoring.samples import Sample, add_samples
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.host_histories import merge_history

NOON = 20_000 * DAY + 12 * HOUR
MIB = 1024**2


@pytest.fixture
def path(tmp_path):
    return tmp_path / "history?.db"


def vm(cpu, uuid="u1", name="web01"):
    return Sample("vm", uuid, name, {"cpu_percent": cpu, "memory": MIB})


def store(path, samples_by_time, size=MIB):
    def change(connection):
        for now, samples in samples_by_time.items():
            add_samples(connection, now, [Sample("host", "", "", {"memory": 7}), *samples], size)

    database.write(str(path), size, change)


def answer(path, step, count, end, **more):
    return history.read_database(str(path), [{"name": "p", "span": step * count, "step": step, **more}], end, 10)


def cpu(path, step, count, end):
    return merge_history({"h1": answer(path, step, count, end)})["periods"]["p"]["vms"]["u1"]["cpu_percent"]


def query(path, text):
    with closing(sqlite3.connect(path)) as connection:
        return connection.execute(text).fetchall()


@pytest.mark.parametrize(
    ("step", "values"),
    [
        (MINUTE, [None, 10, None, None, 0, 50]),
        (2 * MINUTE, [None, None, None, 10, 0, 50]),
        (HOUR, [None, None, None, None, None, 20]),
        (DAY, [None, None, None, None, None, 20]),
    ],
)
def test_gaps_stay_gaps_and_do_not_lower_means(path, step, values):
    store(path, {NOON: [vm(10)], NOON + 60: [vm(None)], NOON + 180: [vm(0)], NOON + 240: [vm(50)]})
    assert cpu(path, step, 6, NOON + 250) == values


def test_history_follows_the_uuid(tmp_path):
    first, second = tmp_path / "1", tmp_path / "2"
    store(first, {NOON - HOUR: [vm(5)], **{NOON + 60 * minute: [vm(10)] for minute in range(3)}})
    store(second, {NOON + 180: [vm(50, name="renamed"), vm(99, "u2", "web01")], NOON + HOUR: [vm(7, name="renamed")]})
    answers = {"h2": answer(second, HOUR, 4, NOON + HOUR), "h1": answer(first, HOUR, 4, NOON)}
    merged = merge_history(answers)
    assert merged["periods"]["p"]["vms"]["u1"]["cpu_percent"] == [None, 5, 20, 7]
    assert merged["periods"]["p"]["vms"]["u1"]["memory_used"] == [None] * 4
    assert merged["periods"]["p"]["hosts"]["h1"]["memory"] == [None, 7, 7, None]
    assert merged["vms"]["u1"] == {"name": "renamed", "host": "h2", "last_seen": NOON + HOUR}
    assert json.loads(json.dumps(merged)) == merged


def test_pools_without_vms(path):
    store(path, {NOON: [vm(1), Sample("pool", "big", "big", {"capacity": 2**64})]})
    period = merge_history({"h1": answer(path, DAY, 1, NOON, vms=False)})["periods"]["p"]
    assert (period["vms"], period["pools"]["h1"]["big"]["capacity"]) == ({}, [2**64])


@pytest.mark.parametrize(("step", "kept"), [(MINUTE, DAY), (HOUR, 60 * DAY), (DAY, 1827 * DAY)])
def test_retention(path, step, kept):
    store(path, {NOON: [vm(1, "gone")]})
    later = [(step, NOON - NOON % step + number * step) for number in range(1, kept // step)]
    database.write(str(path), MIB, lambda connection: connection.executemany("INSERT INTO slots VALUES (?, ?)", later))
    oldest = f"SELECT count(*) FROM samples WHERE step = {step} AND time <= {NOON}"
    store(path, {NOON + kept: []})
    assert query(path, oldest) == [(2,)]
    store(path, {NOON + kept + step: []})
    assert query(path, oldest) == [(0,)]


@pytest.mark.parametrize("jump", [20 * 365 * DAY, -20 * 365 * DAY, -60])
def test_a_jump_of_the_clock_loses_nothing(path, jump):
    store(path, {NOON - 120: [vm(1)], NOON: [vm(2)], NOON + jump: [vm(None)], NOON + 60: [vm(3)]})
    assert cpu(path, MINUTE, 4, NOON + 60) == [1, None, 2, 3]


@pytest.mark.parametrize("lifetime", [1, 10, 1000])
@pytest.mark.parametrize("step", [MINUTE, DAY])
def test_size_is_bounded_while_vms_come_and_go(path, lifetime, step):
    size = MIB // 8
    for number in range(0, 120, 20):
        vms = {
            n: [vm(n, f"{n // lifetime}-{each}", "x" * 60) for each in range(30)] for n in range(number, number + 20)
        }
        store(path, {NOON + n * step: samples for n, samples in vms.items()}, size)
        assert path.stat().st_size <= size
    merged = merge_history({"h1": answer(path, step, 120, NOON + 119 * step)})
    newest = merged["periods"]["p"]["vms"][f"{119 // lifetime}-0"]["cpu_percent"]
    assert (newest[0], newest[-1]) == (None, 119)
    assert path.stat().st_size > size / 2


def test_a_lower_bound_shrinks_the_file(path):
    store(path, {NOON + 60 * n: [vm(n, f"u{each}") for each in range(100)] for n in range(60)})
    assert path.stat().st_size > MIB // 4
    store(path, {NOON + HOUR: [vm(1)]}, MIB // 8)
    assert path.stat().st_size <= MIB // 8


def test_a_failed_write_keeps_the_history(path):
    store(path, {NOON: [vm(1)]})
    with pytest.raises(KvmError, match="disk is full"):
        store(path, {NOON + 60: [vm(2, str(number), "x" * MIB) for number in range(2)]})
    assert cpu(path, MINUTE, 2, NOON + 60) == [1, None]


@pytest.mark.parametrize("offset", [0, 4096, -4096])
def test_a_damaged_file_is_set_aside(path, offset):
    store(path, {NOON: [vm(1)]})
    content = bytearray(path.read_bytes())
    content[offset : offset + 100] = b"\xff" * 100
    path.write_bytes(content)
    assert answer(path, DAY, 2, NOON)["installed"]
    store(path, {NOON + DAY: [vm(2)]})
    assert cpu(path, DAY, 2, NOON + DAY) == [None, 2]
    assert "was damaged" in answer(path, DAY, 2, NOON)["problem"]
    assert path.with_suffix(".db.damaged").read_bytes() == content


def test_a_newer_format_is_refused_and_kept(path):
    store(path, {NOON: [vm(1)]})
    query(path, "PRAGMA user_version = 2")
    content = path.read_bytes()
    with pytest.raises(KvmError, match="later version"):
        store(path, {NOON + 60: []})
    assert "later version" in merge_history({"h1": answer(path, DAY, 1, NOON)})["hosts"]["h1"]["problem"]
    assert path.read_bytes() == content


def test_hosts_without_history(path, monkeypatch):
    monkeypatch.setattr(history, "TIMER_FILE", str(path))
    merged = merge_history({"h1": history.read_history([]), "h2": answer(path, DAY, 1, NOON)})
    assert [host["installed"] for host in merged.pop("hosts").values()] == [False, True]
    assert (merged, path.exists()) == ({"periods": {}, "vms": {}, "events": []}, False)


@pytest.mark.parametrize(("span", "step"), [(60, 0), (60, 90), (0, 60), (2001 * 60, 60)])
def test_invalid_periods(span, step):
    with pytest.raises(ValidationError, match="Period p: "):
        history.read_history([{"name": "p", "span": span, "step": step}])
