# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Default domain XML of a new VM, and the platform that it runs on."""

from __future__ import annotations

import uuid
from dataclasses import dataclass
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._xml.xml import parse_xml
from .properties.machine_type import family_of


@dataclass(frozen=True)
class Platform:
    """Domain type, architecture, machine type, and emulator of a VM."""

    domain_type: str
    arch: str
    machine: str = ""
    emulator: str = ""

    @property
    def is_pc(self) -> bool:
        """Return True for x86 guests, which expect PC hardware."""
        return self.arch in ("x86_64", "i686")


def select_platform(capabilities: str, domain_type: str = "auto", arch: str = "", machine: str = "") -> Platform:
    """Select the platform of a new VM from the capabilities XML of the host. "auto" prefers KVM.

    Raise ValidationError if the host does not support the architecture or the machine type. Source:
    https://libvirt.org/formatcaps.html (guest/arch/domain, guest/arch/machine).
    """
    guest = _guest_capabilities(parse_xml(capabilities), arch)
    types = [domain.get("type") for domain in guest.iterfind("domain")]
    if domain_type == "auto":
        domain_type = next((name for name in ("kvm", "qemu") if name in types), types[0])
    machines = {node.text for node in guest.iter("machine")}
    if machine and machine not in machines:
        raise ValidationError(
            f"Machine type '{machine}' is not supported by the host for {guest.get('name')}; choose one of "
            f"{', '.join(sorted({family_of(name) for name in machines}))}."
        )
    emulators = [guest.findtext(f"domain[@type='{domain_type}']/emulator"), guest.findtext("emulator"), ""]
    machine = machine or next((name for name in _PCIE_MACHINES if name in machines), "")
    return Platform(domain_type, guest.get("name"), machine, next(filter(None, emulators), ""))


def _guest_capabilities(capabilities: Any, arch: str) -> Any:
    """Return the capabilities for guests of an architecture, which defaults to that of the host."""
    guests = {node.get("name"): node for node in capabilities.iterfind("guest[os_type='hvm']/arch")}
    if arch and arch not in guests:
        raise ValidationError(
            f"Architecture '{arch}' is not supported by the host, only {', '.join(sorted(guests))}; install QEMU for "
            f"{arch} on the host, or choose another host."
        )
    native = capabilities.findtext("host/cpu/arch")
    return guests[arch or (native if native in guests else next(iter(guests)))]


def default_domain(name: str, platform: Platform, identity: str | None = None) -> Any:
    """Return the domain XML of a new VM without disks and NICs.

    It has a serial console, a guest agent channel, a random number generator, a memory balloon with statistics, and VNC
    on localhost.
    """
    domain = etree.Element("domain", {"type": platform.domain_type})
    etree.SubElement(domain, "name").text = name
    etree.SubElement(domain, "uuid").text = identity or str(uuid.uuid4())
    os = etree.SubElement(domain, "os")
    os_type = etree.SubElement(os, "type", {"arch": platform.arch})
    os_type.text = "hvm"
    etree.SubElement(os, "boot", {"dev": "hd"})
    if platform.machine:
        os_type.set("machine", platform.machine)
        hardware = _PC_HARDWARE if platform.is_pc else ("<clock offset='utc'/>",)
        for element in (*hardware, f"<cpu mode='{_cpu_mode(platform)}'/>", *_LIFECYCLE_ACTIONS):
            domain.append(parse_xml(element))
    devices = etree.SubElement(domain, "devices")
    controllers = _PCIE_CONTROLLERS if family_of(platform.machine) in _PCIE_MACHINES else ()
    video = "<video><model type='vga'/></video>" if platform.is_pc else "<video><model type='virtio'/></video>"
    for device in (*controllers, *_DEVICES, video, *_LAST_DEVICES):
        devices.append(parse_xml(device))
    return domain


# Preferred machine types. Both use PCI Express.
_PCIE_MACHINES = ("q35", "virt")
# Hotplug of a PCI Express device needs a free root port, and root ports cannot be hotplugged.
_PCIE_CONTROLLERS = (
    "<controller type='pci' index='0' model='pcie-root'/>",
    *("<controller type='pci' model='pcie-root-port'/>" for _index in range(16)),
)
_PC_HARDWARE = (
    "<features><acpi/><apic/></features>",
    (
        "<clock offset='utc'><timer name='rtc' tickpolicy='catchup'/><timer name='pit' tickpolicy='delay'/>"
        "<timer name='hpet' present='no'/></clock>"
    ),
)
_LIFECYCLE_ACTIONS = (
    "<on_poweroff>destroy</on_poweroff>",
    "<on_reboot>restart</on_reboot>",
    "<on_crash>destroy</on_crash>",
)
_DEVICES = (
    "<serial type='pty'><target port='0'/></serial>",
    "<console type='pty'><target type='serial' port='0'/></console>",
    "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>",
    "<graphics type='vnc' port='-1' autoport='yes' listen='127.0.0.1'/>",
)
_LAST_DEVICES = (
    "<memballoon model='virtio'><stats period='10'/></memballoon>",
    "<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>",
)


def _cpu_mode(platform: Platform) -> str:
    """Return the CPU mode. libvirt supports host-model with KVM on x86 only."""
    if platform.domain_type != "kvm":
        return "maximum"
    return "host-model" if platform.is_pc else "host-passthrough"
