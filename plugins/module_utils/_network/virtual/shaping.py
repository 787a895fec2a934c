# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that the kernel of a host can limit bandwidth.

libvirt runs `tc` when a VM or a network starts, and fails halfway if the kernel lacks a feature. Open vSwitch only logs
the error, and the traffic stays unlimited. So the features are tried first, in a temporary network namespace.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor

_HTB = "tc qdisc add dev lo root handle 1: htb"
_INGRESS = "tc qdisc add dev lo ingress"
# Commands that succeed if the feature exists, by the name of its kernel module.
_PROBES = {
    "sch_htb": _HTB,
    "sch_sfq": "tc qdisc add dev lo root sfq",
    "cls_fw": f"{_HTB} && tc filter add dev lo parent 1: handle 1 fw flowid 1",
    "sch_ingress": _INGRESS,
    "cls_u32": f"{_INGRESS} && tc filter add dev lo parent ffff: u32 match u32 0 0 flowid 1",
    "cls_basic": f"{_INGRESS} && tc filter add dev lo parent ffff: basic flowid 1",
    "act_police": "tc actions add action police rate 1mbit burst 64kb drop",
}
_QUEUE, _POLICE = ("sch_htb", "sch_sfq", "cls_fw"), ("sch_ingress", "cls_u32", "act_police")
# Required features by type of port and direction. A macvtap device sends the traffic that a tap device receives.
_REQUIRED: Mapping[str, Mapping[str, tuple[str, ...]]] = {
    "bridge": {"inbound": _QUEUE, "outbound": _POLICE},
    "direct": {"inbound": _POLICE, "outbound": _QUEUE},
    "openvswitch": {"inbound": ("sch_htb",), "outbound": ("sch_ingress", "cls_basic", "act_police")},
}


def require_shaping(host: Hypervisor, what: str, bandwidth: Mapping[str, Any] | None, port: str = "bridge") -> None:
    """Raise ValidationError if the kernel cannot apply the limits `inbound` and `outbound` in `bandwidth`.

    `what` begins the message. `port` is bridge, direct (macvtap), or openvswitch. Remote hosts are not checked, and
    neither are those on which the user cannot create a network namespace.
    """
    limited = [direction for direction, rate in (bandwidth or {}).items() if rate and rate.get("average")]
    if not (limited and host.is_local and _succeeds(host, "true")):
        return
    missing = [name for way in limited for name in _REQUIRED[port][way] if not _succeeds(host, _PROBES[name])]
    if missing:
        raise ValidationError(
            f"{what}: this host cannot limit bandwidth, because tc cannot use {', '.join(missing)}; install tc and "
            "these kernel modules, or remove the limit."
        )


def _succeeds(host: Hypervisor, script: str) -> bool:
    command = ["unshare", "--net", "sh", "-c", f"PATH=$PATH:/usr/sbin:/sbin; {script}"]
    return not host.cached(f"shaping {script}", partial(host.run_unchecked, command))[0]
