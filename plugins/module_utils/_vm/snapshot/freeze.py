# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Freeze the file systems of guests through the guest agent (virDomainFSFreeze).

A frozen guest cannot write, so it must be thawed even if this run is killed. For that, a timer of systemd is started
before each guest is frozen.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..guest.agent import clean

# It succeeds if the VM is no longer active on this host.
_THAW = (
    "import libvirt, sys; "
    "[vm.fsThaw() for vm in libvirt.open(sys.argv[1]).listAllDomains(1) if vm.UUIDString() == sys.argv[2]]"
)
# By default, a timer can be a minute late. The thaw fails while the VM is paused, or libvirt or the agent is busy.
_PROPERTIES = ("--timer-property=AccuracySec=1s", "--property=Restart=on-failure", "--property=RestartSec=5")
_WITHOUT_AGENT = "start the guest agent there, or set 'quiesce: false'"


class FrozenTime:
    """How many seconds the guests were frozen."""

    seconds = 0.0


def _unit(domain: Any) -> str:
    return f"kvmops-thaw-{domain.UUIDString()}"


def is_frozen(host: Hypervisor, domain: Any) -> bool:
    """Return whether `freeze` has frozen a guest that was not thawed since."""
    return host.run_unchecked(["systemctl", "is-active", "--quiet", f"{_unit(domain)}.timer"])[0] == 0


def check_local(host: Hypervisor, name: str) -> None:
    """Raise ValidationError if the timer would not run on the host of a VM."""
    if not host.is_local:
        raise ValidationError(f"VM '{name}' can only be frozen on its host; run the module there.")


def freeze(host: Hypervisor, domain: Any, limit: int, advice: str = _WITHOUT_AGENT) -> None:
    """Freeze the file systems of a guest for `limit` seconds at most. Raise KvmError with `advice` if that fails."""
    check_local(host, domain.name())
    timer = [f"--unit={_unit(domain)}", f"--on-active={limit}", *_PROPERTIES]
    command = [sys.executable, "-c", _THAW, host.uri, domain.UUIDString()]
    host.run(["systemd-run", "--quiet", "--collect", *timer, *command])
    try:
        domain.fsFreeze()
    except libvirt.libvirtError as error:
        # If libvirt has ended during the call, the guest may be frozen.
        if host.connection.isAlive():
            cancel_thaw(host, domain)
        raise KvmError(f"VM '{domain.name()}' was not frozen ({clean(str(error))}); {advice}.") from error


def thaw(host: Hypervisor, domain: Any) -> None:
    """Thaw the file systems of a guest. Raise KvmError if they were already thawed."""
    count = domain.fsThaw()
    cancel_thaw(host, domain)
    if not count:
        raise KvmError(
            f"VM '{domain.name()}' was thawed before its snapshot was complete, so the snapshot is not consistent; "
            "increase 'thaw_after'."
        )


def cancel_thaw(host: Hypervisor, domain: Any) -> None:
    """Stop the timer of a guest that is not frozen, and its attempts to thaw it."""
    host.run_unchecked(["systemctl", "stop", f"{_unit(domain)}.timer", f"{_unit(domain)}.service"])


@contextmanager
def frozen(host: Hypervisor, domains: Sequence[Any], limit: int) -> Iterator[FrozenTime]:
    """Freeze the guests for the block, all at the same time. Guests that are already frozen are thawed as well."""
    times, start = FrozenTime(), time.monotonic()
    done: list[Any] = []

    def freeze_one(domain: Any) -> None:
        if not is_frozen(host, domain):
            freeze(host, domain, limit)
        done.append(domain)

    try:
        with ThreadPoolExecutor(max_workers=max(len(domains), 1)) as executor:
            list(executor.map(freeze_one, domains))
        yield times
    except BaseException:
        for domain in done:
            with suppress(KvmError, libvirt.libvirtError):
                thaw(host, domain)
        raise
    for domain in done:
        thaw(host, domain)
    times.seconds = time.monotonic() - start
