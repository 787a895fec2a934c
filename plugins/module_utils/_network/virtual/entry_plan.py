# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the changes of DHCP and DNS entries, in the persistent definition and in the active network."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from ipaddress import ip_address
from typing import Any, Optional

from ..._core.plan import NOW
from .addresses import address_position
from .changes import ADD, CHANGE, REMOVE, UpdateEntry
from .entries import HOST, NAME, RANGE, Entry, dns_selectors, read_entries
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
    desired = _desired(spec, section, address)
    updates_live = live is not None and (not address or address_position(live, address) >= 0)
    config_steps = _steps(_select(read_entries(config), section, address), desired)
    live_steps = _steps(_select(read_entries(live), section, address), desired) if updates_live else []
    steps = config_steps + [step for step in live_steps if step not in config_steps]
    redefines = not _can_update(config, config_steps, desired)
    return [
        UpdateEntry(
            spec.name,
            command,
            entry,
            before,
            live=(command, entry, before) in live_steps,
            config=(command, entry, before) in config_steps,
            when=NOW if updates_live else when,
            redefines=redefines,
        )
        for command, entry, before in steps
    ]


def needs_restart(spec: NetworkSpec, live: Any) -> bool:
    """Return whether libvirt cannot bring the entries of an active network to the desired state."""
    for section, address in spec.managed:
        desired = _desired(spec, section, address)
        steps = _steps(_select(read_entries(live), section, address), desired)
        if not _can_update(live, steps, desired):
            return True
    return False


def _can_update(network: Any, steps: Sequence[Step], desired: Mapping[Identity, Entry]) -> bool:
    """Return whether virNetworkUpdate accepts the steps. A definition can have entries that it rejects."""
    for command, entry, _before in steps:
        if command == REMOVE and entry.section == NAME and dns_selectors(network, entry) is None:
            return False
        if command == REMOVE and entry.section == HOST and not _is_selectable(network, entry):
            return False
        if command != REMOVE and entry.section == HOST and _shares_a_value(entry, desired.values()):
            return False
    return True


def _is_selectable(network: Any, host: Entry) -> bool:
    """Return whether libvirt removes the right DHCP host. It takes the first one whose values do not contradict."""
    ip = dict(host.values).get("ip", "")
    macs = [node.get("mac", "").lower() for node in network.xpath("ip/dhcp/host[@ip=$ip]", ip=ip)]
    return len(macs) <= 1 or len(set(filter(None, macs))) == len(macs)


def _shares_a_value(host: Entry, hosts: Collection[Entry]) -> bool:
    """Return whether another DHCP host has the same name, address, or MAC address."""
    return any(other.key != host.key and {*other.values} & {*host.values} for other in hosts)


def with_children(spec: NetworkSpec, *networks: Any) -> NetworkSpec:
    """Return a spec whose DHCP entries have the children of those that they replace in the `<network>` elements."""
    wanted = {entry.identity for entry in spec.entries}
    existing = [entry for network in networks for entry in read_entries(network).values()]
    same = {entry.identity: entry for entry in reversed(existing)}
    replaced = [entry for entry in existing if entry.identity not in wanted]
    sources = (same.get(entry.identity) or _predecessor(entry, replaced) for entry in spec.entries)
    entries = tuple(replace(entry, children=source.children) for entry, source in zip(spec.entries, sources))
    return replace(spec, entries=entries)


def _predecessor(entry: Entry, replaced: Sequence[Entry]) -> Entry:
    """Return the most similar entry of the same IP version, or the entry itself if it is new."""
    others = [old for old in replaced if (old.section, ":" in old.address) == (entry.section, ":" in entry.address)]
    if entry.section == RANGE:
        return max(others, key=lambda old: _overlap(old, entry), default=entry)
    similar = [old for old in others if old.key == entry.key] + [
        old for old in others if {*old.values} & {*entry.values}
    ]
    return next(iter(similar), entry)


def _overlap(one: Entry, other: Entry) -> int:
    """Return the length of the common part of two ranges. It is negative if there is a gap between them."""
    starts, ends = zip(*([int(ip_address(ip)) for _side, ip in entry.values] for entry in (one, other)))
    return int(min(ends) - max(starts))


def _desired(spec: NetworkSpec, section: str, address: str) -> dict[Identity, Entry]:
    return _select({entry.identity: entry for entry in spec.entries}, section, address)


def _select(entries: Mapping[Identity, Entry], section: str, address: str) -> dict[Identity, Entry]:
    return {key: entry for key, entry in entries.items() if (entry.section, entry.address) == (section, address)}


def _steps(current: Mapping[Identity, Entry], desired: Mapping[Identity, Entry]) -> list[Step]:
    steps: list[Step] = []
    for identity in sorted({**current, **desired}):
        before, after = current.get(identity), desired.get(identity)
        if before == after:
            continue
        # libvirt changes the first host with any of the new values, and cannot find a host by its DUID.
        is_host = before and before.section == HOST and "id" not in dict(before.values)
        if is_host and after and not _shares_a_value(after, current.values()):
            steps.append((CHANGE, after, before))
            continue
        steps += [(REMOVE, before, before)] if before else []
        steps += [(ADD, after, None)] if after else []
    return steps
