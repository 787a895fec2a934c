# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role vm_fleet: the hosts of the VMs that do not exist yet. Existing VMs stay where they are."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ....module_utils._core.check_mode import AssumedObjects
from ....module_utils._core.deprecated import current_arguments
from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of
from ....module_utils._core.units import parse_size
from ....module_utils._domain.argument_spec import member_arguments
from ....module_utils._domain.devices.hostdev import HostDevice
from ....module_utils._libvirt.needs import DEFAULT_PAGE_SIZE, template_needs
from ....module_utils._storage.templates.library import version_key
from ..._cluster.scheduling import Entries, broken_notes, host_entries, notes_of, options_of, vm_entries
from ..._engine.picture import Cluster
from ..._engine.plan import refuse
from ..._placement.requests import assign

_STARTED = ("running", "paused", "restarted", "reset")
_INHERITED = ("memory", "vcpus", "tags", "template")
_SHOWN = 10


def place_new(
    cluster: Cluster, vms: Mapping[str, Facts], renames: Mapping[str, str], purged: Collection[str]
) -> tuple[dict[str, str], list[str]]:
    """Return the hosts of the missing VMs, and the reasons. Raise ValidationError if one of them fits nowhere.

    A host that is off must be switched on first. `vms` have their defaults, and the hosts that list them as
    `listed_on`. Existing VMs count as they will be.
    """
    wanted = {name: vm for name, vm in vms.items() if vm.get("state") != "absent"}
    gone, new_names = {*purged, *(vms.keys() - wanted.keys())}, {old: new for new, old in renames.items()}
    found = {new_names.get(name, name): entry for name, entry in vm_entries(cluster).items()}
    closed = {host.name for host in cluster.hosts.values() if host.in_maintenance}
    waiting = sorted(name for name in wanted.keys() - found.keys() if closed.issuperset(wanted[name]["listed_on"]))
    skipped = [f"Skipped new VMs that only hosts in maintenance list: {', '.join(waiting)}."] * bool(waiting)
    wanted = {name: vm for name, vm in wanted.items() if name not in waiting}
    new = wanted.keys() - found.keys()
    if not new and not cluster.settings["affinity"]:
        return {}, skipped
    entries = {name: {**entry, "name": name} for name, entry in found.items() if name not in gone}
    # The memory that is free now would defeat the overcommit, and differ between check mode and the run.
    hosts = {name: {**entry, "memory_available": None} for name, entry in host_entries(cluster).items()}
    spec = member_arguments()
    libraries = (host.state["templates"] or {} for host in cluster.hosts.values())
    known = {name: options for library in libraries for name, options in library.items()}
    if cluster.check_mode:
        _add_assumed(cluster, hosts, known)
    templates = {name: _current(spec, options) for name, options in known.items()}
    for name, options in wanted.items():
        vm = _current(spec, options)
        if name not in new:
            entries[name] |= _sizes(vm)
            continue
        some = vm["listed_on"] if len(vm["listed_on"]) < len(cluster.hosts) + len(cluster.off) else ()
        pins = [vm["host"]] if vm["host"] else some
        entries[name] = {**_new(vm, found, templates), "name": name, "pinned_to": pins, "pinning": _pinning(vm)}
    _forget_unoffered([entries[name] for name in new], hosts)
    result = assign(options_of(cluster, hosts, entries), new, hosts)
    more = len(result["problems"]) - _SHOWN
    refuse([*result["problems"][:_SHOWN], f"{more} more VMs fit on no host." * (more > 0)])
    explanations = result["explanations"]
    obvious = [name for name in new if len(hosts) == 1 or wanted[name]["host"]]
    notes = notes_of(result, {name for name in obvious if not explanations[name].get("overbooked")})
    return {name: explanations[name]["host"] for name in new}, [*skipped, *notes, *broken_notes(result["broken_rules"])]


def _add_assumed(cluster: Cluster, hosts: Entries, templates: dict[str, Facts]) -> None:
    """Add the objects that earlier roles would create, so that check mode chooses the same hosts."""
    labels = {name: options for name, options in templates.items() if ":" in name}
    for name, host in cluster.hosts.items():
        option = host.facts.get("assume_present") or host.settings.get("assume_present")
        assumed = AssumedObjects.from_params({"assume_present": option}, check_mode=True)
        offered = {pool["name"]: pool for pool in hosts[name].get("pools", ())}
        if assumed.pools:
            hosts[name]["pools"] = list(({pool: {"name": pool} for pool in assumed.pools if pool} | offered).values())
        created = host.facts.get("created", {})
        networks = [*created.get("network", ()), *created.get("interface", ())]
        if networks:
            hosts[name]["networks"] = [*hosts[name].get("networks", ()), *networks]
        for found in assumed.templates:
            labels[f"{found['name']}:{found['version']}"] = template_needs(found["pool"], found.get("defaults") or {})
    for label in sorted(labels, key=lambda label: version_key(label.partition(":")[2])):
        templates[label] = templates[label.partition(":")[0]] = labels[label]


def _pinning(vm: Facts) -> str:
    """Return why a new VM cannot go to other hosts."""
    if vm.get("clone_of"):
        return f"a clone gets the host and, unless it has its own, the tags of its source, which is on {vm['host']}"
    return f"the VM has 'host: {vm['host']}'" if vm["host"] else "the VM is not in its list"


def _current(spec: Facts, options: Facts) -> dict[str, Any]:
    """Return options with a unit in each size. The module warns about those without."""
    return current_arguments(spec, options, lambda _warning: None)


def _dictionaries(values: Any) -> list[Facts]:
    """Return the dictionaries of a list. Modules also accept text such as "network=lan", which counts as unknown."""
    return [value for value in values if isinstance(value, Mapping)] if isinstance(values, list) else []


def _size(value: Any) -> str | None:
    """Return a size, or None if it is not set. The module reports an invalid one, with its cure."""
    with suppress(ValidationError):
        return f"{parse_size(value, 'size')}B" if value else None
    return None


def _sizes(vm: Facts) -> dict[str, Any]:
    """Return what the options set of the values that can also change in an existing VM."""
    state, vcpus, ha = vm.get("state"), str(vm.get("vcpus")), vm.get("ha")
    values = {
        "memory": _size(vm.get("memory")),
        "vcpus": int(vcpus) if vcpus.isdecimal() and 0 < int(vcpus) < 10**6 else None,
        "state": None if state in (None, "present") else "running" if state in _STARTED else "stopped",
        "tags": None if vm.get("tags") is None else words_of(vm["tags"]),
        "ha": ha if isinstance(ha, Mapping) and ha.get("enabled") is not False else None,
        **{key: vm.get(key) for key in ("fleet", "project", "owner", "metadata")},
    }
    return {key: value for key, value in values.items() if value is not None}


def _new(own: Facts, entries: Entries, templates: Facts) -> dict[str, Any]:
    """Return a new VM with the defaults of its template, or with the needs of its source."""
    source = entries.get(str(own.get("clone_of")))
    vm = {**({} if source else templates.get(str(own.get("template")).removesuffix(":latest"), {})), **own}
    backing, cpu, tuning = (_dictionaries([vm.get(key), {}])[0] for key in ("memory_backing", "cpu", "numatune"))
    nics = _dictionaries(vm.get("nics", [{"network": "default"}]))
    needs = {
        "networks": [nic.get("bridge") or nic.get("network") for nic in nics],
        "disks": _disks(vm),
        "template": vm.get("template"),
        "devices": list(map(_device, _dictionaries(vm.get("hostdevs")))),
        "cpu_model": None if cpu.get("features") else cpu.get("model"),
        "hugepage_size": _size(backing.get("hugepage_size"))
        or (backing.get("hugepages") and DEFAULT_PAGE_SIZE)
        or None,
        "single_numa_node": str(tuning.get("nodeset")).isdecimal() and tuning.get("mode") in (None, "strict"),
    }
    inherited: Facts = {key: source[key] for key in _INHERITED if key in source} if source else needs
    return {"memory": "1GiB", "state": "stopped", **inherited, **_sizes(vm)}


def _disks(vm: Facts) -> list[dict[str, Any]]:
    """Return the pools of the disks. Only sizes that the module also checks count against their free space."""
    disks = _dictionaries(vm.get("disks", [{}] if vm.get("template") else []))
    return [
        {
            "pool": disk.get("pool") or vm.get("pool") or "default",
            "size": None if disk.get("overcommit") or disk.get("volume") else _size(disk.get("size")),
        }
        for disk in disks
        if not (disk.get("path") or disk.get("source"))
    ]


def _device(entry: Facts) -> str:
    with suppress(ValidationError):
        if entry.get("pci"):
            return str(HostDevice.fields["pci"].normalize(entry["pci"]))
    return str(entry.get("usb") or entry.get("mdev") or "").lower()


def _forget_unoffered(vms: Sequence[dict[str, Any]], hosts: Entries) -> None:
    """Drop the networks and pools that no host has. The module refuses them, or may assume them in check mode."""
    networks = {name for host in hosts.values() for name in host.get("networks", ())}
    pools = {pool["name"] for host in hosts.values() for pool in host.get("pools", ())}
    for vm in vms:
        vm["networks"] = [name for name in vm.get("networks", ()) if name in networks]
        vm["disks"] = [disk for disk in vm.get("disks", ()) if disk["pool"] in pools]
        vm["devices"] = list(filter(None, vm.get("devices", ())))
