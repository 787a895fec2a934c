# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resource tuning of a VM: CPU, memory, and disk limits, CPU pinning, and I/O threads."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from itertools import count, islice
from typing import Any, Callable

from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.units import format_size
from ..._xml.composite_fields import ABSENT, ElementList, Group
from ..._xml.field_types import Integer, PositiveInteger, Text
from ..._xml.fields import Element
from ..._xml.xml import Path, parse_xml, remove_all, remove_element
from ..live_methods import LIVE, LiveMethod, only_value
from .fields import CpuSet, ElementValue, OptionalSize, PinningMap, PropertyGroup, cpu_map, vm_label
from .vcpus_memory import vcpus_of

_IMMEDIATE = "\nChanges are applied to a running VM immediately."
_REMOVED_AT_BOOT = (
    "\nChanges are applied to a running VM immediately, except V(0), which takes effect at the next boot."
)
# VIR_DOMAIN_MEMORY_PARAM_UNLIMITED, in KiB.
_UNLIMITED = 2**53 - 1
# Limits for CPU bandwidth in the schema of libvirt, in microseconds.
_MIN_TIME, _MAX_PERIOD, _MAX_QUOTA = 1000, 1_000_000, 17_592_186_044_415


def _is_set(_domain: Any, value: Any) -> bool:
    return value is not None


def _set_scheduler(domain: Any, _element: Any, values: Mapping[str, Any]) -> None:
    """Set shares, periods, and quotas (virDomainSetSchedulerParametersFlags). -1 removes a quota."""
    domain.setSchedulerParametersFlags({name: -1 if value is None else value for name, value in values.items()}, LIVE)


def _set_memory_limits(domain: Any, _element: Any, values: Mapping[str, Any]) -> None:
    """Set memory limits (virDomainSetMemoryParameters), which takes KiB."""
    limits = {name: _UNLIMITED if value is None else value // 1024 for name, value in values.items()}
    domain.setMemoryParameters(limits, LIVE)


class Quota(Integer):
    """CPU time per period in microseconds. 0 and -1 mean no limit."""

    def parse(self, text: str, node: Any) -> Any:
        limit = super().parse(text, node)
        return limit if limit > 0 else None

    def normalize(self, value: Any) -> Any:
        return None if int(value) in (0, -1) else super().normalize(value)


def _quota(path: str, threads: str, api_name: str = "") -> Quota:
    return Quota(
        path,
        f"Maximum CPU time of {threads} per period, in microseconds. V(-1) removes the limit.{_IMMEDIATE}",
        least=_MIN_TIME,
        most=_MAX_QUOTA,
        live=LiveMethod(_set_scheduler, api_name=api_name),
    )


def _period(path: str, threads: str, api_name: str = "") -> PositiveInteger:
    return PositiveInteger(
        path,
        f"Enforcement period of the CPU time limit for {threads}, in microseconds. Defaults to V(100000)."
        f"{_REMOVED_AT_BOOT}",
        least=_MIN_TIME,
        most=_MAX_PERIOD,
        live=LiveMethod(_set_scheduler, _is_set, api_name),
    )


def _pins(
    tag: str, key: str, doc: str, pin: Callable[..., Any], threads_of: Callable[[Any], Iterable[int]]
) -> PinningMap:
    """Return the field for the CPUs of individual threads. `pin` calls libvirt, and `threads_of` takes a domain XML."""

    def apply(domain: Any, _element: Any, values: Mapping[str, Any]) -> None:
        for number, cpus in only_value(values).items():
            pin(domain, int(number), cpu_map(cpus), LIVE)

    def can_apply(domain: Any, pins: Any) -> bool:
        numbers = set(threads_of(domain))
        return all(int(number) in numbers and cpus != ABSENT for number, cpus in pins.items())

    live = LiveMethod(apply, can_apply)
    return PinningMap(".", doc + _IMMEDIATE, tag=tag, key=key, value="cpuset", live=live)


_IOTHREAD_COUNT = PositiveInteger("iothreads")


def iothreads_of(domain: Any) -> list[int]:
    """Return the numbers of the I/O threads.

    Threads that are only counted, and not listed with a number, get the lowest free numbers.
    """
    listed = [int(thread.get("id")) for thread in domain.iterfind("iothreadids/iothread")]
    return [*listed, *_free_numbers(listed, (_IOTHREAD_COUNT.read(domain) or 0) - len(listed))]


def _free_numbers(used: Iterable[int], amount: int) -> list[int]:
    """Return the lowest numbers, starting at 1, that are not used."""
    return list(islice((number for number in count(1) if number not in used), max(amount, 0)))


class CpuTune(Element):
    """Source: https://libvirt.org/formatdomain.html#cpu-tuning."""

    shares = PositiveInteger(
        "shares",
        "CPU weight of the VM relative to other VMs on the host. V(0) removes it." + _REMOVED_AT_BOOT,
        least=2,
        most=262_144,
        live=LiveMethod(_set_scheduler, _is_set, "cpu_shares"),
    )
    period = _period("period", "each virtual CPU", "vcpu_period")
    quota = _quota("quota", "each virtual CPU", "vcpu_quota")
    global_period = _period("global_period", "the whole VM")
    global_quota = _quota("global_quota", "the whole VM")
    emulator_period = _period("emulator_period", "the emulator threads")
    emulator_quota = _quota("emulator_quota", "the emulator threads")
    iothread_period = _period("iothread_period", "each I/O thread")
    iothread_quota = _quota("iothread_quota", "each I/O thread")
    vcpu_pins = _pins(
        "vcpupin",
        "vcpu",
        "Host CPUs for individual virtual CPUs, such as V({'0': '0-3'}). V(absent) removes an entry.",
        lambda domain, *pin: domain.pinVcpuFlags(*pin),
        lambda domain: range((vcpus_of(domain) or (0, 0))[1]),
    )
    emulator_pin = CpuSet(
        "emulatorpin/@cpuset",
        "Host CPUs for the emulator threads. An empty string removes it." + _IMMEDIATE,
        live=LiveMethod(
            lambda domain, _element, values: domain.pinEmulator(cpu_map(only_value(values)), LIVE), _is_set
        ),
    )
    iothread_pins = _pins(
        "iothreadpin",
        "iothread",
        "Host CPUs for individual I/O threads, whose numbers start at 1. V(absent) removes an entry.",
        lambda domain, *pin: domain.pinIOThread(*pin),
        iothreads_of,
    )


def _iothreads_of_devices(domain: Any) -> set[int]:
    return {int(driver.get("iothread")) for driver in domain.iterfind("devices/*/driver[@iothread]")}


def _select_iothreads(domain: Any, amount: int) -> list[int]:
    """Return the numbers of the desired amount of I/O threads. Threads that devices use are kept first."""
    existing, used = iothreads_of(domain), _iothreads_of_devices(domain)
    kept = sorted(existing, key=lambda number: (number not in used, number))[:amount]
    return sorted([*kept, *_free_numbers(kept, amount - len(kept))])


class IoThreads(PositiveInteger):
    """Number of I/O threads. Devices refer to individual threads by their number."""

    def read(self, node: Any) -> Any:
        return len(iothreads_of(node)) or None

    def write(self, node: Any, value: Any) -> None:
        """Write the amount and the numbers of the threads, and remove the pinning of removed threads."""
        numbers = _select_iothreads(node, value or 0)
        super().write(node, value)
        for path in ("iothreadids/iothread[@id]", "cputune/iothreadpin[@iothread]"):
            for element in node.findall(path):
                if int(element.get("id") or element.get("iothread")) not in numbers:
                    remove_element(element)
        remove_all(node, "iothreadids[not(*)] | cputune[not(*)]")
        listed = {int(thread.get("id")) for thread in node.iterfind("iothreadids/iothread")}
        for number in numbers:
            if number not in listed:
                etree.SubElement(Path("iothreadids").make(node), "iothread", {"id": str(number)})


def _set_iothreads(domain: Any, element: Any, _values: Mapping[str, Any]) -> None:
    """Add and delete I/O threads (virDomainAddIOThread, virDomainDelIOThread)."""
    current, desired = set(iothreads_of(parse_xml(domain.XMLDesc(0)))), set(iothreads_of(element))
    for number in sorted(current - desired):
        domain.delIOThread(number, LIVE)
    for number in sorted(desired - current):
        domain.addIOThread(number, LIVE)


def _keeps_used_iothreads(domain: Any, value: Any) -> bool:
    return len(_iothreads_of_devices(domain)) <= (value or 0)


class NodeSet(ElementValue, CpuSet):
    """NUMA nodes of the host that provide the memory. Removing them removes the whole policy."""


def _can_change_nodeset(domain: Any, value: Any) -> bool:
    """Return True if the policy of the running VM is strict, which libvirt requires."""
    policy = domain.find("numatune/memory")
    return value is not None and policy is not None and policy.get("mode", "strict") in ("strict", "restrictive")


class MemoryNode(Element):
    """Source: https://libvirt.org/formatdomain.html#numa-node-tuning (memnode)."""

    tag = "memnode"
    cell = Integer("./@cellid", "Number of the guest NUMA node in O(cpu.numa).", required=True)
    mode = Text(
        "./@mode",
        "Memory policy of the node. See O(numatune.mode).",
        choices=("strict", "preferred", "interleave", "restrictive"),
    )
    nodeset = CpuSet("./@nodeset", "NUMA nodes of the host that provide the memory.", required=True)


class NumaTune(Element):
    """Source: https://libvirt.org/formatdomain.html#numa-node-tuning."""

    mode = Text(
        "memory/@mode",
        "Policy for allocating memory from O(numatune.nodeset). Defaults to V(strict).",
        choices=("strict", "preferred", "interleave", "restrictive"),
    )
    nodeset = NodeSet(
        "memory/@nodeset",
        "NUMA nodes of the host that provide the memory, such as V(0-1). An empty string removes the policy.\n"
        "Changes are applied to a running VM immediately if O(numatune.mode) is V(strict) or V(restrictive).",
        live=LiveMethod(
            lambda domain, _e, values: domain.setNumaParameters({"numa_nodeset": only_value(values)}, LIVE),
            _can_change_nodeset,
        ),
    )
    nodes = ElementList(
        ".",
        MemoryNode,
        "Complete list of the policies for individual guest NUMA nodes. An empty list removes all.",
        key=("cell",),
    )

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        if values.get("mode") and "nodeset" in values and values["nodeset"] is None:
            raise ValidationError("mode is not supported with an empty nodeset; set nodeset, or remove mode.")


def _limit(name: str, doc: str) -> OptionalSize:
    return OptionalSize(name, f"{doc} V(0) removes the limit.{_IMMEDIATE}", live=LiveMethod(_set_memory_limits))


class MemTune(Element):
    """Source: https://libvirt.org/formatdomain.html#memory-tuning."""

    hard_limit = _limit(
        "hard_limit",
        "Maximum host memory for the VM, including QEMU itself, such as V(4GiB). A VM that exceeds it is killed.",
    )
    soft_limit = _limit("soft_limit", "Memory limit that is enforced when the host is short of memory.")
    swap_hard_limit = _limit(
        "swap_hard_limit",
        "Maximum total of memory and swap for the VM. Requires O(memtune.hard_limit), which must not be higher.",
    )


class BlkioTune(Element):
    """Source: https://libvirt.org/formatdomain.html#block-i-o-tuning."""

    weight = PositiveInteger(
        "weight",
        "Disk I/O weight of the VM relative to other VMs on the host. V(0) removes it." + _REMOVED_AT_BOOT,
        most=10_000,
        live=LiveMethod(
            lambda domain, _element, values: domain.setBlkioParameters({"weight": only_value(values)}, LIVE), _is_set
        ),
    )


class Tuning(PropertyGroup):
    """Source: https://libvirt.org/formatdomain.html#cpu-tuning and the following sections."""

    iothreads = IoThreads(
        "iothreads",
        "Number of I/O threads for disks and controllers. V(0) removes all.\n"
        "Threads are added to a running VM immediately, and removed immediately if no device uses them.",
        most=1024,
        live=LiveMethod(_set_iothreads, _keeps_used_iothreads),
    )
    cputune = Group("cputune", CpuTune, "CPU time limits and CPU pinning.")
    numatune = Group("numatune", NumaTune, "Memory policy for the NUMA nodes of the host.")
    memtune = Group("memtune", MemTune, "Limits for the host memory that the VM uses.")
    blkiotune = Group("blkiotune", BlkioTune, "Disk I/O share of the VM.")

    @classmethod
    def validate(cls, domain: Any, desired: Mapping[str, Any]) -> None:
        """Check the memory limits and the pinned virtual CPUs. libvirt would silently drop unknown virtual CPUs."""
        pins, vcpus = desired.get("cputune", {}).get("vcpu_pins", {}), vcpus_of(domain)
        unknown = [key for key, cpus in pins.items() if vcpus and cpus != ABSENT and int(key) >= vcpus[1]]
        if unknown and vcpus:
            raise ValidationError(
                f"{vm_label(domain)}: cputune.vcpu_pins: virtual CPU {unknown[0]} does not exist; use 0 to "
                f"{vcpus[1] - 1}."
            )
        if "memtune" in desired:
            _check_limits(domain)
        super().validate(domain, desired)


def _check_limits(domain: Any) -> None:
    """Raise ValidationError if the limit for memory and swap is lower than the limit for memory alone."""
    memtune = domain.find("memtune")
    limits = MemTune.read(memtune) if memtune is not None else {}
    memory, total = limits.get("hard_limit"), limits.get("swap_hard_limit")
    if total and (memory is None or total < memory):
        raise ValidationError(
            f"{vm_label(domain)}: memtune.swap_hard_limit {format_size(total)} requires a hard_limit of at most the "
            f"same size, but it is {'not set' if memory is None else format_size(memory)}."
        )
