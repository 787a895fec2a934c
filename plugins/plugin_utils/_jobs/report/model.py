# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The report: one document of plain data for all clusters of a play. Each format shows this document.

Sizes are in bytes, rates in bytes per second, times in seconds since 1970, and percentages between 0 and 100. None
means unknown, never zero. Guests and users control most texts, so each format escapes all of them.
"""

from __future__ import annotations

from typing import Any, TypedDict

# Keys can be added within a version. It increases if a key is removed, or changes its meaning.
VERSION = 1


class Finding(TypedDict):
    """Something that needs attention. kinds.py has the parameters of each kind."""

    kind: str
    # critical, warning, or info.
    severity: str
    # cluster, host, vm, pool, template, or quota.
    object_type: str
    object: str
    # Empty for a quota, which can apply to several clusters.
    cluster: str
    # The host of the object. None if it belongs to the cluster, like a shared pool.
    host: str | None
    parameters: dict[str, Any]
    # The texts of the kind in English, with the parameters.
    message: str
    cure: str


class Amount(TypedDict):
    """A resource. `assigned` can exceed `total`.

    CPU: logical CPUs, vCPUs of active VMs, and busy CPUs. Memory: that of the hosts, that of active VMs, and what is
    not available. Storage: the capacity of the pools, the virtual size of the disks of all VMs, and what is not free.
    """

    total: float | None
    assigned: float | None
    used: float | None


class Space(Amount):
    """Blocks that a file system reserves are neither used nor `free`."""

    free: float | None


class Capacity(TypedDict):
    cpu: Amount
    memory: Amount
    storage: Space


class Series(TypedDict):
    """Averages over equal intervals. Value i begins at `start` + i * `step`. None is a gap.

    The metrics are cpu_percent, memory_used, disk_read, disk_write, network_receive, and network_transmit. Pools have
    `used`. A metric without any value is omitted.
    """

    start: int
    step: int
    metrics: dict[str, list[float | None]]


# Series by period: day, month, and quarter. A period without any value is omitted, so this is empty without history.
History = dict[str, Series]


class DataCenter(TypedDict):
    # None for the clusters that are in no data center.
    name: str | None
    clusters: list[str]


class Cluster(TypedDict):
    name: str
    hosts: list[str]
    # Of the hosts that have answered. A shared pool counts once.
    capacity: Capacity
    # Whether Pacemaker manages the cluster, and whether it has quorum.
    ha: bool
    quorum: bool | None
    # Whether the VMs with high availability fit after the loss of any one host. None if there are none, or if unknown.
    survives_host_loss: bool | None
    history: History


class Interface(TypedDict):
    """A NIC, bond, VLAN, bridge, or tunnel of a host."""

    name: str
    # ethernet, bond, vlan, bridge, vxlan, or another kind of the kernel.
    type: str
    # The interfaces below it: the ports of a bridge or bond, or the parent of a VLAN. Without those of VMs.
    lower: list[str]
    addresses: list[str]
    up: bool


class Host(TypedDict):
    name: str
    cluster: str
    # up, maintenance, off (on purpose), silent, or not_read (excluded by --limit). Only the first two have figures.
    state: str
    qemu: str | None
    libvirt: str | None
    # False if the host can only emulate.
    kvm: bool | None
    vms_running: int | None
    # With all pools of the host, also the shared ones.
    capacity: Capacity
    interfaces: list[Interface]
    history: History


class Nic(TypedDict):
    mac: str | None
    # The name of a virtual network, or else of a bridge or another interface of the host.
    network: str | None
    interface: str | None


class Vm(TypedDict):
    # A name can be on several hosts. Host and name together are unique.
    name: str
    uuid: str | None
    host: str
    cluster: str
    # running, paused, saved, stopped, crashed, failed (in Pacemaker), or unknown (last seen on a silent host).
    state: str
    ha: bool
    vcpus: int | None
    memory: int | None
    # The virtual size of its disks.
    storage: int | None
    # Of its own vCPUs.
    cpu_percent: float | None
    # As the guest reports it, or else the resident memory of its process.
    memory_used: int | None
    # Without its backing images.
    storage_used: int | None
    addresses: list[str]
    nics: list[Nic]
    owner: str | None
    project: str | None
    template: str | None
    tags: list[str]
    # As the guest reports them. Without an answer, `os` is that of the definition.
    os: str | None
    hostname: str | None
    # The time of its last good backup in the targets of its host.
    last_backup: int | None
    # A PNG image in Base64.
    screenshot: str | None
    # Only day and quarter, and only cpu_percent and memory_used.
    history: History


class Pool(TypedDict):
    """A storage pool. A shared pool is listed once, with all its hosts."""

    name: str
    cluster: str
    hosts: list[str]
    shared: bool
    type: str | None
    state: str
    target: str | None
    storage: Amount
    # What VMs can still write. Blocks that are reserved for root are neither used nor free.
    free: int | None
    # None if it does not grow, or has too little history.
    days_until_full: float | None
    history: History


class Network(TypedDict):
    """A virtual network of one host."""

    name: str
    host: str
    cluster: str
    mode: str | None
    state: str
    bridge: str | None
    addresses: list[str]


class Project(TypedDict):
    """The VMs of a project in all clusters. Stopped VMs count, as they do for quotas."""

    # None for the VMs without a project.
    name: str | None
    vms: int
    running: int
    vcpus: int
    memory: int
    storage: int
    # Busy CPUs.
    cpu_used: float
    memory_used: int
    storage_used: int


class Quota(TypedDict):
    # project or owner.
    key: str
    name: str
    # vms, vcpus, memory, storage, or bandwidth (KiB per second).
    resource: str
    limit: int
    used: int
    # False if more may be in use, for example on a silent host.
    complete: bool


class Event(TypedDict):
    time: int
    host: str
    vm: str | None
    # lifecycle, migration, watchdog, io_error, or connection.
    kind: str
    # For example started, stopped, or crashed.
    event: str
    # Like that of a finding.
    severity: str
    detail: str


class Difference(TypedDict):
    """Something that differs from the inventory."""

    # vm, network, pool, security_group, template, host, or cluster.
    kind: str
    name: str
    # Empty for a missing VM.
    host: str
    # changed, missing, unlisted, misplaced, or restart.
    type: str
    option: str | None
    expected: str | None
    actual: str | None
    summary: str


class Drift(TypedDict):
    """The result of the playbook drift."""

    version: int
    # clean, drift, or incomplete.
    status: str
    hosts: list[str]
    differences: list[Difference]
    accepted: list[Difference]
    # What was not compared, with `host`, `name`, and `reason`.
    unknown: list[dict[str, str]]
    # Hosts that are switched off on purpose, and were not compared.
    off: list[str]


class Report(TypedDict):
    version: int
    time: int
    # The most severe ones first.
    findings: list[Finding]
    data_centers: list[DataCenter]
    clusters: list[Cluster]
    hosts: list[Host]
    vms: list[Vm]
    pools: list[Pool]
    networks: list[Network]
    projects: list[Project]
    quotas: list[Quota]
    # The newest ones first.
    events: list[Event]
    # None if the inventory was not compared.
    drift: Drift | None
