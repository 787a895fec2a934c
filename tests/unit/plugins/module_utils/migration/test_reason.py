# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reason of a failed migration. libvirt only writes it to its log if it connects through SSH."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration import changes

END = "End of file while reading data: : Input/output error"


@pytest.mark.parametrize(
    ("messages", "reason"),
    [
        (["old", "Cannot access storage file 'x'", END], "Cannot access storage file 'x'"),
        ([END], "the connection to the destination was lost; see the log of libvirtd on both hosts"),
    ],
)
def test_reason_is_read_from_the_log(monkeypatch: pytest.MonkeyPatch, messages: list[str], reason: str) -> None:
    monkeypatch.setattr(changes.shutil, "which", lambda _name: "/usr/bin/journalctl")
    log = "".join(json.dumps({"MESSAGE": message}) + "\n" for message in messages)
    host: Any = SimpleNamespace(is_local=True, run_unchecked=lambda _command: (0, log, ""))
    assert changes._reason(host, libvirt.libvirtError(END), 0.0) == reason
