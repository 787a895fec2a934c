# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A protected VM is not deleted, rebuilt, or reverted."""

from __future__ import annotations

from tests.integration.modules.test_vm_rebuild import OPTIONS, is_version_2, vm
from tests.integration.support.fixtures import assert_success
from tests.integration.support.templates import images, template
from tests.integration.support.vms import plan

__all__ = ["images", "template", "vm"]


def test_protection_lasts_until_the_flag_is_removed(vm):
    assert vm.ensure_idempotent(template="web:1", protected=True, fleet="t-safe", **OPTIONS)["vm"]["protected"]
    assert_success(vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name="first"))
    before = vm.xml, vm.volumes()
    tasks = [
        ("deleted", "kvm_vm", {"name": vm.name, "state": "absent", "remove_disks": True, "force": True}),
        ("deleted", "kvm_vm", {"name": vm.name, "state": "absent", "protected": False}),
        ("deleted", "kvm_fleet", {"vms": [], "fleet": "t-safe", "purge": True, "purge_all": True}),
        ("rebuilt from template web:2", "kvm_vm", {"name": vm.name, "template": "web", **OPTIONS}),
        ("reverted to snapshot 'first'", "kvm_snapshot", {"vm": vm.name, "name": "first", "state": "reverted"}),
    ]
    for operation, module, options in tasks:
        for check in (True, False):
            result = vm.modules(vm.host, module, check=check, **options)
            assert result["failed"]
            assert f"VM '{vm.name}' is protected, and cannot be {operation};" in result["msg"]
    assert (vm.xml, vm.volumes()) == before

    assert_success(vm.modules(vm.host, "kvm_snapshot", vm=vm.name, name="first", state="absent"))
    assert len(plan(vm.ensure_idempotent(protected=False))) == 1
    for options in ({"state": "absent"}, {"template": "web", **OPTIONS}):
        assert "is protected" in vm.expect_error(protected=True, **options)
    vm.ensure(template="web", **OPTIONS)
    assert is_version_2(vm)
    assert vm.ensure(state="absent", remove_disks=True)["vm"]["state"] == "absent"
