# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and apply the monitoring of a host."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._system.commands import RELOAD, RELOAD_SYSTEMD, RunCommands, activated, read_units, require_unmasked
from ..._system.files import deleted_files, managed_file, read_text
from ..._system.machine import apply_plan, locked_system, require_system
from ..._system.programs import program_file
from . import program
from .database import DATABASE, NewerFormatError, read
from .exporter import created_link, deleted_link, exporter_warnings
from .sampler import LAST_READING, TEXTFILE
from .spec import history_size, metrics_link
from .units import FILES, LINK_KEY, LISTENER, PROGRAM, SAMPLER, TIMER, unit_lines


class _Start(RunCommands):
    """Start the units, and take a sample, which shows that the program works on this host."""

    def apply(self, host: Hypervisor) -> None:
        super().apply(host)
        if host.run_unchecked(["timeout", "120", "systemctl", "start", SAMPLER])[0]:
            log = host.run_unchecked(["journalctl", "--identifier=kvmops-sample", "--lines=1", "--output=cat"])[1]
            raise KvmError(f"the first sample has failed: {log.strip() or f'see systemctl status {SAMPLER}.'}")


def configure_monitoring(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> Outcome:
    """Install or remove the sampler and the event service."""
    require_system(host)
    with locked_system():
        plan = Plan(params["name"])
        if params["state"] == "present":
            link = metrics_link(params["metrics_directory"])
            plan.changes += _installation(host, history_size(params["history_size"]), link)
            plan.warnings += exporter_warnings(link)
        else:
            plan.changes += _removal()
        return apply_plan(host, plan, dry_run)


def _current_link() -> str:
    return "".join(re.findall(f"^{LINK_KEY}=(.*)", read_text(FILES[TIMER]), re.MULTILINE))


def _require_known_format() -> None:
    try:
        read(DATABASE, bool)
    except NewerFormatError:
        raise
    except KvmError:  # the sampler sets a damaged file aside
        return


def _installation(host: Hypervisor, max_size: int, link: str) -> Iterator[Change]:
    _require_known_format()
    timer, listener, sampler = read_units(host, TIMER, LISTENER, SAMPLER)
    require_unmasked([timer, listener, sampler])
    files = [
        *(deleted_link(_current_link()) if _current_link() != link else ()),
        *program_file(PROGRAM, program),
        *(change for name, lines in unit_lines(max_size, link).items() for change in managed_file(FILES[name], lines)),
        *created_link(link),
    ]
    commands = [RELOAD, *(["systemctl", action, TIMER, LISTENER] for action in ("enable", "restart"))]
    stopped = [unit.name for unit in (timer, listener) if not (unit.is_enabled and unit.is_active)]
    start = _Start(f"start {stopped[0] if len(stopped) == 1 else 'the monitoring'}", commands)
    yield from activated("monitoring", files, start, always=bool(stopped))


def _removal() -> Iterator[Change]:
    """The history cannot be created again, so it stays."""
    units = [name for name, path in FILES.items() if read_text(path)]
    if units:
        yield RunCommands("stop the monitoring", [RELOAD, ["systemctl", "disable", "--now", *units]])
    files = deleted_files(TEXTFILE, LAST_READING, PROGRAM, *(FILES[name] for name in units))
    yield from activated("monitoring", [*deleted_link(_current_link()), *files], RELOAD_SYSTEMD)
