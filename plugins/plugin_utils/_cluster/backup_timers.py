# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role backup: all hosts check the policies, and those with differences install their timers."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._vm.backup.policy import inventory_policies, selects
from .picture import Cluster, Facts
from .plan import Plan, Reader, Step, changed_hosts, check_previews, read_state

ROLE = "backup"
_MODULE = "_backup_timers"


def _policies(settings: Facts) -> list[dict[str, Any]]:
    return inventory_policies(settings["policies"], settings["default_target"], settings["storage_pools"])


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    try:
        _policies(settings)
    except ValidationError as error:
        yield str(error)


def is_joint(_settings: Facts, is_free: bool) -> bool:
    """Return whether the hosts must run together. They can run in batches."""
    return is_free


def read(host: Reader) -> dict[str, Any]:
    """Return the changes that a host needs, and its VMs."""
    policies = _policies(host.settings)
    preview = host.preview(_MODULE, name=host.name, policies=policies)
    return {_MODULE: preview, "policies": policies, **(read_state(host) if policies else {})}


def plan_timers(cluster: Cluster) -> Plan:
    """Return the step of the hosts. Raise ValidationError if a host has refused a policy."""
    check_previews(cluster, _MODULE)
    parts = {name: {"policies": host.facts["policies"]} for name, host in cluster.hosts.items()}
    words = {(item["name"], word) for part in parts.values() for item in part["policies"] for word in item["select"]}
    vms = [(name, vm) for name, host in cluster.play.items() if host for vm in host.vms]
    notes = [
        f"Backup policy '{name}': '{word}' selects no VM yet. Groups need their prefix, as in tag_web or fleet_shop."
        for name, word in sorted(words)
        if word != "all" and not any(selects(word, host, vm) for host, vm in vms)
    ]
    return Plan([Step("timers", changed_hosts(cluster, _MODULE))], parts, notes)
