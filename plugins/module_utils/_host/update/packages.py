# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates with apt and dnf. The modules of Ansible do not return them in check mode, and do not repair packages."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from fnmatch import fnmatchcase
from typing import NamedTuple

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.wait import wait_for
from ..._system.distributions import host_family

_LOCK_SECONDS, _ERROR_LENGTH = 600, 600
_LOCKED = re.compile("Could not get lock|was locked by another process")
# needrestart would restart services. virtlockd would then lose the locks of running VMs.
_QUIET = ("env", "DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1", "APT_LISTCHANGES_FRONTEND=none")
_KEEP_FILES = ("--force-confdef", "--force-confold")
_APT = (
    *(*_QUIET, "UCF_FORCE_CONFFOLD=1", "apt-get", "--quiet", "--yes", "--no-remove", "--no-install-recommends"),
    *(f"--option=Dpkg::{value}" for value in ("Use-Pty=0", *(f"Options::={option}" for option in _KEEP_FILES))),
)
_DNF = ("dnf", "--quiet", "--assumeyes", "--setopt=install_weak_deps=0", "--setopt=*.skip_if_unavailable=0")


class Updates(NamedTuple):
    """The new `versions` by name, the `command` that installs them, and the packages that are `kept` back."""

    versions: Mapping[str, str]
    command: Sequence[str] = ()
    kept: Sequence[str] = ()


def matching(names: Collection[str], patterns: Sequence[str]) -> list[str]:
    """Return the names that match a pattern, whatever their architecture. Without patterns, all match."""
    return [name for name in names if any(fnmatchcase(name.partition(":")[0], each) for each in patterns or "*")]


def _run(host: Hypervisor, command: Sequence[str], codes: Collection[int] = (0,)) -> str:
    """Return the output of a package manager. Wait while another program has its lock."""

    def attempt() -> tuple[int, str, str] | None:
        result = host.run_unchecked(list(command))
        return None if result[0] and _LOCKED.search(result[2]) else result

    code, output, errors = wait_for(attempt, _LOCK_SECONDS, "Another program did not unlock the packages", interval=3)
    if code not in codes:
        program = next(word for word in command if word != "env" and "=" not in word)
        text = " ".join(f"{output}\n{errors}".split()).rstrip(".")
        text = text if len(text) <= _ERROR_LENGTH else f"... {text[-_ERROR_LENGTH:].partition(' ')[2]}"
        raise KvmError(f"{program} failed with code {code}: {text}.")
    return output


class Apt:
    """The packages of Debian and Ubuntu."""

    qemu = "qemu-system-x86"

    def __init__(self, host: Hypervisor) -> None:
        self._host = host

    def installed(self) -> dict[str, str]:
        """Return the version of each package."""
        fields = "--showformat=${Package} ${db:Status-Status} ${Version}\\n"
        rows = map(str.split, self._host.run(["dpkg-query", "--show", fields]).splitlines())
        return {row[0]: row[2] for row in rows if row[1] not in ("not-installed", "config-files")}

    def refresh(self) -> None:
        """Download the lists of packages. By default, apt only warns about a repository that it cannot reach."""
        _run(self._host, ["apt-get", "--quiet", "update", "--error-on=any"])

    def updates(self, patterns: Sequence[str]) -> Updates:
        """Return the updates that neither remove a package nor change a held one."""
        command = [*_APT, "upgrade", "--with-new-pkgs", "--fix-broken"]
        versions, kept = parse_apt(_run(self._host, [*command, "--simulate"]))
        if patterns:
            names = matching(versions, patterns)
            # With --mark-auto, a package stays marked as it is. Otherwise, it would count as installed manually.
            command = [*_APT, "install", "--only-upgrade", "--mark-auto", *names]
            versions = parse_apt(_run(self._host, [*command, "--simulate"]))[0] if names else {}
        return Updates(versions, command, matching(kept, patterns))

    def repair(self) -> None:
        """Complete an interrupted installation. dpkg ends with 1 if dependencies are missing, which apt installs."""
        _run(self._host, [*_QUIET, "UCF_FORCE_CONFFOLD=1", "dpkg", "--configure", "--pending", *_KEEP_FILES], (0, 1))
        _run(self._host, [*_APT, "install", "--fix-broken"])


def parse_apt(text: str) -> tuple[dict[str, str], list[str]]:
    """Return the new versions in the output of a simulation, and the packages that are kept back."""
    kept = re.search(r"have been kept back:\n((?: .*\n)+)", text)
    versions = re.findall(r"^Inst (\S+) (?:\[\S+\] )?\((\S+) ", text, re.MULTILINE)
    return dict(versions), kept[1].split() if kept else []


class Dnf:
    """The packages of the RHEL family."""

    qemu = "qemu-kvm-core"

    def __init__(self, host: Hypervisor) -> None:
        self._host = host

    def installed(self) -> dict[str, str]:
        """Return the version of each package."""
        lines = self._host.run(["rpm", "--query", "--all", "--queryformat=%{NAME} %{EVR}\\n"]).splitlines()
        return dict(line.split() for line in lines)

    def refresh(self) -> None:
        """Download the lists of packages."""
        _run(self._host, [*_DNF, "makecache", "--refresh"])

    def updates(self, patterns: Sequence[str]) -> Updates:
        """Return the updates, without their new dependencies. dnf omits packages that are excluded or locked."""
        found = parse_dnf(_run(self._host, [*_DNF, "check-update"], (0, 100)))
        names = matching(found, patterns)
        return Updates({name: found[name] for name in names}, [*_DNF, "upgrade", *names])

    def repair(self) -> None:
        """Complete an interrupted transaction, which leaves two versions of a package."""
        if _run(self._host, [*_DNF, "repoquery", "--duplicates"]).strip():
            _run(self._host, [*_DNF, "remove", "--duplicates"])


def parse_dnf(text: str) -> dict[str, str]:
    """Return the new versions in the output of check-update, which continues long rows in the next line."""
    rows = re.findall(r"^(\S+)\.\w+\s+(\S+-\S+)\s+\S+ *$", text.partition("Obsoleting Packages")[0], re.MULTILINE)
    return dict(rows)


def package_manager(host: Hypervisor) -> Apt | Dnf:
    """Return the package manager of this machine."""
    return Apt(host) if host_family().package_manager == "apt" else Dnf(host)


def install(host: Hypervisor, updates: Updates) -> None:
    """Install updates."""
    if updates.versions:
        _run(host, updates.command)
