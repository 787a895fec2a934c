# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verification of an updated host: what has worked before the update must work after it."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, Callable

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor, connect, libvirt_errors
from ..._core.wait import wait_for
from ..._failover.standby import converge_standby
from ..check.report import check_host, check_options


def problems(host: Hypervisor, skip: Sequence[str]) -> dict[str, str]:
    """Return the problems that kvm_host_check finds, by the name of their check."""
    params = {name: option.get("default") for name, option in check_options().items()}
    found = check_host(host, {**params, "profile": "minimal", "certificates": False, "skip": skip})["problems"]
    return {problem["check"]: problem["message"] for problem in found}


def _objects(host: Hypervisor) -> Iterator[tuple[str, Any]]:
    yield from ((f"pool {pool.name()}", pool) for pool in host.connection.listAllStoragePools())
    yield from ((f"network {network.name()}", network) for network in host.connection.listAllNetworks())


def read_health(machine: Hypervisor) -> dict[str, list[str]]:
    """Return the checks that fail, and the pools and networks that are active."""
    with connect(machine.uri) as host, libvirt_errors("read the pools and networks"):
        active = [label for label, found in _objects(host) if found.isActive()]
    return {"problems": sorted(problems(machine, ())), "active": sorted(active)}


def _run(machine: Hypervisor, command: str, seconds: int) -> None:
    code, *output = machine.run_unchecked(["timeout", str(seconds), "sh", "-c", command]) if command else (0,)
    if code:
        text = " ".join(" ".join(output).split())[-300:] or "it printed nothing"
        raise KvmError(f"The verify command ended with code {code}: {text}.")


def _try(machine: Hypervisor, active: Sequence[str], command: str, seconds: int) -> None:
    """Raise KvmError if the host is not ready. Pools and networks without autostart are started again."""
    with connect(machine.uri, machine.run_unchecked) as host:
        with libvirt_errors("find QEMU"):
            host.connection.getVersion()
        with libvirt_errors("read the pools and networks"):
            stopped = [(label, found) for label, found in _objects(host) if label in active and not found.isActive()]
        for label, found in stopped:
            with libvirt_errors(f"start the {label}"):
                found.create()
        try:
            joined = converge_standby(host, None, False, seconds)
        except WaitTimeoutError:
            raise KvmError("It has not joined its cluster; see 'pcs status'.") from None
        if joined.error:
            raise joined.error
    _run(machine, command, seconds)


def _repeat(attempt: Callable[[int], None], timeout: int) -> None:
    """Call a function with the remaining seconds until it succeeds. After the timeout, raise its last error."""
    errors: list[KvmError] = []
    deadline = time.monotonic() + timeout

    def is_ready() -> bool:
        errors.clear()
        try:
            attempt(max(round(deadline - time.monotonic()), 10))
        except KvmError as error:
            errors.append(error)
        return not errors

    with suppress(WaitTimeoutError):
        wait_for(is_ready, timeout, "", interval=3)
    if errors:
        raise errors[0]


def wait_for_command(machine: Hypervisor, params: Mapping[str, Any]) -> None:
    """Wait until the command of the user succeeds. It tells, for example, that storage can do without the host."""
    _repeat(lambda seconds: _run(machine, params["command"], seconds), params["timeout"])


def verify(machine: Hypervisor, before: Mapping[str, Any], params: Mapping[str, Any]) -> None:
    """Wait until the host is ready for its VMs. Raise KvmError if it is not. `before` is from `read_health`."""
    found = problems(machine, params["skip"])
    new = [f"{text} (check {name})" for name, text in found.items() if name not in before["problems"]]
    if new:
        raise KvmError(" ".join(new))
    _repeat(lambda seconds: _try(machine, before["active"], params["command"], seconds), params["timeout"])
