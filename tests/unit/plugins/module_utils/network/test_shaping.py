# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kernel features that bandwidth limits require."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.virtual.shaping import require_shaping

IN, OUT = {"inbound": {"average": 1}}, {"outbound": {"average": 1}}
LOCAL = "qemu:///system"


def host_without(word: str, uri: str = LOCAL) -> tuple[Hypervisor, Mock]:
    """Return a host on which commands with this word fail, and its function that runs commands."""
    run = Mock(side_effect=lambda command: (word in " ".join(command).split(), "", ""))
    return Hypervisor(Mock(getURI=lambda: uri), uri, run), run


@pytest.mark.parametrize(
    ("word", "bandwidth", "port", "missing"),
    [
        ("sfq", IN, "bridge", "sch_sfq"),
        ("police", IN | OUT, "bridge", "act_police"),
        ("police", IN, "direct", "act_police"),
        ("basic", OUT, "openvswitch", "cls_basic"),
    ],
)
def test_refused(word: str, bandwidth: Any, port: str, missing: str) -> None:
    with pytest.raises(ValidationError, match=f"^NIC a: this host cannot limit .* use {missing}; install"):
        require_shaping(host_without(word)[0], "NIC a", bandwidth, port)


@pytest.mark.parametrize(
    ("word", "uri", "bandwidth", "port", "commands"),
    [
        ("sfq", LOCAL, OUT, "bridge", 4),
        ("sfq", LOCAL, IN, "openvswitch", 2),
        ("unshare", LOCAL, IN, "bridge", 1),
        ("tc", LOCAL, {"inbound": {"average": None}, "outbound": None}, "bridge", 0),
        ("tc", "qemu+ssh://h2/system", IN, "bridge", 0),
    ],
)
def test_accepted_and_probed_once(word: str, uri: str, bandwidth: Any, port: str, commands: int) -> None:
    host, run = host_without(word, uri)
    for _call in range(2):
        require_shaping(host, "NIC a", bandwidth, port)
    assert run.call_count == commands
