# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""I/O limits of a disk: throughput and operations per second, on average and in bursts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.units import GIB
from ..._xml.field_types import Bytes, PositiveInteger, Text
from ..._xml.fields import Element, Field
from ..._xml.xml import Path
from ..live_methods import LIVE, LiveMethod

# Maximum value that libvirt accepts for a limit.
_MAX_LIMIT = 10**15


def _tune(domain: Any, element: Any, _values: Mapping[str, Any]) -> None:
    """Set all limits of a disk in one call of virDomainSetBlockIoTune, because some limits are mutually exclusive.

    libvirt keeps omitted limits, so removed limits are passed as 0.
    """
    iotune = element.find("iotune")
    limits = IoTune.read(iotune) if iotune is not None else {}
    numbers = {name: 0 for name in IoTune.fields if name != "group_name"}
    domain.setBlockIoTune(Path("target/@dev").get(element), {**numbers, **limits}, LIVE)


TUNE = LiveMethod(_tune)


def _conflicting(name: str) -> list[str]:
    """Return the limits that conflict with a limit, and their burst settings.

    In libvirt, a limit on the total and limits on reads or writes are mutually exclusive.
    """
    direction, unit = name.split("_", 1)
    others = ("read", "write") if direction == "total" else ("total",)
    return [field for other in others for field in IoTune.fields if f"{field}_".startswith(f"{other}_{unit}_")]


class _Limit(Field):
    """A limit, or a higher limit during bursts, whose name ends with _max."""

    def __init__(self, name: str, doc: str = "", **more: Any) -> None:
        burst = f"Higher limit during bursts. Requires O(disks[].iotune.{name.removesuffix('_max')})."
        super().__init__(name, doc or burst, live=TUNE, **more)

    def write(self, node: Any, value: Any) -> None:
        """Set the limit and remove conflicting limits, or remove the limit and its burst settings."""
        super().write(node, value)
        burst_settings = [name for name in IoTune.fields if name.startswith(f"{self.name}_")]
        for name in _conflicting(self.name) if value else burst_settings:
            Path(name).clear(node)


class Throughput(_Limit, Bytes):
    """Bytes per second. 0 removes the limit."""

    def normalize(self, value: Any) -> Any:
        if str(value).strip() == "0":
            return None
        size = super().normalize(value)
        if size > _MAX_LIMIT:
            raise ValidationError(
                f"{self.name} '{value}' is out of range; choose up to {_MAX_LIMIT // GIB}GiB, or 0 for no limit."
            )
        return size


class Operations(_Limit, PositiveInteger):
    """Operations per second. 0 removes the limit."""

    def __init__(self, name: str, doc: str = "") -> None:
        super().__init__(name, doc, most=_MAX_LIMIT)


class Seconds(PositiveInteger):
    """Maximum duration of a burst."""

    def __init__(self, burst: str) -> None:
        doc = f"Maximum duration of a burst in seconds. Requires O(disks[].iotune.{burst})."
        super().__init__(f"{burst}_length", doc, most=_MAX_LIMIT, live=TUNE)


class IoTune(Element):
    """Source: https://libvirt.org/formatdomain.html#hard-drives-floppy-disks-cdroms (iotune)."""

    tag = "iotune"
    total_bytes_sec = Throughput(
        "total_bytes_sec",
        "Total throughput in bytes per second, such as V(50MiB). Replaces separate limits on reads and writes.",
    )
    read_bytes_sec = Throughput("read_bytes_sec", "Read throughput in bytes per second.")
    write_bytes_sec = Throughput("write_bytes_sec", "Write throughput in bytes per second.")
    total_iops_sec = Operations(
        "total_iops_sec", "Total I/O operations per second. Replaces separate limits on reads and writes."
    )
    read_iops_sec = Operations("read_iops_sec", "Read operations per second.")
    write_iops_sec = Operations("write_iops_sec", "Write operations per second.")
    total_bytes_sec_max = Throughput("total_bytes_sec_max")
    read_bytes_sec_max = Throughput("read_bytes_sec_max")
    write_bytes_sec_max = Throughput("write_bytes_sec_max")
    total_iops_sec_max = Operations("total_iops_sec_max")
    read_iops_sec_max = Operations("read_iops_sec_max")
    write_iops_sec_max = Operations("write_iops_sec_max")
    total_bytes_sec_max_length = Seconds("total_bytes_sec_max")
    read_bytes_sec_max_length = Seconds("read_bytes_sec_max")
    write_bytes_sec_max_length = Seconds("write_bytes_sec_max")
    total_iops_sec_max_length = Seconds("total_iops_sec_max")
    read_iops_sec_max_length = Seconds("read_iops_sec_max")
    write_iops_sec_max_length = Seconds("write_iops_sec_max")
    size_iops_sec = PositiveInteger(
        "size_iops_sec",
        "Size of one I/O operation in bytes. Larger requests count as several operations.",
        most=_MAX_LIMIT,
        live=TUNE,
    )
    group_name = Text(
        "group_name",
        "Name of a group of disks that share the limits. A disk of a running VM joins a group immediately and leaves "
        "it at the next boot.",
        live=LiveMethod(_tune, lambda _element, value: value is not None),
    )

    @classmethod
    def check(cls, values: Mapping[str, Any]) -> None:
        """Raise ValidationError for conflicting limits, and for bursts whose limit is removed."""
        for name in (name for name in values if name.startswith("total_") and values[name]):
            conflict = next((other for other in _conflicting(name) if values.get(other)), None)
            if conflict:
                raise ValidationError(
                    f"{name} and {conflict} are mutually exclusive; limit the total, or reads and writes."
                )
        for name in (name for name in values if name.endswith("_max") and values[name]):
            limit = name.removesuffix("_max")
            if values.get(limit, name) is None:
                raise ValidationError(f"{name} requires {limit}, which is removed; set {limit} too.")
