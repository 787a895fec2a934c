# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Guests whose network has another subnet: the warning before a migration, and the wait after it."""

from __future__ import annotations

from ipaddress import ip_interface
from types import SimpleNamespace
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest import waiting
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.host_networks import HostNetworks
from lxml import etree

NIC = '<interface type="network"><mac address="{0}"/><source network="{0}"/></interface>'
PROBLEM = "the address 10.1.0.5 outside network 'a' (10.2.0.0/24)"


def guest(names: str) -> Any:
    """Return a domain with one NIC for each letter, which is its MAC address and its network."""
    return etree.fromstring(f"<domain><devices>{''.join(map(NIC.format, names))}</devices></domain>")


def networks(**subnets: str) -> HostNetworks:
    return HostNetworks(
        {("network", name): list(map(ip_interface, text.split())) for name, text in subnets.items()}, ()
    )


@pytest.mark.parametrize(
    ("here", "there", "expected"),
    [
        ({"a": "10.1.0.1/24"}, {"a": "10.2.0.1/24"}, {"a": "10.1.0.0/24"}),
        ({"a": "10.1.0.1/24"}, {}, {"a": "10.1.0.0/24"}),
        ({"a": "10.1.0.1/24 fd01::1/64"}, {"a": "10.1.0.1/24 fd02::1/64"}, {"a": "fd01::/64"}),
        ({"a": "10.1.0.1/24"}, {"a": "10.1.0.2/24 10.2.0.1/24"}, {}),
        ({"b": "10.1.0.1/24"}, {"b": "10.2.0.1/24"}, {}),
    ],
)
def test_lost_subnets(here: dict[str, str], there: dict[str, str], expected: dict[str, str]) -> None:
    assert networks(**here).lost_subnets(guest("a"), networks(**there)) == expected


@pytest.mark.parametrize(
    ("nics", "reported", "expected"),
    [
        ("a", {"a": ["10.1.0.5", "fe80::1"], "docker": ["10.2.0.9"]}, PROBLEM),
        ("a", {"a": ["10.1.0.5", "10.2.0.5"]}, ""),
        ("a", {"a": ["169.254.0.5", "fd00::5"]}, ""),
        ("ab", {"a": ["10.1.0.5"]}, ""),
        ("ac", {"a": ["10.1.0.5"], "c": ["192.0.2.5"]}, ""),
        ("", {}, ""),
    ],
)
def test_misplaced_addresses(nics: str, reported: dict[str, list[str]], expected: str) -> None:
    assert networks(a="10.2.0.1/24", b="10.3.0.1/24").misplaced(guest(nics), reported) == expected


def wait(monkeypatch: pytest.MonkeyPatch, reason: int, polls: list[bool]) -> list[str]:
    """Wait for a guest with a misplaced address, and return the progress. Each poll takes 10 s."""
    lines: list[str] = []
    total = len(polls)
    monkeypatch.setattr(waiting, "time", SimpleNamespace(monotonic=lambda: 10 * (total - len(polls))))
    monkeypatch.setattr(waiting, "misplaced_addresses", lambda _domain: PROBLEM)
    domain = SimpleNamespace(name=lambda: "web01", state=lambda: [libvirt.VIR_DOMAIN_RUNNING, reason])
    waiting.GuestWait(domain, "wait_for: ssh", True, lines.append).until(lambda: polls.pop(0), "has no SSH", 120)
    return lines


def test_a_migrated_guest_fails_at_the_first_poll(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(KvmError) as error:
        wait(monkeypatch, libvirt.VIR_DOMAIN_RUNNING_MIGRATED, [False, True])
    assert str(error.value).startswith(f"VM 'web01' only has {PROBLEM}, so 'wait_for: ssh' cannot succeed; restart it")


def test_a_booting_guest_is_waited_for_with_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    assert wait(monkeypatch, libvirt.VIR_DOMAIN_RUNNING_BOOTED, [False, False, True]) == [
        f"web01: waiting for 'wait_for: ssh', 10 of 120 s; it only has {PROBLEM}",
        "web01: 'wait_for: ssh' succeeded after 30 s",
    ]


def test_a_ready_guest_has_no_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    assert wait(monkeypatch, libvirt.VIR_DOMAIN_RUNNING_MIGRATED, [True]) == []
