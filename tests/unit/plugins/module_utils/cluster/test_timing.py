# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timeouts that kvm_ha_cluster writes into the configuration of Corosync, and those that it refuses."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.layout import compute_layout

from tests.unit.plugins.module_utils.cluster.test_cluster_layout import reports


@pytest.mark.parametrize(
    ("settings", "token", "consensus"),
    [({}, "3650", "4380"), ({"profile": "fast"}, "1000", "1200"), ({"timeouts": {"token": 10}}, "10000", "12000")],
)
def test_a_running_cluster_gets_the_timeouts(settings: dict[str, Any], token: str, consensus: str) -> None:
    """Corosync would add its coefficient to the token for each node after the second one."""
    totem = compute_layout(reports("123", "123", **settings)).config.find("totem").values
    assert (totem["token"], totem["consensus"], totem["token_coefficient"]) == (token, consensus, "0")


def test_contradictory_timeouts_are_refused() -> None:
    with pytest.raises(ValidationError, match=r"Corosync needs 1\.2 times 'token'; set it to between 6 and"):
        compute_layout(reports("123", "123", timeouts={"token": 5, "consensus": 2}))


def test_timeouts_only_change_on_all_hosts_together() -> None:
    with pytest.raises(ValidationError, match="are not part of this run: h3;"):
        compute_layout(reports("12", "123", timeouts={"token": 10}))
