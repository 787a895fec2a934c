# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the apt configuration of the machine, and install packages."""

from __future__ import annotations

import fcntl
import os
import re
import tempfile
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from kvmlab.errors import LabError
from kvmlab.run import attempt, run
from kvmlab.settings import CODENAMES

FORMAT = "$(ORIGIN)|$(REPO_URI)|$(RELEASE)|$(COMPONENT)"
FETCH_SETTINGS = re.compile(
    r"Acquire::(Check-Valid-Until|Check-Date|Retries|ForceIPv4|ForceIPv6|Languages"
    r"|https?::(Proxy|Proxy-Auto-Detect|Timeout|Verify-Peer|Verify-Host|CAInfo)[^ ]*) "
)
OPTIONS = ("-o", "DPkg::Lock::Timeout=300")


def os_release(text: str) -> dict[str, str]:
    """Return the fields of /etc/os-release."""
    pairs = (line.split("=", 1) for line in text.splitlines() if "=" in line)
    return {key: value.strip().strip("'\"") for key, value in pairs}


def machine_release() -> tuple[str, str]:
    """Return distribution and codename, such as (Debian, bookworm). Raises LabError if it is not Debian or Ubuntu."""
    fields = os_release(Path("/etc/os-release").read_text())
    origin = {"debian": "Debian", "ubuntu": "Ubuntu"}.get(fields.get("ID", ""))
    codename = fields.get("VERSION_CODENAME", "")
    if not origin or not codename:
        name = fields.get("PRETTY_NAME", "this system")
        raise LabError(f"The lab runs on Debian and Ubuntu, not on {name}. Use another machine.")
    return origin, codename


def source_lines(targets: str, origin: str) -> list[str]:
    """Return the package sources of the distribution in one-line format, from the output of `apt-get indextargets`.

    Third-party sources have another origin, and are ignored.
    """
    rows = (row.split("|") for row in targets.splitlines() if row.count("|") == 3)
    components_by_source: dict[str, list[str]] = {}
    for name, uri, release, component in rows:
        components = components_by_source.setdefault(f"deb {uri} {release}", []) if name == origin else []
        if component not in components:
            components.append(component)
    return [" ".join([source, *components]) for source, components in components_by_source.items()]


def suite(release: str) -> str:
    """Return the codename of a release of Debian. Ubuntu has no sources for these, and uses its own release."""
    origin, own = machine_release()
    return CODENAMES[release] if origin == "Debian" else own


def sources(wanted: str) -> list[str]:
    """Return the package sources of the distribution, for the codename `wanted`. Updates the lists if necessary."""
    origin, codename = machine_release()
    for refresh in (False, True):
        if refresh:
            with only_installation():
                update()
        listing = run(["apt-get", "indextargets", "--format", FORMAT, "Created-By: Packages"], "read apt's sources")
        lines = source_lines(listing, origin)
        if any(f" {codename} " in line for line in lines):
            return [line.replace(f" {codename}", f" {wanted}") for line in lines]
    raise LabError(f"apt has no source for {origin} {codename}. Add one to /etc/apt/sources.list.d.")


def settings(dump: str) -> list[str]:
    """Return the download settings in the output of `apt-config dump`, such as proxies."""
    return [line.rstrip(";") for line in dump.splitlines() if FETCH_SETTINGS.match(line)]


def update() -> None:
    run(["apt-get", *OPTIONS, "update", "-q"], "update the package lists")


def candidates(policy: str) -> set[str]:
    """Return the packages that apt can install, from the output of `apt-cache policy`."""
    versions = re.findall(r"^(\S+):\n  Installed: .*\n  Candidate: (.*)$", policy, re.MULTILINE)
    return {name for name, version in versions if version != "(none)"}


def known(packages: Sequence[str], options: Sequence[str] = ()) -> set[str]:
    """Return those of the packages that apt can install."""
    return candidates(run(["apt-cache", *options, "policy", *packages], "look up packages"))


@contextmanager
def other_system(codename: str) -> Iterator[list[str]]:
    """Yield the options with which apt sees a system of this release without packages, and not this machine."""
    with tempfile.TemporaryDirectory(prefix="lab-apt-") as folder:
        Path(folder).chmod(0o755)  # apt downloads as an unprivileged user
        Path(folder, "partial").mkdir()
        Path(folder, "sources.list").write_text("\n".join([*sources(codename), ""]))
        paths = {"Etc::sourcelist": f"{folder}/sources.list", "Etc::sourceparts": "/dev/null", "Cache": folder,
                 "State::lists": folder, "State::status": "/dev/null"}  # fmt: skip
        options = [f"--option=Dir::{name}={path}" for name, path in paths.items()]
        options += ["--option=Debug::NoLocking=1", "--option=APT::List-Cleanup=0", "--option=Acquire::GzipIndexes=0"]
        run(["apt-get", *options, "update", "-q", "--error-on=any"], f"read the package lists of {codename}")
        yield options


def available(entries: Sequence[str], options: Sequence[str]) -> list[str]:
    """Return the packages of a list. The release may lack `a?`, and of `a|b`, the first one that it has is used."""
    choices = [entry.replace("?", "|").split("|") for entry in entries]
    existing = known([name for names in choices for name in names[:-1]], options)
    return sorted({next((name for name in names if name in existing), names[-1]) for names in choices} - {""})


@contextmanager
def only_installation() -> Iterator[None]:
    """Wait for other labs and for tools/oslib.py. `apt-get update` and dpkg fail instead of waiting for their locks."""
    lock = os.open("/usr", os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
    finally:
        os.close(lock)


def install(packages: Iterable[str]) -> None:
    """Install packages on this machine. Without any, only wait until another lab has completed its installation."""
    names = sorted(packages)
    with only_installation():
        if not names:
            return
        if known(names) != set(names):
            update()
        if attempt(["dpkg", "--audit"]).stdout.strip():
            run(["dpkg", "--configure", "-a"], "complete an interrupted installation of packages")
        command = ["apt-get", *OPTIONS, "install", "-y", "-q", "--no-install-recommends", *names]
        run(command, f"install {' '.join(names)}")
