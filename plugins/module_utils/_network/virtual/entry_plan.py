# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes of DHCP and DNS entries, in the persistent definition and in the active network."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Optional

from ..._core.plan import NOW
from .addresses import address_position
from .changes import ADD, CHANGE, REMOVE, UpdateEntry
from .entries import HOST, Entry, read_entries
from .spec import NetworkSpec

Identity = tuple[str, str, str]
Step = tuple[str, Entry, Optional[Entry]]


def plan_entries(spec: NetworkSpec, config: Any, live: Any | None, when: str) -> list[UpdateEntry]:
    """Return the changes of all managed entries.

    `config` is the future persistent XML, and `live` the XML of the active network, or None if it is inactive. Entries
    are removed first, because libvirt rejects two entries with the same address.
    """
    changes = [
        change
        for section, address in sorted(spec.managed)
        for change in _section_changes(spec, section, address, config, live, when)
    ]
    order = (REMOVE, CHANGE, ADD)
    return sorted(changes, key=lambda change: order.index(change.command))


def _section_changes(
    spec: NetworkSpec, section: str, address: str, config: Any, live: Any | None, when: str
) -> list[UpdateEntry]:
    desired = _select({entry.identity: entry for entry in spec.entries}, section, address)
    updates_live = live is not None and (not address or address_position(live, address) >= 0)
    config_steps = _steps(_select(read_entries(config), section, address), desired)
    live_steps = _steps(_select(read_entries(live), section, address), desired) if updates_live else []
    steps = config_steps + [step for step in live_steps if step not in config_steps]
    return [
        UpdateEntry(
            spec.name,
            command,
            entry,
            before,
            live=(command, entry, before) in live_steps,
            config=(command, entry, before) in config_steps,
            when=NOW if updates_live else when,
        )
        for command, entry, before in steps
    ]


def _select(entries: Mapping[Identity, Entry], section: str, address: str) -> dict[Identity, Entry]:
    return {key: entry for key, entry in entries.items() if (entry.section, entry.address) == (section, address)}


def _steps(current: Mapping[Identity, Entry], desired: Mapping[Identity, Entry]) -> list[Step]:
    steps: list[Step] = []
    for identity in sorted({**current, **desired}):
        before, after = current.get(identity), desired.get(identity)
        if before == after:
            continue
        # libvirt cannot find the host to change by its DUID.
        if before and after and before.section == HOST and "id" not in dict(before.values):
            steps.append((CHANGE, after, before))
            continue
        steps += [(REMOVE, before, before)] if before else []
        steps += [(ADD, after, None)] if after else []
    return steps
