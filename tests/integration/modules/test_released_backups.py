# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backups, the trash entries, and the timers of each release keep working. Its code comes from the git history."""

from __future__ import annotations

from contextlib import contextmanager

import pytest

from tests.integration.support import modules
from tests.integration.support.backups import saved
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import marked
from tools.releases import DIRECTORY, export, releases

__all__ = ["marked", "saved"]

RELEASES = [commit for commit in releases() if "kvm_backup_info" in (DIRECTORY / f"{commit}.txt").read_text()]


@contextmanager
def code_of(root, vm):
    """Run the modules of a release in the block."""

    def reload():
        modules.module_archive.cache_clear()
        vm.modules.disconnect(vm.host)

    try:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("ANSIBLE_COLLECTIONS_PATH", str(root.parents[2]))
            patch.setattr(modules, "ROOT", root)
            reload()
            yield
    finally:
        reload()


def install_timers(vm, *policies):
    assert_success(vm.modules(vm.host, "_backup_timers", name=vm.host, policies=list(policies)))


def run_timer(vm):
    """Return the modes of the disks in the backup that the timer makes, once it is due."""
    before = vm.ids()
    vm.sh("sh", "-c", "sleep 2; systemctl start kvmops-backup@often")
    (new,) = (backup for backup in vm.history()["backups"] if backup["id"] not in before)
    return [disk["mode"] for disk in new["disks"]]


@pytest.mark.parametrize("commit", RELEASES)
def test_data_of_a_release(saved, commit, tmp_path):
    root, deleted = export(commit, tmp_path), saved.other("-deleted")
    policy = {"name": "often", "select": [saved.name], "target": saved.target, "schedule": "*:*:*"}

    def install():
        install_timers(saved, policy)
        saved.sh("systemctl", "stop", "kvmops-backup@often.timer", "kvmops-backup@often.service")
        saved.wait_for_guard()

    try:
        with code_of(root, saved):
            for mark, vm in enumerate((saved, deleted), 1):
                vm.create(state="stopped")
                vm.write(mark)
                first = vm.back_up()["id"]
            deleted.write(3)
            deleted.delete()
            install()
        assert "line.json" not in saved.sh("ls", "-R", saved.target)

        # The timer of the release and the present module take turns, until the timer is updated.
        for mark in (4, 5):
            saved.write(mark)
            assert (run_timer(saved), saved.reasons()) == (["incremental"] * 2, [None, None])
        install()
        assert run_timer(saved) == ["incremental"] * 2
    finally:
        install_timers(saved)

    saved.do(state="restored", overwrite=True, backup=saved.ids()[0])
    assert_success(deleted.restore())
    assert (saved.read(), deleted.read(), deleted.reasons()) == (1, 3, [None, None])
    deleted.do(state="restored", overwrite=True, backup=first)
    assert deleted.read() == 2
