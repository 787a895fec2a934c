# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Networks of the lab: two bridges in the control namespace, and a namespace with two links for each host."""

from __future__ import annotations

import json
import os
import signal
from collections.abc import Sequence
from pathlib import Path

from kvmlab.cgroups import send
from kvmlab.errors import LabError
from kvmlab.run import attempt, run
from kvmlab.settings import Host, Lab

NETNS = Path("/run/netns")
# Networks, and the prefixes of their link names.
KINDS = {"management": "mgmt", "storage": "stor"}
MACS = {"br-mgmt": "02:77:00:00:00:", "br-stor": "02:78:00:00:00:"}  # prefixes of MAC addresses


def ensure_control(lab: Lab) -> None:
    """Create the control namespace and its bridges if they do not exist.

    The bridges have fixed MAC addresses. Otherwise, a bridge uses the address of one of its links, and changes it when
    that host stops. The other hosts would lose the connection to the BMCs until their ARP entries expire.
    """
    ensure_namespace(lab.namespace)
    existing = links(lab.namespace)
    commands = ["link set lo up"]
    for bridge, address in lab.bridges.items():
        if bridge not in existing:
            commands += [f"link add {bridge} type bridge", f"address add {address} dev {bridge}"]
        commands.append(f"link set {bridge} address {MACS[bridge]}01 up")
    batch(lab.namespace, commands, f"create the networks of the lab '{lab.name}'")


def ensure_namespace(name: str) -> None:
    """Create a network namespace if it does not exist. The file of an earlier boot is replaced."""
    if not namespace_works(name):
        (NETNS / name).unlink(missing_ok=True)
        run(["ip", "netns", "add", name], f"create the network namespace {name}")


def namespace_works(name: str) -> bool:
    return (NETNS / name).exists() and attempt(["ip", "-n", name, "link", "show", "lo"]).returncode == 0


def links(namespace: str) -> set[str]:
    """Return the names of the links in a namespace."""
    listing = run(["ip", "-json", "-n", namespace, "link", "show"], f"list the links of {namespace}")
    return {link["ifname"] for link in json.loads(listing)}


def batch(namespace: str, commands: Sequence[str], action: str) -> None:
    """Run several `ip` commands in a namespace."""
    run(["ip", "-n", namespace, "-batch", "-"], action, stdin="\n".join([*commands, ""]))


def connect(host: Host) -> None:
    """Create new network interfaces for a host, without the bridges and rules of its last boot."""
    disconnect(host)
    ensure_control(host.lab)
    ensure_namespace(host.namespace)
    action = f"connect {host.name} to its networks"
    batch(host.lab.namespace, link_commands(host), action)
    batch(host.namespace, address_commands(host), action)
    disconnected = partition_of(host)
    if disconnected:
        unplug(host, disconnected)


def link_commands(host: Host) -> list[str]:
    """Return the `ip` commands for the control namespace that connect a host to the bridges."""
    pairs = zip(host.links, ("eth0", "eth1"), strict=True)
    create = [f"link add {link} type veth peer name {eth} netns {host.namespace}" for link, eth in pairs]
    return create + [f"link set {link} master {bridge} up" for link, bridge in host.links.items()]


def address_commands(host: Host) -> list[str]:
    """Return the `ip` commands for the namespace of a host that set its addresses."""
    return [
        "link set lo up",
        f"link set eth0 address {MACS['br-mgmt']}1{host.number} up",
        f"link set eth1 address {MACS['br-stor']}1{host.number} up",
        f"address add {host.address}/24 dev eth0",
        f"address add {host.storage_address}/24 dev eth1",
        f"route add default via {host.lab.controller_address}",
    ]


def unplug(host: Host, networks: Sequence[str] = tuple(KINDS)) -> None:
    """Remove the links of a host from their bridges. The host still detects a carrier."""
    commands = [f"link set {KINDS[name]}{host.number} nomaster" for name in networks]
    batch(host.lab.namespace, commands, f"disconnect {host.name}")


def plug(host: Host) -> None:
    """Add the links of a host to their bridges again."""
    commands = [f"link set {link} master {bridge} up" for link, bridge in host.links.items()]
    batch(host.lab.namespace, commands, f"reconnect {host.name}")


def partition_of(host: Host) -> list[str]:
    """Return the networks from which a host is disconnected."""
    return host.partition_mark.read_text().split() if host.partition_mark.exists() else []


def disconnect(host: Host) -> None:
    """Delete the links and the namespace of a host. The links first, because a namespace can exist longer."""
    for link in host.links:
        attempt(["ip", "-n", host.lab.namespace, "link", "delete", link])
    remove_namespace(host.namespace)


def remove_namespace(name: str) -> None:
    """Delete a network namespace if it exists."""
    if (NETNS / name).exists():
        result = attempt(["ip", "netns", "delete", name])
        if result.returncode != 0 and namespace_works(name):
            raise LabError(f"Cannot delete the network namespace {name}: {result.stdout.strip()}.")
        (NETNS / name).unlink(missing_ok=True)


def processes_in(namespaces: Sequence[Path]) -> set[int]:
    """Return the IDs of all processes in network namespaces except this one, such as SSH proxy commands."""
    inodes = {path.stat().st_ino for path in namespaces}
    pids = {int(process.name) for process in Path("/proc").glob("[0-9]*")} - {os.getpid()}
    return {pid for pid in pids if _network_of(pid) in inodes}


def _network_of(pid: int) -> int | None:
    try:
        return Path(f"/proc/{pid}/ns/net").stat().st_ino
    except OSError:  # the process has ended
        return None


def remove_all(lab: Lab) -> None:
    """Delete all namespaces of the lab, including those left by a crash, and kill the processes in them."""
    namespaces = sorted(NETNS.glob(f"{lab.name}-*"))
    for pid in processes_in(namespaces):
        send(pid, signal.SIGKILL)
    for path in namespaces:
        remove_namespace(path.name)
