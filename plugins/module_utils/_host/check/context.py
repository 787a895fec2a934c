# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of the preflight checks, and facts that several checks need."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._system.distributions import PROFILES, Family, Release, host_release
from ..setup.pools import pool_group


@dataclass(frozen=True)
class Context:
    """The input of each check. `groups` are the required groups of packages."""

    host: Hypervisor
    params: Mapping[str, Any]
    release: Release
    groups: Sequence[str]
    missing_packages: Sequence[str]
    broken_packages: Sequence[str]


def read_context(host: Hypervisor, params: Mapping[str, Any]) -> Context:
    """Read the release and the packages of this machine."""
    release = host_release()
    if not release.family:
        return Context(host, params, release, (), (), ())
    groups = package_groups(release.family, params)
    installed, broken = read_packages(host, release.family)
    missing = sorted({*release.family.packages(groups), *params["extra_packages"]} - installed)
    return Context(host, params, release, groups, missing, sorted(broken))


def package_groups(family: Family, params: Mapping[str, Any]) -> list[str]:
    """Return the groups of packages that the options require."""
    kernel, exporters = params["kernel"] or {}, params["exporters"]
    optional = {
        "exporters": params["profile"] == "standard" and family.has_exporters if exporters is None else exporters,
        "cockpit": params["cockpit"],
        "ksm": kernel.get("ksm"),
        "tuned": kernel.get("tuned_profile"),
    }
    optional.update({group: group in family.groups for group in map(pool_group, params["pools"])})
    return [*PROFILES[params["profile"]], *(group for group, is_required in optional.items() if is_required)]


def read_packages(host: Hypervisor, family: Family) -> tuple[set[str], set[str]]:
    """Return the completely and the partly installed packages."""
    return _dpkg(host) if family.package_manager == "apt" else _rpm(host)


def _dpkg(host: Hypervisor) -> tuple[set[str], set[str]]:
    """Return the completely and the partly installed packages."""
    output = host.run(["dpkg-query", "--show", "--showformat=${Package} ${db:Status-Status}\\n"])
    states = [line.split() for line in output.splitlines()]
    complete = ("installed", "not-installed", "config-files")
    return (
        {name for name, state in states if state == "installed"},
        {name for name, state in states if state not in complete},
    )


def _rpm(host: Hypervisor) -> tuple[set[str], set[str]]:
    """Return the installed packages, and those of which an interrupted update has left two versions."""
    installed = host.run(["rpm", "--query", "--all", "--queryformat=%{NAME}\\n"])
    duplicates = host.run(["dnf", "-q", "--disablerepo=*", "repoquery", "--duplicates", "--queryformat=%{name}\\n"])
    return set(installed.split()), set(duplicates.split())
