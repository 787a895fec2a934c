# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of kvm_host_check."""

from __future__ import annotations

import glob
import time
from collections.abc import Mapping
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._libvirt.maintenance import HOOK, MAINTENANCE, parse_maintenance
from ..._system.commands import interrupted_operations
from ..._system.distributions import PROFILES
from ..._system.files import read_text
from ..._system.machine import require_system
from ..._system.names import hostname, resolve, routes
from ..setup.spec import shared_options
from .checks import CHECKS
from .comparison import COMPARISONS
from .context import Context, read_context

# Hosts without a time server work as long as their clocks are equal, which is another check.
_WARNINGS = ("time",)


def check_options() -> dict[str, Any]:
    """Return the argument spec of kvm_host_check."""
    return {
        "profile": {"type": "str", "choices": list(PROFILES), "default": "standard"},
        "exporters": {"type": "bool"},
        "cockpit": {"type": "bool", "default": False},
        "extra_packages": {"type": "list", "elements": "str", "default": []},
        "allow_emulation": {"type": "bool", "default": False},
        "certificates": {"type": "bool", "default": True},
        "peers": {"type": "list", "elements": "str", "default": []},
        "migration_ports": {"type": "str", "default": ""},
        "management_addresses": {"type": "list", "elements": "str", "default": []},
        "skip": {"type": "list", "elements": "str", "choices": [*CHECKS, *COMPARISONS], "default": []},
        **shared_options(),
    }


def check_host(host: Hypervisor, params: Mapping[str, Any]) -> dict[str, Any]:
    """Run all checks, and return their problems and the facts of the host."""
    require_system(host)
    context = read_context(host, params)
    checks = {name: check for name, check in CHECKS.items() if name not in params["skip"]}
    found = [{"check": name, "message": message} for name, check in checks.items() for message in check(context)]
    return {
        "problems": [problem for problem in found if problem["check"] not in _WARNINGS],
        "warnings": [f"{hostname()}: {problem['message']}" for problem in found if problem["check"] in _WARNINGS],
        "host": _facts(context),
    }


def _facts(context: Context) -> dict[str, Any]:
    family, maintenance = context.release.family, parse_maintenance(read_text(HOOK)) or {}
    return {
        "hostname": hostname(),
        "distribution": context.release.name,
        "package_manager": family.package_manager if family else None,
        "package_groups": list(context.groups),
        "missing_packages": list(context.missing_packages),
        "interrupted": interrupted_operations() + ([maintenance["reason"]] if "reason" in maintenance else []),
        "in_maintenance": maintenance.get("state") == MAINTENANCE,
        "has_ssh_server": bool(glob.glob("/etc/ssh/ssh_host_*_key.pub")),
        "skipped_checks": context.params["skip"],
        "mtu": _mtus(context.params["peers"]),
        "time": time.time(),
    }


def _mtus(peers: list[str]) -> dict[str, dict[str, int]]:
    """Return the MTU of the routes to other hosts, by source address and destination address."""
    found: dict[str, dict[str, int]] = {}
    for address in (address for peer in peers for address in resolve(peer)):
        for source, mtu in routes(address):
            found.setdefault(source, {})[address] = mtu
    return found
