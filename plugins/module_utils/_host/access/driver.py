# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The access driver polkit in the daemons of libvirt.

Without the driver, a connection for writing equals root. The rules therefore let users connect only while the file
`ENFORCED` exists. It is created last and deleted first, and a daemon that starts without the driver deletes it too.
"""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._system.commands import RELOAD, RELOAD_SYSTEMD, activated, read_units
from ..._system.files import WriteFile, current_access, deleted_files, managed_file, read_text
from ..._system.settings import WriteSettings, setting, with_setting
from ..setup.daemons import DIRECTORY, RestartLibvirt, choose_daemons
from .rules import NOBODY

ENFORCED = "/etc/kvmops-access.enforced"
_OPERATION = "access-driver"
_SETTING = "access_drivers"
# A driver without this comment is that of the administrator, whose own rules rely on it.
_MARK = " # set by kvmops.datacenter"
# One right of polkit opens the sockets of all of them.
_DRIVERS = (
    "qemu",
    "proxy",
    "network",
    "nodedev",
    "nwfilter",
    "secret",
    "storage",
    "interface",
    "lxc",
    "ch",
    "xen",
    "vbox",
)
_FILTERS_LOGS = 253
_DAEMONS = ("libvirtd", *(f"virt{driver}d" for driver in _DRIVERS))
# Succeeds if libvirt refuses a user without a grant.
_PROBE = f"""
import os, sys, libvirt
os.setgroups([]); os.setgid({NOBODY}); os.setuid({NOBODY})
try:
    libvirt.openReadOnly("qemu:///system?socket=" + sys.argv[1]).getHostname()
except libvirt.libvirtError as error:
    sys.exit(error.get_error_code() != libvirt.VIR_ERR_ACCESS_DENIED)
sys.exit("the user nobody can read libvirt")
"""


def _config(daemon: str) -> str:
    return f"{DIRECTORY}/{daemon}.conf"


def _drop_in(daemon: str) -> str:
    return f"/etc/systemd/system/{daemon}.service.d/kvmops-access.conf"


def _drop_in_lines(daemon: str, systemd_version: int) -> list[str]:
    guard = f"grep -q '^[[:space:]]*{_SETTING}[^#]*polkit' {_config(daemon)} || rm -f {ENFORCED}"
    # libvirt logs these two lines, without a user, for each object that a list hides.
    noise = "^(authentication failed: access denied by policy|access denied: .* denied access)$"
    return [
        # At a shutdown, polkit must outlast libvirt, or the VMs could not be stopped.
        *("[Unit]", "Wants=polkit.service", "After=polkit.service dbus.service"),
        *("[Service]", f'ExecStartPre=/bin/sh -c "{guard}"'),
        *([f"LogFilterPatterns=~{noise}"] if systemd_version >= _FILTERS_LOGS else []),
    ]


def _edit(daemon: str, is_on: bool) -> list[WriteSettings]:
    path = _config(daemon)
    before = read_text(path)
    if is_on and "polkit" in (setting(before, _SETTING) or ""):
        return []
    after = with_setting(before, _SETTING, f'["polkit"]{_MARK}', " = ") if is_on else _without_driver(before)
    return [WriteSettings(path, before, after, names=[_SETTING], **current_access(path))] if after != before else []


def _without_driver(text: str) -> str:
    return re.sub(rf'(?m)^[ \t]*{_SETTING}[ \t]*=[ \t]*\["polkit"\]{_MARK}.*\n?', "", text)


@dataclass(frozen=True)
class RestartDaemons(RestartLibvirt):
    """Also restart the `others` if they run. This ends all open connections."""

    others: Sequence[str]

    def apply(self, host: Hypervisor) -> None:
        host.run(RELOAD)
        super().apply(host)
        if self.others:
            host.run(["systemctl", "try-restart", "--job-mode=ignore-requirements", *self.others])


@dataclass(frozen=True)
class AdmitUsers(WriteFile):
    """Create `ENFORCED`, after libvirt has refused somebody on the read-only `socket`."""

    socket: str = ""

    summary = "let users connect to libvirt"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.path, None, "present"

    def apply(self, host: Hypervisor) -> None:
        code, _output, error = host.run_unchecked([sys.executable, "-c", _PROBE, self.socket])
        if code:
            raise KvmError(
                f"libvirt does not refuse users without a grant ({error.strip().rpartition(chr(10))[2]}); check that "
                f"its daemons read their files in {DIRECTORY}, and that no grant names the user nobody."
            )
        super().apply(host)


def _installed(host: Hypervisor) -> tuple[str, list[str]]:
    """Return the daemon that runs the VMs, and all daemons."""
    main = choose_daemons(*(read_units(host, f"{d}.service", f"{d}.socket") for d in ("libvirtd", "virtqemud"))).qemu
    units = read_units(host, *(f"{name}.service" for name in _DAEMONS))
    return main, [name for name, unit in zip(_DAEMONS, units) if unit.exists and not unit.is_masked]


def _restart(
    host: Hypervisor, main: str, daemons: Sequence[str], files: Sequence[WriteSettings], timeout: int
) -> Change:
    sockets = read_units(host, *(f"{main}{suffix}.socket" for suffix in ("", "-ro", "-admin", "-tls", "-tcp")))
    active = [unit.name for unit in sockets if unit.is_active]
    others = [f"{name}.service" for name in daemons if name != main]
    return RestartDaemons([f"{main}.service"], active, files, timeout, others)


def plan_driver(host: Hypervisor, timeout: int, warnings: list[str]) -> Iterator[Change]:
    """Yield the changes that turn the driver on, and then admit users."""
    main, daemons = _installed(host)
    settings = [change for name in daemons for change in _edit(name, True)]
    version = int(re.findall(r"\d+", host.run(["systemctl", "show", "--property=Version"]))[0])
    drop_ins = [change for name in daemons for change in managed_file(_drop_in(name), _drop_in_lines(name, version))]
    restart = _restart(host, main, daemons, settings, timeout)
    changes = activated(_OPERATION, [*drop_ins, *settings], restart, always=not os.path.exists(ENFORCED))
    socket = f"/run/libvirt/{'libvirt' if main == 'libvirtd' else main}-sock"
    if changes:
        yield from (*deleted_files(ENFORCED), *changes)
        marker = AdmitUsers(ENFORCED, "", "# Managed by kvmops.datacenter. Never create it.\n")
        yield replace(marker, socket=f"{socket}-ro")
    if os.path.exists(socket) and not os.stat(socket).st_mode & 0o002:
        warnings.append(
            f"users can only read, because {socket} is closed to them; set auth_unix_rw to polkit in {_config(main)}, "
            f"and then SocketMode=0666 for {main}.socket."
        )


def plan_no_driver(host: Hypervisor, timeout: int) -> Iterator[Change]:
    """Yield the changes that shut users out, and then turn the driver off."""
    yield from deleted_files(ENFORCED)
    settings = [change for name in _DAEMONS for change in _edit(name, False)]
    drop_ins = deleted_files(*map(_drop_in, _DAEMONS))
    yield from activated(_OPERATION, settings, _restart(host, *_installed(host), settings, timeout))
    yield from activated("access-units", drop_ins, RELOAD_SYSTEMD)
