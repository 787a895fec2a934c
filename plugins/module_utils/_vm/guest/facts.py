# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What guests report about themselves through their agents."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import contextmanager
from datetime import datetime, timezone
from functools import partial
from typing import Any, Callable

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from .agent import Agent, AgentError, NoAnswerError, count, field, text
from .applications import read_listing, start_listing
from .survey import NoAgentError, NotAskedError, ask_agents

# Keys of the facts, and of the answer to guest-get-osinfo.
_OS = {
    "id": "id",
    "name": "pretty-name",
    "version": "version-id",
    "kernel": "kernel-release",
    "arch": "machine",
}
_STATES = {NoAgentError: "missing", NotAskedError: "not_asked"}
_LAST_SECOND = 2**33


class Guest:
    """The answers of a guest. A fact that it did not provide is None, and the reason is in `errors`."""

    def __init__(self, agent: str = "responding", errors: Collection[KvmError] = ()) -> None:
        self.facts: dict[str, Any] = {
            "agent": agent,
            **dict.fromkeys(("os", "hostname", "users", "filesystems", "applications")),
            "errors": [str(error) for error in errors],
        }
        # Addresses by MAC address, which are not validated yet.
        self.addresses: dict[str, list[str]] = {}
        # Process ID of the program that lists the applications.
        self.listing: int | None = None

    @contextmanager
    def optional(self) -> Iterator[None]:
        """Record it if the agent refuses a call in the block. Its configuration can block each of them."""
        try:
            yield
        except AgentError as error:
            self.facts["errors"].append(str(error))


def read_guests(host: Hypervisor, names: Collection[str], applications: bool, seconds: float) -> dict[str, Guest]:
    """Return the answers of running guests by name. Those that have answered get `seconds` more for applications."""
    answers = ask_agents(host, names, partial(read_guest, applications=applications), seconds)
    guests = {
        name: Guest(_STATES.get(type(answer), "unresponsive"), [answer]) if isinstance(answer, KvmError) else answer
        for name, answer in answers.items()
    }
    pids = {name: guest.listing for name, guest in guests.items() if guest.listing is not None}
    listings = ask_agents(host, pids, lambda agent: read_listing(agent, pids[agent.name], seconds), seconds)
    for name, listing in listings.items():
        if isinstance(listing, KvmError):
            guests[name].facts["errors"].append(str(listing))
        else:
            guests[name].facts["applications"] = listing
    return guests


def read_guest(agent: Agent, applications: bool) -> Guest:
    """Return the answers of one guest, and start the listing of its applications."""
    if agent.is_frozen():
        return Guest("frozen", [KvmError(f"VM '{agent.name}' is frozen; thaw it with kvm_guest, or ask again later.")])
    guest = Guest()
    try:
        with guest.optional():
            guest.addresses = _addresses(agent)
        for key, read in _READERS.items():
            with guest.optional():
                guest.facts[key] = read(agent)
        with guest.optional():
            is_windows = text(guest.facts["os"], "id") == "mswindows"
            guest.listing = start_listing(agent, is_windows) if applications else None
    except NoAnswerError as error:
        guest.facts.update(agent="unresponsive", errors=[*guest.facts["errors"], str(error)])
    return guest


def _addresses(agent: Agent) -> dict[str, list[str]]:
    addresses: dict[str, list[str]] = {}
    for interface in agent.entries("guest-network-get-interfaces"):
        ips = (text(entry, "ip-address") for entry in field(interface, "ip-addresses", list) or ())
        # VLAN and bond interfaces of a guest share the MAC address of their NIC.
        addresses.setdefault((text(interface, "hardware-address") or "").lower(), []).extend(filter(None, ips))
    return {mac: ips[:256] for mac, ips in addresses.items()}


def _os(agent: Agent) -> dict[str, str | None]:
    answer = agent.call("guest-get-osinfo", dict)
    return {key: text(answer, name) for key, name in _OS.items()}


def _users(agent: Agent) -> list[dict[str, str | None]]:
    return [
        {"name": text(user, "user"), "domain": text(user, "domain"), "login_time": _time(user.get("login-time"))}
        for user in agent.entries("guest-get-users")
        if text(user, "user")
    ]


def _time(seconds: Any) -> str | None:
    if type(seconds) not in (int, float) or not 0 < seconds < _LAST_SECOND:
        return None
    return datetime.fromtimestamp(seconds, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def _filesystems(agent: Agent) -> list[dict[str, Any]]:
    found = [_filesystem(entry) for entry in agent.entries("guest-get-fsinfo") if text(entry, "mountpoint")]
    return sorted(found, key=lambda entry: str(entry["mountpoint"]))


def _filesystem(entry: Any) -> dict[str, Any]:
    size, used = count(entry, "total-bytes"), count(entry, "used-bytes")
    return {
        "mountpoint": text(entry, "mountpoint"),
        "device": text(entry, "name"),
        "type": text(entry, "type"),
        "size": size,
        "used": used,
        "used_percent": round(100 * used / size, 1) if size and used is not None and used <= size else None,
    }


# File systems are last, because the agent hangs there if the storage of the guest does.
_READERS: dict[str, Callable[[Agent], Any]] = {
    "os": _os,
    "hostname": lambda agent: text(agent.call("guest-get-host-name", dict), "host-name"),
    "users": _users,
    "filesystems": _filesystems,
}
