# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phases of kvm_ha_drill."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from functools import partial
from typing import Any

from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.wait import wait_for
from ..._failover.definition import resource_id
from ..._failover.member import Member, not_a_member, read_member
from ..cluster.fencing import Device
from .observer import Observer
from .plan import Drill, check_options, hypervisor_uris, plan_drill
from .power import check_devices, power_switches, turn_off
from .report import report, side_effects, time_line
from .trigger import arm, failure_script, fire, is_done
from .window import require_window

_INTERVAL = 0.4


@libvirt_errors("The drill cannot continue")
def run_phase(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> dict[str, Any]:
    """Return the result of a phase. Both phases check the window and the cluster."""
    check_options(params)
    require_window(params["windows"], params["force"], datetime.now())
    member = read_member(host)
    if member is None:
        raise not_a_member(host)
    drill, nodes = plan_drill(host, member, params), sorted(member.peers)
    names = sorted(map(member.name_of, nodes))
    result = {"observer": member.node == drill.observer, "nodes": names, "summary": drill.summary}
    if params["phase"] == "prepare":
        # A host often cannot reach its own BMC.
        check_devices(host, nodes[nodes.index(member.node) - 1])
        if member.node == drill.host and drill.failure != "power":
            script = failure_script(host, drill)
            if not dry_run:
                arm(host, drill, script)
    elif result["observer"]:
        switches = power_switches(host, drill.host) if drill.failure == "power" else ()
        recovery = {} if dry_run else _run(host, member, drill, switches, params["timeout"])
        return {**result, "changed": True, **recovery}
    return result


def _run(host: Hypervisor, member: Member, drill: Drill, switches: Sequence[Device], timeout: int) -> dict[str, Any]:
    """Cause the failure in a thread, because a fence agent may take longer than the detection."""
    with Observer(host, drill, hypervisor_uris(host, member)) as observer, ThreadPoolExecutor(1) as executor:
        wait_for(
            observer.is_ready, max(timeout, 60), f"{member.name_of(member.node)} did not reach libvirt on all hosts"
        )
        date, begin = datetime.now().astimezone(), time.monotonic()
        power_off = partial(turn_off, host, drill.host, switches, partial(observer.has, "detected"))
        caused = executor.submit(power_off if switches else partial(fire, host, drill))
        deadline = begin + timeout + (drill.duration if drill.failure == "link" else 0)
        while True:
            time.sleep(1 if observer.has("fenced") else _INTERVAL)
            problems = observer.read_cluster()
            if drill.failure == "link" and caused.done() and is_done(host, drill):
                observer.record("restored", drill.host)
            problems += observer.missing()
            # The thread that turns off the host needs the observer.
            if not problems or (caused.done() and time.monotonic() > deadline):
                break
    if problems and caused.exception():
        problems.insert(0, str(caused.exception()))
    if drill.failure == "power" and observer.has("detected"):
        begin = observer.last_answer
    events = time_line(drill, dict(observer.events), begin)
    problems += side_effects(drill, events)
    if drill.failure == "qemu" and not problems:
        # The drill must not count for max_restarts.
        host.run(["crm_resource", "--cleanup", "--resource", *map(resource_id, drill.vms), "--node", drill.host])
    return {"events": events, "problems": problems, "report": report(drill, date, events, problems)}
