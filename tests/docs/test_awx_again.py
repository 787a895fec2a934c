# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbook of docs/awx.md, twice, against a fake of the API. The unit tests check the objects of the first run."""

from tests.unit.awx.test_awx import KEY, awx, home, set_up

__all__ = ["awx", "home"]


def test_second_run_changes_nothing(awx, home):
    awx.prefix = "/api/"
    first, second = set_up(awx, home), set_up(awx, home, patch=False)
    assert (" changed=0 " in first, " changed=0 " in second) == (False, True)
    assert KEY.strip() not in first + second
