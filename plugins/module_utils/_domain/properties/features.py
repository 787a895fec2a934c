# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hypervisor features and power management of a VM."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._xml.composite_fields import Group
from ..._xml.field_types import Boolean, Integer, OnOff, PatternText, PositiveInteger, Size, Text
from ..._xml.fields import Element
from ..._xml.xml import remove_all
from .fields import ElementValue, PresenceFlag, PropertyGroup, StateFlag

_MIN_RETRIES, _DEFAULT_RETRIES = 4095, 8191
# Options that require another feature.
_DEPENDENT_OPTIONS = {"spinlocks": "spinlock_retries", "stimer": "stimer_direct"}


class Spinlocks(StateFlag):
    """Spinlock feature. libvirt requires a number of retries if it is enabled, and rejects one if it is disabled."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if value:
            element = self.path.make(node)
            element.set("retries", element.get("retries", str(_DEFAULT_RETRIES)))
        else:
            remove_all(node, "spinlocks/@retries")


class SyntheticTimers(StateFlag):
    """Synthetic timers. Disabling them also removes their direct mode."""

    def write(self, node: Any, value: Any) -> None:
        super().write(node, value)
        if not value:
            remove_all(node, "stimer/*")


class DirectTimers(OnOff):
    """Direct mode of the synthetic timers. libvirt drops the element if it is disabled."""

    def parse(self, text: str, node: Any) -> Any:
        return super().parse(text, node) or None

    def normalize(self, value: Any) -> Any:
        return bool(value) or None


class FeatureValue(ElementValue):
    """Value of a feature that also has a state attribute. The feature is enabled if it has a value."""

    def read(self, node: Any) -> Any:
        element = self.path.find(node)
        return None if element is None or element.get("state") == "off" else super().read(node)

    def write(self, node: Any, value: Any) -> None:
        if value is not None:
            self.path.make(node).set("state", "on")
        super().write(node, value)


class FeatureText(FeatureValue, PatternText):
    """Text value of a feature."""


class RingSize(FeatureValue, PositiveInteger):
    """Size of the dirty ring. QEMU requires a power of two."""

    def normalize(self, value: Any) -> Any:
        size = super().normalize(value)
        if size and size & (size - 1):
            raise ValidationError(f"{self.name} {value} is not a power of two; choose 1024, 2048 … 65536.")
        return size


class Hyperv(Element):
    """Source: https://libvirt.org/formatdomain.html#hypervisor-features (hyperv)."""

    mode = Text(
        "./@mode",
        "V(custom) enables the selected features. V(passthrough) enables all features that the host supports.",
        choices=("custom", "passthrough"),
    )
    relaxed = StateFlag("relaxed", "Relax the timer constraints of the guest, which disables some of its watchdogs.")
    vapic = StateFlag("vapic", "Enable the virtual APIC.")
    spinlocks = Spinlocks("spinlocks", "Notify the hypervisor when the guest waits for a spinlock for a long time.")
    spinlock_retries = Integer(
        "spinlocks/@retries",
        f"Number of attempts to get a spinlock before the hypervisor is notified. Defaults to V({_DEFAULT_RETRIES}).",
        least=_MIN_RETRIES,
        most=2**32 - 1,
    )
    vpindex = StateFlag("vpindex", "Provide the index of the virtual CPUs.")
    runtime = StateFlag("runtime", "Provide the run time of the virtual CPUs.")
    synic = StateFlag("synic", "Enable the synthetic interrupt controller.")
    stimer = SyntheticTimers("stimer", "Enable synthetic timers.")
    stimer_direct = DirectTimers("stimer/direct/@state", "Enable the direct mode of O(features.hyperv.stimer).")
    reset = StateFlag("reset", "Allow the guest to reset itself through the hypervisor.")
    vendor_id = FeatureText(
        "vendor_id/@value",
        "Vendor ID of the hypervisor, with at most 12 characters. An empty string removes it.",
        r"[^,]{1,12}",
        "KVM Hv",
    )
    frequencies = StateFlag("frequencies", "Provide the frequencies of the TSC and the APIC.")
    reenlightenment = StateFlag("reenlightenment", "Notify the guest of TSC frequency changes after a migration.")
    tlbflush = StateFlag("tlbflush", "Enable paravirtualized TLB flushes.")
    ipi = StateFlag("ipi", "Enable paravirtualized inter-processor interrupts.")
    evmcs = StateFlag("evmcs", "Enable the enlightened VMCS for nested Hyper-V.")
    avic = StateFlag("avic", "Allow hardware APIC virtualization together with O(features.hyperv.synic).")

    @classmethod
    def normalize(cls, params: Mapping[str, Any]) -> dict[str, Any]:
        """Return the normalized values, with the features that they require."""
        values = super().normalize(params)
        required = {name: True for name, option in _DEPENDENT_OPTIONS.items() if values.get(option) is not None}
        return {**required, **values}

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        for name, option in _DEPENDENT_OPTIONS.items():
            if values.get(name) is False and values.get(option) is not None:
                raise ValidationError(f"{option} is not supported with '{name}: false'; remove one of them.")


class Kvm(Element):
    """Source: https://libvirt.org/formatdomain.html#hypervisor-features (kvm)."""

    hidden = StateFlag("hidden", "Hide KVM from the guest.")
    hint_dedicated = StateFlag("hint-dedicated", "Tell the guest that its virtual CPUs run on dedicated host CPUs.")
    poll_control = StateFlag("poll-control", "Let the guest poll before it halts a virtual CPU, instead of the host.")
    pv_ipi = StateFlag("pv-ipi", "Enable paravirtualized inter-processor interrupts.")
    dirty_ring = RingSize(
        "dirty-ring/@size",
        "Number of entries in the KVM dirty ring, which tracks modified memory. Must be a power of two. V(0) removes "
        "it.",
        least=1024,
        most=65536,
    )


class FeaturesElement(Element):
    """Source: https://libvirt.org/formatdomain.html#hypervisor-features."""

    acpi = PresenceFlag("acpi", "Enable ACPI, which a graceful shutdown requires.")
    apic = PresenceFlag("apic", "Enable the APIC.")
    apic_eoi = OnOff("apic/@eoi", "Enable paravirtualized end-of-interrupt signaling.")
    pae = PresenceFlag(
        "pae", "Enable physical address extension, so that 32-bit guests can use more than 4GiB of memory."
    )
    hap = StateFlag("hap", "Enable hardware-assisted paging.")
    ioapic = Text("ioapic/@driver", "Driver of the I/O APIC.", choices=("kvm", "qemu"))
    pmu = StateFlag("pmu", "Enable the performance monitoring unit.")
    pvspinlock = StateFlag("pvspinlock", "Enable paravirtualized spinlocks.")
    smm = StateFlag("smm", "Enable system management mode. O(secure_boot) enables it automatically.")
    vmport = StateFlag("vmport", "Enable the emulated VMware I/O port.")
    vmcoreinfo = StateFlag("vmcoreinfo", "Allow the guest to report the location of its crash data.")
    msrs = Text(
        "msrs/@unknown",
        "Action when the guest accesses an unknown model-specific register.",
        choices=("ignore", "fault"),
    )
    gic = Text("gic/@version", "Version of the interrupt controller (GIC) of ARM guests.", choices=("2", "3", "host"))
    tcg_tb_cache = Size("tcg/tb-cache", "Size of the translation cache for emulated VMs, such as V(32MiB).")
    hyperv = Group("hyperv", Hyperv, "Hyper-V enlightenments for Windows guests.")
    kvm = Group("kvm", Kvm, "Features of KVM.")

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if "apic" in values and values["apic"] is None and values.get("apic_eoi") is not None:
            raise ValidationError("apic_eoi is not supported with 'apic: false'; remove one of them.")


class PowerManagementElement(Element):
    """Source: https://libvirt.org/formatdomain.html#power-management."""

    suspend_to_mem = Boolean("suspend-to-mem/@enabled", "Allow the guest to suspend to memory (S3).")
    suspend_to_disk = Boolean("suspend-to-disk/@enabled", "Allow the guest to suspend to disk (S4).")


class Features(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#hypervisor-features."""

    features = Group(
        "features",
        FeaturesElement,
        "Features of the hypervisor. Features that are not set stay unchanged. Changes take effect at the next boot.",
    )
    pm = Group("pm", PowerManagementElement, "Sleep states of the guest. Changes take effect at the next boot.")
