# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start order of a fleet, and defaults for the operating system of a new VM."""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules
from tests.integration.support.vms import Vm

BARE: dict[str, Any] = {"memory": "32MiB", "nics": [], "disks": [], "state": "running"}


def start_time(lab: Lab, host: str, name: str) -> float:
    """Return the time at which the QEMU process of a VM was started, in seconds."""
    return float(lab.exec(host, "stat", "-c", "%.Y", f"/run/libvirt/qemu/{name}.pid"))


def test_start_order(lab: Lab, run_module: Modules, name_prefix: str, prepared_host: str) -> None:
    orders = {"a": 3, "b": 1, "c": 2, "d": 1}
    vms = [{"name": f"{name_prefix}{end}", "start_order": order} for end, order in orders.items()]
    vms[1]["start_delay"] = 2
    options: dict[str, Any] = {"vms": vms, "defaults": BARE}
    check_result = assert_success(run_module(prepared_host, "kvm_fleet", check=True, **options))
    result = assert_success(run_module(prepared_host, "kvm_fleet", **options))
    assert result["plan"] == check_result["plan"]
    assert [vm["name"] for vm in result["vms"]] == [vm["name"] for vm in vms]
    times = {end: start_time(lab, prepared_host, f"{name_prefix}{end}") for end in orders}
    assert max(times["b"], times["d"]) < times["c"] < times["a"]
    assert times["c"] - max(times["b"], times["d"]) >= 1.9
    assert not assert_success(run_module(prepared_host, "kvm_fleet", **options))["changed"]


def test_start_order_is_rejected_for_single_vm(run_module: Modules, name_prefix: str, prepared_host: str) -> None:
    result = run_module(prepared_host, "kvm_vm", name=f"{name_prefix}a", start_order=1, **BARE)
    assert result["failed"]
    assert "start_order" in result["msg"]


@pytest.mark.debian12
def test_defaults_for_operating_system(lab: Lab, run_module: Modules, name_prefix: str, prepared_host: str) -> None:
    vm = Vm(lab, run_module, prepared_host, f"{name_prefix}os")
    result = vm.ensure_idempotent(os="debian11", disks=[{"size": "1MiB"}], nics=[{"network": "default"}])
    # The database of Debian 13 recommends more memory than that of Debian 12.
    assert result["vm"]["memory"] in ("1GiB", "2GiB")
    assert (result["vm"]["disks"][0]["bus"], result["vm"]["nics"][0]["model"]) == ("virtio", "virtio")
    old_vm = Vm(lab, run_module, prepared_host, f"{name_prefix}old")
    result = old_vm.ensure_idempotent(
        os="winxp", memory="32MiB", disks=[{"size": "1MiB"}], nics=[{"network": "default"}]
    )
    assert (result["vm"]["disks"][0]["bus"], result["vm"]["nics"][0]["model"]) == ("sata", "e1000e")
    error = Vm(lab, run_module, prepared_host, f"{name_prefix}none").expect_error(os="nosuchos")
    assert "'nosuchos' is not known to libosinfo on this host" in error
