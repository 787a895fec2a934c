# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""References from a plan to the options of VMs, which can contain secrets and variables of the host.

A reference has the `name` of a VM, its index in the list of VMs (`vm`) or in that of the desktop pools (`pool`), and
the `options` that the plan adds. Each host reads only its own entries.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ..._cluster.vm_pools import POOL
from ..._variables.entries import VM_POOL_OPTIONS


def references(vms: Sequence[Facts], settings: Facts) -> dict[str, dict[str, Any]]:
    """Return the reference to each VM by name. It is an entry of the list, or a member of a desktop pool."""
    listed = {id(vm): index for index, vm in enumerate(settings["vms"])}
    pools = {pool["name"]: (index, pool) for index, pool in enumerate(settings["vm_pools"])}
    found: dict[str, dict[str, Any]] = {}
    for position, vm in enumerate(vms):
        reference = found[str(vm["name"])] = {"name": str(vm["name"]), "position": position}
        if id(vm) in listed:
            reference["vm"] = listed[id(vm)]
            continue
        index, pool = pools[vm["metadata"][POOL]] if "metadata" in vm else (None, dict[str, Any]())
        reference["options"] = {key: value for key, value in vm.items() if key not in pool or value is not pool[key]}
        reference.update({} if index is None else {"pool": index})
    return found


def resolve(reference: Facts, vms: Sequence[Facts], pools: Sequence[Facts]) -> dict[str, Any]:
    """Return the options of a VM for kvm_fleet."""
    entry: Facts = {}
    if "vm" in reference:
        entry = vms[reference["vm"]] if reference["vm"] < len(vms) else {}
        if str(entry.get("name")) != reference["name"]:
            raise ValidationError(
                f"VM '{reference['name']}': the list of VMs has changed since the plan; do not use random values in it."
            )
    elif "pool" in reference:
        entry = {key: value for key, value in pools[reference["pool"]].items() if key not in VM_POOL_OPTIONS}
    options = {key: value for key, value in entry.items() if key != "host"}
    return {**options, "name": reference["name"], **reference.get("options", {})}
