# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook adopt on one host. tests/onboarding adopts several hosts with VMs of other programs."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from tests.integration.playbooks.running import play
from tests.integration.support.fixtures import TEMPLATE, assert_success
from tests.integration.support.vms import Vm


def test_inventory_with_a_list_and_defaults(vm: Vm, tmp_path: Path) -> None:
    defaults = {"state": "running", "autostart": True, "wait_for": "ssh"}
    vm.ensure(template=TEMPLATE, tags=["no"], fleet="other", disks=[{"name": "root"}, {"name": "data", "size": "8MiB"}])
    run = play("adopt", {"kvm_adopt_dest": str(tmp_path), "kvm_vm_defaults": defaults}, f"-l{vm.host}")
    assert "The inventory has its own kvm_vms" in run.output
    assert [file.name for file in tmp_path.iterdir()] == [f"{vm.host}.yml"]
    assert f"/{vm.name}-data.qcow2" in (tmp_path / f"{vm.host}.yml").read_text()
    variables = {"kvm_vms": f"{{{{ adopted_vms_{vm.host} }}}}", "kvm_vm_defaults": defaults}
    site = play("provision", variables, f"-l{vm.host}", f"--inventory={tmp_path}")
    assert (site.code, site.changed) == (0, {vm.host: 0}), site.output
    assert vm.name in [found["name"] for _host, result in site.results("kvm_fleet") for found in result["vms"]]


def test_restored_copy_is_left_out_with_a_cure_that_works(vm: Vm, tmp_path: Path) -> None:
    """The copy has the cloud-init seed of its original, which the defaults would replace."""
    defaults, copy = {"cloud_init": {"timezone": "UTC"}}, replace(vm, name=f"{vm.name}-copy")
    backup = {"names": [vm.name], "target": vm.lab.exec(vm.host, "mktemp", "-d", "-p", "/var/tmp").strip()}
    variables = {"kvm_adopt_dest": str(tmp_path), "kvm_vm_defaults": defaults}
    vm.ensure(template=TEMPLATE, **defaults)
    try:
        assert_success(vm.modules(vm.host, "kvm_backup", **backup))
        assert_success(vm.modules(vm.host, "kvm_backup", **backup, state="restored", new_name=copy.name))
        output = " ".join(play("adopt", variables, f"-l{vm.host}").output.split())
        assert f"VM '{copy.name}' is left out, because site would write cloud-init seed" in output
        assert "to accept that change, list it by hand" in output
        assert copy.ensure_idempotent(**defaults)["changed"]
    finally:
        copy.ensure(state="absent", remove_disks=True)
        vm.lab.exec(vm.host, "rm", "-rf", backup["target"])
