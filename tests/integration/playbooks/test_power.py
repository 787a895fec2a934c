# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook power stops and starts VMs in separate tasks."""

from __future__ import annotations

from tests.integration.playbooks.running import play
from tests.integration.support.vms import Vm


def test_transient_vm_is_restarted(vm: Vm) -> None:
    vm.ensure(state="running", memory="16MiB", nics=[], disks=[])
    vm.domain.undefine()
    uuid, process = vm.domain.UUIDString(), vm.domain.ID()
    variables = {"kvm_power_vms": vm.name, "kvm_shutdown_timeout": 1, "kvm_force_shutdown": True}
    result = play("power", {**variables, "kvm_power_state": "restarted"})
    assert result.code == 0, result.output
    assert (vm.domain.UUIDString(), vm.domain.isActive()) == (uuid, 1)
    assert vm.domain.ID() != process
