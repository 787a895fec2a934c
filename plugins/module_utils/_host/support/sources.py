# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that a support bundle takes from a host, in the order of importance. Nothing else is collected.

Definitions are read from the files of libvirt, because a bundle is often needed when libvirt does not answer.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Callable, NamedTuple

from ..._core.units import KIB
from . import documents, logs
from .scrub import scrub

Filter = Callable[[str, "set[str]"], str]
MAX_FILE = 4 * KIB * KIB


class Files(NamedTuple):
    """Patterns of files with their filter. Of a log, the last `tail` bytes are taken."""

    patterns: str
    filter: Filter
    tail: int = 0


class Command(NamedTuple):
    """A command whose output is the file `name`."""

    name: str
    words: str
    filter: Filter


def plain(text: str, _secrets: set[str]) -> str:
    """Return a text for which no better filter exists."""
    return scrub(text)


_STATE = "/var/lib/kvmops-datacenter"
DEFINITIONS = (
    Files(
        "/etc/libvirt/qemu/*.xml /run/libvirt/qemu/*.xml /etc/libvirt/qemu/networks/*.xml /run/libvirt/network/*.xml "
        "/etc/libvirt/storage/*.xml /run/libvirt/storage/*.xml /etc/libvirt/nwfilter/*.xml /etc/libvirt/secrets/*.xml "
        "/var/lib/pacemaker/cib/cib.xml "
        "/var/lib/libvirt/qemu/snapshot/*/*.xml /var/lib/libvirt/qemu/checkpoint/*/*.xml",
        documents.xml_document,
    ),
    Files(
        "/etc/libvirt/libvirtd.conf /etc/libvirt/virt*d.conf /etc/libvirt/qemu.conf /etc/libvirt/qemu-lockd.conf "
        "/etc/libvirt/network.conf /etc/*/libvirt-guests /etc/corosync/corosync.conf /etc/default/sbd "
        "/etc/sysconfig/sbd /etc/netplan/90-kvmops.yaml /etc/kvmops-*.nft /etc/os-release",
        documents.settings,
    ),
    Files(
        f"{_STATE}/*.json {_STATE}/network/configuration.json /etc/kvmops-ha.json /etc/kvmops-backup.json "
        "/etc/kvmops-console/settings.json",
        documents.json_document,
    ),
    Files(f"{_STATE}/journal/* {_STATE}/migrated/* /etc/libvirt/hooks/qemu.d/kvmops-maintenance", plain),
)
LOGS = (
    Files("/var/log/pacemaker/pacemaker.log /var/log/corosync/corosync.log", logs.cluster_log, MAX_FILE),
    Files("/var/log/libvirt/libvirtd.log /var/log/libvirt/virt*d.log", logs.libvirt_log, MAX_FILE),
    Files("/var/log/libvirt/qemu/*.log", logs.qemu_log, 128 * KIB),
)
# These are only read to remove their content from the other files.
LIBVIRT_SECRETS = "/etc/libvirt/secrets/*.base64"

_STATUS = {
    "kernel": "uname -a",
    "uptime": "uptime",
    "packages-deb": "dpkg-query --show",
    "packages-rpm": "rpm --query --all",
    "units": "systemctl list-units --all --type=service,socket,timer,mount --no-pager --plain",
    "addresses": "ip -details address",
    "routes": "ip route show table all",
    "libvirt-version": "virsh --readonly --connect qemu:///system version --daemon",
    "vms": "virsh --readonly --connect qemu:///system list --all",
    "networks": "virsh --readonly --connect qemu:///system net-list --all",
    "pools": "virsh --readonly --connect qemu:///system pool-list --all --details",
}
_CLUSTER = {
    "pacemaker": "crm_mon --one-shot --inactive --failcounts",
    "fencing": "stonith_admin --history *",
    "quorum": "corosync-quorumtool -s",
    "links": "corosync-cfgtool -s",
}
# Each has one name without a pattern, because journalctl fails if no unit matches.
_JOURNALS = {
    "libvirt": "--unit=libvirtd.service --unit=libvirt* --unit=virt*d.service",
    "cluster": "--unit=corosync.service --unit=corosync* --unit=pacemaker* --unit=sbd*",
    "kvmops": "--unit=kvmops-events.service --unit=kvmops-*",
    "kernel": "_TRANSPORT=kernel",
}


def commands(days: int, has_cluster: bool) -> Iterator[Command]:
    """Yield the commands for the status, and for the journal of the last days."""
    for name, words in {**_STATUS, **(_CLUSTER if has_cluster else {})}.items():
        yield Command(f"status/{name}.txt", words, plain)
    options = "--quiet --output=json --output-fields=MESSAGE,PRIORITY,SYSLOG_IDENTIFIER,_COMM,LIBVIRT_SOURCE"
    options += " --lines=20000 --reverse"
    for name, match in _JOURNALS.items():
        yield Command(f"journal/{name}.log", f"journalctl {options} --since=-{days}d {match}", logs.journal)
