# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of kvm_console that runs on the host: read the consoles of VMs, and create their links."""

from __future__ import annotations

import base64
import secrets
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

from ..._core.errors import KvmError, NotFoundError, ValidationError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.names import check_name
from ..._core.plan import Outcome, Plan, errors_of
from ..._system.machine import apply_plan
from ..._xml.xml import parse_xml
from .links import MAX_SECONDS, CreateLink, WebConsole, delete_expired_links, digest_of, read_web_console
from .state import displays_of, has_screen, has_serial_console, take_screenshot

Params = Mapping[str, Any]
_PARALLEL = 4


def console_options() -> dict[str, Any]:
    """Return the argument spec of kvm_console."""
    return {
        "names": {"type": "list", "elements": "str", "required": True, "aliases": ["name"]},
        "link": {"type": "bool", "default": True},
        "valid_for": {"type": "int", "default": 120},
        "screenshot": {"type": "bool", "default": False},
        "dest": {"type": "str"},
    }


def open_consoles(host: Hypervisor, params: Params, dry_run: bool) -> list[Outcome]:
    """Return the consoles of each VM. Links are created last, so that screenshots do not use up their time."""
    _validate(params)
    outcomes = [_read(domain) for domain in _domains(host, params["names"])]
    if params["screenshot"]:
        with ThreadPoolExecutor(_PARALLEL) as pool:
            list(pool.map(partial(_add_screenshot, host.uri, params["timeout"]), outcomes))
    if not params["link"]:
        return outcomes
    service = read_web_console(host)
    if service.url and not dry_run:
        delete_expired_links(host)
    return [_with_link(host, service, outcome, params["valid_for"], dry_run) for outcome in outcomes]


def _validate(params: Params) -> None:
    if not 0 < params["valid_for"] <= MAX_SECONDS:
        raise ValidationError(f"valid_for {params['valid_for']} is out of range; set it to 1 to {MAX_SECONDS} seconds.")
    if params["timeout"] <= 0:
        raise ValidationError(f"timeout {params['timeout']} is out of range; set it to 1 second or more.")
    if params["screenshot"] and not params["dest"]:
        raise ValidationError("screenshot needs dest; set it to a directory on the control node.")


def _domains(host: Hypervisor, names: list[str]) -> list[Any]:
    with libvirt_errors(f"{host.uri}: find the VMs"):
        domains = {name: host.domain(check_name("VM", name)) for name in names}
    missing = ", ".join(f"'{name}'" for name, domain in domains.items() if domain is None)
    if missing:
        raise NotFoundError(
            f"VM {missing} does not exist on this host; correct the name, or find its host with the playbook console."
        )
    return list(domains.values())


def _read(domain: Any) -> Outcome:
    name = domain.name()
    facts = {"name": name, "uuid": domain.UUIDString(), "graphics": [], "notes": []}
    facts.update(active=False, serial=False, video=False)
    outcome = Outcome(name, Plan(name), facts)
    with errors_of([outcome]):
        live = parse_xml(domain.XMLDesc(0))
        if live.get("id", "-1") == "-1":
            facts["notes"].append("The VM is not running; start it.")
            return outcome
        facts.update(active=True, graphics=list(displays_of(live)), serial=has_serial_console(live))
        facts["video"] = has_screen(live)
        if not facts["graphics"]:
            facts["notes"].append("The VM has no VNC or SPICE device; add one with the option graphics.")
    return outcome


def _add_screenshot(uri: str, timeout: int, outcome: Outcome) -> None:
    """A failure is only a warning, because the other ways to a VM in trouble are still needed."""
    facts = outcome.facts
    if not facts["video"]:
        facts["notes"] += ["No screenshot: the VM has no video device."] if facts["active"] else []
        return
    try:
        facts["_png"] = base64.b64encode(take_screenshot(uri, facts["uuid"], timeout)).decode()
    except KvmError as error:
        facts["notes"].append(f"No screenshot: {error}")
        outcome.plan.warnings.append(f"no screenshot: {error}")


def _with_link(host: Hypervisor, service: WebConsole, outcome: Outcome, seconds: int, dry_run: bool) -> Outcome:
    facts = outcome.facts
    types = [display["type"] for display in facts["graphics"]]
    protocol = next((name for name in service.protocols if name in types), "")
    if not protocol:
        problem = service.problem or "the host has no web client for this device; add a VNC device"
        facts["notes"] += [f"No link: {problem}."] if types else []
        return outcome
    token = secrets.token_urlsafe(32)
    outcome.plan.changes.append(CreateLink(facts["uuid"], protocol, seconds, digest_of(token)))
    outcome.error = apply_plan(host, outcome.plan, dry_run).error
    if dry_run:
        facts["notes"].append("No link: check mode does not create one.")
    else:
        facts.update(link=f"{service.url}#{token}", valid_for=seconds)
    return outcome
