# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Networks, pools, and templates: all hosts plan before one is changed, and in which order they are changed."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs import networks, storage
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.templates import planner as templates

from tests.unit.plugins.plugin_utils.cluster.pictures import cluster, settings_of, steps_of

HOSTS = {"h1": [], "h2": [], "h3": []}
CHANGED = {"changed": True}
SHARED = {"name": "shared", "target": "/srv/shared", "shared": True, "role": "templates"}
LOCAL = {"name": "local", "target": "/srv/local"}
PLANNERS = [
    ("cluster_networking", networks.plan_networks, "kvm_network"),
    ("cluster_networking", networks.plan_networks, "kvm_security_group"),
    ("storage", storage.plan_storage, "kvm_pool"),
]


@pytest.mark.parametrize(("role", "plan", "module"), PLANNERS)
def test_refusal_of_one_host_stops_all(role, plan, module):
    facts = {"h1": {module: CHANGED}, "h3": {module: {"failed": True, "msg": "'lan' is in use."}}}
    with pytest.raises(ValidationError, match=r"^h3: 'lan' is in use\. Nothing was changed"):
        plan(cluster(role, HOSTS, facts=facts))


@pytest.mark.parametrize(("role", "plan", "module"), PLANNERS)
def test_nothing_is_deleted_while_a_host_is_dead(role, plan, module):
    facts = {"h1": {module: {**CHANGED, "deleted": ["lan"]}}}
    with pytest.raises(ValidationError, match="lan: a VM of h3, which did not answer, may use it"):
        plan(cluster(role, {"h1": [], "h2": []}, facts=facts))
    assert len(steps_of(plan(cluster(role, {"h1": [], "h2": []}, facts=facts, outside=["h3"])))) == 1


def test_interfaces_are_changed_in_batches():
    facts = {name: {"kvm_host_network": {**CHANGED, "host": {"missing_packages": []}}} for name in HOSTS}
    plan = networks.plan_networks(cluster("cluster_networking", HOSTS, facts=facts, batch_size=2))
    assert steps_of(plan) == [
        "interfaces:h1,h2",
        "verify_batch:h1,h2",
        "require_hosts",
        "interfaces:h3",
        "verify:h1,h2,h3",
    ]
    check_mode = networks.plan_networks(cluster("cluster_networking", HOSTS, facts=facts, check_mode=True))
    assert steps_of(check_mode) == ["interfaces:h1,h2,h3"]
    with pytest.raises(ValidationError, match="No more hosts are changed, because h1 failed"):
        networks.require_hosts(cluster("cluster_networking", {"h2": [], "h3": []}, step={"planned": list(HOSTS)}))


@pytest.mark.parametrize(
    ("pools", "changed", "expected"),
    [
        ([SHARED, LOCAL], HOSTS, ["create:h1", "create:h2,h3", "compare:h1,h2,h3"]),
        ([SHARED], (), ["compare:h1,h2,h3"]),
        ([LOCAL], HOSTS, ["create:h1,h2,h3"]),
        ([LOCAL], (), []),
    ],
)
def test_one_host_creates_shared_pools_first(pools, changed, expected):
    facts = {name: {"kvm_pool": CHANGED} for name in changed}
    assert steps_of(storage.plan_storage(cluster("storage", HOSTS, facts=facts, pools=pools))) == expected


@pytest.mark.parametrize(
    ("change", "is_valid"),
    [
        ({}, True),
        ({"type": "netfs", "state": "active", "read_only": "no", "shared": "yes"}, True),
        *(
            ({key: value}, False)
            for key, value in {"name": "b", "shared": "no", "read_only": "yes", "target": ""}.items()
        ),
        *((change, False) for change in ({"type": "logical"}, {"state": "absent"}, {"state": "inactive"})),
    ],
)
def test_pool_for_disk_locks(change, is_valid):
    problems = list(storage.check(settings_of("storage", pools=[{**SHARED, **change}], lock_pool="shared")))
    assert [text.startswith("Pool 'shared' cannot store disk locks") for text in problems] == [True] * (not is_valid)


def library(hosts=HOSTS, done=(), **values):
    """Return a cluster with a template in a shared pool, and one in a local pool."""
    facts = {name: {"options": {}, "all": [0, 1], "local": [1], "done": done} for name in hosts}
    return cluster("template_library", hosts, facts=facts, templates=[{"name": "a"}, {"name": "b"}], **values)


def test_first_host_creates_the_templates_that_others_copy():
    assert steps_of(templates.plan_templates(library())) == ["create:h1,h2,h3", "others"]
    assert steps_of(templates.plan_templates(library(done=[0, 1]))) == []
    peers = {"h1": "qemu+ssh://h1/system"}
    plan = templates.plan_templates(library(peer_uris=peers))
    assert steps_of(plan) == ["create:h1", "others"]
    assert [(part["indexes"], part["peers"]) for part in plan.parts.values()][:2] == [
        ([0, 1], []),
        ([1], [peers["h1"]]),
    ]
    results = {name: {"plan": {"hosts": plan.parts}} for name in HOSTS}
    assert steps_of(templates.plan_others(library(peer_uris=peers, results=results))) == ["create:h2,h3"]


def test_next_host_replaces_a_first_host_that_has_failed():
    results = {name: {"plan": {"hosts": templates.plan_templates(library()).parts}} for name in HOSTS}
    plan = templates.plan_others(library({"h2": [], "h3": []}, results=results))
    assert (steps_of(plan), plan.parts["h2"]["indexes"]) == (["create:h2"], [0, 1])


def test_unknown_template_is_refused():
    with pytest.raises(ValidationError, match="kvm_only_templates: nothing matches 'c'; choose from a, b"):
        templates.plan_templates(library(only="a, c"))
