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

_THAW = "import libvirt, sys; libvirt.open(sys.argv[1]).lookupByUUIDString(sys.argv[2]).fsThaw()"


class FrozenTime:
    """How many seconds the guests were frozen."""

    seconds = 0.0


def _timer(domain: Any) -> str:
    return f"kvmops-thaw-{domain.UUIDString()}.timer"


def is_frozen(host: Hypervisor, domain: Any) -> bool:
    """Return whether `freeze` has frozen a guest that was not thawed since."""
    return host.run_unchecked(["systemctl", "is-active", "--quiet", _timer(domain)])[0] == 0


def freeze(host: Hypervisor, domain: Any, limit: int) -> None:
    """Freeze the file systems of a guest for `limit` seconds at most. Raise KvmError if its agent does not respond."""
    if not host.is_local:
        raise ValidationError(f"VM '{domain.name()}' can only be frozen on its host; run the module there.")
    unit = _timer(domain)[: -len(".timer")]
    command = [sys.executable, "-c", _THAW, host.uri, domain.UUIDString()]
    host.run(["systemd-run", "--quiet", "--collect", f"--unit={unit}", f"--on-active={limit}", *command])
    try:
        domain.fsFreeze()
    except libvirt.libvirtError as error:
        _stop_timer(host, domain)
        raise KvmError(
            f"VM '{domain.name()}' was not frozen ({error}); start the guest agent there, or set 'quiesce: false'."
        ) from error


def thaw(host: Hypervisor, domain: Any) -> None:
    """Thaw the file systems of a guest. Raise KvmError if they were already thawed."""
    count = domain.fsThaw()
    _stop_timer(host, domain)
    if not count:
        raise KvmError(
            f"VM '{domain.name()}' was thawed before its snapshot was complete, so the snapshot is not consistent; "
            "increase 'thaw_after'."
        )


def _stop_timer(host: Hypervisor, domain: Any) -> None:
    host.run_unchecked(["systemctl", "stop", _timer(domain)])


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
