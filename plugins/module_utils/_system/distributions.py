# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of packages, services, and files in the supported distributions. Only Debian is tested on hosts."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from .._core.errors import ValidationError
from .files import read_text
from .settings import setting

PROFILES = {"minimal": ("minimal",), "standard": ("minimal", "standard")}
TLS_PORT, COCKPIT_PORT = 16514, 9090
NODE_EXPORTER, LIBVIRT_EXPORTER = "prometheus-node-exporter", "prometheus-libvirt-exporter"
EXPORTER_PORTS = {NODE_EXPORTER: 9100, LIBVIRT_EXPORTER: 9177}


def is_older(version: str, oldest: str) -> bool:
    """Compare the numbers that both versions have. CentOS Stream 9 is not older than 9.2."""
    numbers, limit = ([int(number) for number in re.findall(r"\d+", text)] for text in (version, oldest))
    return numbers < limit[: len(numbers)]


def backend(pool_type: str) -> str:
    """Return the package with the backend of a pool type, in releases that have one for it."""
    return f"libvirt-daemon-driver-storage-{pool_type}"


@dataclass(frozen=True)
class Family:
    """A family of distributions. `oldest` is its first release with libvirt 9.0 and QEMU 7.2."""

    name: str
    oldest: str
    package_manager: str
    # Names of packages, separated by spaces, by group. A pool type that has no group does not exist in the family.
    groups: Mapping[str, str]
    # The groups that differ from a release on.
    later: Sequence[tuple[str, Mapping[str, str]]] = ()
    qemu_user: str = "libvirt-qemu"
    qemu_program: str = "qemu-system-x86_64"
    service_settings: str = "/etc/default"
    exporters: tuple[str, ...] = (NODE_EXPORTER, LIBVIRT_EXPORTER)
    # False if the exporters are not in the repositories of the distribution.
    has_exporters: bool = True
    console_packages: tuple[str, ...] = ("nftables", "novnc", "openssl", "python3-websockify", "spice-html5")

    def in_release(self, version: str) -> Family:
        """Return the family with the packages of a release, or with those of the newest if `version` is ""."""
        changes = [groups for first, groups in self.later if not is_older(version, first)]
        return replace(self, groups={name: text for groups in (self.groups, *changes) for name, text in groups.items()})

    def packages(self, groups: Iterable[str]) -> list[str]:
        """Return the names of the packages in groups."""
        return sorted({name for group in groups for name in self.groups[group].split()})


_COMMON = {
    "cockpit": "cockpit cockpit-machines",
    "ksm": "ksmtuned",
    "tuned": "tuned",
    "sbd": "sbd",
    "other_fence_agents": "",
    "quorum_client": "corosync-qdevice",
    "quorum_server": "corosync-qnetd",
    "pool_cifs": "cifs-utils",
    "pool_disk": "parted",
    "pool_logical": "lvm2",
    "pool_rbd": backend("rbd"),
    "pool_scsi": "",
}
_CLUSTER = "corosync ipmitool pacemaker pacemaker-cli-utils pcs"
_APT = {
    "minimal": "dnsmasq-base gpgv libvirt-clients libvirt-daemon-system netcat-openbsd nftables openssh-client openssl "
    "python3-jmespath python3-libnbd python3-libvirt python3-lxml qemu-system-x86 qemu-utils xorriso",
    "standard": "gir1.2-libosinfo-1.0 nfs-common osinfo-db ovmf python3-gi qemu-block-extra swtpm swtpm-tools",
    "ha": f"{_CLUSTER} fence-agents resource-agents",
    "exporters": f"{LIBVIRT_EXPORTER} {NODE_EXPORTER}",
    **_COMMON,
    **{f"pool_{name}": backend(name) for name in ("gluster", "iscsi-direct", "zfs")},
    "pool_glusterfs": "glusterfs-client",
    "pool_iscsi": "open-iscsi",
    "pool_nfs": "nfs-common",
}
_SPLIT_QEMU = {"standard": f"{_APT['standard']} qemu-system-modules-spice virtiofsd"}
# Parts of libvirt-daemon that have become packages of their own.
_SPLIT_LIBVIRT = {
    "minimal": f"{_APT['minimal']} libvirt-daemon-driver-interface libvirt-daemon-lock libvirt-daemon-plugin-lockd",
    **{f"pool_{name}": backend(name) for name in ("disk", "iscsi", "logical", "scsi")},
}
# fence-agents needs 1 GB for the libraries of clouds, and does not contain fence_sbd.
_SPLIT_AGENTS = {
    "ha": f"{_CLUSTER} fence-agents-ipmilan fence-agents-redfish resource-agents",
    "other_fence_agents": "fence-agents",
    "sbd": "fence-agents-sbd sbd",
}
# The agents that the group "ha" has in all releases.
BASIC_FENCE_AGENTS = tuple(f"fence_{name}" for name in ("idrac", "ilo3", "ilo4", "ilo5", "imm", "ipmilan", "redfish"))
_UBUNTU = {
    **_APT,
    **_SPLIT_QEMU,
    "pool_gluster": f"{backend('gluster')} qemu-block-supplemental",
    "ha": f"{_CLUSTER} fence-agents-base fence-agents-extra resource-agents-base resource-agents-extra",
}
_DNF = {
    "minimal": "gnupg2 libvirt libvirt-client nftables openssh-clients openssl python3-jmespath python3-libvirt "
    "python3-libnbd python3-lxml qemu-img qemu-kvm xorriso",
    "standard": "edk2-ovmf libosinfo nfs-utils osinfo-db python3-gobject-base swtpm swtpm-tools",
    "ha": "corosync fence-agents-all pacemaker pcs resource-agents",
    "exporters": "node-exporter",
    **_COMMON,
    "sbd": "fence-agents-sbd sbd",
    "pool_glusterfs": "glusterfs-fuse",
    "pool_iscsi": "iscsi-initiator-utils",
    "pool_nfs": "nfs-utils",
}
# The repository with Pacemaker is disabled by default. Other members of the RHEL family call it "highavailability".
_HA_REPOSITORIES = {"rhel": "rhel-{major}-for-x86_64-highavailability-rpms", "ol": "ol{major}_addons"}
# Derivatives have version numbers of their own, but name the release on which they are based.
_CODENAMES = {"bookworm": "12", "trixie": "13", "noble": "24.04"}
# By ID in /etc/os-release.
FAMILIES = {
    "debian": Family("Debian", "12", "apt", _APT, [("13", {**_SPLIT_QEMU, **_SPLIT_LIBVIRT, **_SPLIT_AGENTS})]),
    "ubuntu": Family("Ubuntu", "24.04", "apt", _UBUNTU, [("26.04", _SPLIT_LIBVIRT)]),
    "rhel": Family(
        "RHEL",
        "9.2",
        "dnf",
        _DNF,
        qemu_user="qemu",
        qemu_program="/usr/libexec/qemu-kvm",
        service_settings="/etc/sysconfig",
        exporters=(NODE_EXPORTER,),
        has_exporters=False,
        # From EPEL. The family has no SPICE.
        console_packages=("nftables", "novnc", "openssl", "python3-websockify"),
    ),
}
SUPPORTED = ", ".join(f"{family.name} {family.oldest}" for family in FAMILIES.values()) + ", or a later release"


@dataclass(frozen=True)
class Release:
    """The operating system of a host. `version` is "" if it is not a version number of the family."""

    name: str
    version: str
    family: Family | None
    # The repository with the packages for high availability, if it is not enabled by default.
    ha_repository: str = ""


def parse_release(text: str) -> Release:
    """Return the release in the content of /etc/os-release. As in a shell, the last line with a name counts."""
    last_first = "\n".join(reversed(text.splitlines()))

    def field(name: str) -> str:
        value = (setting(last_first, name) or "").strip("\"'")
        return value if name == "PRETTY_NAME" else value.lower()

    is_rhel = field("PLATFORM_ID").startswith("platform:el") or "rhel" in field("ID_LIKE").split()
    own, name = "rhel" if is_rhel else field("ID"), field("PRETTY_NAME") or "This operating system"
    family = next((FAMILIES[key] for key in (own, *field("ID_LIKE").split()) if key in FAMILIES), None)
    version = field("VERSION_ID") if own in FAMILIES else ""
    codename = field("UBUNTU_CODENAME") or field("DEBIAN_CODENAME") or field("VERSION_CODENAME")
    repository = _HA_REPOSITORIES.get(field("ID"), "highavailability").format(major=version.partition(".")[0])
    family = family.in_release(version or _CODENAMES.get(codename, "")) if family else None
    return Release(name, version, family, repository if own == "rhel" else "")


def host_release() -> Release:
    """Return the release of this machine."""
    return parse_release(read_text("/etc/os-release"))


def host_family() -> Family:
    """Return the family of this machine. Raise ValidationError if it is not supported."""
    release = host_release()
    if not release.family:
        raise ValidationError(f"{release.name} is not supported; use {SUPPORTED}.")
    return release.family
