# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a request against the grants, and return the module call that fulfills it."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from ....module_utils._core.facts import Facts
from ..._cluster.tables import table
from ..access.grants import is_borrowed, owner_of
from . import desktops, new_vm
from .request import ACTIONS, Refusal, Request, shown
from .view import Found, Order, View, declaration, fleet_arguments

_STATES = {
    "start": ("running", "is running"),
    "stop": ("stopped", "has stopped"),
    "restart": ("restarted", "has restarted"),
}
# Seconds in which a guest can still shut down before it is powered off.
_FORCE_AFTER = 10


def listing(view: View) -> list[str]:
    """Return a table of the VMs that the user may see."""
    rows = [
        (vm["name"], vm["state"], host.name, vm["vcpus"], vm["memory"], vm["ip"], level, _snapshots(vm))
        for _cluster, host, vm, level in sorted(view.vms, key=lambda found: str(found.vm["name"]))
        if level
    ]
    head = ("VM", "STATE", "HOST", "VCPUS", "MEMORY", "ADDRESS", "LEVEL", "SNAPSHOTS")
    dead = [f"VMs on {', '.join(view.silent)} are missing, because the hosts do not answer."] * bool(view.silent)
    return [*(table(head, rows) if rows else ["You have no VMs."]), *dead]


def _snapshots(vm: Facts) -> str:
    return ", ".join(snapshot["name"] for snapshot in vm["snapshots"])


def check_known(view: View) -> None:
    """Raise Refusal if no grant names the user."""
    if not any(view.grants(host) for _cluster, host in view.hosts()):
        raise Refusal(f"user {shown(view.user)} has no access; ask an administrator for a grant.")


def order_for(view: View, request: Request) -> Order:
    """Return the order for any action but list. Raise Refusal if the user may not have it."""
    if request.action == "create":
        return new_vm.create(view, request)
    if request.action == "take":
        return desktops.take(view, request.name)
    found = view.find(request.name, ACTIONS[request.action].level)
    if found.host.in_maintenance and request.action != "console":
        raise Refusal(f"VM {shown(request.name)}: its host is in maintenance; try again later.")
    if request.action == "return":
        return desktops.give_back(view, found)
    return _ORDERS[request.action](found, request)


def _change(found: Found, options: Facts, answer: str) -> Order:
    """The module refuses a VM that has been replaced, or has got another owner, since it was read."""
    vm = found.vm
    same = {"name": vm["name"], "uuid": vm["uuid"], "expected": {"owner": vm["owner"] or ""}}
    arguments = fleet_arguments(found.cluster, found.host, {**same, **options})
    return Order(found.host.name, "kvm_fleet", arguments, f"{vm['name']} {answer}.")


def _power(found: Found, request: Request) -> Order:
    if is_borrowed(found.vm) and request.action != "stop" and not owner_of(found.vm):
        raise Refusal(f"VM {shown(request.name)} is a free desktop; get one with the action take.")
    state, answer = _STATES[request.action]
    force = request.options.get("force", False)
    timeout = _FORCE_AFTER if force else found.host.settings["shutdown_timeout"]
    return _change(found, {"state": state, "force": force, "timeout": timeout}, answer)


def _console(found: Found, request: Request) -> Order:
    arguments = {"names": [request.name], "valid_for": found.host.settings["console_valid_for"]}
    return Order(found.host.name, "kvm_console", arguments, "")


def _check_undeclared(found: Found) -> None:
    """The next run of provision would undo the change."""
    if declaration(found.cluster, found.vm["name"]) is not None:
        raise Refusal(
            f"VM {shown(found.vm['name'])} is part of the inventory; ask an administrator to change it there."
        )


def _resize(found: Found, request: Request) -> Order:
    _check_undeclared(found)
    options, label = dict(request.options), f"VM {shown(request.name)}"
    if not options:
        raise Refusal("resize: the request is incomplete; set vcpus, memory, or disk.")
    if "disk" in options:
        # Restoring a snapshot could otherwise give room back to the quota, and take it again.
        if found.vm["snapshots"]:
            raise Refusal(f"{label}: its disk cannot grow while it has snapshots; delete them first.")
        disks = [{"name": name} for name in found.host.facts["request"]["disks"]]
        if not disks:
            raise Refusal(f"{label} has no disk; ask an administrator to add one.")
        options["disks"] = [{**disks[0], "size": options.pop("disk")}, *disks[1:]]
    return _change(found, options, "has its new size")._replace(quota="" if found.level == "admin" else "required")


def _delete(found: Found, _request: Request) -> Order:
    _check_undeclared(found)
    return _change(found, {"state": "absent", "remove_disks": True}, "is deleted")._replace(changes_rights=True)


def _snapshot(found: Found, request: Request) -> Order:
    name, label, settings = request.options["snapshot"], f"VM {shown(request.name)}", found.host.settings
    # For each snapshot, why the user may not restore it.
    obstacles, limit = found.host.facts["request"]["snapshots"], settings["self_service_snapshots"]
    if request.action == "snapshot":
        if name in obstacles:
            raise Refusal(f"{label} already has the snapshot {name}; delete it, or choose another name.")
        if len(obstacles) >= limit:
            raise Refusal(f"{label} has {len(obstacles)} snapshots, and the limit is {limit}; delete one first.")
    elif name not in obstacles:
        raise Refusal(f"{label} has no snapshot {name}; the action list shows its snapshots.")
    elif request.action == "restore" and obstacles[name] and found.level != "admin":
        raise Refusal(f"{label}: snapshot {name} {obstacles[name]}.")
    state, answer = {
        "snapshot": ("present", "has the snapshot"),
        "restore": ("reverted", "is back at the snapshot"),
        "delete_snapshot": ("absent", "no longer has the snapshot"),
    }[request.action]
    arguments = {"vm": request.name, "name": name, "state": state, "trash_days": settings["trash_days"]}
    changes_rights = request.action == "restore" and bool(obstacles[name])
    return Order(found.host.name, "kvm_snapshot", arguments, f"{request.name} {answer} {name}.", "", changes_rights)


_ORDERS: Mapping[str, Callable[[Found, Request], Order]] = {
    **dict.fromkeys(_STATES, _power),
    **dict.fromkeys(("snapshot", "restore", "delete_snapshot"), _snapshot),
    "console": _console,
    "resize": _resize,
    "delete": _delete,
}


def answer_to(order: Order, name: str, result: Facts) -> list[str]:
    """Return the answer after the module has succeeded."""
    if order.module != "kvm_console":
        pending = [f"Restart {name} to complete the change."] * bool(result.get("restart_required"))
        return [order.answer, *(pending if order.quota else ())]
    (console,) = result["consoles"]
    if "link" not in console:
        raise Refusal(" ".join([f"VM {shown(name)}: there is no link to its console.", *console["notes"]]))
    return [f"Open this link within {console['valid_for']} s. It works once.", console["link"]]
