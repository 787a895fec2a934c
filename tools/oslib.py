# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install the OS packages of the control node that bindep.txt lists."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path

LINE = re.compile(r"^(?P<name>[\w.+-]+)(?:\s+\[(?P<selectors>[^\]]*)\])?$")


class CannotInstall(Exception):
    """OS packages are missing and cannot be installed."""


def selected(bindep: str, profiles: Iterable[str], platform: str = "platform:dpkg") -> list[str]:
    """Return the packages in a bindep file for a platform and for profiles.

    Lines without a profile apply to all profiles. Raises ValueError if a line is not `name [selectors]`.
    """
    requested, names = set(profiles), []
    for raw in bindep.splitlines():
        text = raw.partition("#")[0].strip()
        match = LINE.match(text)
        if text and not match:
            raise ValueError(f"bindep: invalid line {raw!r}")
        if match:
            selectors = (match["selectors"] or "").split()
            platforms = {s for s in selectors if s.startswith("platform:")}
            line_profiles = set(selectors) - platforms
            if (not platforms or platform in platforms) and (not line_profiles or line_profiles & requested):
                names.append(match["name"])
    return names


def packages(root: Path, profile: str) -> list[str]:
    """Return the Debian packages for `make PROFILE`."""
    return selected((root / "bindep.txt").read_text(encoding="utf-8"), [profile])


def missing(names: Iterable[str]) -> list[str]:
    """Return the packages that are not installed, without duplicates."""
    if not shutil.which("dpkg-query"):
        return []
    query = ["dpkg-query", "--show", "--showformat", "${Package} ${db:Status-Status}\n"]
    output = subprocess.run([*query, *names], capture_output=True, text=True, check=False).stdout
    present = {line.split()[0] for line in output.splitlines() if line.endswith(" installed")}
    return [name for name in dict.fromkeys(names) if name not in present]


def install(names: Iterable[str], log: Callable[[str], None]) -> None:
    """Install missing packages with apt-get. Raises CannotInstall."""
    packages_to_install = missing(names)
    if not packages_to_install:
        return
    text = " ".join(packages_to_install)
    if not shutil.which("apt-get"):
        raise CannotInstall(f"apt-get is not available. Install the equivalents of these packages: {text}")
    if os.geteuid() != 0:
        raise CannotInstall(f"OS packages are missing. Run as root: apt-get install {text}")
    log(f"Installing OS packages: {text}")
    # Other workers and the labs lock the same directory, because `apt-get update` does not wait for its own lock.
    lock = os.open("/usr", os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        apt_get(["update"])
        apt_get(["install", "--yes", "--no-install-recommends", *packages_to_install])
    finally:
        os.close(lock)


def apt_get(arguments: list[str]) -> None:
    """Run apt-get non-interactively. Raises CannotInstall."""
    env = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
    options = ["--quiet", "-o", "Dpkg::Use-Pty=0", "-o", "DPkg::Lock::Timeout=120"]
    done = subprocess.run(["apt-get", *options, *arguments], env=env, check=False)
    if done.returncode:
        raise CannotInstall(f"apt-get {arguments[0]} failed; see the output above, and check the package sources.")
