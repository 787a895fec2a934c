# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of a security group, validated."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from ..._core.errors import ValidationError
from ..._core.subnets import parse_subnet
from ..._libvirt.filters import check_group_name

INBOUND, OUTBOUND = "inbound", "outbound"
_WITH_PORTS = ("tcp", "udp", "sctp")
PROTOCOLS = (*_WITH_PORTS, "icmp", "esp", "ah", "all")
ANYWHERE = {4: "0.0.0.0/0", 6: "::/0"}
_LAST_PORT = 65535
# libvirt runs iptables three times for each rule and each NIC.
_MAX_RULES = 1000


def security_group_options() -> dict[str, Any]:
    """Return the argument spec of a security group."""
    rule = {
        "direction": {"type": "str", "choices": [INBOUND, OUTBOUND], "default": INBOUND},
        "protocol": {"type": "str", "choices": list(PROTOCOLS), "required": True},
        "ports": {"type": "list", "elements": "str"},
        "remote": {"type": "list", "elements": "str"},
    }
    return {
        "name": {"type": "str", "required": True},
        "rules": {"type": "list", "elements": "dict", "options": rule},
        "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    }


class Rule(NamedTuple):
    """Allowed connections with one subnet. `ports` is a port, a range, or "" for all."""

    direction: str
    protocol: str
    ports: str
    remote: str

    def __str__(self) -> str:
        words = (self.direction, self.protocol, self.ports, "from" if self.direction == INBOUND else "to", self.remote)
        return " ".join(filter(None, words))

    def to_option(self) -> dict[str, Any]:
        """Return the rule in the format of the option."""
        ports = {"ports": [self.ports]} if self.ports else {}
        return {"direction": self.direction, "protocol": self.protocol, **ports, "remote": [self.remote]}


@dataclass(frozen=True)
class GroupSpec:
    """The desired state of a security group. `rules` is None if they are not managed."""

    name: str
    state: str
    rules: tuple[Rule, ...] | None

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> GroupSpec:
        """Return the specification for the options. Raise ValidationError if they are invalid."""
        name, entries = check_group_name(params["name"]), params.get("rules")
        rules = {
            rule
            for number, entry in enumerate(entries or (), 1)
            for rule in _rules(f"Security group '{name}', rule {number}", entry)
        }
        if len(rules) > _MAX_RULES:
            raise ValidationError(
                f"Security group '{name}' has {len(rules)} combinations of ports and subnets; use ranges and larger "
                f"subnets to get at most {_MAX_RULES}."
            )
        return cls(name, params.get("state") or "present", None if entries is None else tuple(sorted(rules)))


def _rules(what: str, entry: Mapping[str, Any]) -> list[Rule]:
    for option in ("ports", "remote"):
        # An empty variable must not allow everything.
        if entry.get(option) == []:
            raise ValidationError(f"{what}: {option} is empty; add an entry, or remove the option to allow all.")
    protocol = entry["protocol"]
    if entry.get("ports") and protocol not in _WITH_PORTS:
        raise ValidationError(f"{what}: ports are not supported with protocol {protocol}; use tcp, udp, or sctp.")
    ranges = [_port_range(what, str(ports)) for ports in entry.get("ports") or ()] or [""]
    subnets = [str(parse_subnet(f"{what}: remote", remote)) for remote in entry.get("remote") or ANYWHERE.values()]
    return [Rule(entry.get("direction") or INBOUND, protocol, ports, subnet) for ports in ranges for subnet in subnets]


def _port_range(what: str, text: str) -> str:
    found = re.fullmatch("([0-9]{1,5})(?:-([0-9]{1,5}))?", text.strip())
    first, last = (int(found[1]), int(found[2] or found[1])) if found else (0, 0)
    if not 1 <= first <= last <= _LAST_PORT:
        raise ValidationError(
            f"{what}: port {text[:60]!r} is invalid; use a number from 1 to {_LAST_PORT}, or a range such as 8000-8080."
        )
    return str(first) if first == last else f"{first}-{last}"
