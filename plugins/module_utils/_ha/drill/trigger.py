# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures that a host causes itself, in a transient systemd unit.

The unit waits until the observer sets a private node attribute. So nothing fails before the observer is ready, or if
the playbook ends before that.
"""

from __future__ import annotations

import hashlib
import json
import shlex

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from .plan import Drill

_NAME = "kvmops-drill"
_TABLE = "inet kvmops_drill"
_WAIT_SECONDS = 600
_DONE = "completed"


def _attribute(drill: Drill, *arguments: str) -> list[str]:
    return ["attrd_updater", "--private", "--name", _NAME, "--node", drill.host, *arguments]


def _token(drill: Drill) -> str:
    return hashlib.sha256(drill.summary.encode()).hexdigest()


def failure_script(host: Hypervisor, drill: Drill) -> str:
    """Return the shell commands that cause the failure on this host."""
    if drill.failure == "qemu":
        (vm,) = drill.vms
        return shlex.join(["pkill", "-KILL", "--pidfile", f"/run/libvirt/qemu/{vm}.pid"])
    if drill.failure == "libvirtd":
        daemon = "libvirtd" if host.run_unchecked(["systemctl", "is-active", "virtqemud"])[0] else "virtqemud"
        return f"systemctl kill --signal=KILL --kill-who=main {daemon}"
    links = json.loads(host.run(["ip", "-json", "address"]))
    usable = [link["ifname"] for link in links if any(item["scope"] == "global" for item in link["addr_info"])]
    for name in drill.interfaces:
        if name not in usable:
            raise ValidationError(
                f"{drill.name} has no interface '{name}' with an address; choose from: {', '.join(usable)}."
            )
    # An interface that is set down loses its routes, and Corosync does not treat this like a broken cable.
    names = ", ".join(map(json.dumps, drill.interfaces))
    chains = "".join(
        f"chain {hook} {{ type filter hook {hook} priority -300; {match} {{ {names} }} drop; }}; "
        for hook, match in (("input", "iifname"), ("output", "oifname"))
    )
    rules = f"table {_TABLE} {{ {chains}}}"
    host.run(["nft", "--check", rules])
    return f"nft {shlex.quote(rules)}; sleep {drill.duration}; nft delete table {_TABLE}"


def arm(host: Hypervisor, drill: Drill, script: str) -> None:
    """Start the unit. It replaces that of an interrupted drill. However it ends, the link is restored."""
    host.run_unchecked(["systemctl", "stop", _NAME])
    host.run(_attribute(drill, "--update", "armed"))
    query, done = shlex.join(_attribute(drill, "--query")), shlex.join(_attribute(drill, "--update", _DONE))
    steps = f"until sleep 0.1; {query} | grep -q {_token(drill)}; do :; done; {script}; {done}"
    limit = f"RuntimeMaxSec={_WAIT_SECONDS + drill.duration}"
    restore = f"ExecStopPost=-/bin/sh -c 'nft delete table {_TABLE} 2>/dev/null'"
    host.run(["systemd-run", f"--unit={_NAME}", "--collect", "-p", limit, "-p", restore, "sh", "-ec", steps])


def fire(host: Hypervisor, drill: Drill) -> None:
    host.run(_attribute(drill, "--update", _token(drill)))


def is_done(host: Hypervisor, drill: Drill) -> bool:
    return f'value="{_DONE}"' in host.run_unchecked(_attribute(drill, "--query"))[1]
