# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight checks: everything for which libvirt or QEMU would refuse a migration, before anything is changed.

Each check yields the reasons why a VM cannot be migrated, as the end of a sentence that begins with the VM, and what to
do about it.
"""

from __future__ import annotations

import os
import socket
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.units import KIB, MIB, format_size, libvirt_bytes
from ..._domain.devices.disk import target_of
from ..._libvirt.backup_runs import foreign_checkpoints, has_backup_job
from ..._libvirt.cpus import platform_of
from ..._libvirt.existence import is_missing
from ..._libvirt.filters import BASE, GROUP, content_of, groups_in, groups_of, read_filter
from ..._libvirt.maintenance import HOOK, MAINTENANCE, parse_maintenance
from ..._libvirt.monitor import PAUSED_SINCE_SAVE, has_inactive_images
from ..._network.virtual.ports import read_port
from ..._storage.contents.remote_files import read_file
from ..._system.certificate import DIRECTORIES
from ..._xml.xml import parse_xml
from ..guest.host_networks import host_networks
from .cpu import cpu_problem
from .spec import SKIPPABLE, TUNNEL, MigrationSpec
from .state import VmOnHost

_PAUSED, _IO_ERROR = 3, 5  # VIR_DOMAIN_PAUSED, VIR_DOMAIN_PAUSED_IOERROR
_ALL_CELLS = -1  # VIR_NODE_MEMORY_STATS_ALL_CELLS
_FIRST_PORT = 49152  # migration_port_min in qemu.conf
_PORT_SECONDS = 3.0


@dataclass(frozen=True)
class Candidate:
    """A VM to migrate, with both hosts. `xml` is its live XML, or its configuration if it is stopped."""

    spec: MigrationSpec
    encryption: str
    vm: VmOnHost
    xml: Any
    host: Hypervisor
    peer: Hypervisor
    dry_run: bool = False
    # The VM is stopped, and started again on the destination.
    restarts: bool = False

    def find_all(self, path: str) -> list[Any]:
        """Return the elements of the running VM and of its configuration, which applies at its next start."""
        return [*self.xml.xpath(path), *(self.vm.state.config.xpath(path) if self.is_live else ())]

    @property
    def is_live(self) -> bool:
        """Return whether QEMU migrates the VM."""
        return self.vm.is_active and not self.restarts


def problems_of(candidate: Candidate) -> list[tuple[str, str]]:
    """Return all reasons why a VM cannot be migrated, each after the name of its check."""
    checks = dict(_ALWAYS)
    if candidate.is_live:
        checks.update(_RUNNING)
    else:
        checks.update(_RESTARTED if candidate.restarts else _STOPPED)
    wanted = {name: check for name, check in checks.items() if name not in candidate.spec.skip_checks}
    return list(dict.fromkeys((name, problem) for name, check in wanted.items() for problem in check(candidate)))


def refusal(spec: MigrationSpec, problems: Sequence[tuple[str, str]]) -> ValidationError:
    """Return the error for the reasons of some checks. It tells which of them the user can skip."""
    reasons = "; ".join(f"{problem} [{check}]" for check, problem in problems)
    message = f"VM '{spec.name}' cannot be migrated to {spec.host}: {reasons}."
    skippable = [check for check in SKIPPABLE if check in dict(problems)]
    if skippable:
        message += f" If the check {' or '.join(skippable)} is wrong, add it to the migration option skip_checks."
    return ValidationError(message)


def subnet_warnings(candidate: Candidate) -> Iterator[str]:
    """Yield a warning for each network in which the running guest would keep an address that no longer works."""
    if candidate.is_live:
        here, there = (host_networks(host.connection) for host in (candidate.host, candidate.peer))
        for name, subnets in here.lost_subnets(candidate.xml, there).items():
            # A guest that returns to its host still has its address from there.
            if _has_lease(candidate.peer, name, candidate.xml) and not _has_lease(candidate.host, name, candidate.xml):
                continue
            yield (
                f"network '{name}' does not have the subnet {subnets} on {candidate.spec.host}, so the guest will be "
                "unreachable at its address; restart the VM after the migration, or renew its DHCP lease."
            )


def _has_lease(host: Hypervisor, network: str, live: Any) -> bool:
    macs = live.xpath("devices/interface[source/@network=$name]/mac/@address", name=network)
    with suppress(libvirt.libvirtError):
        return any(host.connection.networkLookupByName(network).DHCPLeases(str(mac)) for mac in macs)
    return False


def is_same_host(host: Hypervisor, peer: Hypervisor) -> bool:
    """Return whether both connections lead to the same host."""
    return _uuid(host) == _uuid(peer) and host.connection.getHostname() == peer.connection.getHostname()


def _uuid(host: Hypervisor) -> str:
    return host.cached("host uuid", lambda: parse_xml(host.connection.getCapabilities()).findtext("host/uuid") or "")


def _hosts(candidate: Candidate) -> Iterator[str]:
    """Check that libvirt can tell the hosts apart."""
    if _uuid(candidate.host) == _uuid(candidate.peer):
        yield "cannot leave, because both hosts have the same UUID; set host_uuid in libvirtd.conf to a unique value"


def _maintenance(candidate: Candidate) -> Iterator[str]:
    """Check that the destination is in service. In check mode, VMs can return to it, because this happens later."""
    state = candidate.peer.cached(
        "maintenance state", lambda: parse_maintenance((read_file(candidate.peer, HOOK) or b"").decode())
    )
    is_closed = state is not None and state["state"] == MAINTENANCE
    if is_closed and not (candidate.dry_run and candidate.spec.name in state["vms"]):
        host = candidate.spec.host
        yield f"cannot move to {host}, which is in maintenance; choose another host, or return {host} to service"


def _checkpoints(candidate: Candidate) -> Iterator[str]:
    if foreign_checkpoints(candidate.vm.domain):
        yield "has checkpoints of incremental backups; delete them first (virsh checkpoint-delete)"


def _devices(candidate: Candidate) -> Iterator[str]:
    """Check for devices that depend on the host."""
    devices = candidate.xml.find("devices")
    if candidate.find_all("devices/hostdev | devices/interface[@type='hostdev']"):
        yield "has a device of the host; detach it, or stop the VM and describe it on the destination"
    if candidate.is_live and devices.find("filesystem") is not None:
        yield "has a shared directory of the host (filesystems); stop the VM first"
    for disk in devices.iterfind("disk[transient]") if candidate.is_live else ():
        yield f"has the transient disk {target_of(disk)}; stop the VM first"


def _networks(candidate: Candidate) -> Iterator[str]:
    """Check that the networks, bridges, and filters of the NICs exist on the destination."""
    peer, host, warnings = candidate.peer, candidate.spec.host, candidate.host.warnings
    for source in candidate.find_all("devices/interface/source"):
        name, bridge = source.get("network"), source.get("bridge") or source.get("dev")
        if name:
            network = peer.network(name)
            if network is None or not network.isActive():
                problem = "does not exist" if network is None else "is not active"
                yield f"uses network '{name}', which {problem} on {host}; provide it there with kvm_network"
        elif bridge and is_missing(peer, "interface", bridge, warnings):
            yield f"uses the interface '{bridge}', which does not exist on {host}; create it there"
    for reference in candidate.find_all("devices/interface/filterref"):
        name = reference.get("filter")
        if not groups_in(name) and is_missing(peer, "network filter", name, warnings):
            yield f"uses the network filter '{name}', which does not exist on {host}; define it there"


def _ports(candidate: Candidate) -> Iterator[str]:
    """Check that the networks of the destination support the port groups, floors, and security groups of NICs."""
    for nic in candidate.find_all("devices/interface[bandwidth/inbound/@floor or filterref or source/@portgroup]"):
        port, floor = read_port(candidate.peer, nic), int(nic.xpath("sum(bandwidth/inbound/@floor)"))
        if port is None:
            continue
        missing = port.portgroup_problem(nic.xpath("string(source/@portgroup)"))
        problems = (missing, floor and port.floor_problem(floor), groups_of(nic) and port.filter_problem())
        yield from (f"cannot use its network on {candidate.spec.host}: {problem}" for problem in problems if problem)


def _security_groups(candidate: Candidate) -> Iterator[str]:
    """Check that the destination has the security groups, with the same rules."""
    nics = candidate.find_all("devices/interface")
    advice = f"on {candidate.spec.host}; provide it there with kvm_security_group"
    for group in sorted({group for nic in nics for group in groups_of(nic)}):
        here, there = (read_filter(host, GROUP + group) for host in (candidate.host, candidate.peer))
        if there is None or read_filter(candidate.peer, BASE) is None:
            yield f"uses security group '{group}', which does not exist {advice}"
        elif here is not None and content_of(here) != content_of(there):
            yield f"uses security group '{group}', which has other rules {advice}"


def _machine(candidate: Candidate) -> Iterator[str]:
    """Check that the destination supports the domain type and the machine type."""
    try:
        candidate.peer.connection.getDomainCapabilities(*platform_of(candidate.xml), 0)
    except libvirt.libvirtError as error:
        message = " ".join(str(error).split())
        yield f"cannot run on {candidate.spec.host} ({message}); update QEMU there, or choose another host"


def _cpu(candidate: Candidate) -> Iterator[str]:
    problem = cpu_problem(candidate.xml, candidate.is_live, candidate.host, candidate.peer, candidate.spec.host)
    if problem:
        yield problem


def _memory(candidate: Candidate) -> Iterator[str]:
    node = candidate.xml.find("memory")
    # All VMs of this run need their memory at the same time. In check mode, it may select the VMs for several hosts.
    planned: dict[str, int] = {} if candidate.dry_run else candidate.peer.cached("memory of planned VMs", dict)
    planned[candidate.spec.name] = libvirt_bytes(node.text, node.get("unit", "KiB"))
    need = sum(planned.values())
    stats = candidate.peer.connection.getMemoryStats(_ALL_CELLS)
    free = sum(stats.get(name, 0) for name in ("free", "buffers", "cached")) * KIB
    if free < need:
        yield (
            f"needs {format_size(need)} of memory{' with the other VMs' if len(planned) > 1 else ''}, but "
            f"{candidate.spec.host} has {format_size(free // MIB * MIB)} available; choose another host"
        )


def _job(candidate: Candidate) -> Iterator[str]:
    """Check that QEMU is not busy, and that no disk has failed."""
    domain = candidate.vm.domain
    if domain.state() == [_PAUSED, _IO_ERROR]:
        yield "is paused because a disk had an I/O error; repair the storage, and resume the VM"
    elif has_inactive_images(domain):
        yield PAUSED_SINCE_SAVE
    for disk in () if has_backup_job(candidate.host, domain) else candidate.xml.iterfind("devices/disk"):
        if disk.find("source") is not None and domain.blockJobInfo(target_of(disk)):
            yield f"has an active block job on disk {target_of(disk)}; wait until it has ended (virsh blockjob)"


def _saved_memory(candidate: Candidate) -> Iterator[str]:
    if candidate.vm.domain.hasManagedSaveImage():
        yield "has a saved memory state; start the VM, or shut it down"


def _port(candidate: Candidate) -> Iterator[str]:
    """Check that no firewall blocks the migration ports. A free port refuses the connection."""
    spec = candidate.spec
    if candidate.encryption == TUNNEL or not candidate.host.is_local:
        return
    address = spec.address or urlsplit(spec.uri).hostname or ""
    try:
        socket.create_connection((address, _FIRST_PORT), _PORT_SECONDS).close()
    except ConnectionRefusedError:
        return
    except OSError as error:
        yield (
            f"cannot reach port {_FIRST_PORT} of {address} ({error}); open the ports {_FIRST_PORT} to 49215 there for "
            "this host, or set 'encryption: tunnel'"
        )


def certificates(host: Hypervisor) -> str:
    """Return the directory with the certificates for migrations on this host, or ""."""
    found = (folder for folder in DIRECTORIES if os.path.exists(f"{folder}/ca-cert.pem"))
    return next(found, "") if host.is_local else ""


# SKIPPABLE of spec.py has those that protect no data.
_ALWAYS = {
    "host_uuid": _hosts,
    "maintenance": _maintenance,
    "checkpoints": _checkpoints,
    "devices": _devices,
    "networks": _networks,
    "port_groups": _ports,
    "security_groups": _security_groups,
    "machine": _machine,
    "cpu": _cpu,
}
_RUNNING = {"memory": _memory, "jobs": _job, "firewall": _port}
_RESTARTED = {"memory": _memory}
_STOPPED = {"saved_memory": _saved_memory}
