# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phases of the module _host_power."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import nullcontext
from typing import Any

from ..._core.hypervisor import Hypervisor, connect
from ..._core.plan import Change, Outcome, Plan
from ..._system.machine import apply_plan, locked_system, require_system
from . import power_record
from .power_switch import plan_switch_on, read_power, wait_until_off

Params = Mapping[str, Any]
PHASES = ("read", "record", "close", "shut_down", "wait_until_off", "switch_on", "proven", "open")


def run_phase(host: Hypervisor, params: Params, dry_run: bool) -> Outcome:
    """Run a phase. Only `close` and `shut_down` need libvirt."""
    name, phase = params["name"], params["phase"]
    if phase == "read":
        power = read_power(host, params["devices"])
        own = {} if power else {"record": power_record.read_record(), "closed": power_record.is_closed()}
        return Outcome(name, Plan(name), {**own, "power": power})
    if phase == "wait_until_off":
        for device in () if dry_run else params["devices"]:
            wait_until_off(host, device, params["timeout"])
        return Outcome(name, Plan(name))
    with nullcontext() if dry_run else locked_system():
        return apply_plan(host, Plan(name, _changes(host, params)), dry_run)


def _changes(host: Hypervisor, params: Params) -> list[Change]:
    if params["phase"] == "switch_on":
        return plan_switch_on(host, params["devices"])
    if params["phase"] == "record":
        return power_record.plan_record(params["record"])
    if params["phase"] == "proven":
        return power_record.plan_proof(params["devices"][0])
    if params["phase"] == "open":
        return power_record.plan_open(host)
    require_system(host)
    with connect(host.uri, host.run_unchecked) as libvirt:
        return (power_record.plan_close if params["phase"] == "close" else power_record.plan_shut_down)(libvirt)
