# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrate VMs between two hosts, and recover them from their records."""

from tests.sequences.on_host.observe import POOLS
from tests.sequences.on_host.server import SOCKETS
from tests.sequences.oracle import files_of
from tests.sequences.steps import step


def _cannot_migrate(world, vm):
    """Return whether the documentation allows a refusal."""
    local = [disk for disk in vm.disks if not disk.files[0].startswith(POOLS["shared"])]
    has_local_files = any(not path.startswith(POOLS["shared"]) for path in files_of(world.view(vm)))
    has_overlay = any(len(disk.files) > 1 + (".template." in disk.files[-1]) for disk in local)
    # The destination may have a volume of the same name.
    has_namesake = vm.name in world.with_kept_volumes
    # QEMU cannot migrate a paused VM twice.
    is_inactive = vm.power == "saved" or vm.may_be_inactive or (vm.power == "paused" and vm.name in world.migrated)
    unsupported = is_inactive or not vm.persistent or world.is_lent(vm) or has_namesake or has_overlay
    return unsupported or (has_local_files and (vm.snapshots or vm.encrypted or vm.pending))


def _migrate(world, source, vms, **selection):
    (destination,) = (host for host in world.hosts if host is not source)
    uri = f"qemu+ssh://root@{destination.name}/system?socket={SOCKETS}/libvirt-sock"
    options = {**selection, "destination": uri, "encryption": "none"}
    options["storage"] = "copy" if world.pick.chance(0.2) and all(vm.active for vm in vms) else "auto"
    restarted = [
        vm for vm in vms if vm.active and any(d["transient"] for d in world.view(vm)["live"]["disks"].values())
    ]
    refusable = [vm for vm in vms if _cannot_migrate(world, vm)]
    result = world.task(source, "kvm_migrate", options, bool(refusable))
    if not result:
        return
    for vm in vms:
        vm.host = destination
        if vm.previous:
            vm.previous[1].host = destination
        world.migrated.add(vm.name)
    for vm in restarted:
        power = vm.power
        vm.set_power("stopped")
        vm.set_power(power)


@step(14, hosts=(2,))
def migrate(world):
    vm = world.vm(lambda vm: vm.uuid not in world.old_copies, transient=True)
    _migrate(world, vm.host, [vm], name=vm.name)


@step(4, hosts=(2,))
def evacuate(world):
    """Migrate all VMs of a host in one task, as the role host_maintenance does."""
    free = [vm for vm in world.vms.values() if not _cannot_migrate(world, vm) and vm.uuid not in world.old_copies]
    source = world.vm(free.__contains__).host
    vms = [vm for vm in free if vm.host is source]
    is_all = len(vms) == len(world.seen[source]["vms"])
    _migrate(world, source, vms, **({"all": True} if is_all else {"names": [vm.name for vm in vms]}))


@step(12, hosts=(2,))
def recover(world):
    """End a VM as a power failure does, and take it over. Its host returns, and removes the old definition."""

    def is_shared(vm):
        files = files_of(world.view(vm))
        is_plain = vm.disks and vm.power != "saved" and not (vm.previous or world.is_lent(vm))
        is_plain = is_plain and vm.uuid not in world.old_copies
        return is_plain and all(path.startswith(POOLS["shared"]) for path in files)

    vm = world.vm(is_shared)
    source, was_active = vm.host, vm.active
    (destination,) = (host for host in world.hosts if host is not source)
    world.allow_only_kills()
    fault, world.fault = world.fault, None
    # As each run of provision, this records what other programs have changed.
    world.task(source, "_recover", {})
    if was_active:
        source.domain(vm.name, "destroy")
    world.fault = fault
    world.task(
        destination, "_recover", {"vms": [{"name": vm.name, "uuid": world.view(vm)["uuid"], "host": source.name}]}
    )
    world.task(source, "_recover", {})
    vm.host = destination
    vm.set_power("stopped")
    vm.set_power("running" if was_active else "stopped")
