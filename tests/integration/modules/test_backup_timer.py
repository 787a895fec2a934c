# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service of a timer fails if it cannot do its job."""

from __future__ import annotations

from dataclasses import replace

import pytest

from tests.integration.support.backups import saved
from tests.integration.support.marks import marked

__all__ = ["marked", "saved"]


@pytest.mark.parametrize("zone", ["Atlantic/Reykjavik", "Asia/Kathmandu"])
def test_time_zone(saved, zone):
    saved.create(state="stopped")
    saved.sh("sh", "-c", f"mv /etc/localtime /etc/localtime.own; ln -s /usr/share/zoneinfo/{zone} /etc/localtime")
    try:
        assert saved.sh("date", "+%Z").strip() != "UTC"
        with saved.timer() as run:
            assert (run()[0], run()[0], len(saved.ids())) == (0, 0, 2)
    finally:
        saved.sh("sh", "-c", "rm /etc/localtime; mv /etc/localtime.own /etc/localtime; true")


def test_target_is_gone_before_the_first_backup_of_the_host(saved):
    saved.create(state="stopped")
    with saved.timer() as run:
        saved.sh("umount", saved.target)
        code, output = run()
    assert (code, f"mount {saved.target}" in output, saved.sh("ls", "-A", saved.target)) == (1, True, ""), output


def test_host_without_vms_notices_a_later_mount(saved):
    vm = replace(saved, target=f"{saved.target}/later")
    vm.sh("mkdir", vm.target)
    with vm.timer() as run:
        vm.sh("mount", "-t", "tmpfs", "t", vm.target)
        assert run() == (0, "")
        vm.sh("umount", vm.target)
        assert run() == (0, "")
        vm.create(state="stopped")
        assert (run()[0], vm.sh("ls", "-A", vm.target)) == (1, "")
