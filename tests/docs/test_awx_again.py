# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook of docs/awx.md, again and in check mode, against a fake of AWX. The unit tests check its objects."""

from tests.unit.awx.test_awx import KEY, NEWEST, awx, home, set_up

__all__ = ["awx", "home"]


def test_check_mode_on_an_empty_server(awx, home):
    before = len(awx.objects)
    assert "Check mode ends here" in set_up(awx, home, options="--check")
    assert len(awx.objects) == before


def test_second_run_changes_nothing(awx, home):
    """Check mode is the stricter test: it also reports a request that would leave an object as it is."""
    first = set_up(awx, home)
    assert awx.sync(home / "runner", NEWEST).returncode == 0
    second = set_up(awx, home, options="--check", patch=False)
    assert "Refill the desktop pools" in second
    assert (" changed=0 " in first, " changed=0 " in second) == (False, True)
    assert KEY.strip() not in first + second
