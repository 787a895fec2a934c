# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of storage pools."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.plan import plan_pool
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.spec import PoolSpec, pool_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.state import PoolState, pool_facts
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

IMAGES = """
<pool type='dir'><name>images</name><uuid>35bb2ad9-388a-cdfe-461a-b8907f6e53fe</uuid><source/>
<target><path>/srv/images</path><permissions><mode>0711</mode><owner>0</owner><group>0</group></permissions></target>
</pool>"""
NAS = """
<pool type='netfs'><name>nas</name><source><host name='nas.test'/><dir path='/export'/><format type='nfs'/></source>
<target><path>/srv/nas</path></target></pool>"""


def state(xml: str = IMAGES, **more: Any) -> PoolState:
    tree = parse_xml(xml)
    return PoolState(**{"name": tree.findtext("name"), "tree": tree, "active": True, **more})


def lines(plan: Any) -> list[str]:
    return [change.summary for change in plan.changes]


def plan_lines(params: dict[str, Any], current: PoolState | None, **more: Any) -> list[str]:
    return lines(plan_pool(PoolSpec.from_params({"name": "images", **params}), current, **more))


DEFINE = "define pool images (dir at /srv/images)"
BUILD = "build pool images (create directory if missing)"
START, STOP = "start pool images", "stop pool images"
UNDEFINE = "undefine pool images (its volumes stay)"
AUTOSTART = "set autostart False -> True"

PLANS = [
    ({"target": "/srv/images/"}, None, [DEFINE, BUILD, START, AUTOSTART]),
    ({"target": "/srv/images", "build": False, "autostart": False}, None, [DEFINE, START]),
    ({"target": "/srv/images", "state": "present"}, None, [DEFINE]),
    ({"target": "/srv/images", "state": "inactive", "autostart": True}, None, [DEFINE, AUTOSTART]),
    ({"state": "absent"}, None, []),
    ({}, state(), []),
    ({"target": "//srv/./images/", "mode": "0711", "owner": 0, "type": "dir"}, state(), []),
    ({}, state(active=False), [BUILD, START]),
    ({"build": False}, state(active=False), [START]),
    ({"state": "present"}, state(active=False), []),
    ({"state": "inactive"}, state(), [STOP]),
    ({"autostart": True}, state(), [AUTOSTART]),
    ({"autostart": False}, state(autostart=True), ["set autostart True -> False"]),
    ({"mode": "0755"}, state(), [STOP, "set mode 0711 -> 0755", BUILD, START]),
    ({"mode": "0755", "state": "present"}, state(active=False), ["set mode 0711 -> 0755"]),
    ({"target": "/srv/b"}, state(active=False), ["set target /srv/images -> /srv/b", BUILD, START]),
    ({"target": "/srv/b", "state": "inactive"}, state(), [STOP, "set target /srv/images -> /srv/b"]),
    ({"state": "absent"}, state(), [STOP, UNDEFINE]),
    ({"state": "absent"}, state(active=False), [UNDEFINE]),
    ({"state": "absent"}, state(persistent=False), [STOP]),
    ({}, state(persistent=False), ["make transient pool images persistent"]),
    ({}, state(IMAGES.replace("'dir'", "'zfs'"), active=False), [START]),
]


@pytest.mark.parametrize(("params", "current", "expected"), PLANS)
def test_plan_pool(params: dict[str, Any], current: PoolState | None, expected: list[str]) -> None:
    assert plan_lines(params, current) == expected


REJECTED = [
    ({}, None, {}, "does not exist; set 'target'"),
    ({"target": "srv"}, None, {}, "not an absolute path"),
    ({"target": "/s", "mode": "711"}, None, {}, "is not a valid file mode"),
    ({"target": "/s", "owner": -1}, None, {}, "owner -1 is out of range"),
    (
        {"target": "/s", "type": "netfs", "source": {"host": "h"}},
        None,
        {},
        "type netfs requires dir in 'source'",
    ),
    ({"target": "/s", "source": {"host": "h"}}, None, {}, "type dir does not support host"),
    ({"source": {"dir": "/x"}}, state(), {}, "type dir does not support dir"),
    ({"type": "netfs"}, state(), {}, "is of type dir, which cannot be changed to netfs"),
    ({"target": "/srv/nas"}, None, {"others": [state(NAS)]}, "the target is already used by pool 'nas'"),
    ({"target": "/srv/nas"}, state(), {"others": [state(NAS)]}, "the target is already used by pool 'nas'"),
    (
        {"target": "/srv/b"},
        state(),
        {"users": ["web01"]},
        "target cannot be changed while VMs have disks in it (web01)",
    ),
    ({"state": "absent"}, state(), {"users": ["a", "b"]}, "VMs refer to it by name (a, b)"),
    ({"name": "a/b"}, None, {}, "Pool name 'a/b' cannot be used"),
]


@pytest.mark.parametrize(("params", "current", "more", "message"), REJECTED)
def test_plan_rejects_invalid_options(
    params: dict[str, Any], current: PoolState | None, more: dict[str, Any], message: str
) -> None:
    with pytest.raises(ValidationError) as caught:
        plan_lines(params, current, **more)
    assert message in str(caught.value)


def test_diff_of_removed_pool() -> None:
    diff = plan_pool(PoolSpec.from_params({"name": "images", "state": "absent"}), state()).diff()
    assert (diff["before"], diff["after"]) == ({"pool images state": "active", "pool images": "present"}, {})


def test_change_of_mode_while_vms_use_directory() -> None:
    assert "set mode 0711 -> 0755" in plan_lines({"mode": "0755"}, state(), users=["web01"])


@pytest.mark.parametrize("xml", [IMAGES, NAS])
def test_facts_are_valid_options(xml: str) -> None:
    current = state(xml)
    facts = pool_facts(current, current.name)
    options = {name: value for name, value in facts.items() if name in pool_options()}
    assert plan_lines(options, current) == []


def test_facts_of_netfs_pool() -> None:
    facts = pool_facts(state(NAS, capacity=10), "nas")
    assert facts["source"] == {"host": "nas.test", "dir": "/export", "format": "nfs"}
    assert (facts["type"], facts["target"], facts["capacity"]) == ("netfs", "/srv/nas", 10)


def test_diff_of_new_pool() -> None:
    params = {"name": "nas", "type": "netfs", "target": "/srv/nas", "source": {"host": "nas.test", "dir": "/export"}}
    diff = plan_pool(PoolSpec.from_params(params), None).diff()
    assert diff["after"]["pool nas"] == {key: value for key, value in params.items() if key != "name"}
