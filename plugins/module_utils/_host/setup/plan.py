# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and apply the configuration of a host."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._system.distributions import COCKPIT_PORT, EXPORTER_PORTS, TLS_PORT, Family, host_family
from ..._system.machine import apply_plan, locked_system, require_system
from ..._system.names import hostname
from .daemons import plan_daemons, probe_capabilities
from .firewall import desired_rules, plan_firewall, restricted_ports
from .hooks import plan_hooks
from .kernel import plan_hugepage_mounts, plan_kernel, reboot_reasons
from .selinux import plan_selinux
from .services import plan_guest_shutdown, plan_monitoring


def configure_host(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Outcome:
    """Bring this machine to its desired state. The plan lists the reasons for a reboot in `restart_required`."""
    require_system(host)
    with locked_system():
        plan = Plan(hostname())
        plan.changes += _changes(host, params, plan.warnings)
        outcome = apply_plan(host, plan, dry_run)
    if not (dry_run or outcome.error):
        probe_capabilities(host)
    plan.restart_required += reboot_reasons(params["kernel"] or {}, is_applied=not dry_run)
    outcome.facts["name"] = plan.object_name
    return outcome


def _changes(host: Hypervisor, params: Mapping[str, Any], warnings: list[str]) -> Iterator[Change]:
    """Yield all changes. The firewall restricts the ports before the services open them."""
    family, kernel = host_family(), params["kernel"] or {}
    if params["firewall"] is not None:
        ports = _management_ports(host, family, params)
        yield from plan_firewall(host, desired_rules(params["firewall"], ports), warnings)
    yield from plan_kernel(host, family, kernel)
    yield from plan_selinux(family, params["pools"], params["lock_directory"])
    yield from plan_hooks(host, params["hooks"], warnings)
    yield from plan_daemons(host, params, list(plan_hugepage_mounts(host, kernel)))
    yield from plan_guest_shutdown(host, family, params["guest_shutdown"])
    yield from plan_monitoring(host, family, params)


def _management_ports(host: Hypervisor, family: Family, params: Mapping[str, Any]) -> list[int]:
    """Return the ports to restrict. A service whose option is no longer set keeps running, so it keeps its rules."""
    options = {EXPORTER_PORTS[name]: params["exporters"] for name in family.exporters}
    options[COCKPIT_PORT] = params["cockpit"]
    current = restricted_ports(host)
    return [TLS_PORT, *(port for port, runs in options.items() if (port in current if runs is None else runs))]
