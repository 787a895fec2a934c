# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The installed applications of a guest, from dpkg, rpm, or the registry of Windows."""

from __future__ import annotations

from typing import TypedDict
from urllib.parse import unquote

from . import process
from .agent import Agent, AgentError, clean

_MAX_APPLICATIONS, _COLUMNS = 10_000, 5

# Each script prints lines of source, status, name, version, and architecture, separated by tabs.
# A database is required, because each of the two programs can be installed on the distributions of the other.
_POSIX = r"""
if [ -s /var/lib/dpkg/status ]; then
    exec dpkg-query -W -f 'dpkg\t${db:Status-Status}\t${Package}\t${Version}\t${Architecture}\n'
elif [ -d /var/lib/rpm ] || [ -d /usr/lib/sysimage/rpm ]; then
    exec rpm -qa --qf 'rpm\tinstalled\t%{NAME}\t%|EPOCH?{%{EPOCH}:}:{}|%{VERSION}-%{RELEASE}\t%{ARCH}\n'
fi
echo 'it has neither dpkg nor rpm' >&2
exit 1
"""
# Percent-encoding makes the output independent of the code page.
_WINDOWS = r"""
$path = 'Microsoft\Windows\CurrentVersion\Uninstall\*'
Get-ItemProperty "HKLM:\Software\$path", "HKLM:\Software\WOW6432Node\$path" -ErrorAction SilentlyContinue |
    Where-Object { $_.DisplayName -and -not $_.SystemComponent } |
    ForEach-Object {
        $name = [uri]::EscapeDataString([string]$_.DisplayName)
        $version = [uri]::EscapeDataString([string]$_.DisplayVersion)
        [Console]::Out.WriteLine("windows`tinstalled`t$name`t$version`t")
    }
exit 0
"""
# Packages that wait for triggers are installed and usable.
_INSTALLED = ("installed", "triggers-awaited", "triggers-pending")


class Application(TypedDict):
    """An installed package or program."""

    name: str
    version: str | None
    arch: str | None
    source: str


def start_listing(agent: Agent, is_windows: bool) -> int:
    """Start the program that lists the applications, and return its process ID."""
    return process.start(agent, process.powershell(_WINDOWS) if is_windows else ["/bin/sh", "-c", _POSIX])


def read_listing(agent: Agent, pid: int, seconds: float) -> list[Application]:
    """Wait for the listing, and return the applications. Raise AgentError instead of returning a part of them."""
    ended = process.wait(agent, pid, seconds)
    found = parse_applications(ended.stdout.decode(errors="replace"))
    if ended.code:
        problem = clean(ended.stderr.decode(errors="replace").strip()) or f"exit code {ended.code}"
    elif ended.truncated or len(found) > _MAX_APPLICATIONS:
        problem = f"the list exceeds 1MiB or {_MAX_APPLICATIONS} entries"
    else:
        return found
    raise AgentError(f"VM '{agent.name}': its applications cannot be listed ({problem}); set 'applications: false'.")


def parse_applications(output: str) -> list[Application]:
    """Return the applications in the output of a script, sorted by name. Other lines are ignored."""
    rows = {tuple(line.rstrip("\r").split("\t")) for line in output.split("\n")}
    found = [_application(*row) for row in rows if len(row) == _COLUMNS]
    return sorted(filter(None, found), key=lambda entry: (entry["name"], entry["version"] or "", entry["arch"] or ""))


def _application(source: str, status: str, name: str, version: str, arch: str) -> Application | None:
    if source == "windows":
        name, version = unquote(name), unquote(version)
    # rpm lists its signing keys as packages.
    if source not in ("dpkg", "rpm", "windows") or status not in _INSTALLED or name in ("", "gpg-pubkey"):
        return None
    return {"name": clean(name), "version": clean(version) or None, "arch": clean(arch) or None, "source": source}
