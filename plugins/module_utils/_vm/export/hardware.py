# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hardware of a VM or a template, as far as other platforms know it."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.units import MIB, parse_size
from .source import Subject


@dataclass(frozen=True)
class Nic:
    """A network interface. `mac` is "" in a template."""

    name: str
    network: str
    model: str
    mac: str


@dataclass(frozen=True)
class Hardware:
    """`memory` is in MiB, `buses` has one entry for each disk, and `boot_disk` is an index."""

    sockets: int
    cores: int
    threads: int
    memory: int
    is_q35: bool
    is_efi: bool
    secure_boot: bool
    buses: Sequence[str]
    boot_disk: int
    nics: Sequence[Nic]
    family: str

    @property
    def vcpus(self) -> int:
        """Return the number of virtual CPUs."""
        return self.sockets * self.cores * self.threads

    @property
    def bios_type(self) -> int:
        """Return the number that oVirt has for the chipset and the firmware in an OVF."""
        return 2 + self.secure_boot if self.is_efi else int(self.is_q35)


def hardware_of(subject: Subject) -> Hardware:
    """Return the hardware in the options of kvm_vm."""
    options = subject.options
    topology, vcpus = options.get("cpu", {}).get("topology", {}), options["vcpus"]
    cores, threads = topology.get("cores", 1) * topology.get("dies", 1), topology.get("threads", 1)
    if vcpus % (cores * threads):
        cores = threads = 1
    is_efi, disks = options.get("firmware") == "efi", options["disks"]
    return Hardware(
        sockets=vcpus // (cores * threads),
        cores=cores,
        threads=threads,
        memory=-(-parse_size(options["memory"], "memory") // MIB),
        is_q35="q35" in options.get("machine", "q35"),
        is_efi=is_efi,
        secure_boot=is_efi and bool(options.get("secure_boot")),
        buses=[disk.get("bus", "virtio") for disk in disks],
        boot_disk=min(range(len(disks)), key=lambda index: disks[index].get("boot_order") or 2**16, default=0),
        nics=[_nic(number, nic) for number, nic in enumerate(options.get("nics", ()), 1)],
        family=_family(subject.system),
    )


def _nic(number: int, nic: Mapping[str, Any]) -> Nic:
    network = nic.get("network") or nic.get("bridge") or nic.get("direct", {}).get("device") or "default"
    return Nic(f"nic{number}", network, nic.get("model", "virtio"), nic.get("mac", ""))


def _family(system: str) -> str:
    """Return "windows", "linux", or "" for an ID or a short ID of libosinfo."""
    if re.match(r"https?://microsoft\.com/win|win", system):
        return "windows"
    return "" if not system or re.search("bsd|dos|solaris|haiku|macos|netware", system) else "linux"
