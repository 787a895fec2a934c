# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Export VMs. That changes nothing, and the images have what the guests have written."""

from tests.sequences.oracle import require
from tests.sequences.steps import step
from tests.sequences.steps.common import ANY


@step(4, ANY)
def export(world):
    vm = world.vm(lambda vm: not vm.encrypted and not vm.pending, transient=True)
    options = {"name": vm.name, "dest": vm.host.backup_target(), "overwrite": True}
    world.allow_only_kills()
    (found,) = world.task(vm.host, "kvm_export", options, busy=vm)["exports"]
    for target, disk in (vm.config or vm.live).items():
        seen = vm.host.read_image(f"{found['directory']}/{target}.qcow2")
        content = (tuple(seen.get("marks", ())), seen.get("size"))
        require(content == (disk.marks, disk.size), "wrong export", f"{seen}, not {disk.marks}")
