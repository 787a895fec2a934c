# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines of logs that a bundle may contain. Debug messages are left out, because they quote whole requests."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from ..._core.text import HIDDEN
from .documents import PUBLIC_PARAMETERS
from .scrub import scrub

# Priorities of syslog.
_ERROR, _WARNING, _INFO = 3, 4, 6
_OF_LIBVIRT = re.compile(r"libvirtd|virt\w+d")
_LIBVIRT_PROBLEM = re.compile(r"[\d :.+-]+: (warning|error) : ")
# Messages of QEMU and libvirt, and the options of QEMU that libvirt generates from the definition.
_QEMU_LINE = re.compile(
    r"\d{4}-\d\d-\d\d[T ]|qemu[\w-]*: |KVM[: ]|char device redirected|(/usr/\S+|-S|-no-?[a-z-]+) \\$"
    r"|-(name|machine|accel|cpu|m|smp|numa|uuid|rtc|boot|device|blockdev|netdev|chardev|incoming|sandbox|msg) "
)
# Pacemaker logs parts of the CIB, and digests from which a password could be guessed.
_OF_CIB = re.compile(r"(<[a-z_]+ |@value=).*|\b[0-9a-f]{32}\b")
# It also logs parameters of any name as NAME=VALUE, and so do its agents. These names are its own.
_ASSIGNED = re.compile(r"(?<![\w#.-])([\w#.-]{1,80})=")
_OWN_NAMES = re.compile(
    r"rc|id|cib|call|node|name|op|origin|source|status|state|version|quorum|target-role|is-managed|num_updates"
    r"|Complete|Pending|Fired|Skipped|Incomplete|Source"
)


def libvirt_log(text: str, _secrets: set[str]) -> str:
    """Return the warnings and errors in the log file of a daemon."""
    return scrub("".join(f"{line}\n" for line in text.splitlines() if _LIBVIRT_PROBLEM.match(line)))


def qemu_log(text: str, _secrets: set[str]) -> str:
    """Return the log of a VM. Of other lines, such as kernel parameters and the environment, only the name remains."""
    lines = (line if _QEMU_LINE.match(line) else _name_of(line) for line in text.splitlines())
    return scrub("".join(f"{line}\n" for line in lines))


def _name_of(line: str) -> str:
    match = re.match(r"-[a-zS][a-z_-]* |[A-Z_]+=", line)
    return f"{match[0] if match else ''}{HIDDEN}"


def cluster_log(text: str, _secrets: set[str]) -> str:
    """Return a log of Pacemaker or Corosync."""
    lines = (line for line in text.splitlines() if not re.search(r"\b(debug|trace)\s*[: ]", line[:200]))
    return "".join(f"{_without_parameters(scrub(line))}\n" for line in lines)


def _without_parameters(line: str) -> str:
    line = _OF_CIB.sub(rf"\1{HIDDEN}", line)
    for match in _ASSIGNED.finditer(line):
        if not (_OWN_NAMES.fullmatch(match[1]) or PUBLIC_PARAMETERS.fullmatch(match[1])):
            return line[: match.end()] + HIDDEN
    return line


def journal(text: str, _secrets: set[str]) -> str:
    """Return the reversed JSON output of journalctl as lines, with the time in UTC."""
    return "".join(_journal_lines(text))


def _journal_lines(text: str) -> Iterator[str]:
    for line in reversed(text.split("\n")):
        # After a timeout, the last line can be incomplete.
        with suppress(ValueError, KeyError, TypeError):
            entry = json.loads(line)
            program, message = str(entry.get("SYSLOG_IDENTIFIER") or entry.get("_COMM")), entry["MESSAGE"]
            if isinstance(message, str) and _is_public(program, entry):
                moment = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(int(entry["__REALTIME_TIMESTAMP"]) / 1e6))
                # Further lines can be any document.
                first = scrub(message.partition("\n")[0])
                first = first if program in ("kernel", "systemd") else _without_parameters(first)
                yield f"{moment} {scrub(program)}: {first}\n"


def _is_public(program: str, entry: dict[str, Any]) -> bool:
    """Only errors of hooks come from the collection. The rest is the output of the scripts of users."""
    is_libvirt = "LIBVIRT_SOURCE" in entry or _OF_LIBVIRT.fullmatch(program)
    limit = _ERROR if program.startswith("kvmops-hook-") else _WARNING if is_libvirt else _INFO
    return int(entry.get("PRIORITY", _INFO)) <= limit and not program.startswith("ansible")
