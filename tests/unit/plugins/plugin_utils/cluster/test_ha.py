# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hosts with different versions of Pacemaker."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.ha import plan_configuration
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._cluster.picture import Cluster, Host

OLD, NEW = [3, 9], [3, 10]


def cluster(members, **schemas):
    hosts = {}
    for name, schema in schemas.items():
        inspected = {"config": "totem" * (name in members), "settings": {"remove": []}, "cluster_name": "kvm"}
        checked = {"schema": schema, "leader": 0, "needs_key": False, "needs_certificate": False}
        results = {"inspected": {"host": inspected}, "checked": {"host": checked}}
        hosts[name] = Host(name, {"state": "present"}, results=results)
    return Cluster(list(hosts), hosts)


@pytest.mark.parametrize("members", ["", "h2"])
def test_older_host_does_not_join(members):
    with pytest.raises(ValidationError, match="h1 cannot join a cluster with h2"):
        plan_configuration(cluster(members, h1=OLD, h2=NEW))


@pytest.mark.parametrize(
    ("members", "first"),
    [
        pytest.param("h1", OLD, id="a newer host joins"),
        pytest.param("h1 h2", OLD, id="rolling upgrade"),
        pytest.param("", [], id="check mode without packages"),
    ],
)
def test_other_combinations_are_planned(members, first):
    assert list(plan_configuration(cluster(members, h1=first, h2=NEW)).parts) == ["h1", "h2"]
