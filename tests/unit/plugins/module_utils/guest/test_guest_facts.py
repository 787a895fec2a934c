# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Answers of agents. Windows and rpm guests do not run in the lab, so their answers are written for this test."""

from __future__ import annotations

import base64
import json
import subprocess
from contextlib import suppress

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest import process
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.applications import (
    parse_applications,
    read_listing,
    start_listing,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.facts import read_guest
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.plugins.module_utils.guest.fake_agent import exited, fake_agent, libvirt_error

WINDOWS = {
    "guest-fsfreeze-status": "thawed",
    "guest-network-get-interfaces": [
        {"hardware-address": "52:54:00:0A:00:01", "ip-addresses": [{"ip-address": "::2"}]}
    ],
    "guest-get-osinfo": {"id": "mswindows", "pretty-name": "Windows Server 2022", "version-id": "2022"},
    "guest-get-host-name": {"host-name": "WIN-1"},
    "guest-get-users": [{"user": "Ann", "domain": "SHOP", "login-time": 1700000000.5}],
    "guest-get-fsinfo": [
        {"name": "\\\\?\\Volume{1}\\", "mountpoint": "C:\\", "type": "NTFS", "total-bytes": 400, "used-bytes": 100},
        {"name": "\\\\?\\Volume{2}\\", "mountpoint": "D:\\", "type": "CDFS"},
    ],
    "guest-exec": {"pid": 7},
}


def test_windows_guest(monkeypatch):
    agent, requests = fake_agent(monkeypatch, WINDOWS)
    guest = read_guest(agent, applications=True)
    facts = guest.facts
    assert (facts["os"]["name"], facts["hostname"], facts["errors"]) == ("Windows Server 2022", "WIN-1", [])
    assert facts["users"] == [{"name": "Ann", "domain": "SHOP", "login_time": "2023-11-14T22:13:20Z"}]
    assert [(it["mountpoint"], it["used_percent"]) for it in facts["filesystems"]] == [("C:\\", 25), ("D:\\", None)]
    assert guest.addresses == {"52:54:00:0a:00:01": ["::2"]}
    started = requests[-1]["arguments"]
    assert (started["path"], guest.listing) == ("powershell.exe", 7)
    assert "Uninstall" in base64.b64decode(started["arg"][-1]).decode("utf-16-le")


@pytest.mark.parametrize("code", [-1, 0xC0000005 - 2**32])
def test_exit_code_of_windows_that_the_agent_calls_a_signal(monkeypatch, code):
    agent, _requests = fake_agent(
        monkeypatch, {"guest-exec-status": {"exited": True, "signal": code, "out-data": "YQ=="}}
    )
    assert process.poll(agent, 7) == process.Exit(code, b"a", b"", False)


def test_blocked_call_only_loses_its_own_fact(monkeypatch):
    agent, _requests = fake_agent(monkeypatch, {**WINDOWS, "guest-exec": libvirt_error(113, "disabled")})
    facts = read_guest(agent, applications=True).facts
    assert (facts["agent"], facts["hostname"], facts["applications"]) == ("responding", "WIN-1", None)
    assert ["has refused guest-exec" in error for error in facts["errors"]] == [True]


def test_agent_that_hangs_is_not_asked_again(monkeypatch):
    agent, requests = fake_agent(monkeypatch, {**WINDOWS, "guest-get-fsinfo": libvirt_error(86, "timeout")})
    facts = read_guest(agent, applications=True).facts
    assert (facts["agent"], facts["hostname"], requests[-1]["execute"]) == ("unresponsive", "WIN-1", "guest-get-fsinfo")


def test_sizes_are_limited(monkeypatch):
    answers = {"guest-get-host-name": {"host-name": "\x1b" * 10**6}, "guest-get-users": [{"user": "a"}] * 5000}
    facts = read_guest(fake_agent(monkeypatch, {**WINDOWS, **answers})[0], applications=False).facts
    assert (facts["hostname"], len(facts["users"])) == ("\\x1b" * 64, 1000)


@pytest.mark.parametrize(
    "answer", [b"", b"[]", b'{"return": null}', b"[" * 100_000, b'{"return": 1' + b"0" * 5000 + b"}"], ids=len
)
def test_invalid_json(monkeypatch, answer):
    facts = read_guest(fake_agent(monkeypatch, dict.fromkeys(WINDOWS, answer))[0], applications=True).facts
    assert [facts[key] for key in ("os", "hostname", "users", "filesystems")] == [None] * 4
    assert all("is invalid" in error for error in facts["errors"])


KEYS = st.sampled_from(
    [
        *("id", "host-name", "user", "login-time", "mountpoint", "total-bytes", "used-bytes", "ip-addresses"),
        *("ip-address", "hardware-address", "pid", "exited", "exitcode", "signal", "out-data", "err-truncated"),
    ]
)
SCALARS = st.none() | st.booleans() | st.integers() | st.floats() | st.text(st.characters())
VALUES = st.recursive(SCALARS, lambda inner: st.lists(inner) | st.dictionaries(KEYS, inner), max_leaves=12)


@given(st.dictionaries(KEYS, VALUES, min_size=6))
def test_any_answer_results_in_printable_json(entry):
    for answer in (entry, [entry, *entry.values()]):
        with pytest.MonkeyPatch.context() as monkeypatch:
            agent, _requests = fake_agent(monkeypatch, dict.fromkeys([*WINDOWS, "guest-exec-status"], answer))
            facts = read_guest(agent, applications=True).facts
            assert json.dumps(facts, ensure_ascii=False, allow_nan=False).isprintable()
            with suppress(KvmError):
                process.poll(agent, 7)


LISTINGS = {
    "dpkg": (
        "dpkg\tinstalled\tlibc6\t2.41-12\tamd64\ndpkg\tconfig-files\told\t1\tall\ndpkg\tinstalled\tlibc6\t2.41-12\ti386\n",
        [("libc6", "2.41-12", "amd64"), ("libc6", "2.41-12", "i386")],
    ),
    "rpm": (
        "rpm\tinstalled\topenssl\t1:3.2.2-6.el9\tx86_64\nrpm\tinstalled\tgpg-pubkey\t8483c65d-5ccc5b19\t(none)\n",
        [("openssl", "1:3.2.2-6.el9", "x86_64")],
    ),
    "windows": (
        "#< CLIXML\r\nwindows\tinstalled\tB%C3%BCro%20%1B\t\t\r\nwindows\tinstalled\t7-Zip%2024.08\t24.08\t\r\n",
        [("7-Zip 24.08", "24.08", None), ("Büro \\x1b", None, None)],
    ),
}


@pytest.mark.parametrize("source", LISTINGS)
def test_listing(source):
    output, expected = LISTINGS[source]
    assert [tuple(entry.values()) for entry in parse_applications(output)] == [(*row, source) for row in expected]


def test_script_lists_the_packages_of_dpkg(monkeypatch, tmp_path):
    fields = "Status: install ok installed\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: none\n"
    (tmp_path / "status").write_text(f"Package: only\n{fields}")
    monkeypatch.setenv("DPKG_ADMINDIR", str(tmp_path))
    agent, requests = fake_agent(monkeypatch, WINDOWS)
    start_listing(agent, is_windows=False)
    started = requests[0]["arguments"]
    output = subprocess.run([started["path"], *started["arg"]], capture_output=True, text=True, check=True).stdout
    assert [entry["name"] for entry in parse_applications(output)] == ["only"]


@pytest.mark.parametrize(
    ("answers", "problem"),
    [
        (exited(LISTINGS["rpm"][0], exitcode=1), "exit code 1"),
        (exited("x" * (process.MAX_OUTPUT + 1)), "exceeds"),
        (exited("".join(f"rpm\tinstalled\t{number}\t1\tx\n" for number in range(10_001))), "exceeds"),
        (exited("", **{"out-data": "not base64"}), "is invalid"),
        (exited("", exitcode="0"), "is invalid"),
    ],
)
def test_incomplete_listing_is_an_error(monkeypatch, answers, problem):
    with pytest.raises(KvmError, match=problem):
        read_listing(fake_agent(monkeypatch, answers)[0], 7, 1)
