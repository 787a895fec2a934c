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
from dataclasses import dataclass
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


@dataclass(frozen=True)
class RuleSet:
    """The marks by which a role finds its own rules. Each set is replaced as a whole, without changing the others."""

    name: str
    description: str
    # Rich rules of firewalld have no comments, so this priority and the next one identify them.
    priority: int

    @property
    def table(self) -> str:
        return "_".join(filter(None, ["kvmops", self.name]))

    @property
    def operation(self) -> str:
        return "-".join(filter(None, [self.name, "firewall"]))

    @property
    def unit(self) -> str:
        return f"kvmops-{self.operation}.service"

    @property
    def nft_file(self) -> str:
        return f"/etc/kvmops-{self.operation}.nft"

    @property
    def unit_file(self) -> str:
        return f"/etc/systemd/system/{self.unit}"

    @property
    def delete_table(self) -> str:
        return f"add table inet {self.table}; delete table inet {self.table}"

    @property
    def ufw_comment(self) -> str:
        return f"comment '{f'kvmops.datacenter {self.name}'.strip()}'"

    @property
    def rich_rules(self) -> tuple[str, str]:
        """Return the beginning of the rules that accept, and of those that reject."""
        return f'rule priority="{self.priority}" ', f'rule priority="{self.priority + 1}" '


HOST_RULES = RuleSet("", "Restrict the ports of libvirt to the hosts of the cluster", -16514)
CONSOLE_RULES = RuleSet("console", "Restrict the port of the web console", -16512)


def _unit_lines(own: RuleSet) -> list[str]:
    """nftables.service deletes all tables when it starts or reloads."""
    return [
        "[Unit]",
        f"Description={own.description}",
        "After=nftables.service",
        "Before=network.target",
        "PartOf=nftables.service",
        "ReloadPropagatedFrom=nftables.service",
        "[Service]",
        "Type=oneshot",
        "RemainAfterExit=yes",
        f"ExecStart=nft -f {own.nft_file}",
        f"ExecReload=nft -f {own.nft_file}",
        "[Install]",
        "WantedBy=multi-user.target nftables.service",
    ]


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


def _firewalld_rules(host: Hypervisor, own: RuleSet, command: Sequence[str]) -> list[str]:
    listed = host.run([*command, "--list-rich-rules"]).splitlines()
    return [rule for rule in listed if rule.startswith(own.rich_rules)]


def _ufw_rules(host: Hypervisor, own: RuleSet) -> list[str]:
    listed = host.run(["ufw", "show", "added"]).splitlines()
    return [rule.removeprefix("ufw ") for rule in listed if rule.endswith(own.ufw_comment)]


def restricted_ports(host: Hypervisor) -> set[int]:
    """Return the ports for which an earlier run has created rules."""
    firewall, rules = _active_firewall(host), [read_text(HOST_RULES.nft_file)]
    rules += _firewalld_rules(host, HOST_RULES, ["firewall-cmd", "--permanent"]) if firewall == "firewalld" else []
    rules += _ufw_rules(host, HOST_RULES) if firewall == "ufw" else []
    return {int(port) for rule in rules for port in re.findall(r'port[ ="]+(\d+)', rule)}


def plan_firewall(host: Hypervisor, rules: Rules, warnings: list[str], own: RuleSet = HOST_RULES) -> Iterator[Change]:
    """Yield the changes of the active firewall. The nftables table is deleted if it is not needed."""
    firewall = _active_firewall(host)
    if firewall != "nftables":
        yield from (_plan_firewalld if firewall == "firewalld" else _plan_ufw)(host, own, rules)
    elif rules:
        yield from _plan_nftables(host, own, rules, warnings)
        return
    yield from plan_no_table(own)


def plan_no_table(own: RuleSet) -> Iterator[Change]:
    """Yield the changes that delete a table of nftables, and its unit."""
    files = deleted_files(own.nft_file, own.unit_file)
    if files:
        disable = [["systemctl", "disable", "--now", own.unit]] if read_text(own.unit_file) else []
        yield RunCommands(f"delete the nftables table {own.table}", [*disable, ["nft", own.delete_table]])
        yield from files


def _plan_firewalld(host: Hypervisor, own: RuleSet, rules: Rules) -> Iterator[Change]:
    """Compare the rules of the default zone, both in the configuration and in the running firewall."""
    accept, reject = own.rich_rules
    desired = [
        f'{accept}family="ipv{6 if ":" in source else 4}" source address="{source}" '
        f'port port="{ports}" protocol="{_protocol(ports)}" accept'
        for ports, sources in rules.items()
        for source in sources
    ]
    desired += [f'{reject}port port="{ports}" protocol="{_protocol(ports)}" reject' for ports in rules]
    for scope, command in (("permanent", ["firewall-cmd", "--permanent"]), ("runtime", ["firewall-cmd"])):
        current = _firewalld_rules(host, own, command)
        added = [f"--add-rich-rule={rule}" for rule in desired if rule not in current]
        removed = [f"--remove-rich-rule={rule}" for rule in current if rule not in desired]
        if added or removed:
            commands = [[*command, *options] for options in (added, removed) if options]
            yield RunCommands(f"update the {scope} rules of firewalld", commands)


def _plan_ufw(host: Hypervisor, own: RuleSet, rules: Rules) -> Iterator[Change]:
    """Compare the rules. By default, ufw denies all other connections."""
    desired = [
        f"allow from {source} to any port {ports.replace('-', ':')} proto {_protocol(ports)} {own.ufw_comment}"
        for ports, sources in rules.items()
        for source in sources
    ]
    # ufw lists these networks without "from".
    desired = [re.sub(r"from (?:0\.0\.0\.0|::)/0 to any port (\S+) proto tcp", r"\1/tcp", rule) for rule in desired]
    current = _ufw_rules(host, own)
    commands = [["ufw", *shlex.split(rule)] for rule in desired if rule not in current]
    commands += [["ufw", "delete", *shlex.split(rule)] for rule in current if rule not in desired]
    if commands:
        yield RunCommands("update the rules of ufw", commands)


def nftables_lines(own: RuleSet, rules: Rules) -> Iterator[str]:
    """Yield a table that filters only new connections, because outgoing connections use the migration ports too."""
    yield from (own.delete_table, f"table inet {own.table} {{")
    yield from ("  chain input {", "    type filter hook input priority -10;")
    yield from ("    iif lo accept", "    tcp flags & (syn | ack) != syn accept")
    for ports, sources in rules.items():
        match = f"    {_protocol(ports)} dport {ports}"
        yield from (f"{match} {'ip6' if ':' in s else 'ip'} saddr {s} accept" for s in sources)
        yield f"{match} {'drop' if ports == _COROSYNC_PORTS else 'reject with tcp reset'}"
    yield from ("  }", "}")


def _plan_nftables(host: Hypervisor, own: RuleSet, rules: Rules, warnings: list[str]) -> list[Change]:
    chains = host.run_unchecked(["nft", "list", "chains"])[1]
    if re.search(r"hook input .*policy drop", chains):
        warnings.append(f"Another nftables table drops incoming packets; it must accept {_described(rules)}.")
    return plan_table(host, own, list(nftables_lines(own, rules)), f"restrict {_described(rules)} with nftables")


def plan_table(host: Hypervisor, own: RuleSet, lines: Sequence[str], summary: str) -> list[Change]:
    """Return the changes that load a table of nftables, now and at each boot."""
    chains = host.run_unchecked(["nft", "list", "chains"])[1]
    files = [*managed_file(own.nft_file, lines), *managed_file(own.unit_file, _unit_lines(own))]
    commands = [["systemctl", action, own.unit] for action in ("enable", "reload-or-restart")]
    load = RunCommands(summary, commands)
    is_loaded = f"table inet {own.table} " in chains and read_units(host, own.unit)[0].is_enabled
    return activated(own.operation, files, load, always=not is_loaded)
