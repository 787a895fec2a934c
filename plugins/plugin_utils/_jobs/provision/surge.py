# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Temporary copies of VMs, which do their work while these are restarted. Later runs find them by their metadata."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ....module_utils._core.facts import Facts
from ..._engine.picture import Host, is_temporary
from ..._engine.plan import Step
from .references import resolve


def _surge_fleet(host: Host) -> str:
    """Return the fleet of temporary VMs. It differs from that of the others, so that a purge ignores them."""
    return f"{host.settings['name'] or 'vms'}-surge"


def temporary_copy(host: Host, reference: Facts) -> dict[str, Any]:
    """Return the reference to a copy of a VM."""
    options = resolve(reference, host.settings["vms"], host.settings["vm_pools"])
    fleet = _surge_fleet(host)
    metadata = {**(options.get("metadata") or {}), "surge_of": fleet}
    changed = {"name": f"{reference['name']}-surge", "fleet": fleet, "metadata": metadata, "state": "running"}
    if options.get("renamed_from"):
        changed["renamed_from"] = ""
    if options.get("clone_of"):
        # The source of the VM may be gone, or on another host.
        is_renamed = any(vm["name"] == reference["name"] for vm in host.vms)
        changed["clone_of"] = reference["name"] if is_renamed else options["renamed_from"]
    return {**reference, "options": {**reference.get("options", {}), **changed, "protected": False}}


def _leftovers(host: Host) -> list[str]:
    """Return the temporary VMs of an interrupted run."""
    return [vm["name"] for vm in host.vms if is_temporary(vm) and vm["fleet"] == _surge_fleet(host)]


def delete_temporary(hosts: Iterable[Host], copies: Mapping[str, Sequence[str]]) -> Step:
    """Return the step that deletes the `copies` of each host, and those of interrupted runs."""
    names = {host.name: sorted({*_leftovers(host), *copies.get(host.name, ())}) for host in hosts}
    vms = {host: [{"name": name, "state": "absent"} for name in found] for host, found in names.items() if found}
    return Step("roles/vm_fleet/tasks/delete_temporary.yml", vms, vms=vms)
