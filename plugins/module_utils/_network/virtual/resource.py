# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Virtual networks as a resource for `converge`."""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from dataclasses import replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Plan, Resource
from ..._libvirt.changes import Start
from ..._libvirt.domains import running_domain_xml
from .changes import DefineNetwork, EditNetwork, Restart
from .definition import mode_of
from .guest_ports import Port, read_ports
from .host_checks import check_host, missing_interfaces
from .host_interfaces import bridge_mode, host_interfaces
from .plan import new_config, plan_network
from .spec import NetworkSpec
from .state import AttachedVms, NetworkState, network_facts, network_guests, other_networks, read_network


def _completed(host: Hypervisor, spec: NetworkSpec, current: NetworkState | None, ports: Sequence[Port]) -> NetworkSpec:
    """Return a spec with the values that depend on the host."""
    values = dict(spec.definition)
    if current is None and values.get("bridge") and not values.get("ip") and "mode" not in values:
        values["mode"] = bridge_mode(host, values["bridge"]) or "bridge"
    if values.get("device") and values.get("mode", current and mode_of(current.config)) == "macvtap":
        values["devices"] = [values.pop("device")]
    # An interrupted restart leaves running VMs in an inactive network.
    resumes = spec.state == "present" and spec.apply == "restart" and ports
    return replace(spec, definition=values, state="active" if resumes else spec.state)


def _plan(host: Hypervisor, spec: NetworkSpec) -> Plan:
    current = read_network(host, spec.name)
    stops = spec.state in ("absent", "inactive")
    vms = network_guests(host, current) if current and stops else AttachedVms()
    domains = host.cached("running domains", lambda: running_domain_xml(host))
    ports = read_ports(host, current, domains) if current and not stops else []
    spec = _completed(host, spec, current, ports)
    # The future state of earlier networks of this task.
    planned = host.cached("planned networks", dict)
    others = other_networks(host, spec.name) + [state for name, state in planned.items() if name != spec.name]
    plan = plan_network(spec, current, others, vms, host_interfaces(host), ports)
    kinds = {type(change) for change in plan.changes}
    if kinds & {DefineNetwork, EditNetwork, Start, Restart}:
        config = deepcopy(current.config) if current else new_config(spec)
        spec.edit(config)
        check_host(host, spec, current.config if current else None, config)
        plan.warnings += missing_interfaces(host, config, spec.state == "active")
        planned[spec.name] = NetworkState(spec.name, config)
    if Restart in kinds and ports and not host.is_local:
        raise ValidationError(
            f"Network '{spec.name}': running VMs cannot be reconnected over {host.uri}; run the task on the hypervisor."
        )
    return plan


def _facts(host: Hypervisor, spec: NetworkSpec) -> dict[str, Any]:
    return network_facts(read_network(host, spec.name), spec.name)


NETWORK: Resource[NetworkSpec] = Resource(name=lambda spec: spec.name, plan=_plan, facts=_facts)
