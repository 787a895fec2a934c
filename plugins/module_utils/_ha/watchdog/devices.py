# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find and choose the watchdog of a host. Devices are never opened, because that starts their timer."""

from __future__ import annotations

import glob
import os
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from ..._core.errors import ValidationError
from ..._system.files import read_text

SOFTDOG, IPMI = "Software Watchdog", "IPMI"
# The device of the IPMI driver, which is not in sysfs. If another driver is loaded first, an alias of watchdog0.
LEGACY_PATH = "/dev/watchdog"
# Kernel modules of watchdogs that have no parent device in sysfs.
_DRIVERS = {SOFTDOG: "softdog", "i6300ESB timer": "i6300esb"}


@dataclass(frozen=True)
class Watchdog:
    """A watchdog. `path` is "" if its driver is not loaded. `owner` is the name of the process that has opened it."""

    identity: str
    driver: str = ""
    path: str = ""
    owner: str = ""
    nowayout: bool = False
    # In seconds, or 0 if the driver reports no limit.
    max_timeout: int = 0


def read_watchdogs(root: str = "") -> list[Watchdog]:
    """Return the usable watchdogs in the order of preference: hardware, IPMI, softdog."""
    owners = _owners(root)
    found = [_read(folder, owners) for folder in sorted(glob.glob(f"{root}/sys/class/watchdog/watchdog*"))]
    if glob.glob(f"{root}/sys/class/ipmi/ipmi*") and not any(watchdog.path == "/dev/watchdog0" for watchdog in found):
        nowayout = read_text(f"{root}/sys/module/ipmi_watchdog/parameters/nowayout").strip()
        path = LEGACY_PATH if nowayout else ""
        found.append(Watchdog(IPMI, "ipmi_watchdog", path, owners.get(LEGACY_PATH, ""), nowayout in ("Y", "1")))
    if not any(watchdog.identity == SOFTDOG for watchdog in found):
        found.append(Watchdog(SOFTDOG, _DRIVERS[SOFTDOG]))
    return sorted(found, key=lambda watchdog: watchdog.identity == SOFTDOG)


def _read(folder: str, owners: dict[str, str]) -> Watchdog:
    identity, nowayout, limit = (read_text(f"{folder}/{n}").strip() for n in ("identity", "nowayout", "max_timeout"))
    module, path = f"{folder}/device/driver/module", f"/dev/{os.path.basename(folder)}"
    driver = os.path.basename(os.readlink(module)) if os.path.islink(module) else _DRIVERS.get(identity, "")
    owner = owners.get(path) or (owners.get(LEGACY_PATH, "") if path == "/dev/watchdog0" else "")
    return Watchdog(identity, driver, path, owner, nowayout == "1", int(limit or 0))


def _owners(root: str) -> dict[str, str]:
    """Return the name of the process for each open watchdog device."""
    owners = {}
    for link in glob.iglob(f"{root}/proc/[0-9]*/fd/*"):
        # Processes end, and close files.
        with suppress(OSError):
            path = os.readlink(link)
            if path.startswith(LEGACY_PATH):
                owners[path] = read_text(f"{link.rpartition('/fd/')[0]}/comm").strip()
    return owners


def choose_watchdog(requested: str, watchdogs: Sequence[Watchdog], previous: str = "") -> Watchdog:
    """Return the watchdog for the option `device`. `previous` is the identity that an earlier run chose for it."""
    identity = {"ipmi": IPMI, "softdog": SOFTDOG}.get(requested, previous)
    paths = (requested, "/dev/watchdog0") if requested == LEGACY_PATH else (requested,)
    matches = [watchdog for watchdog in watchdogs if watchdog.identity == identity]
    matches += [watchdog for watchdog in watchdogs if watchdog.path and watchdog.path in paths]
    if requested == "auto":
        matches += sorted(watchdogs, key=lambda watchdog: not watchdog.owner)
    if matches:
        return matches[0]
    loaded = ", ".join(f"{watchdog.path} ({watchdog.identity})" for watchdog in watchdogs if watchdog.path) or "none"
    if requested == "ipmi":
        raise ValidationError(
            f"The IPMI watchdog needs a BMC in /sys/class/ipmi, and no other watchdog (found: {loaded}); use auto, or "
            "load ipmi_si, blacklist the drivers of other watchdogs, and reboot."
        )
    raise ValidationError(
        f"Watchdog '{requested}' does not exist (found: {loaded}); load its driver with modprobe, or use auto, none, "
        "ipmi, or softdog."
    )


def check_handover(chosen: Watchdog | None, owner: str, timeout: int, watchdogs: Sequence[Watchdog]) -> None:
    """Raise ValidationError if `owner` cannot use the chosen watchdog, or if the change would reset the host."""
    for watchdog in watchdogs:
        if watchdog.nowayout and watchdog.owner == "systemd" and watchdog != chosen:
            raise ValidationError(
                f"Watchdog '{watchdog.identity}' cannot be stopped (nowayout), so this change would reset the host; "
                "set the option nowayout=0 of its driver in /etc/modprobe.d, and reboot."
            )
    if chosen is None:
        return
    if chosen.nowayout and owner == "sbd":
        raise ValidationError(
            f"Watchdog '{chosen.identity}' cannot be stopped (nowayout), so each stop of the cluster would reset the "
            "host; set the option nowayout=0 of its driver in /etc/modprobe.d, and reboot."
        )
    if chosen.owner not in ("", "systemd", "sbd"):
        raise ValidationError(
            f"Watchdog '{chosen.identity}' is in use by {chosen.owner}; disable that service, or choose another "
            "watchdog or none."
        )
    if 0 < chosen.max_timeout < timeout:
        raise ValidationError(
            f"Watchdog '{chosen.identity}' does not support {timeout} s; set the timeout 'watchdog' to at most "
            f"{chosen.max_timeout}, or choose another watchdog."
        )
