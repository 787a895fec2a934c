# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the change of the interfaces of a host, and describe its logical networks."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from dataclasses import replace
from types import ModuleType
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan, PlanEntry
from ..._system.commands import read_units
from ..._system.distributions import host_family
from ..._system.files import changed_file, deleted_files
from ..._system.machine import apply_plan, locked_system, require_system
from . import netplan, nmstate, trial
from .cluster_links import check_links, read_links
from .facts import host_facts, libvirt_networks
from .interfaces import Interface, Interfaces, differences, retained
from .layout import Layout
from .spec import reject, value_errors
from .state import SAVED, read_interfaces, read_saved, saved_text
from .validation import conflicts, missing_drivers

_MIN_TIMEOUT = 5


def configure_networks(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Outcome:
    """Start a change. If one is pending, or `params` names one, only return its status, or confirm it."""
    if params["timeout"] < _MIN_TIMEOUT:
        raise ValidationError(f"timeout {params['timeout']} is too short for a change; use {_MIN_TIMEOUT} s or more.")
    reject(value_errors(params))
    require_system(host)
    with locked_system():
        last = trial.read_trial(host)
        if params["trial"] or last.get("status") in trial.PENDING:
            return Outcome(params["host"], Plan(params["host"]), _follow(host, last, params["trial"], dry_run))
        plan = _plan(host, params, dry_run)
        outcome = apply_plan(host, plan, dry_run)
        is_started = not dry_run and any(isinstance(change, trial.StartTrial) for change in plan.changes)
        outcome.facts = {**(plan.facts or {}), **({"trial": trial.read_trial(host)} if is_started else {})}
        return outcome


def _follow(host: Hypervisor, last: dict[str, Any], request: Mapping[str, Any] | None, dry_run: bool) -> dict[str, Any]:
    if last.get("status") not in (trial.APPLIED, trial.CONFIRMED):
        return {"trial": last}
    (spec, saved), live = read_saved(), read_interfaces(host)
    missing = differences(saved, live)
    if request == {"id": last["id"], "confirm": True} and not (missing or dry_run):
        trial.confirm(host)
    status = {**trial.read_trial(host), "differences": missing}
    if status["status"] != trial.CONFIRMED:
        return {"trial": status}
    return {**host_facts(host, Layout(spec, saved, live), live), "trial": status}


def _plan(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Plan:
    backend = nmstate if host_family().package_manager == "dnf" else netplan
    (old_spec, saved), live = read_saved(), read_interfaces(host)
    layout = Layout(old_spec.updated(params), saved, live)
    old, new = _with_live_types(saved, live), layout.managed()
    kept = retained(old, new)
    deleted, created = ({n: i for n, i in side.items() if n not in kept and not i.original} for side in (old, new))
    reject([*conflicts(layout, deleted), *backend.unsupported(new), *missing_drivers(host, created)])
    packages = [name for name, file in backend.packages(new).items() if new and not os.path.exists(file)]
    if packages and not dry_run:
        raise ValidationError(f"Packages are missing; install {', '.join(packages)}, or use the playbook network.")
    facts = {**host_facts(host, layout, live), "missing_packages": packages}
    facts["libvirt_networks"] = libvirt_networks(layout, [*old_spec.networks.values(), *params["networks"]])
    facts["package_manager"] = host_family().package_manager
    changes = _changes(host, backend, layout, old, live, params["timeout"])
    if any(isinstance(change, trial.StartTrial) for change in changes):
        check_links(params["host"], read_links(host), old, new, live)
    skipped = [name for name in layout.spec.networks if name not in layout.endpoints]
    warnings = [f"network '{name}' is skipped, because the host does not have its uplink" for name in skipped]
    if backend is netplan and not os.path.isdir("/run/systemd/resolve"):
        named = [name for name, network in layout.spec.networks.items() if network.get("dns")]
        warnings += [f"dns of network '{name}' has no effect without systemd-resolved" for name in named]
    return Plan(params["host"], changes, warnings=warnings, facts=facts)


def _with_live_types(saved: Interfaces, live: Interfaces) -> Interfaces:
    """Return the saved interfaces with the settings in the kernel, which someone may have changed."""
    current = dict(saved)
    for name, interface in saved.items():
        if name in live and interface.is_created_as(live[name].type):
            settings = {key: live[name].settings.get(key, "") for key in interface.settings}
            current[name] = replace(interface, settings=settings)
    return current


def _changes(
    host: Hypervisor, backend: ModuleType, layout: Layout, old: Interfaces, live: Interfaces, timeout: int
) -> list[Change]:
    new = layout.managed()
    text = saved_text(layout.spec, new)
    files = {**dict.fromkeys(backend.files(old), ""), **backend.files(new)}
    before = {path: current for path in files if (current := trial.read_file(path)) != files[path]}
    unchanged = {name: interface for name, interface in new.items() if old.get(name) == interface}
    entries = [entry for name in sorted({*old, *new}) for entry in _entries(old.get(name), new.get(name))]
    entries += [PlanEntry(f"repair: {line}", line, "differs", "repaired") for line in differences(unchanged, live)]
    entries = entries or [
        PlanEntry(f"write {path}", path, before[path] or None, files[path] or None) for path in before
    ]
    if not entries:
        return list(changed_file(SAVED, text)) if text else deleted_files(SAVED)
    after = {SAVED: text, **{path: files[path] for path in before}}
    commands = [*trial.file_commands(after), *backend.commands(old, new)]
    rollback = [*trial.file_commands({SAVED: trial.read_file(SAVED), **before}), *backend.commands(new, old)]
    if backend is netplan and not old and not read_units(host, "systemd-networkd.service")[0].is_active:
        rollback.remove(netplan.START)
    return [trial.StartTrial(entries, commands, rollback, timeout)]


def _entries(old: Interface | None, new: Interface | None) -> Iterator[PlanEntry]:
    """Yield the plan of an interface. None means that the collection does not manage it."""
    if old and not (new and old.has_type_of(new)):
        summary = f"release {old.name}" if old.original else f"delete {old.type} {old.name}"
        yield PlanEntry(summary, old.name, old.properties(), old.original and old.original.properties())
        old = None
    if new and not (old or new.original):
        details = ", ".join(f"{key} {_text(value)}" for key, value in sorted(new.properties().items()))
        yield PlanEntry(f"create {new.type} {new.name} ({details})", new.name, None, new.properties())
    elif new:
        yield from _updates(old, new)


def _updates(old: Interface | None, new: Interface) -> Iterator[PlanEntry]:
    if new.original and (not old or old.keeps_config != new.keeps_config):
        verb = "extend" if new.keeps_config else "replace"
        yield PlanEntry(f"{verb} the configuration of {new.name}", f"{new.name} configuration", None, verb)
        old = replace(old or new, mtu=(old or new.original).mtu, master=old.master if old else "", ip=new.original.ip)
    before, after = (old or new).properties(), new.properties()
    for key in sorted(key for key in {*before, *after} if before.get(key) != after.get(key)):
        summary = f"set {key} of {new.name} {_text(before.get(key))} -> {_text(after.get(key))}"
        yield PlanEntry(summary, f"{new.name} {key}", before.get(key), after.get(key))


def _text(value: Any) -> str:
    return " and ".join(map(str, value)) if isinstance(value, list) else str(value or "none")
