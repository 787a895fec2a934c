# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the hosts with the model."""

import libvirt

from tests.sequences.on_host.observe import POOLS

# Options that make VMs small and fast. The log of a sequence leaves them out.
SMALL = {
    "machine": "pc",
    "memory": "8MiB",
    "vcpus": 1,
    "balloon": {"enabled": False},
    "controllers": [{"type": "usb", "model": "none"}],
    **{devices: [] for devices in ("nics", "graphics", "videos", "rngs", "serials", "consoles")},
}


class WrongError(Exception):
    """A host differs from the model. The first argument is the kind of difference, the second one has details."""


def require(condition, problem, details=""):
    if not condition:
        kind, _, rest = problem.partition(": ")
        raise WrongError(kind, rest or details)


def essential(options):
    return {key: value for key, value in options.items() if key not in {*SMALL, "timeout", "other_hosts"}}


def check_prediction(predicted, result, may_fail):
    if result.get("failed"):
        require(predicted.get("failed") or may_fail, "check mode passes, and the run fails", result["msg"])
    else:
        require(not predicted.get("failed"), "check mode fails, and the run passes", predicted.get("msg"))
        require(predicted["changed"] == result["changed"], "check mode predicts another value of changed")


def files_of(view):
    """Return all files that a VM refers to."""
    parts = filter(None, (view["config"], view["live"], *view["snapshots"].values()))
    return {path for part in parts for path in part["files"]}


def check(world):
    """Raise WrongError unless the hosts are as the model says."""
    world.observe()
    for host, seen in world.seen.items():
        names = {vm.name for vm in world.vms.values() if vm.host is host}
        names.update(copy.name for copy in world.old_copies.values() if copy.host is host)
        found = seen["vms"].keys() - world.borrowers.keys()
        require(found == names, "wrong VMs", f"{host.name} has {sorted(found)} instead of {sorted(names)}")
    for vm in world.vms.values():
        _check_vm(vm, world.view(vm))
    for disk in world.detached():
        seen = world.seen[disk.host]["detached"][disk.source[0]]
        _check_content(f"detached disk {disk.target} of {disk.vm}", seen, disk.marks, disk.size)
        disk.files = seen["files"]
    _check_borrowers(world)
    _check_bases(world)
    _check_orphans(world)


def _check_vm(vm, view):
    require(view["power"] == vm.power, "wrong power state", f"{vm.name} is {view['power']} instead of {vm.power}")
    require(bool(view["config"]) == vm.persistent, "wrong persistence", vm.name)
    require((view["config"] or view["live"])["protected"] == vm.protected, "wrong protection", vm.name)
    owner = (view["config"] or view["live"])["owner"]
    require(owner == vm.owner, "wrong owner", f"{vm.name} belongs to '{owner}' instead of '{vm.owner}'")
    identity = [view["uuid"], (view["config"] or view["live"])["macs"]]
    vm.identity = vm.identity or identity
    require(vm.identity == identity, "wrong UUID or MAC addresses", vm.name)
    for kind in ("live", "config"):
        if view[kind]:
            check_definition(vm, kind, view)
    require(view["snapshots"].keys() == vm.snapshots.keys(), "wrong snapshots", f"{vm.name}: {[*view['snapshots']]}")
    for name, snapshot in vm.snapshots.items():
        if snapshot.external and not snapshot.overwritten:
            for disk, content in snapshot.content.items():
                seen = view["snapshots"][name]["disks"].get(disk.target, {"error": "it is missing", "files": []})
                _check_content(f"snapshot '{name}' of {vm.name}, disk {disk.target}", seen, *content)


def check_definition(vm, kind, view):
    """Check the disks in the "live" or the "config" XML of a VM, and note where they are."""
    disks, found = getattr(vm, kind), view[kind]["disks"]
    require(found.keys() == disks.keys(), "wrong disks", f"{kind} XML of {vm.name}: {[*found]} instead of {[*disks]}")
    for target, disk in disks.items():
        seen = found[target]
        is_scratch = kind == "live" and seen["transient"]
        marks = (is_scratch and disk.scratch) or disk.marks
        _check_content(f"disk {target} in the {kind} XML of {vm.name}", seen, marks, disk.size)
        if not is_scratch:
            disk.host, disk.source, disk.files = vm.host, seen["source"], seen["files"]


def _check_content(label, seen, marks, size=None):
    require("error" not in seen, "unreadable disk", f"{label}: {seen.get('error')}")
    require(
        tuple(seen["marks"]) == marks, "wrong content", f"{label}: {seen['marks']}, not {marks}, in {seen['files']}"
    )
    require(size in (None, seen["size"]), "wrong size", f"{label}: {seen['size']} instead of {size}")


def _check_borrowers(world):
    """The image of a borrower only changes while it is the top image of a disk."""
    for name, (path, marks) in world.borrowers.items():
        expected = next((disk.marks for disk in world.disks if disk.files[0] == path), marks)
        (seen,) = next(seen for seen in world.seen.values() if name in seen["vms"])["vms"][name]["config"][
            "disks"
        ].values()
        _check_content(f"disk of {name}", seen, expected)
        world.borrowers[name] = (path, expected)


def _check_bases(world):
    for (host, path), modified in world.bases.items():
        stamp = world.seen[host]["files"].get(path)
        require(stamp, "a base image is gone", path)
        require(modified in (None, stamp[2]), "a base image has changed", path)
        world.bases[host, path] = stamp[2]


def used_files(world, host):
    """Return the files of a host that VMs, their snapshots, and the disks of the model need."""
    used = set()
    for other, seen in world.seen.items():
        files = {path for view in seen["vms"].values() for path in files_of(view)}
        files.update(path for disk in world.disks if disk.host is other for path in disk.files)
        used.update(path for path in files if other is host or path.startswith(POOLS["shared"]))
    return used


def _check_orphans(world):
    for host, seen in world.seen.items():
        known = used_files(world, host) | world.tolerated | {path for _host, path in world.bases}
        # A killed run leaves its probe of shared storage, which a run deletes when it is old enough.
        orphans = sorted(path for path in seen["files"].keys() - known if "/kvmops-check." not in path)
        require(not orphans, "orphaned files", f"{host.name}: {orphans}")


def check_start(world, vm):
    """Start a stopped VM unless it has started with the same images before, let its guest write, and power it off."""
    config = world.view(vm)["config"]
    images = (vm.host.name, config["files"], [(disk["source"], disk["transient"]) for disk in config["disks"].values()])
    if vm.power == "stopped" and images != vm.started_with:
        vm.host.domain(vm.name, "createWithFlags", libvirt.VIR_DOMAIN_START_PAUSED)
        vm.set_power("paused")
        world.observe()
        check_definition(vm, "live", world.view(vm))
        world.write(vm)
        vm.host.domain(vm.name, "destroy")
        vm.set_power("stopped")
    if vm.power == "stopped" or (vm.active and config["files"] == world.view(vm)["live"]["files"]):
        vm.started_with = images
