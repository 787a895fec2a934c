# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of the page about exports."""

from __future__ import annotations

from tests.integration.playbooks.running import run_command
from tests.integration.support.backups import saved
from tests.integration.support.exports import exported
from tests.integration.support.fixtures import TEMPLATE
from tests.integration.support.marks import marked
from tools.pages import commands

__all__ = ["exported", "marked", "saved"]

EXPORT, FOR_VMWARE, CHECK = commands("export.md")


def localized(vm, command):
    return command.replace("web01", vm.name).replace("/srv/export", vm.target).replace("debian", TEMPLATE)


def run(vm, command):
    result = run_command(f"{localized(vm, command)} --limit {vm.host}", {"kvm_manage_hosts": False})
    assert result.code == 0, result.output
    return result


def test_vm_and_template(exported):
    exported.create(state="stopped")
    assert f"export to {exported.target}/{exported.name}-qcow2" in run(exported, EXPORT).output
    assert exported.listing() == [f"{exported.name}-qcow2", f"{TEMPLATE}-1-qcow2"]
    exported.sh("sh", "-c", localized(exported, CHECK))


def test_check_mode_and_second_run(exported):
    exported.create(state="stopped")
    assert (run(exported, f"{FOR_VMWARE} --check --diff").changed, exported.listing()) == ({exported.host: 1}, [])
    assert [run(exported, FOR_VMWARE).changed[exported.host] for _run in range(2)] == [1, 0]
