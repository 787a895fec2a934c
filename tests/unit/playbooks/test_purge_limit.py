# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks limit a purge, also if the inventory sets no limit."""

from __future__ import annotations

import pytest
import yaml
from jinja2.nativetypes import NativeEnvironment

from tools.link import ROOT


@pytest.mark.parametrize(
    ("name", "inventory", "expected"),
    [
        ("vm_fleet_purge_limit", {}, 50),
        ("vm_fleet_purge_limit", {"kvm_purge_limit": 10}, 10),
        ("vm_fleet_purge_all", {}, False),
    ],
)
def test_limit_reaches_the_role(name, inventory, expected):
    template = yaml.safe_load((ROOT / "playbooks" / "vars" / "roles.json").read_text())[name]
    assert NativeEnvironment().from_string(template).render(inventory) == expected
