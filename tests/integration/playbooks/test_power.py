# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook power stops and starts VMs in separate tasks."""

from __future__ import annotations

from tests.integration.playbooks.running import play
from tests.integration.support.lab import Lab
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


def test_host_is_rebooted(lab: Lab) -> None:
    boot_id = ("cat", "/proc/sys/kernel/random/boot_id")
    before = {host: lab.exec(host, *boot_id) for host in lab.hosts}
    result = play("power", {"kvm_power_vms": "h3", "kvm_power_state": "restarted", "kvm_power_include_hosts": True})
    assert result.code == 0, result.output
    assert [host for host in lab.hosts if lab.exec(host, *boot_id) != before[host]] == ["h3"]
