# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that modules run: their output is complete, and their arguments are unchanged."""

from __future__ import annotations

import os
import selectors
import signal

import pytest
from ansible.module_utils.testing import patch_module_args
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import KvmModule
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.certificate import days_left


@pytest.fixture
def module():
    with patch_module_args({}):
        yield KvmModule({}, no_log=True)


def test_program_that_ends_just_after_a_wait_has_timed_out(module, monkeypatch, tmp_path):
    """A busy host is simulated: the first wait finds nothing, and only returns after the program has ended."""
    fifo, real = tmp_path / "fifo", selectors.PollSelector.select
    os.mkfifo(fifo)

    def late(_selector, _timeout=None):
        monkeypatch.setattr(selectors.PollSelector, "select", real)
        os.waitid(os.P_PID, int(fifo.read_text()), os.WEXITED | os.WNOWAIT)
        return []

    monkeypatch.setattr(selectors.PollSelector, "select", late)
    script = f"echo $$ > {fifo}; echo out; echo err >&2; exit 3"
    assert module.run_command(["sh", "-c", script]) == (3, "out\n", "err\n")


def test_large_output_and_bytes_that_are_not_utf8(module):
    code, out, err = module.run_command(["sh", "-c", r"yes | head -c 300000 >&2; yes | head -c 300000; printf '\377'"])
    assert (code, out, err) == (0, "y\n" * 150000 + "\udcff", "y\n" * 150000)


def test_daemon_that_keeps_the_pipes_is_not_waited_for(module):
    _code, out, _err = module.run_command(["sh", "-c", "sleep 3600 & echo $!"])
    os.kill(int(out), signal.SIGKILL)


def test_arguments_are_not_expanded(module):
    assert module.run_command(["echo", "~", "/pool/$PATH"])[1] == "~ /pool/$PATH\n"


@pytest.mark.parametrize("output", ["", "notAfter=Bad time value\n"])
def test_expiry_without_a_date_is_unknown(output):
    assert days_left(Hypervisor(None, "", lambda _command: (0, output, "")), "cert.pem") is None
