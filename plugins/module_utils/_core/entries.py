# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Short entries of an inventory, from the facts of VMs, networks, and pools.

An option that an entry does not have is not managed. A list is therefore complete, or missing.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .facts import Facts

Entry = dict[str, Any]

# What an administrator chooses. The other options are details that programs add, media, or text such as
# `description`, `cmdline`, and `smbios`, in which passwords are common.
_VM_OPTIONS = (
    *(
        "title",
        "template",
        "project",
        "owner",
        "tags",
        "metadata",
        "memory_min",
        "autostart",
        "arch",
        "machine",
        "firmware",
    ),
    *("secure_boot", "boot", "vcpus", "vcpus_max", "cpu", "memory", "memory_max", "memory_backing", "iothreads"),
    *("cputune", "numatune", "memtune", "stateless", "disks", "nics", "tpm", "watchdog", "hostdevs", "filesystems"),
)
_VM_DEFAULTS = {"arch": "x86_64", "boot": {"order": ["hd"]}, "firmware": "bios"}
_DISK_DEFAULTS = {"bus": "virtio", "discard": "unmap"}
_IMAGE = ("path", "pool", "volume")
# The options of pools that only an inventory has.
_POOL_ROLES = ("shared", "read_only", "role")


def _without(values: Facts, *keys: str, **defaults: Any) -> Entry:
    return {key: value for key, value in values.items() if key not in keys and value != defaults.get(key)}


def _is_empty(value: Any) -> bool:
    return value is False or value in (None, "", [], {})


def _filled(value: Any) -> Any:
    """Return a value without the options that are empty or false."""
    if isinstance(value, Mapping):
        options = {key: _filled(item) for key, item in value.items()}
        return {key: item for key, item in options.items() if not _is_empty(item)}
    return [_filled(item) for item in value] if isinstance(value, list) else value


def vm_identity(vm: Facts, fleet: str) -> Entry:
    """Return the shortest entry of a VM. It keeps the VM out of the inventory's `fleet`, unless it is a member."""
    return _without({"name": vm["name"], "uuid": vm["uuid"], "fleet": vm["fleet"] or ""}, fleet=fleet)


def vm_entry(vm: Facts, has_snapshots: bool) -> Entry:
    """Return the options in which a VM differs from a new one. Its power state is not managed."""
    cpu, template = vm.get("cpu", {}), vm["template"]
    short = {
        **vm,
        "machine": None if "q35" in vm.get("machine", "") else vm.get("machine"),
        "cpu": {
            key: cpu[key] for key in ("mode", "model", "topology") if key in cpu and cpu.keys() & {"model", "topology"}
        },
        # Snapshots and rebuilds give a disk another image.
        "disks": [_disk(disk, has_snapshots or bool(template and disk["name"] == "root")) for disk in vm["disks"]],
        "nics": [_nic(nic) for nic in vm["nics"]],
    }
    defaults = {**_VM_DEFAULTS, "vcpus_max": vm.get("vcpus"), "memory_max": vm.get("memory")}
    return _without({key: short[key] for key in _VM_OPTIONS if not _is_empty(short.get(key))}, **defaults)


def _disk(disk: Facts, image_changes: bool) -> Entry:
    # The query of a URL is often a token.
    hidden = ["source"] if "query" in disk.get("source", {}) else []
    options = _without(disk, "target", *hidden, *(_IMAGE if image_changes else ()), **_DISK_DEFAULTS)
    return {key: value for key, value in options.items() if value is not False}


def _nic(nic: Facts) -> Entry:
    return _without(nic, name=nic.get("network") or nic.get("bridge"), model="virtio")


def against_defaults(vm: Facts, defaults: Facts) -> Entry:
    """Return the options with which a VM keeps its settings in spite of the `defaults` of the inventory."""
    current = {**{key: "" if value is None else value for key, value in vm.items()}, "state": "present"}
    current |= {"disks": [_disk(disk, True) for disk in vm["disks"]], "nics": list(map(_nic, vm["nics"]))}
    return {
        key: current[key] for key in defaults if key in current and key != "template" and current[key] != defaults[key]
    }


def identity(facts: Facts) -> Entry:
    """Return the shortest entry of a network or pool. One that is stopped is neither started nor kept stopped."""
    return {"name": facts["name"], **({} if facts["state"] == "active" else {"state": "present"})}


def network_entry(network: Facts) -> Entry:
    """Return the settings of a network."""
    return {**_filled(_without(network, "name", "uuid", "state", "autostart")), "autostart": network["autostart"]}


def pool_entry(pool: Facts) -> Entry:
    """Return the settings of a pool, without permissions. libvirt may report them only until it restarts."""
    status = ("uuid", "state", "capacity", "allocation", "available")
    return _without(pool, "name", *status, "mode", "owner", "group", type="dir")


def pool_roles(listed: Facts) -> Entry:
    """Return what the inventory's entry of a pool says, but the host cannot know."""
    return {key: listed[key] for key in _POOL_ROLES if key in listed}
