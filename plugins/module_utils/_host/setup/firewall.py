# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Firewall rules that allow ports only for some addresses: in firewalld or ufw if one is active, else in nftables.

Other rules are not changed, and SSH is never restricted.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterable, Iterator, Mapping, Sequence
from ipaddress import ip_network
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.local_addresses import local_addresses
from ..._core.plan import Change
from ..._libvirt.cluster_records import MEMBER_FILE
from ..._system.commands import RunCommands, activated, read_units
from ..._system.files import deleted_files, managed_file, read_text
from ..._system.names import port_range, resolve

# Allowed source addresses by port or range of ports. All but those of Corosync are TCP ports.
Rules = Mapping[str, Sequence[str]]

# One port for each possible link.
_COROSYNC_PORTS = "5405-5412"
_UFW_CONFIG = "/etc/ufw/ufw.conf"
_UFW_COMMENT = "comment 'kvmops.datacenter'"
# Rich rules have no comments, so these priorities identify those of the collection.
_ACCEPT, _REJECT = 'rule priority="-16514" ', 'rule priority="-16513" '
_UNIT, _NFT_FILE = "kvmops-firewall.service", "/etc/kvmops-firewall.nft"
_UNIT_FILE = f"/etc/systemd/system/{_UNIT}"
_DELETE_TABLE = "add table inet kvmops; delete table inet kvmops"
# nftables.service deletes all tables when it starts or reloads.
_UNIT_LINES = (
    "[Unit]",
    "Description=Restrict the ports of libvirt to the hosts of the cluster",
    "After=nftables.service",
    "Before=network.target",
    "PartOf=nftables.service",
    "ReloadPropagatedFrom=nftables.service",
    "[Service]",
    "Type=oneshot",
    "RemainAfterExit=yes",
    f"ExecStart=nft -f {_NFT_FILE}",
    f"ExecReload=nft -f {_NFT_FILE}",
    "[Install]",
    "WantedBy=multi-user.target nftables.service",
)


def desired_rules(options: Mapping[str, Any], management_ports: Iterable[int]) -> Rules:
    """Return the rules for the option `firewall`."""
    if options["state"] == "absent":
        return {}
    managers = networks([*options["peers"], *options["management_addresses"]])
    migration = [options["migration_ports"]] if port_range(options["migration_ports"]) else []
    return {
        **{str(port): managers for port in management_ports},
        **dict.fromkeys(migration, networks(options["peers"])),
        **_corosync_rules(options),
    }


def _corosync_rules(options: Mapping[str, Any]) -> Rules:
    """Current members are always allowed, whatever the inventory says. They would be fenced otherwise."""
    if options.get("ha_addresses") is None and not read_text(MEMBER_FILE):
        return {}
    names = re.findall(r"^\s*ring\d_addr\s*:\s*(\S+)", read_text("/etc/corosync/corosync.conf"), re.MULTILINE)
    members = [address for name in names for address in resolve(name) if address not in local_addresses()]
    return {_COROSYNC_PORTS: networks([*options["peers"], *(options.get("ha_addresses") or ()), *members])}


def _protocol(ports: str) -> str:
    return "udp" if ports == _COROSYNC_PORTS else "tcp"


def _described(rules: Rules) -> str:
    udp = f" and UDP ports {_COROSYNC_PORTS}" if _COROSYNC_PORTS in rules else ""
    return f"TCP ports {', '.join(ports for ports in rules if ports != _COROSYNC_PORTS)}{udp}"


def networks(addresses: Iterable[str]) -> list[str]:
    """Return addresses and networks in the form in which firewalls list them. Raise ValidationError for names."""
    try:
        parsed = [ip_network(address.partition("%")[0]) for address in addresses]
    except ValueError as error:
        raise ValidationError(f"firewall: {error}; write addresses like 192.0.2.7 or 192.0.2.0/24.") from error
    return sorted({str(network.network_address if network.num_addresses == 1 else network) for network in parsed})


def _active_firewall(host: Hypervisor) -> str:
    if read_units(host, "firewalld.service")[0].is_active:
        return "firewalld"
    return "ufw" if re.search(r"^ENABLED=yes$", read_text(_UFW_CONFIG), re.MULTILINE) else "nftables"


def _firewalld_rules(host: Hypervisor, command: Sequence[str]) -> list[str]:
    listed = host.run([*command, "--list-rich-rules"]).splitlines()
    return [rule for rule in listed if rule.startswith((_ACCEPT, _REJECT))]


def _ufw_rules(host: Hypervisor) -> list[str]:
    listed = host.run(["ufw", "show", "added"]).splitlines()
    return [rule.removeprefix("ufw ") for rule in listed if rule.endswith(_UFW_COMMENT)]


def restricted_ports(host: Hypervisor) -> set[int]:
    """Return the ports for which an earlier run has created rules."""
    firewall, rules = _active_firewall(host), [read_text(_NFT_FILE)]
    rules += _firewalld_rules(host, ["firewall-cmd", "--permanent"]) if firewall == "firewalld" else []
    rules += _ufw_rules(host) if firewall == "ufw" else []
    return {int(port) for rule in rules for port in re.findall(r'port[ ="]+(\d+)', rule)}


def plan_firewall(host: Hypervisor, rules: Rules, warnings: list[str]) -> Iterator[Change]:
    """Yield the changes of the active firewall. The nftables table is deleted if it is not needed."""
    firewall = _active_firewall(host)
    if firewall != "nftables":
        yield from (_plan_firewalld if firewall == "firewalld" else _plan_ufw)(host, rules)
    elif rules:
        yield from _plan_nftables(host, rules, warnings)
        return
    files = deleted_files(_NFT_FILE, _UNIT_FILE)
    if files:
        disable = [["systemctl", "disable", "--now", _UNIT]] if read_text(_UNIT_FILE) else []
        yield RunCommands("delete the nftables table kvmops", [*disable, ["nft", _DELETE_TABLE]])
        yield from files


def _plan_firewalld(host: Hypervisor, rules: Rules) -> Iterator[Change]:
    """Compare the rules of the default zone, both in the configuration and in the running firewall."""
    desired = [
        f'{_ACCEPT}family="ipv{6 if ":" in source else 4}" source address="{source}" '
        f'port port="{ports}" protocol="{_protocol(ports)}" accept'
        for ports, sources in rules.items()
        for source in sources
    ]
    desired += [f'{_REJECT}port port="{ports}" protocol="{_protocol(ports)}" reject' for ports in rules]
    for scope, command in (("permanent", ["firewall-cmd", "--permanent"]), ("runtime", ["firewall-cmd"])):
        current = _firewalld_rules(host, command)
        added = [f"--add-rich-rule={rule}" for rule in desired if rule not in current]
        removed = [f"--remove-rich-rule={rule}" for rule in current if rule not in desired]
        if added or removed:
            commands = [[*command, *options] for options in (added, removed) if options]
            yield RunCommands(f"update the {scope} rules of firewalld", commands)


def _plan_ufw(host: Hypervisor, rules: Rules) -> Iterator[Change]:
    """Compare the rules. By default, ufw denies all other connections."""
    desired = [
        f"allow from {source} to any port {ports.replace('-', ':')} proto {_protocol(ports)} {_UFW_COMMENT}"
        for ports, sources in rules.items()
        for source in sources
    ]
    # ufw lists these networks without "from".
    desired = [re.sub(r"from (?:0\.0\.0\.0|::)/0 to any port (\S+) proto tcp", r"\1/tcp", rule) for rule in desired]
    current = _ufw_rules(host)
    commands = [["ufw", *shlex.split(rule)] for rule in desired if rule not in current]
    commands += [["ufw", "delete", *shlex.split(rule)] for rule in current if rule not in desired]
    if commands:
        yield RunCommands("update the rules of ufw", commands)


def nftables_lines(rules: Rules) -> Iterator[str]:
    """Yield a table that filters only new connections, because outgoing connections use the migration ports too."""
    yield from (_DELETE_TABLE, "table inet kvmops {", "  chain input {", "    type filter hook input priority -10;")
    yield from ("    iif lo accept", "    tcp flags & (syn | ack) != syn accept")
    for ports, sources in rules.items():
        match = f"    {_protocol(ports)} dport {ports}"
        yield from (f"{match} {'ip6' if ':' in s else 'ip'} saddr {s} accept" for s in sources)
        yield f"{match} {'drop' if ports == _COROSYNC_PORTS else 'reject with tcp reset'}"
    yield from ("  }", "}")


def _plan_nftables(host: Hypervisor, rules: Rules, warnings: list[str]) -> list[Change]:
    chains = host.run_unchecked(["nft", "list", "chains"])[1]
    if re.search(r"hook input .*policy drop", chains):
        warnings.append(f"Another nftables table drops incoming packets; it must accept {_described(rules)}.")
    files = [*managed_file(_NFT_FILE, list(nftables_lines(rules))), *managed_file(_UNIT_FILE, _UNIT_LINES)]
    commands = [["systemctl", action, _UNIT] for action in ("enable", "reload-or-restart")]
    load = RunCommands(f"restrict {_described(rules)} with nftables", commands)
    is_loaded = "table inet kvmops " in chains and read_units(host, _UNIT)[0].is_enabled
    return activated("firewall", files, load, always=not is_loaded)
