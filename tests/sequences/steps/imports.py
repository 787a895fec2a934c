# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import VMs of another platform."""

from tests.sequences.model import Vm
from tests.sequences.oracle import SMALL
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY, change_vm, free_name, pick_pool
from tests.sequences.steps.vms import NAMES


@step(2, ANY)
def import_vm(world):
    pick = world.pick
    vm = Vm(free_name(world, NAMES), pick.one(world.hosts, key=lambda host: host.name), {})
    marks, image_format, pool = pick.marks(), pick.one(["qcow2", "raw"]), pick_pool(world)
    source = vm.host.create_proxmox_vm(world.new_name("proxmox"), image_format, marks)
    may_refuse = vm.name in world.with_kept_volumes | world.migrated
    if world.task(vm.host, "kvm_import", {"name": vm.name, "src": source, "pool": pool}, may_refuse):
        vm.config["sda"] = world.new_disk(vm.name, "sda", marks=marks)
        vm.set_power("stopped")
        world.vms[vm.name] = vm
        world.with_kept_volumes.reuse(vm.name)
        # Other steps expect these devices.
        world.fault = None
        change_vm(world, vm, **SMALL, cdroms=[{"name": "sdg", "bus": "scsi", "target": "sdg"}])
