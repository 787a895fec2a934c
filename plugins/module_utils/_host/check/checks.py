# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The preflight checks of one host. Each yields a message for each problem, and changes nothing."""

from __future__ import annotations

import glob
import os
import platform
import re
import shutil
import socket
from collections.abc import Iterator

from ..._core.errors import ValidationError
from ..._core.units import GIB, MIB
from ..._system.commands import JOURNAL, interrupted_operations
from ..._system.distributions import COCKPIT_PORT, EXPORTER_PORTS, SUPPORTED, TLS_PORT, is_older
from ..._system.files import read_text
from ..._system.machine import is_container, memory
from ..._system.names import is_loopback, port_range, resolve, routes
from ..setup.kernel import validate_kernel
from ..setup.pools import pool_group
from ..trust.certificates import ownership_problems
from .context import Context

# Machines with 1 GiB and 4 GiB report less, because firmware and kernel reserve a part.
_MEMORY = {"minimal": 768 * MIB, "standard": 3 * GIB}
_SPACE_TO_INSTALL, _SPACE_TO_RUN = GIB, 256 * MIB
# For each manager: a file of its configuration, and the XML namespace of the metadata of its VMs.
_MANAGERS = {
    "oVirt": ("/etc/vdsm/vdsm.conf", "http://ovirt.org/vm/"),
    "OpenStack": ("/etc/nova/nova.conf", "http://openstack.org/xmlns/libvirt/nova/"),
    "Proxmox VE": ("/var/lib/pve-cluster/config.db", ""),
}


def _virtualization(context: Context) -> Iterator[str]:
    if context.params["allow_emulation"]:
        return
    alternative = "or set kvm_allow_emulation to true for slow, emulated VMs"
    if not re.search(r"^flags\s*:.* (vmx|svm)\b", read_text("/proc/cpuinfo"), re.MULTILINE):
        yield f"The CPU has neither the flag vmx nor svm; enable VT-x or AMD-V in the firmware, {alternative}."
    elif not os.path.exists("/dev/kvm"):
        yield f"/dev/kvm does not exist; load the module kvm_intel or kvm_amd and see dmesg, {alternative}."


def _iommu(context: Context) -> Iterator[str]:
    tables = (f"/sys/firmware/acpi/tables/{name}" for name in ("DMAR", "IVRS"))
    if (context.params["kernel"] or {}).get("iommu") and not any(map(os.path.exists, tables)):
        yield "The firmware reports no IOMMU; enable VT-d or AMD-Vi there."


def _kernel(context: Context) -> Iterator[str]:
    try:
        validate_kernel(context.params["kernel"] or {})
    except ValidationError as error:
        yield str(error)


def _memory(context: Context) -> Iterator[str]:
    total, profile = memory("MemTotal"), context.params["profile"]
    if total < _MEMORY[profile]:
        advice = "add memory" if total < _MEMORY["minimal"] else "add memory, or set kvm_host_profile to minimal"
        yield f"The host has {total // MIB} MiB of memory, but needs {_MEMORY[profile] // MIB} MiB; {advice}."


def _disk(context: Context) -> Iterator[str]:
    for_packages = _SPACE_TO_INSTALL if context.missing_packages else _SPACE_TO_RUN
    required = {"/var/log": _SPACE_TO_RUN, "/usr": for_packages, "/var": for_packages}
    for path in {os.stat(path).st_dev: path for path in required}.values():
        free = shutil.disk_usage(path).free
        if free < required[path]:
            yield f"{path} has {free // MIB} MiB of free space, but needs {required[path] // MIB} MiB; delete files."


def _time(context: Context) -> Iterator[str]:
    command = ["timedatectl", "show", "--property=NTPSynchronized", "--value"]
    if not is_container() and context.host.run_unchecked(command)[1].strip() != "yes":
        yield "The clock is not synchronized; set up chrony or systemd-timesyncd."


def _names(context: Context) -> Iterator[str]:
    if context.params["peers"] and is_loopback(socket.gethostname()):
        yield f"libvirt does not migrate VMs to a host named {socket.gethostname()}; set a name with hostnamectl."
    for peer in context.params["peers"]:
        if not resolve(peer):
            yield f"The name {peer} cannot be resolved to the address of another host; add it to DNS or /etc/hosts."
        elif not list(routes(peer)):
            yield f"The host has no route to {peer}; correct its network configuration."


def _packages(context: Context) -> Iterator[str]:
    # The role completes its own installation.
    if context.broken_packages and context.release.family and "packages" not in interrupted_operations():
        is_apt = context.release.family.package_manager == "apt"
        repair = "dpkg --configure -a; apt-get -f install" if is_apt else "dnf remove --duplicates"
        yield f"These packages are partly installed: {', '.join(context.broken_packages)}; run '{repair}'."


def _pools(context: Context) -> Iterator[str]:
    family = context.release.family
    for pool in context.params["pools"]:
        group = pool_group(pool)
        if family and group and group not in family.groups:
            problem = f"libvirt of {context.release.name} has no pools of type {pool['type']}"
            yield f"Pool '{pool.get('name')}': {problem}; use the type netfs, iscsi, or logical."


def _manager(_context: Context) -> Iterator[str]:
    paths = [path for directory in ("/etc", "/run") for path in glob.glob(f"{directory}/libvirt/qemu/*.xml")]
    definitions = {os.path.basename(path).removesuffix(".xml"): read_text(path) for path in sorted(paths)}
    for manager, (file, namespace) in _MANAGERS.items():
        found = [f"VM {name}" for name, xml in definitions.items() if namespace and namespace in xml]
        found += [file] if os.path.exists(file) else []
        if found:
            yield f"{manager} manages this host ({', '.join(found)}); remove the host from {manager} first."


def _certificates(context: Context) -> Iterator[str]:
    if context.params["certificates"]:
        yield from ownership_problems(context.host)


def _version(context: Context) -> Iterator[str]:
    release, family = context.release, context.release.family
    if not family or is_older(release.version, family.oldest):
        yield f"{release.name} is not supported; use {SUPPORTED}."
        return
    if platform.machine() != "x86_64":
        yield f"Onboarding does not support {platform.machine()}; install libvirt, and set kvm_manage_hosts to false."
    for name, program, oldest in (("libvirt", "virsh", "9.0"), ("QEMU", family.qemu_program, "7.2")):
        version = re.search(r"\d+\.\d+\.\d+", context.host.run_unchecked([program, "--version"])[1])
        if version and is_older(version[0], oldest):
            yield f"{name} {version[0]} is not supported; update it to {oldest} or newer."


def _ports(context: Context) -> Iterator[str]:
    """Find services whose clients the firewall would lock out."""
    migration = port_range(context.params["migration_ports"])
    if not migration:
        return
    management = {TLS_PORT, *(EXPORTER_PORTS.values() if "exporters" in context.groups else ())}
    management |= {COCKPIT_PORT} if "cockpit" in context.groups else set()
    # After the first run, these services are those of the role.
    is_restricted = context.params["management_addresses"] or os.path.isdir(JOURNAL)
    sockets = context.host.run_unchecked(["ss", "--no-header", "--listening", "--tcp", "--numeric", "--processes"])[1]
    for port, program in sorted(listeners(sockets).items()):
        problem = f"{program} listens on port {port}, which the firewall would restrict to the hosts of the cluster"
        if port in migration and not program.startswith("qemu"):
            yield f"{problem}; move it to a port that is not used for migrations, or set kvm_firewall to false."
        elif port in management and not is_restricted:
            yield f"{problem}; add its clients to kvm_management_addresses, or set kvm_firewall to false."


def listeners(sockets: str) -> dict[int, str]:
    """Return the program on each port that other machines can reach, from the output of ss."""
    rows = re.findall(r'^(?:\S+ +){3}(\S+):(\d+) +\S+ +users:\(\("([^"]+)', sockets, re.MULTILINE)
    return {int(port): program for address, port, program in rows if not address.startswith(("127.", "[::1]"))}


CHECKS = {
    "version": _version,
    "virtualization": _virtualization,
    "iommu": _iommu,
    "kernel": _kernel,
    "memory": _memory,
    "disk": _disk,
    "time": _time,
    "names": _names,
    "packages": _packages,
    "pools": _pools,
    "manager": _manager,
    "certificates": _certificates,
    "ports": _ports,
}
