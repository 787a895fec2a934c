# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted installations: after a kill at a random moment, the next run completes the installation."""

from __future__ import annotations

import random
from pathlib import Path
from typing import Any

import pytest

from tests.faults.support.killing import Run
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.installer import installer
from tests.integration.support.lab import Lab
from tests.integration.support.modules import INVENTORY, Modules

__all__ = ["installer"]

VM = "t-install_killed-a"
# Fractions of the duration of a run: while volumes are created, and while the installer runs.
INTERVALS = ((0.05, 0.35), (0.35, 0.9))


@pytest.fixture
def vm_options(installer: str) -> dict[str, Any]:
    """A VM that is started after its installation."""
    install = {"admin_password": "x", "hostname": "installed"}
    options = {"template": installer, "memory": "128MiB", "nics": [], "disks": [{"size": "1MiB"}]}
    return {"name": VM, **options, "install": install, "state": "running"}


def test_kill_during_installation(
    lab: Lab,
    run_module: Modules,
    prepared_host: str,
    vm_options: dict[str, Any],
    tmp_path: Path,
) -> None:
    run = Run(lab, str(INVENTORY), prepared_host, "kvm_vm", vm_options, tmp_path)
    remove_all(lab.libvirt(prepared_host), VM)
    duration, _killed = run.kill_on_host()
    for first, last in INTERVALS:
        remove_all(lab.libvirt(prepared_host), VM)
        delay = random.uniform(first, last) * duration
        seconds, killed = run.kill_on_host(delay)
        description = f"{'killed' if killed else 'ended'} after {seconds:.2f} of {duration:.2f} s"
        print(description)
        result = assert_success(run_module(prepared_host, "kvm_vm", **vm_options))
        assert (result["vm"]["state"], result["status"]["installing"]) == ("running", False), (
            description,
            result["plan"],
        )
        volumes = [volume.rpartition("/")[2] for volume in lab.names(prepared_host)["volumes"] if VM in volume]
        assert volumes == [f"{VM}-root.qcow2"], description
        disk = lab.exec(
            prepared_host, "qemu-io", "-U", "-r", "-c", "read -v 0 64", f"/var/lib/libvirt/images/{VM}-root.qcow2"
        )
        assert "installed" in disk, (description, disk)
        second_run = run_module(prepared_host, "kvm_vm", **vm_options)
        assert (second_run["failed"], second_run["plan"]) == (False, []), description
    remove_all(lab.libvirt(prepared_host), VM)
