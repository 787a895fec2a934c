# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of packages, services, and files in the supported distributions. Only Debian 12 is tested on hosts."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from .._core.dataclass import dataclass
from .._core.errors import ValidationError
from .files import read_text
from .settings import setting

PROFILES = {"minimal": ("minimal",), "standard": ("minimal", "standard")}
TLS_PORT, COCKPIT_PORT = 16514, 9090
NODE_EXPORTER, LIBVIRT_EXPORTER = "prometheus-node-exporter", "prometheus-libvirt-exporter"
EXPORTER_PORTS = {NODE_EXPORTER: 9100, LIBVIRT_EXPORTER: 9177}


@dataclass(frozen=True)
class Family:
    """A family of distributions. `oldest` is its first release with libvirt 9.0 and QEMU 7.2."""

    name: str
    oldest: str
    package_manager: str
    # Names of packages, separated by spaces, by group.
    groups: Mapping[str, str]
    qemu_user: str = "libvirt-qemu"
    qemu_program: str = "qemu-system-x86_64"
    service_settings: str = "/etc/default"
    exporters: tuple[str, ...] = (NODE_EXPORTER, LIBVIRT_EXPORTER)
    # False if the exporters are not in the repositories of the distribution.
    has_exporters: bool = True

    def packages(self, groups: Iterable[str]) -> list[str]:
        """Return the names of the packages in groups."""
        return sorted({name for group in groups for name in self.groups[group].split()})


_COMMON = {
    "cockpit": "cockpit cockpit-machines",
    "ksm": "ksmtuned",
    "tuned": "tuned",
    "sbd": "sbd",
    "quorum_client": "corosync-qdevice",
    "quorum_server": "corosync-qnetd",
}
_APT = {
    "minimal": "dnsmasq-base libvirt-clients libvirt-daemon-system netcat-openbsd nftables openssh-client openssl "
    "python3-jmespath python3-libvirt python3-lxml qemu-system-x86 qemu-utils xorriso",
    "standard": "gir1.2-libosinfo-1.0 nfs-common osinfo-db ovmf python3-gi qemu-block-extra swtpm swtpm-tools",
    "ha": "corosync fence-agents ipmitool pacemaker pacemaker-cli-utils pcs resource-agents",
    "exporters": f"{LIBVIRT_EXPORTER} {NODE_EXPORTER}",
    **_COMMON,
}
_DNF = {
    "minimal": "libvirt libvirt-client nftables openssh-clients openssl python3-jmespath python3-libvirt python3-lxml "
    "qemu-img qemu-kvm xorriso",
    "standard": "edk2-ovmf libosinfo nfs-utils osinfo-db python3-gobject-base swtpm swtpm-tools",
    "ha": "corosync fence-agents-all pacemaker pcs resource-agents",
    "exporters": "node-exporter",
    **_COMMON,
}
# By ID in /etc/os-release.
FAMILIES = {
    "debian": Family("Debian", "12", "apt", _APT),
    "ubuntu": Family("Ubuntu", "24.04", "apt", _APT),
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
    ),
}
SUPPORTED = ", ".join(f"{family.name} {family.oldest}" for family in FAMILIES.values()) + ", or a later release"


@dataclass(frozen=True)
class Release:
    """The operating system of a host. `version` is "" if it is not a version number of the family."""

    name: str
    version: str
    family: Family | None


def parse_release(text: str) -> Release:
    """Return the release in the content of /etc/os-release."""
    name, version, own, like, platform = (
        (setting(text, field) or "").strip("\"'")
        for field in ("PRETTY_NAME", "VERSION_ID", "ID", "ID_LIKE", "PLATFORM_ID")
    )
    own = "rhel" if platform.startswith("platform:el") else own
    family = next((FAMILIES[key] for key in (own, *like.split()) if key in FAMILIES), None)
    return Release(name or "This operating system", version if own in FAMILIES else "", family)


def host_release() -> Release:
    """Return the release of this machine."""
    return parse_release(read_text("/etc/os-release"))


def host_family() -> Family:
    """Return the family of this machine. Raise ValidationError if it is not supported."""
    release = host_release()
    if not release.family:
        raise ValidationError(f"{release.name} is not supported; use {SUPPORTED}.")
    return release.family
