# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPU that the new VMs of a cluster get, so that they can be migrated to all its hosts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._libvirt.cpus import Cpu, baseline
from ..._xml.xml import parse_xml

BASELINE = "baseline"


def cluster_cpu(host: Hypervisor, option: Mapping[str, Any]) -> Cpu:
    """Return the CPU for the option cluster_cpu of kvm_fleet. Raise ValidationError if this host cannot provide it."""
    wanted = option["model"].strip()
    if wanted.lower() == BASELINE:
        return _baseline(host, option["hosts"] or [])
    models = parse_xml(host.connection.getDomainCapabilities()).findall("cpu/mode[@name='custom']/model")
    for model in models:
        if model.text.lower() == wanted.lower():
            return {"mode": "custom", "model": model.text}
    usable = sorted(model.text for model in models if model.get("usable") != "no" and not model.get("deprecated"))
    raise ValidationError(
        f"kvm_cpu_model '{wanted[:60]}' is unknown on this host; set {BASELINE}, or one of {', '.join(usable)}."
    )


def _baseline(host: Hypervisor, cpus: list[Cpu]) -> Cpu:
    if not cpus:
        raise ValidationError(f"kvm_cpu_model is {BASELINE}, but libvirt knows the CPU of no host; name a model.")
    try:
        return baseline(host, cpus)
    except KvmError as error:
        cure = "Put hosts with CPUs of different vendors into separate clusters, or name a model in kvm_cpu_model."
        raise ValidationError(f"{error} {cure}") from error
