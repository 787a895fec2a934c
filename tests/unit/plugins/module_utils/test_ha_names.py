# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A host that was renamed in the inventory, and whose node has kept its name."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover import plan, state
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.definition import ClusterVm, write_vms
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.member import Member
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

MEMBER = Member("h2", "", {"h1": {"host": "h1"}, "h2": {"host": "kvm2"}})
VM = ClusterVm("a", "1", prefer=("h2",))
HOST: Any = SimpleNamespace()
STATUS = """<status><nodes><node name="h1" online="true"/><node name="h2" online="true"/></nodes>
<resources><resource id="vm-a"><node name="h2"/></resource></resources>
<failures><failure op_key="vm-a_start_0" task="start" node="h2"/></failures></status>"""


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> plan.Cluster:
    cib, status = parse_xml("<cib><configuration><resources/><constraints/></configuration></cib>"), parse_xml(STATUS)
    write_vms(cib[0], {"a": vars(VM)})
    monkeypatch.setattr(state, "read_cib", lambda _host: cib)
    monkeypatch.setattr(state, "read_status", lambda _host: status)
    for name in ("current_status", "simulate"):
        monkeypatch.setattr(plan, name, lambda *_arguments: state.Status(status, MEMBER.name_of))
    return plan.Cluster(HOST, MEMBER)


@pytest.mark.parametrize("names", [("kvm2",), ("h2",), ("h2", "kvm2")])
def test_options_name_the_node_by_either_name(cluster: plan.Cluster, names: tuple[str, ...]) -> None:
    assert cluster.plan_update("a", VM, {"prefer": names}).values == {}
    update = cluster.plan_update("a", VM, {"prefer": (), "avoid": names})
    assert update.values == {"prefer": (), "avoid": ("h2",)}
    assert update.summary == "set ha.prefer [kvm2] -> []; set ha.avoid [] -> [kvm2]"


@pytest.mark.parametrize(("name", "message"), [("kvm2", "both prefers and avoids kvm2;"), ("x", "from h1, kvm2,")])
def test_errors_have_the_new_name(cluster: plan.Cluster, name: str, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        cluster.plan_update("a", VM, {"avoid": (name,)})


@pytest.mark.usefixtures("cluster")
def test_facts_have_the_new_name() -> None:
    facts = state.cluster_facts(HOST, MEMBER)
    assert (facts["node"], list(facts["nodes"]), facts["failures"][0]["host"]) == ("kvm2", ["h1", "kvm2"], "kvm2")
    assert [facts["vms"]["a"][key] for key in ("host", "prefer", "held_by")] == ["kvm2", ("kvm2",), None]
