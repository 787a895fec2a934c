# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host with made-up interfaces, and the layout for the options of a task."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.arguments import argument_errors
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host import netplan
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.interfaces import (
    IFUPDOWN,
    NETWORK_MANAGER,
    NETWORKD,
    Interface,
    IpConfig,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.layout import Layout
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.spec import (
    HostNetworkSpec,
    host_network_options,
    reject,
    value_errors,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.host.validation import conflicts

DEFAULT_ROUTE = {"to": "0.0.0.0/0", "via": "192.0.2.1"}
MANAGEMENT = IpConfig(["192.0.2.11/24", "2001:db8::11/64"], [DEFAULT_ROUTE], ["192.0.2.53"])
EXISTING = [
    Interface("eth0", "", 1500, "02:00:00:00:00:a0", ip=MANAGEMENT, service=NETWORKD, file="own.network"),
    Interface("eth1", "", 1500, "02:00:00:00:00:a1"),
    Interface("eth2", "", 1500, "02:00:00:00:00:a2"),
    Interface("enp129s0f1np1", "", 9000),
    Interface("eth3", "", 1500, master="br0"),
    Interface("br0", "bridge", 1500, ip=IpConfig(["198.51.100.11/24"]), service=IFUPDOWN),
    Interface("eth4", "", 1500),
    Interface("eth4.7", "vlan", 1500, parent="eth4", settings={"id": 7}),
    Interface("eth5", "", 1500, service=NETWORK_MANAGER),
    Interface("eth6", "", 1500, ip=IpConfig(["203.0.113.11/24"]), obstacles=["the alias eth6:1"]),
    Interface("eth7", "", 1500, ip=IpConfig(dhcp=True)),
]


def layout(*entries: dict[str, Any]) -> Layout:
    """Return the layout of h1 after all checks. Entries with `ports` or `type` are uplinks."""
    uplinks = [entry for entry in entries if {"ports", "type"} & set(entry)]
    options = {"host": "h1", "uplinks": uplinks, "networks": [entry for entry in entries if entry not in uplinks]}
    reject(argument_errors(host_network_options(), options))
    validated = ArgumentSpecValidator(host_network_options()).validate(options)
    reject(validated.error_messages)
    reject(value_errors(validated.validated_parameters))
    spec = HostNetworkSpec("", {}, {}).updated(validated.validated_parameters)
    result = Layout(spec, {}, {interface.name: interface for interface in EXISTING})
    reject([*conflicts(result, {}), *netplan.unsupported(result.managed())])
    return result


def network(name: str = "a", uplink: str | None = "eth1", ip: Any = None, **options: Any) -> dict[str, Any]:
    return {"name": name, "uplink": uplink, **({"addresses": {"h1": ip}} if ip else {}), **options}


def uplink(kind: str, *ports: str, name: str = "up0", **options: Any) -> dict[str, Any]:
    return {"name": name, "type": kind, "ports": list(ports), **options}


UNDERLAY = network("under", "eth2", roles=["storage"], addresses={"h1": "10.0.0.1/24", "h2": "10.0.0.2/24"})


def tunnel(name: str = "a", mtu: int | None = None, **vxlan: Any) -> dict[str, Any]:
    return network(name, "under", mtu=mtu, vxlan={"id": 5, **vxlan})
