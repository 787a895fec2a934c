# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The TCP ports of VNC and SPICE. polkit does not guard them, and by default they ask no local user for a password."""

from __future__ import annotations

import grp
import pwd
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..setup.firewall import RuleSet, plan_no_table, plan_table

# libvirt counts up from 5700 for WebSockets, and from 5900 for displays.
PORTS = "5700-6899"
_RULES = RuleSet("displays", "Close the displays of VMs to local users", 0)


def _members(group: str) -> list[str]:
    with suppress(KeyError):
        return grp.getgrnam(group).gr_mem
    return []


def _user_ids(admins: Mapping[str, Sequence[str]]) -> Iterator[int]:
    """Yield root, and those who can open all consoles through libvirt."""
    yield 0
    groups = ("libvirt", *admins["groups"])
    for name in (*admins["users"], *(member for group in groups for member in _members(group))):
        with suppress(KeyError):
            yield pwd.getpwnam(name).pw_uid


def plan_displays(host: Hypervisor, admins: Mapping[str, Sequence[str]] | None) -> list[Change]:
    """Return the changes that close the ports to all local users but the `admins`, or with None, that open them."""
    if admins is None:
        return list(plan_no_table(_RULES))
    allowed = ", ".join(map(str, sorted(set(_user_ids(admins)))))
    lines = [
        *(_RULES.delete_table, f"table inet {_RULES.table} {{", "  chain output {"),
        "    type filter hook output priority -10;",
        f"    meta skuid {{ {allowed} }} accept",
        f"    oif lo tcp dport {PORTS} tcp flags & (syn | ack) == syn reject with tcp reset",
        *("  }", "}"),
    ]
    return plan_table(host, _RULES, lines, f"close TCP ports {PORTS} to local users")
