# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixes for errors in the scripts of osinfo-db (found in version 20221130)."""

from __future__ import annotations

import re

from ..._core.units import MIB

# The type of the value is missing, so debconf uses the name as type.
_USERNAME = re.compile(r"^(d-i passwd/username) (?!string )", re.MULTILINE)
# Media with all packages are larger than network installation media.
_FULL_MEDIUM_SIZE = 1400 * MIB
_CDROM, _URL = re.compile(r"^cdrom$", re.MULTILINE), re.compile(r"^url .*\n", re.MULTILINE)
_LATE = re.compile(r"^d-i preseed/late_command string ((?:.*\\\n)*.*)\n?", re.MULTILINE)


def fixed_script(script: str, size: int) -> str:
    """Return a script for a medium of `size` bytes with all known errors fixed."""
    return _join_late_commands(_keep_one_source(_USERNAME.sub(r"\1 string ", script), size))


def _keep_one_source(script: str, size: int) -> str:
    """Remove the URL from a kickstart if the medium has all packages.

    osinfo-db cannot distinguish full media of Rocky Linux and similar systems from network installation media. Its
    script names both sources, and the last one is used; that of Rocky Linux 9 has the packages of version 8.
    """
    return _URL.sub("", script) if _CDROM.search(script) and size >= _FULL_MEDIUM_SIZE else script


def _join_late_commands(script: str) -> str:
    """Join all late commands of a preseed, because the installer only runs the last one."""
    commands = [command.strip() for command in _LATE.findall(script)]
    if len(commands) < 2:
        return script
    return f"{_LATE.sub('', script).rstrip()}\n\nd-i preseed/late_command string {'; '.join(commands)}\n"
