# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook adopt on one host. tests/onboarding adopts several hosts with VMs of other programs."""

from __future__ import annotations

from pathlib import Path

from tests.integration.playbooks.running import play
from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.vms import Vm


def test_vm_of_the_collection(vm: Vm, tmp_path: Path) -> None:
    vm.ensure(template=TEMPLATE, tags=["no"], fleet="other", disks=[{"name": "root"}, {"name": "data", "size": "8MiB"}])
    run = play("adopt", {"kvm_adopt_dest": str(tmp_path)}, f"--limit={vm.host}")
    assert run.code == 0, run.output
    assert f"/{vm.name}-data.qcow2" in (tmp_path / f"{vm.host}.yml").read_text()
    site = play("provision", {}, f"--limit={vm.host}", f"--inventory={tmp_path}")
    assert (site.code, site.changed) == (0, {vm.host: 0}), site.output
    assert vm.name in [found["name"] for _host, result in site.results("kvm_fleet") for found in result["vms"]]
