# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Open vSwitch, through ovs-vsctl. netplan cannot select the datapath. The database of Open vSwitch is persistent."""

from __future__ import annotations

import json
from collections.abc import Iterator

from ..._core.hypervisor import Hypervisor
from .interfaces import OVS, OVS_PORT, Interface, Interfaces

_VSCTL = ("ovs-vsctl", "--timeout=30")


def read_openvswitch(host: Hypervisor, interfaces: Interfaces) -> None:
    """Complete the bridges and ports of Open vSwitch, if it is running. The kernel does not know their structure."""
    tables = (("Bridge", "name,ports,datapath_type"), ("Port", "_uuid,name,tag"), ("Interface", "name,type"))
    queries = [word for table, columns in tables for word in ("--", f"--columns={columns}", "list", table)]
    code, output, _error = host.run_unchecked([*_VSCTL, "--format=json", *queries])
    if code:
        return
    bridges, ports, types = (json.loads(line)["data"] for line in output.splitlines())
    owners = {uuid: (name, datapath) for name, members, datapath in bridges for uuid in _uuids(members)}
    for (_label, uuid), name, tag in ports:
        interface, (bridge, datapath) = interfaces.get(name, Interface(name)), owners[uuid]
        if name == bridge:
            interface.type, interface.settings = OVS, {"datapath": datapath or "system"}
        elif [name, "internal"] in types:
            interface.type, interface.parent, interface.settings = OVS_PORT, bridge, {"id": tag}
        else:
            interface.master = bridge


def _uuids(value: list[list[str]]) -> list[str]:
    """Return the members of a set in the notation of RFC 7047, in which a single member stands for the set."""
    return [str(member[1]) for member in (value[1] if str(value[0]) == "set" else [value])]


def _is_uplink_port(interface: Interface, interfaces: Interfaces) -> bool:
    return interface.master in interfaces and interfaces[interface.master].is_created_as(OVS)


def removals(old: Interfaces, kept: Interfaces) -> Iterator[list[str]]:
    """Yield the commands that delete the bridges and ports that are not kept."""
    for name, interface in old.items():
        if interface.is_created_as(OVS, OVS_PORT) and name not in kept:
            yield [*_VSCTL, "--if-exists", "del-br" if interface.type == OVS else "del-port", name]
        elif _is_uplink_port(interface, old) and (name not in kept or kept[name].master != interface.master):
            yield [*_VSCTL, "--if-exists", "del-port", name]


def additions(new: Interfaces) -> Iterator[list[str]]:
    """Yield the commands that create or update all bridges and ports in one transaction."""
    steps = []
    for name, interface in sorted(new.items(), key=lambda item: item[1].type != OVS):
        internal = f"set Interface {name} type=internal mtu_request={interface.mtu}"
        if interface.is_created_as(OVS):
            settings = f"datapath_type={interface.settings['datapath']} other_config:hwaddr={interface.mac}"
            steps += [f"--may-exist add-br {name}", f"set Bridge {name} {settings}", internal]
        elif interface.is_created_as(OVS_PORT):
            tag = f"set Port {name} tag={interface.settings['id']}"
            steps += [f"--may-exist add-port {interface.parent} {name}", tag, internal]
        elif _is_uplink_port(interface, new):
            steps.append(f"--may-exist add-port {interface.master} {name}")
    if steps:
        yield ["systemctl", "enable", "--now", "--quiet", "openvswitch-switch"]
        yield [*_VSCTL, *(word for step in steps for word in ("--", *step.split()))]
        # Open vSwitch writes back the flags that it has read, and can so undo that systemd-networkd has set a link up.
        yield from (["ip", "link", "set", "dev", name, "up"] for name in new if new[name].is_created_as(OVS, OVS_PORT))
