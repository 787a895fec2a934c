# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pools of identical VMs that are assigned to users. This calculates the desired state of each VM from the current VMs.

The metadata of a VM contains the name of its pool, so that no other VM is ever changed. Its owner is the user. A
stateless VM returns to its pool when it stops.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count, islice
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.errors import ValidationError
from .._variables.entries import VM_POOL_OPTIONS, check_entries

Vm = Mapping[str, Any]
# Key of the option `metadata`.
POOL = "vm_pool"


@dataclass
class VmPool:
    """A pool, and its VMs by name. New VMs have the state `absent`."""

    name: str
    size: int
    prestarted: int
    max_per_user: int
    stateful: bool
    options: Vm
    # VMs that this run cannot change, such as those of hosts in maintenance.
    skipped: Sequence[str] = ()
    vms: dict[str, Vm] = field(default_factory=dict)
    # Desired options of VMs that change their owner or power state.
    desired: dict[str, dict[str, Any]] = field(default_factory=dict)

    def specs(self, defaults: Vm) -> Iterator[dict[str, Any]]:
        """Yield the options of kvm_fleet for each VM. The `defaults` of the fleet never restart the VM of a user."""
        apply = "next_boot" if defaults.get("apply") == "next_boot" else "live"
        surplus = self._surplus()
        for name, vm in self.vms.items():
            current = {} if vm["state"] == "absent" else {"expected": {"owner": _owner(vm), "state": vm["state"]}}
            if name in surplus:
                yield {"name": name, "state": "absent", "owner": "", "remove_disks": True, **current}
                continue
            # Nobody uses a free VM, so it can be restarted at any time.
            free = {} if self._user(vm) else {"owner": "", "apply": "restart", "force": True}
            changed = {"state": "present", **free, **self.desired.get(name, {})}
            has_data = self.stateful and bool(self._user(vm))
            common = {"fleet": self.name, "stateless": not self.stateful, "rebuild": not has_data, "apply": apply}
            metadata = {**self.options.get("metadata", {}), POOL: self.name}
            yield {
                **common,
                **self.options,
                "name": name,
                "metadata": metadata,
                **changed,
                **(current if "owner" in changed else {}),
            }

    def assign(self, user: str, number: int) -> None:
        """Give a user this number of VMs, or take back those that the user has too many."""
        if number > self.max_per_user:
            raise ValidationError(
                f"VM pool '{self.name}': {user} cannot have {number} VMs, because max_per_user is {self.max_per_user}."
            )
        mine = [name for name, vm in self.vms.items() if self._user(vm) == user]
        if number < len(mine) and self.stateful:
            raise ValidationError(
                f"VM pool '{self.name}': {', '.join(mine[number:])} has data of {user}, and is not taken back; delete "
                "the VM with kvm_vm, and the pool creates a new one."
            )
        for name in mine[:number]:
            self.desired[name] = {"state": "running"}
        for name in mine[number:]:
            self.desired[name] = {"state": "stopped", "owner": "", "force": True}
        free = sorted(self._free(), key=lambda name: self.vms[name]["state"] != "running")
        missing = number - len(mine)
        if missing > len(free):
            raise ValidationError(
                f"VM pool '{self.name}' has no free VM for {user}: all {len(self.vms)} are in use; increase its size."
            )
        for name in free[: max(missing, 0)]:
            self.desired[name] = {"state": "running", "owner": user}

    def start_free(self) -> None:
        """Start free VMs until `prestarted` of them run."""
        free = [name for name in self._free() if name not in self._surplus()]
        running = [name for name in free if self.vms[name]["state"] == "running"]
        stopped = [name for name in free if name not in running]
        for name in stopped[: max(self.prestarted - len(running), 0)]:
            self.desired[name] = {"state": "running"}

    def _user(self, vm: Vm) -> str:
        """Return the user of a VM, or "". A stateless VM that has stopped has no user."""
        return _owner(vm) if self.stateful or vm["state"] in ("running", "paused") else ""

    def _free(self) -> list[str]:
        unavailable = {*self.skipped, *self.desired}
        return [name for name, vm in self.vms.items() if not self._user(vm) and name not in unavailable]

    def _surplus(self) -> list[str]:
        """Return the free VMs that exceed the size of the pool. VMs with a user are kept."""
        free = [name for name in self._free() if self.vms[name]["state"] != "absent"]
        return free[::-1][: max(len(self.vms) - self.size, 0)]


def _owner(vm: Vm) -> str:
    return vm.get("owner") or ""


def _is_member(vm: Vm, pool: VmPool) -> bool:
    """Return whether a VM belongs to a pool. A copy has the same metadata, but another name, and it has no fleet."""
    has_name = re.fullmatch(rf"{re.escape(str(pool.name))}-\d+", vm["name"])
    has_fleet = vm.get("fleet", pool.name) or not pool.options.get("fleet", pool.name)
    return bool(has_name and has_fleet) and (vm.get("metadata") or {}).get(POOL) == pool.name


def pool_vms(
    entries: Sequence[Vm],
    vms: Sequence[Vm],
    skipped: Sequence[str] = (),
    pool: str = "",
    users: Sequence[str] = (),
    number: int = 1,
    defaults: Vm | None = None,
) -> list[dict[str, Any]]:
    """Return the VMs of all pools with the options of kvm_fleet.

    `vms` are the current VMs of all hosts, and `skipped` the names of those that this run cannot change. Each of the
    `users` gets this `number` of VMs of `pool`. Raise ValidationError if that is impossible. `defaults` are the default
    options of the fleet.
    """
    check_entries("vm_pool", entries)
    pools = [_read_pool(entry, vms, skipped) for entry in entries]
    by_name = {entry.name: entry for entry in pools}
    if users and pool not in by_name:
        raise ValidationError(f"VM pool '{pool}' does not exist; choose one of: {', '.join(by_name) or 'none'}.")
    for user in users:
        by_name[pool].assign(user, int(number))
    for entry in pools:
        entry.start_free()
    return [spec for entry in pools for spec in entry.specs(defaults or {})]


def _read_pool(entry: Vm, vms: Sequence[Vm], skipped: Sequence[str]) -> VmPool:
    """Return a pool with its existing VMs, and with new ones up to its size."""
    pool = VmPool(
        entry["name"],
        int(entry.get("size", 0)),
        int(entry.get("prestarted", 0)),
        int(entry.get("max_per_user", 1)),
        bool(boolean(entry.get("stateful", False))),
        {key: value for key, value in entry.items() if key not in (*VM_POOL_OPTIONS, "name")},
        skipped,
    )
    pool.vms = {vm["name"]: vm for vm in vms if _is_member(vm, pool)}
    taken = {vm["name"] for vm in vms}
    names = (name for name in (f"{pool.name}-{number:02}" for number in count(1)) if name not in taken)
    new = islice(names, max(pool.size - len(pool.vms), 0))
    pool.vms |= {name: {"name": name, "state": "absent"} for name in new}
    return pool
