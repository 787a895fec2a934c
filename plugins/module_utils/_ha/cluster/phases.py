# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phases of kvm_ha_cluster. All hosts complete one phase before the next one begins."""

from __future__ import annotations

import base64
import os
from collections.abc import Iterable, Mapping
from typing import Any

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._core.wait import wait_for
from ..._failover.cib import read_cib
from ..._failover.corosync import nodes_of
from ..._system.machine import apply_plan, locked_system, require_system
from ..._xml.xml import parse_xml
from .fencing import fencing_problems, probe_devices, validate_device, validate_targets
from .layout import Layout, compute_layout, refuse
from .node import needs_key, plan_configuration, plan_leave, plan_start
from .quorum_device import PORT, plan_step, result_of_step
from .report import Report, has_agent, newest_schema, package_facts, read_key, read_nodes, read_report
from .resources import EMPTY_CIB, fencing_warnings, plan_resources
from .sbd import check_watchdog, plan_host_watchdog, require_headers, require_slots

Params = Mapping[str, Any]
_KEY_BYTES = 256


def run_phase(host: Hypervisor, params: Params, dry_run: bool) -> Outcome:
    """Run one phase on this host."""
    _validate(params)
    require_system(host)
    name, phase, plan = params["name"], params["phase"], Plan(params["name"])
    if phase == "inspect":
        return Outcome(name, plan, _inspect(host, params, dry_run, plan.warnings))
    if phase == "quorum_device":
        return _exchange(host, plan, params["exchange"], dry_run)
    report = next(report for report in params["hosts"] if report["name"] == name)
    layout = compute_layout(params["hosts"])
    if phase == "check":
        return Outcome(name, plan, _check(host, params, layout, report))
    if phase == "key":
        key = read_key() if report["config"] else os.urandom(_KEY_BYTES)
        return Outcome(name, plan, {"key": base64.b64encode(key).decode()})
    with locked_system():
        if phase == "configure":
            warnings = _require_fencing(layout, dry_run) + _warnings(layout)
            plan.warnings += warnings if report is layout.leader else []
            watchdog = plan_host_watchdog(host, layout, report, with_disks=report is layout.leader)
            plan.changes += [*_configure(host, params, layout, report), *watchdog.changes]
            plan.warnings += watchdog.warnings
        elif name in layout.members:
            if not dry_run:
                require_headers(layout)
            plan = (
                Plan(name, list(plan_start(host, layout)))
                if phase == "start"
                else _resources(host, params, layout, dry_run)
            )
        return apply_plan(host, plan, dry_run)


def _validate(params: Params) -> None:
    numbers = {**params["timeouts"], "timeout": params["timeout"], "reserved_memory": params["reserved_memory"]}
    for option, value in numbers.items():
        if value is not None and not 0 <= value < 2**31:
            raise ValidationError(f"{option} {value} is out of range; use a positive number below {2**31}.")
    for device in params["fence_devices"]:
        validate_device(device)
    validate_targets(params["fence_devices"])
    name, reported = params["name"], [report.get("name") for report in params["hosts"] if "settings" in report]
    if params["phase"] == "inspect" and name not in params["cluster"]:
        raise ValidationError(f"{name} is not in 'cluster'; add it to the group that kvm_cluster names.")
    if params["phase"] not in ("inspect", "quorum_device") and name not in reported:
        raise ValidationError(f"'hosts' has no report of {name}; set it to the results of the phase 'inspect'.")
    if params["phase"] == "configure" and not params["resource_agent"]:
        raise ValidationError("'resource_agent' is missing; use the role ha_watchdog, which contains it.")


def _inspect(host: Hypervisor, params: Params, dry_run: bool, warnings: list[str]) -> dict[str, Any]:
    report = read_report(host, params)
    if report["missing_packages"] and report["repositories"]:
        warnings.append(f"The packages come from {report['repositories'][0]}; enable this repository to get updates.")
    if dry_run and not report["config"]:
        warnings += [
            f"{text} Check mode continues, because an earlier play may correct this." for text in report["problems"]
        ]
        report["problems"] = []
    nodes = {peer.get("host"): node for node, peer in report["peers"].items()}
    for name in params["remove"] if dry_run else ():
        node = nodes.get(name, name)
        # Nothing evacuates a host that is offline.
        if not report["nodes"].get(node, {}).get("online"):
            continue
        if any([report["nodes"][node].pop("resources", None), report["defined"].pop(node, None)]):
            warnings.append(f"{name} must be evacuated first. Check mode continues, because an earlier play may do so.")
    return report


def _exchange(host: Hypervisor, plan: Plan, data: Params, dry_run: bool) -> Outcome:
    if data["step"] == "inspect":
        return Outcome(plan.object_name, plan, package_facts(host, ["quorum_server"]))
    with locked_system():
        plan.changes += plan_step(host, data, dry_run)
        outcome = apply_plan(host, plan, dry_run)
        outcome.facts["file"] = result_of_step(data)
    return outcome


def _check(host: Hypervisor, params: Params, layout: Layout, report: Report) -> dict[str, Any]:
    """Return additions to the report. They have no names, in which Ansible would hide text that equals a password."""
    check_watchdog(host, layout, report, params["fence_devices"])
    uses_device = bool(layout.settings["quorum_device"]) and report["name"] in layout.members
    return {
        "needs_certificate": uses_device and not report["has_certificate"],
        "fence_tests": list(probe_devices(host, layout, report["name"], params["fence_devices"])),
        "lacks_sbd_agent": bool(layout.settings["sbd_disks"]) and not has_agent("fence_sbd"),
        "schema": newest_schema(),
        "leader": params["hosts"].index(layout.leader),
        "needs_key": any(needs_key(layout, member) for member in layout.members.values()),
    }


def _require_fencing(layout: Layout, dry_run: bool) -> list[str]:
    """Raise ValidationError if a host cannot be fenced. Return warnings."""
    if dry_run and any(report["missing_packages"] for report in layout.members.values()):
        return ["Check mode cannot test the fence devices before the packages are installed."]
    devices, hosts = fencing_problems(layout)
    refuse(devices + hosts if hosts and not layout.settings["without_fencing"] else [])
    return devices + hosts


def _warnings(layout: Layout) -> list[str]:
    missing = [layout.names_of([node]) for node in nodes_of(layout.config) if node not in layout.nodes.values()]
    warnings = [f"{name} is not part of this run. It stays a member, and was not checked." for name in missing]
    warnings += [
        f"{name} has no connection to the quorum device; start corosync-qnetd there, and allow TCP port {PORT}."
        for name, report in layout.members.items()
        if layout.has_quorum_device and report["lacks_vote"]
    ]
    totem = layout.config.find("totem").values
    if totem.get("crypto_cipher", "none") == "none" and totem.get("secauth") != "on":
        warnings.append("Corosync does not encrypt its messages; set a cipher with 'pcs cluster config update crypto'.")
    return warnings


def _configure(host: Hypervisor, params: Params, layout: Layout, report: Report) -> Iterable[Change]:
    if report["name"] not in layout.members:
        return plan_leave(host, report)
    return plan_configuration(host, layout, report, base64.b64decode(params["key"] or ""), params["resource_agent"])


def _resources(host: Hypervisor, params: Params, layout: Layout, dry_run: bool) -> Plan:
    if not dry_run:
        _wait_until_online(host, layout, params["timeout"])
        require_slots(host, layout)
    cib = parse_xml(EMPTY_CIB) if dry_run and not layout.leader["nodes"] else read_cib(host)
    arguments = cib.find("configuration"), layout, params["fence_devices"]
    return Plan(params["name"], list(plan_resources(*arguments)), warnings=list(fencing_warnings(*arguments)))


def _wait_until_online(host: Hypervisor, layout: Layout, timeout: int) -> None:
    def offline() -> list[str]:
        status = read_nodes(host)
        return [name for name in layout.members if not status.get(layout.nodes[name], {}).get("online")]

    try:
        wait_for(lambda: not offline(), timeout, "", interval=0.5)
    except WaitTimeoutError as error:
        raise KvmError(
            f"{', '.join(offline())} did not join a cluster with quorum within {timeout} s; allow the UDP ports 5405 "
            "and 5406 between the hosts with the playbook onboard, and see 'journalctl -u corosync -u pacemaker'."
        ) from error
