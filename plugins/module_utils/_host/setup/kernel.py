# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings of the kernel. Each is written to a file for the next boot, and applied at once where that is possible."""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.units import GIB, KIB, MIB, format_size, parse_size
from ..._system.commands import RunCommands, activated, plan_started, plan_stopped
from ..._system.distributions import Family
from ..._system.files import managed_file, read_text
from ..._system.machine import is_container, memory
from ..._system.settings import changed_settings

Options = Mapping[str, Any]

# Memory that hugepages must leave to the host.
_RESERVE = GIB
_GOVERNORS = "/sys/devices/system/cpu/cpufreq/policy*/scaling_governor"
_KVM_MODULES = ("kvm_intel", "kvm_amd")
# The IOMMU of AMD is on by default. With pt, devices of the host itself are not slowed down.
_IOMMU_ARGUMENTS = "intel_iommu=on iommu=pt"


@dataclass(frozen=True)
class SetKernelValue(Change):
    """Write a value to a file in /proc/sys or /sys."""

    path: str
    before: str
    after: str

    @property
    def summary(self) -> str:
        return f"set {self.path} {self.before} -> {self.after}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.path, self.before, self.after

    def apply(self, host: Hypervisor) -> None:
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(f"{self.after}\n")


def _changed_value(path: str, value: str) -> list[Change]:
    current = " ".join(read_text(path).split())
    return [] if current == value else [SetKernelValue(path, current, value)]


def validate_kernel(options: Options) -> None:
    """Raise ValidationError with all settings that this host does not support."""
    errors = [
        *_option_errors(options),
        *_sysctl_errors(options),
        *_governor_errors(options),
        *_hugepage_errors(options),
    ]
    if errors:
        raise ValidationError(" ".join(errors))


def _option_errors(options: Options) -> Iterator[str]:
    if is_container() and any(value is not None for value in options.values()):
        yield "kernel: the host is a container without its own kernel; remove these settings."
    if (options.get("ksm_free_percent") or options.get("ksm_interval")) and options.get("ksm") is None:
        yield "kernel.ksm_free_percent and ksm_interval require kernel.ksm."


def _sysctl_errors(options: Options) -> Iterator[str]:
    for name in options.get("sysctl") or {}:
        if not (re.fullmatch(r"[\w-]+([./][\w-]+)+", name) and os.path.isfile(_sysctl_path(name))):
            yield f"kernel.sysctl: '{name}' does not exist; 'sysctl -a' lists the names."
    if options.get("swappiness") is not None and "vm.swappiness" in (options.get("sysctl") or {}):
        yield "kernel.swappiness and the sysctl vm.swappiness are mutually exclusive."


def _governor_errors(options: Options) -> Iterator[str]:
    governor = options.get("cpu_governor")
    available = read_text("/sys/devices/system/cpu/cpufreq/policy0/scaling_available_governors").split()
    if governor and options.get("tuned_profile"):
        yield "kernel.cpu_governor and tuned_profile are mutually exclusive, because tuned sets the governor."
    elif governor and governor not in available:
        yield f"kernel.cpu_governor '{governor}' is not supported; this host has: {', '.join(available) or 'none'}."


def _hugepage_errors(options: Options) -> Iterator[str]:
    pages = _hugepages(options)
    for size in pages:
        if not read_text(_pool(size)):
            yield f"kernel.hugepages: the host has no pages of {format_size(size)}; see /sys/kernel/mm/hugepages."
    total, limit = sum(size * count for size, count in pages.items()), max(0, memory("MemTotal") - _RESERVE)
    if total > limit:
        yield f"kernel.hugepages: {total // MIB} MiB leave too little to the host; use at most {limit // MIB} MiB."


def plan_kernel(host: Hypervisor, family: Family, options: Options) -> Iterator[Change]:
    """Yield the changes of the settings that are set."""
    validate_kernel(options)
    if options.get("hugepages") is not None:
        yield from _plan_hugepages(_hugepages(options))
    if options.get("iommu") is not None:
        yield from (_plan_update_grub if family.package_manager == "apt" else _plan_grubby)(host, options["iommu"])
    if options.get("nested") is not None:
        lines = [f"options {module} nested={int(options['nested'])}" for module in _KVM_MODULES]
        yield from managed_file("/etc/modprobe.d/kvmops-nested.conf", lines)
    if options.get("ksm") is not None:
        yield from _plan_ksm(host, options)
    if options.get("swappiness") is not None:
        yield from _plan_sysctl("90-kvmops-swap.conf", {"vm.swappiness": options["swappiness"]})
    if options.get("sysctl") is not None:
        yield from _plan_sysctl("90-kvmops.conf", options["sysctl"])
    yield from _plan_cpu(host, options.get("tuned_profile"), options.get("cpu_governor"))


def reboot_reasons(options: Options, is_applied: bool) -> Iterator[str]:
    """Yield the settings that take effect only after a reboot."""
    pages = _hugepages(options)
    for size, count in pages.items():
        if _allocated(size) < count and (is_applied or not _fits(pages)):
            yield f"only {_allocated(size)} of {count} hugepages of {format_size(size)} are allocated"
    if options.get("iommu") and not glob.glob("/sys/kernel/iommu_groups/*"):
        yield "the IOMMU is off"
    for module in _KVM_MODULES if options.get("nested") is not None else ():
        value = read_text(f"/sys/module/{module}/parameters/nested").strip()
        if value and (value in "Y1") != options["nested"]:
            yield f"nested virtualization is {'off' if options['nested'] else 'on'}"


def _hugepages(options: Options) -> dict[int, int]:
    """Return the desired number of hugepages by size in bytes."""
    return {
        parse_size(entry["size"], "kernel.hugepages: size"): entry["pages"] for entry in options.get("hugepages") or ()
    }


def _pool(size: int, file: str = "nr_hugepages") -> str:
    return f"/sys/kernel/mm/hugepages/hugepages-{size // KIB}kB/{file}"


def _allocated(size: int) -> int:
    """Return the size of a pool, without pages that the kernel frees as soon as they are no longer used."""
    return int(read_text(_pool(size)) or 0) - int(read_text(_pool(size, "surplus_hugepages")) or 0)


def _fits(pages: Mapping[int, int]) -> bool:
    """Return True if hugepages can be allocated without taking memory from running VMs."""
    additional = sum(size * max(0, count - _allocated(size)) for size, count in pages.items())
    return additional <= memory("MemAvailable") - _RESERVE


def _plan_hugepages(pages: Mapping[int, int]) -> Iterator[Change]:
    """Allocate large pages first. Sizes that were listed before are set to 0."""
    path = "/etc/tmpfiles.d/kvmops-hugepages.conf"
    earlier = {int(size) * KIB: 0 for size in re.findall(r"hugepages-(\d+)kB", read_text(path))}
    for size, count in sorted({**earlier, **pages}.items(), reverse=True):
        if count < _allocated(size) or (count > _allocated(size) and _fits(pages)):
            yield SetKernelValue(_pool(size), str(_allocated(size)), str(count))
    # With "!", systemd writes the value only during the boot.
    yield from managed_file(path, [f"w! {_pool(size)} - - - - {pages[size]}" for size in sorted(pages, reverse=True)])


def plan_hugepage_mounts(host: Hypervisor, options: Options) -> Iterator[Change]:
    """Yield the changes that mount hugetlbfs for each size. systemd mounts it only for the default size."""
    for size in (size for size in _hugepages(options) if size != memory("Hugepagesize")):
        name = f"hugepages{format_size(size)}"
        mount = ["What=hugetlbfs", f"Where=/dev/{name}", "Type=hugetlbfs", f"Options=pagesize={size // KIB}K"]
        unit = f"dev-{name}.mount"
        yield from managed_file(
            f"/etc/systemd/system/{unit}", ["[Mount]", *mount, "[Install]", "WantedBy=local-fs.target"]
        )
        yield from plan_started(host, unit)


def _plan_update_grub(_host: Hypervisor, iommu: bool) -> list[Change]:
    if iommu and not read_text("/boot/grub/grub.cfg"):
        raise ValidationError(f"kernel.iommu requires GRUB; remove it, and boot the kernel with '{_IOMMU_ARGUMENTS}'.")
    lines = [f'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX {_IOMMU_ARGUMENTS}"'] if iommu else []
    update = RunCommands("update the kernel arguments in GRUB", [["update-grub"]])
    return activated("grub", managed_file("/etc/default/grub.d/kvmops-iommu.cfg", lines), update)


def _plan_grubby(host: Hypervisor, iommu: bool) -> list[Change]:
    kernels = re.findall(r'^args="(.*)"', host.run(["grubby", "--info=ALL"]), re.MULTILINE)
    if all((argument in kernel.split()) == iommu for kernel in kernels for argument in _IOMMU_ARGUMENTS.split()):
        return []
    command = ["grubby", "--update-kernel=ALL", f"--{'args' if iommu else 'remove-args'}={_IOMMU_ARGUMENTS}"]
    return [RunCommands("update the kernel arguments in GRUB", [command])]


def _plan_ksm(host: Hypervisor, options: Options) -> Iterator[Change]:
    """ksmtuned runs KSM under memory pressure. Merged pages are never unmerged, which could exhaust the memory."""
    units, run = ("ksm.service", "ksmtuned.service"), "/sys/kernel/mm/ksm/run"
    if not options["ksm"]:
        yield from plan_stopped(host, *units)
        yield from _changed_value(run, "0") if read_text(run).strip() == "1" else ()
        return
    values = {"KSM_THRES_COEF": options.get("ksm_free_percent"), "KSM_MONITOR_INTERVAL": options.get("ksm_interval")}
    files = changed_settings("/etc/ksmtuned.conf", {name: str(value) for name, value in values.items() if value}, "=")
    yield from activated("ksmtuned", files, RunCommands("restart ksmtuned", [["systemctl", "try-restart", units[1]]]))
    yield from plan_started(host, *units)


def _sysctl_path(name: str) -> str:
    return f"/proc/sys/{name.translate(str.maketrans('./', '/.'))}"


def _plan_sysctl(file: str, values: Mapping[str, Any]) -> Iterator[Change]:
    """Apply the values first, so that the file does not get values that the kernel rejects."""
    texts = {name: " ".join(str(int(v) if isinstance(v, bool) else v).split()) for name, v in sorted(values.items())}
    for name, text in texts.items():
        yield from _changed_value(_sysctl_path(name), text)
    yield from managed_file(f"/etc/sysctl.d/{file}", [f"{name} = {text}" for name, text in texts.items()])


def _plan_cpu(host: Hypervisor, profile: str | None, governor: str | None) -> Iterator[Change]:
    if profile or governor:
        lines = [f"w! {_GOVERNORS} - - - - {governor}"] if governor else []
        yield from managed_file("/etc/tmpfiles.d/kvmops-governor.conf", lines)
    if governor:
        yield from (change for path in sorted(glob.glob(_GOVERNORS)) for change in _changed_value(path, governor))
    if profile:
        yield from plan_started(host, "tuned.service")
        if read_text("/etc/tuned/active_profile").split() != profile.split():
            yield RunCommands(f"activate the tuned profile {profile}", [["tuned-adm", "profile", *profile.split()]])
