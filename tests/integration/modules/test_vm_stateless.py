# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stateless VMs, which lose everything that their guest has written when they stop."""

from __future__ import annotations

from typing import Any

from tests.integration.support.guests import run_in_guest
from tests.integration.support.vms import Vm, plan, vm

__all__ = ["vm"]


def test_stateless_vm(vm: Vm) -> None:
    options: dict[str, Any] = {"template": "t-tiny", "nics": [], "stateless": True}
    vm.ensure_idempotent(**options)
    volumes = vm.volumes()
    vm.ensure(**options, state="running", wait_for="agent")
    run_in_guest(vm, "echo lost > /root/file; sync")
    vm.ensure(state="stopped", force=True, timeout=1)
    vm.ensure(state="running", wait_for="agent")
    assert run_in_guest(vm, "ls /root") == ""
    message = vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name="one")["msg"]
    assert "disk root is shareable or transient" in message
    vm.ensure(state="stopped", force=True, timeout=1)
    assert vm.volumes() == volumes
    assert plan(vm.ensure_idempotent(stateless=False)) == ["set stateless True -> False"]


def test_running_vm_is_deleted_with_its_disks(vm: Vm) -> None:
    options = {"state": "running", "stateless": True, "memory": "16MiB", "nics": [], "disks": [{"size": "1MiB"}]}
    vm.ensure(**options)
    vm.ensure_idempotent(state="absent", remove_disks=True)
    assert [volume for volume in vm.volumes() if ".TRANSIENT" not in volume] == []
    vm.ensure(**options)
