# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the playbook report reads on a host: first its overview, and then the details that depend on other hosts."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.text import escape_surrogates
from ..._failover.member import read_member
from ..._libvirt.record_store import read_settings, read_store
from ..._vm.guest import statistics
from ..._vm.lifecycle.usage import host_usage
from ..._vm.recovery.state import indexed_vms, obsolete_names
from ..facts import picture
from ..facts.statistics import read_statistics
from ..monitoring.history import pack
from ..update.state import running_vms
from . import machine, storage, vms
from .cpus import read_cpus
from .restarts import pending_changes
from .sources import Source, Sources

# Seconds over which the use of the CPUs is measured.
_INTERVAL = 1


def read_overview(local: Hypervisor, seconds: int) -> str:
    """Return the values of the sources and their `errors`, packed. Raise KvmError if libvirt does not answer."""
    sources = Sources(local)
    sources.read({"host": machine.read_machine}, seconds)
    if sources.errors:
        raise KvmError(sources.errors["host"])
    # The other sources would add their own work to the load.
    sources.read({"host load": _host_load, "VM load": _vm_load, "pools": partial(storage.read_space, sources)}, seconds)
    # A call that waits for storage keeps a thread of libvirtd, and can keep its lock on the pool.
    hangs = "pools" not in sources.values or any(pool["hangs"] for pool in sources.values["pools"])
    on_storage = _on_storage(sources)
    sources.read({**_without_storage(sources), **({} if hangs else on_storage)}, seconds)
    sources.errors.update({", ".join(on_storage): "A pool does not answer."} if hangs else {})
    return _packed(sources)


def _without_storage(sources: Sources) -> dict[str, Source]:
    return {
        "VMs": partial(vms.each_vm, sources, "the definition", vms.read_vm),
        "restarts": partial(vms.each_vm, sources, "pending changes", pending_changes),
        "QEMU programs": lambda host: running_vms() if host.is_local else {},
        "CPUs": partial(read_cpus, sources),
        "addresses": vms.read_ips,
        "guests": vms.read_guests,
        "upkeep": machine.read_upkeep,
        "networks": partial(machine.read_networks, sources),
        "interfaces": machine.read_links,
        "Pacemaker": picture.ha_facts,
    }


def _on_storage(sources: Sources) -> dict[str, Source]:
    return {
        "disks": partial(vms.each_vm, sources, "the disks", storage.read_disks),
        "missing disks": partial(vms.each_vm, sources, "the files", storage.missing_disks),
        "unused volumes": storage.read_unused,
        "trash": storage.read_trash,
        "templates": storage.read_templates,
        "quotas": lambda host: host_usage(host, {}),
        "records": lambda host: {"obsolete": obsolete_names(host)} if read_settings(host) else None,
        "reserve": lambda host: picture.host_state(host, ["placement"]) if read_member(host) else None,
    }


def _host_load(host: Hypervisor) -> Any:
    return read_statistics(host, _INTERVAL)["cpu_percent"]


def _vm_load(host: Hypervisor) -> dict[str, Any]:
    names = {domain.name() for domain in host.connection.listAllDomains()}
    return {
        name: {"cpu_percent": found["cpu_percent"], "memory_used": found["memory_used"] or found["memory_resident"]}
        for name, found in statistics.read_statistics(host, names, _INTERVAL).items()
    }


def read_details(
    local: Hypervisor,
    seconds: int,
    screenshots: Sequence[str],
    records_of: Sequence[str],
    backup_targets: Sequence[str],
    drift: bool,
) -> str:
    """Return the screens of VMs with some UUIDs, the VMs in the records of other hosts, backups, or drift, packed."""
    sources, wanted = Sources(local), dict[str, Source]()
    if screenshots:
        wanted["screenshots"] = partial(vms.read_screens, screenshots, seconds / 2)
    if records_of:
        wanted["records of other hosts"] = partial(_recorded, records_of)
    if backup_targets:
        wanted["backups"] = partial(storage.read_backups, backup_targets)
    if drift:
        wanted["missing disks"] = _on_storage(sources)["missing disks"]
        wanted["restarts"] = _without_storage(sources)["restarts"]
    sources.read(wanted, seconds)
    return _packed(sources)


def _recorded(names: Sequence[str], host: Hypervisor) -> Mapping[str, Any]:
    store = read_store(host)
    return {name: indexed_vms(store, name) for name in names} if store else {}


def _packed(sources: Sources) -> str:
    # A source that hangs can still add an error.
    return pack(escape_surrogates({**sources.values, "errors": sources.errors.copy()}))
