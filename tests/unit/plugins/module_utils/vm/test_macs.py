# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ranges, owners, and collisions of MAC addresses."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.filter.mac_usage import mac_usage
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec

MAC = "52:54:00:00:00:0a"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (MAC, "is invalid"),
        (f"{MAC}-ff", "is not a MAC address"),
        (f"{MAC}-52:54:00:00:00:01", "ends before it starts"),
        (f"{MAC}-54:00:00:00:00:00", "multicast or reserved"),
        ("fe:00:00:00:00:00-fe:00:00:00:00:09", "multicast or reserved"),
    ],
)
def test_invalid_range(text: str, message: str) -> None:
    with pytest.raises(ValidationError, match=f"VM 'a': mac_range .*{message}"):
        VmSpec.from_params({"name": "a", "mac_range": text})


def vms(names: str) -> list[dict[str, Any]]:
    return [{"name": name, "nics": [{"mac": MAC.upper()}, {"network": "lan"}]} for name in names]


@pytest.mark.parametrize(
    ("first", "second", "planned", "owner", "collisions"),
    [("a", "a", "", "a", 0), ("a", "b", "", "a", 1), ("", "b", "a", "b", 0), ("", "", "c", "c", 0)],
)
def test_usage(first: str, second: str, planned: str, owner: str, collisions: int) -> None:
    usage = mac_usage({"h1": vms(first), "h2": vms(second)}, vms(planned))
    assert (usage["owners"], len(usage["collisions"])) == ({MAC: owner}, collisions)
