# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits and the tokens of the programs of the web console."""

from __future__ import annotations

import hashlib
import json
import runpy
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest

from tools.link import ROOT

limits, broker = (
    SimpleNamespace(**runpy.run_path(str(ROOT / f"roles/web_console/files/{name}.py"))) for name in ("limits", "broker")
)


def test_refusals_count_for_their_address_and_for_one_minute():
    now = [0]
    attempts = limits.Attempts(lambda: now[0])
    for now[0] in range(10):
        assert attempts.is_allowed("a")
        attempts.add_refusal("a")
    now[0] = 59
    assert (attempts.is_allowed("a"), attempts.is_allowed("b")) == (False, True)
    now[0] = 60
    assert attempts.is_allowed("a")


def test_one_address_cannot_use_all_connections():
    connections = limits.Connections()
    assert sum(connections.add("a") for _connection in range(500)) == 64
    assert sum(connections.add(f"b{number}") for number in range(500)) == 400 - 64
    connections.remove("a")
    assert connections.add("c")


def store(directory, seconds=600, version=1):
    link = {"format": version, "uuid": "u", "expires": time.clock_gettime(time.CLOCK_BOOTTIME) + seconds}
    (directory / f"{hashlib.sha256(b'token').hexdigest()}.json").write_text(json.dumps(link))


def test_one_of_simultaneous_requests_gets_the_link(tmp_path):
    store(tmp_path)
    with ThreadPoolExecutor(8) as pool:
        links = pool.map(lambda _request: broker.redeem(tmp_path, b"token"), range(32))
    assert [link["uuid"] for link in links if link] == ["u"]


@pytest.mark.parametrize(
    ("token", "options"), [(b"other", {}), (b"token", {"seconds": -1}), (b"token", {"version": 2})]
)
def test_refused_tokens(tmp_path, token, options):
    store(tmp_path, **options)
    assert broker.redeem(tmp_path, token) is None
