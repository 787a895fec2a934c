# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The data of the distributions. Only Debian is also tested on hosts."""

from __future__ import annotations

import re

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.check.checks import CHECKS
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.check.context import Context, package_groups
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.pool_types import POOL_TYPES
from ansible_collections.kvmops.datacenter.plugins.module_utils._system.distributions import (
    FAMILIES,
    is_older,
    parse_release,
)

from tests.unit.options import ROOT

DEBIAN_12, DEBIAN_13 = 'ID=debian;VERSION_ID="12"', 'ID=debian;VERSION_ID="13"'
NOBLE, RESOLUTE = 'ID=ubuntu;VERSION_ID="24.04"', 'ID=ubuntu;VERSION_ID="26.04"'
RHEL_9 = 'ID="rhel";VERSION_ID="9.4";PLATFORM_ID="platform:el9"'


def release_of(fields):
    return parse_release(fields.replace(";", "\n"))


def packages_of(fields):
    family = release_of(fields).family
    return set(family.packages(family.groups))


@pytest.mark.parametrize(
    ("fields", "family", "is_supported"),
    [
        ('ID=debian;VERSION_ID="12"', "Debian", True),
        ('ID=debian;VERSION_ID="11"', "Debian", False),
        ("ID=debian", "Debian", True),
        ('ID=ubuntu;ID_LIKE=debian;VERSION_ID="24.04"', "Ubuntu", True),
        ('ID=ubuntu;ID_LIKE=debian;VERSION_ID="22.04"', "Ubuntu", False),
        ('ID=Ubuntu;ID_LIKE=debian;VERSION_ID="22.04"', "Ubuntu", False),
        ('ID=debian;VERSION_ID="11";VERSION_ID="12"', "Debian", True),
        ('ID=linuxmint;ID_LIKE="ubuntu debian";VERSION_ID="22"', "Ubuntu", True),
        ('ID="rhel";VERSION_ID="9.0";PLATFORM_ID="platform:el9"', "RHEL", False),
        ('ID="rocky";VERSION_ID="8.10";PLATFORM_ID="platform:el8"', "RHEL", False),
        ('ID="almalinux";VERSION_ID="10.0";PLATFORM_ID="platform:el10"', "RHEL", True),
        ('ID="centos";VERSION_ID="9";PLATFORM_ID="platform:el9"', "RHEL", True),
    ],
)
def test_releases(fields: str, family: str, is_supported: bool) -> None:
    release = parse_release(fields.replace(";", "\n"))
    assert release.family
    assert (release.family.name, not is_older(release.version, release.family.oldest)) == (family, is_supported)


@pytest.mark.parametrize("text", ["", "ID=alpine"])
def test_unknown_distribution(text: str) -> None:
    assert parse_release(text).family is None


@pytest.mark.parametrize(
    ("fields", "has", "lacks"),
    [
        (DEBIAN_12, "fence-agents gpgv", "libvirt-daemon-plugin-lockd fence-agents-sbd qemu-system-modules-spice"),
        (DEBIAN_13, "libvirt-daemon-plugin-lockd libvirt-daemon-driver-storage-logical fence-agents-sbd", "lvm2"),
        ("ID=debian;VERSION_CODENAME=forky", "libvirt-daemon-plugin-lockd", "lvm2"),
        ("ID=linuxmint;ID_LIKE=debian;VERSION_ID=6;DEBIAN_CODENAME=bookworm", "lvm2", "libvirt-daemon-lock"),
        (NOBLE, "resource-agents-extra fence-agents-base qemu-system-modules-spice", "resource-agents fence-agents"),
        ('ID=linuxmint;ID_LIKE="ubuntu debian";VERSION_ID=22;UBUNTU_CODENAME=noble', "lvm2", "libvirt-daemon-lock"),
        (RESOLUTE, "libvirt-daemon-plugin-lockd fence-agents-extra", "resource-agents fence-agents fence-agents-sbd"),
        (RHEL_9, "fence-agents-all fence-agents-sbd", "libvirt-daemon-driver-storage-gluster"),
    ],
)
def test_packages_depend_on_the_release(fields, has, lacks):
    assert packages_of(fields) & {*has.split(), *lacks.split()} == set(has.split())


@pytest.mark.parametrize(
    ("fields", "repository"),
    [
        (RHEL_9, "rhel-9-for-x86_64-highavailability-rpms"),
        ('ID="rhel";VERSION_ID="10.0"', "rhel-10-for-x86_64-highavailability-rpms"),
        ('ID="centos";ID_LIKE="rhel fedora";VERSION_ID="10"', "highavailability"),
        ('ID="ol";ID_LIKE="fedora";VERSION_ID="9.4";PLATFORM_ID="platform:el9"', "ol9_addons"),
        (DEBIAN_13, ""),
    ],
)
def test_repository_for_high_availability(fields, repository):
    assert release_of(fields).ha_repository == repository


@pytest.mark.parametrize(("fields", "refused"), [(RHEL_9, ["iscsi-direct", "gluster", "zfs"]), (DEBIAN_13, [])])
def test_pool_types_that_a_family_lacks(fields, refused):
    pools = [{"name": name, "type": name} for name in POOL_TYPES]
    problems = CHECKS["pools"](Context(None, {"pools": pools}, release_of(fields), (), (), ()))
    assert [problem.split("'")[1] for problem in problems] == refused


def documented(name):
    """Return the groups of the first table of the role, with the differences of a release from the second one."""
    section = (ROOT / "roles/host_onboarding/README.md").read_text().partition("## Packages")[2]
    rows = re.findall(r"^\| `([\w-]+)` \| (.*) \| (.*) \|$", section, re.MULTILINE)
    groups = {row[0]: set(row[2 if name == "RHEL" else 1].split()) for row in rows if name != "RHEL" or row[2] != "-"}
    for releases, group, added, removed in re.findall(r"^\| (\w.*) \| `(\w+)` \|(.*)\|(.*)\|$", section, re.MULTILINE):
        if name in releases.split(", "):
            groups[group] = groups[group] - set(removed.split()) | set(added.split())
    return {group: names - {"none"} for group, names in groups.items()}


@pytest.mark.parametrize(
    ("name", "fields"),
    [
        ("Debian 12", DEBIAN_12),
        ("Debian 13", DEBIAN_13),
        ("Ubuntu 24.04", NOBLE),
        ("Ubuntu 26.04", RESOLUTE),
        ("RHEL", RHEL_9),
    ],
)
def test_documented_packages(name, fields):
    assert documented(name) == {group: set(text.split()) for group, text in release_of(fields).family.groups.items()}


@pytest.mark.parametrize("fields", [DEBIAN_12, DEBIAN_13])
def test_repository_of_the_lab_has_all_packages(fields):
    listed = set((ROOT / "tests/lab/repository.txt").read_text().replace("?", "").split())
    assert packages_of(fields) - listed == {"libvirt-daemon-driver-storage-zfs"}, "ZFS needs the component contrib"


@pytest.mark.parametrize(
    ("family", "options", "groups"),
    [
        ("ubuntu", {}, "minimal standard exporters"),
        ("ubuntu", {"exporters": False, "cockpit": True}, "minimal standard cockpit"),
        ("rhel", {}, "minimal standard"),
        ("rhel", {"profile": "minimal", "exporters": True}, "minimal exporters"),
        ("debian", {"profile": "minimal", "kernel": {"ksm": True, "tuned_profile": "a"}}, "minimal ksm tuned"),
        (
            "debian",
            {"profile": "minimal", "pools": [{}, {"type": "rbd"}, {"type": "netfs"}]},
            "minimal pool_rbd pool_nfs",
        ),
        ("rhel", {"profile": "minimal", "pools": [{"type": "zfs"}, {"type": "rbd", "state": "absent"}]}, "minimal"),
        ("debian", {"profile": "minimal", "pools": [{"type": ["x"]}, {"type": "nfs", "source": 1}]}, "minimal"),
    ],
)
def test_package_groups(family: str, options: dict[str, object], groups: str) -> None:
    params = {"profile": "standard", "exporters": None, "cockpit": False, "kernel": None, "pools": [], **options}
    assert package_groups(FAMILIES[family], params) == groups.split()
