# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Links to the web console. The host stores only the hash of a token, in a file that the service deletes on use."""

from __future__ import annotations

import glob
import hashlib
import json
import os
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.commands import read_units
from ..._system.files import DeleteFile, WriteFile, read_text
from ..._system.machine import SYSTEM_URI
from .settings import FORMAT, LINKS, SOCKET, read_settings, url_of

MAX_SECONDS = 3600
_VIEWERS = {"vnc": "/usr/share/novnc/vnc.html", "spice": "/usr/share/spice-html5/spice_auto.html"}


@dataclass(frozen=True)
class WebConsole:
    """The service of a host: its URL and its protocols, the preferred one first, or why there are no links."""

    url: str = ""
    protocols: tuple[str, ...] = ()
    problem: str = ""


def read_web_console(host: Hypervisor) -> WebConsole:
    """Return the web console for the VMs of a connection."""
    if host.uri != SYSTEM_URI:
        return WebConsole(problem=f"the web console only serves {SYSTEM_URI}; run the task on the host with this URI")
    try:
        settings = read_settings()
    except KvmError as error:
        return WebConsole(problem=str(error).rstrip("."))
    if not settings:
        return WebConsole(problem="the host has no web console; set kvm_web_console to true, and run the playbook site")
    if not read_units(host, SOCKET)[0].is_active:
        return WebConsole(problem=f"{SOCKET} is stopped; run the playbook site")
    if os.geteuid():
        return WebConsole(problem="only root can create links; set 'become: true'")
    protocols = tuple(name for name, file in _VIEWERS.items() if os.path.exists(file))
    return WebConsole(url_of(settings["address"], settings["port"]), protocols)


def _now() -> float:
    """Return a time that is not affected by changes of the clock. Links do not survive a reboot."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


@dataclass(frozen=True)
class CreateLink(Change):
    """Allow one use of the token with the hash `digest`."""

    uuid: str
    protocol: str
    seconds: int
    digest: str

    @property
    def summary(self) -> str:
        return f"create a link that is valid for {self.seconds} s"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return "link", None, f"{self.protocol}, valid once within {self.seconds} s"

    def apply(self, host: Hypervisor) -> None:
        link = {"format": FORMAT, "uuid": self.uuid, "protocol": self.protocol, "expires": _now() + self.seconds}
        WriteFile(f"{LINKS}/{self.digest}.json", "", json.dumps(link), mode=0o600, directory_mode=0o700).apply(host)


def digest_of(token: str) -> str:
    return hashlib.sha256(token.encode()).hexdigest()


def delete_expired_links(host: Hypervisor) -> None:
    """Delete the files of links that were never opened. The service or another run may delete them first."""
    for path in glob.glob(f"{LINKS}/*.json"):
        with suppress(FileNotFoundError, ValueError):
            if json.loads(read_text(path))["expires"] < _now():
                DeleteFile(path).apply(host)
