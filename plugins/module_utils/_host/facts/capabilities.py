# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Facts from the capabilities of a hypervisor. CPU models have the format of the option `cpu` of kvm_vm."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import etree, libvirt
from ..._xml.xml import parse_xml, to_xml

Cpu = Mapping[str, Any]

_FULL_VIRTUALIZATION = "hvm"


def capabilities_facts(capabilities: str) -> dict[str, Any]:
    """Return the host facts in a capabilities XML. Source: https://libvirt.org/formatcaps.html."""
    root = parse_xml(capabilities)
    iommu = root.find("host/iommu")
    return {
        "uuid": root.findtext("host/uuid"),
        "arch": root.findtext("host/cpu/arch"),
        "cpu_model": root.findtext("host/cpu/model"),
        "cpu_vendor": root.findtext("host/cpu/vendor"),
        "iommu": iommu is not None and iommu.get("support") == "yes",
        "domain_types": _domain_types(root),
    }


def _domain_types(root: Any) -> dict[str, list[str]]:
    """Return the supported domain types by guest architecture, sorted."""
    guests = [guest for guest in root.iterfind("guest") if guest.findtext("os_type") == _FULL_VIRTUALIZATION]
    types: dict[str, set[str]] = {}
    for arch in (arch for guest in guests for arch in guest.iterfind("arch")):
        types.setdefault(arch.get("name"), set()).update(domain.get("type") for domain in arch.iterfind("domain"))
    return {name: sorted(domain_types) for name, domain_types in sorted(types.items())}


def version_text(number: int) -> str:
    """Return a libvirt version number as text, such as "9.2.1" for 9002001 (virConnectGetVersion)."""
    return f"{number // 1_000_000}.{number // 1000 % 1000}.{number % 1000}"


def host_cpu(connection: Any) -> Cpu | None:
    """Return the CPU that VMs of a host get by default (virConnectGetDomainCapabilities), or None if it is unknown."""
    try:
        capabilities = parse_xml(connection.getDomainCapabilities())
    except libvirt.libvirtError:
        return None
    mode = capabilities.find("cpu/mode[@name='host-model']")
    return None if mode is None or mode.find("model") is None else _cpu_from_xml(mode)


def baseline(host: Hypervisor, cpus: Sequence[Cpu]) -> Cpu:
    """Return the best CPU that all hosts with these CPUs can provide (virConnectBaselineHypervisorCPU)."""
    if not all(isinstance(cpu.get("model"), str) for cpu in cpus):
        raise ValidationError("cpu_baseline_of has a CPU without a model; pass the values of host.cpu of all hosts.")
    capabilities = parse_xml(host.connection.getDomainCapabilities())
    platform = (capabilities.findtext(name) for name in ("path", "arch", "machine", "domain"))
    with libvirt_errors("The hosts have no common CPU"):
        common = host.connection.baselineHypervisorCPU(*platform, list(map(_cpu_to_xml, cpus)), 0)
    return _cpu_from_xml(parse_xml(common))


def _cpu_from_xml(node: Any) -> Cpu:
    features = {feature.get("name"): feature.get("policy") for feature in node.iterfind("feature")}
    vendor = {"vendor": node.findtext("vendor")} if node.find("vendor") is not None else {}
    return {"mode": "custom", "model": node.findtext("model"), **vendor, "features": features}


def _cpu_to_xml(cpu: Cpu) -> str:
    node = etree.Element("cpu")
    for name in ("model", "vendor"):
        if cpu.get(name):
            etree.SubElement(node, name).text = str(cpu[name])
    for name, policy in (cpu.get("features") or {}).items():
        etree.SubElement(node, "feature", name=str(name), policy=str(policy))
    return to_xml(node)
