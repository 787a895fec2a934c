# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner of the role access_control, and the data of its rules."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.access.rules import check_peer_uris, pack, unpack
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.access import planner as access
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.access.grants import read_grants
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.access.policy import (
    losers,
    policy_in,
    policy_of,
    rules_of,
    vm_table,
)

from tests.unit.plugins.plugin_utils.cluster.pictures import MEMBERS, cluster, steps_of, vm

GRANTS = [{"level": "user", "groups": ["staff"]}, {"level": "viewer", "users": ["vic"], "vms": ["project_shop"]}]
WEB, DB = vm("web", uuid="1", owner="alice", project="shop"), vm("db", uuid="2", owner="bob")


def policy(*vms, grants=GRANTS):
    found = read_grants(grants)
    return policy_of(found, ["prometheus"], vm_table(found, [("h1", each) for each in vms], ()))


def refreshed(vms, installed, **options):
    rules = {"_access": {"host": {"rules": pack(rules_of(installed)[0] if installed else "")}}}
    picture = cluster("access_control", vms, facts=dict.fromkeys(vms, rules), **{"grants": GRANTS, **options})
    plan = access.plan_refresh(picture)
    return plan, policy_in(unpack(plan.steps[0]["rules"])[0])


@pytest.mark.parametrize(
    ("installed", "options", "steps"),
    [
        (policy(WEB, DB), {}, []),
        (None, {}, []),
        (policy(WEB), {}, ["configure:h1,h2,h3", "again"]),
        (policy(WEB), {"step": {"name": "again"}}, ["configure:h1,h2,h3"]),
        (policy(WEB), {"check_mode": True}, ["configure:h1,h2,h3"]),
    ],
)
def test_steps(installed, options, steps):
    assert steps_of(refreshed({"h1": [], "h2": [WEB], "h3": [DB]}, installed, **options)[0]) == steps


def test_vms_of_a_dead_host_keep_their_entries(capsys):
    assert list(refreshed({"h1": [WEB], "h2": []}, policy(WEB, DB), grants=GRANTS[:1])[1]["vms"]) == ["1", "2"]
    assert "on h3: the rights that vic lost are NOT REVOKED" in " ".join(capsys.readouterr().err.split())
    assert list(refreshed({**dict.fromkeys(MEMBERS, ()), "h1": [WEB]}, policy(WEB, DB))[1]["vms"]) == ["1"]


@pytest.mark.parametrize(("hosts", "notes"), [(MEMBERS, 1), (["h1", "h2"], 0)])
def test_word_without_a_vm_gets_a_note_only_if_all_hosts_answer(hosts, notes):
    facts = {name: {"_access": {"host": {"rules": pack(""), "missing_packages": []}}} for name in hosts}
    picture = cluster("access_control", dict.fromkeys(hosts, (DB,)), facts=facts, grants=GRANTS)
    picture = replace(picture, settings_of=lambda _name: {"peer_uri": None})
    assert sum("matches project_shop" in note for note in access.plan_access(picture).notes) == notes


@pytest.mark.parametrize(
    ("facts", "ha", "power"),
    [
        ({}, {"vms": {"db": {}}}, ["init-control", "stop", "start"]),
        ({}, {"vms": {"web": {}}}, []),
        ({}, {"error": "no answer"}, []),
        ({"incomplete": True}, {}, []),
        ({"filtered": True}, {}, ["init-control"]),
        ({"stateless": True, "metadata": {"vm_pool": "desk"}}, {}, ["init-control", "stop"]),
    ],
)
def test_power(facts, ha, power):
    vms = {"h1": [{**WEB, **facts}], "h2": [], "h3": []}
    assert refreshed(vms, None, states={"h1": {"ha": ha}})[1]["vms"]["1"]["power"] == power


def test_copies_with_one_uuid_have_only_common_rights():
    assert policy(WEB, {**DB, "uuid": "1"})["vms"] == {}


def test_names_stay_data():
    name = '\n})(\n"]); \u2028 {{ 1 }} \\'
    rules = rules_of(policy({**WEB, "owner": name}))[0]
    assert rules.isascii()
    assert policy_in(rules)["vms"]["1"]["owner"] == name
    assert policy_in(rules.replace('"format": 1', '"format": 2'))["vms"] == {}


@pytest.mark.parametrize(
    ("new", "names"),
    [
        (policy(WEB, DB), []),
        (policy({**WEB, "owner": "bob"}), ["alice"]),
        (policy({**WEB, "project": None}), ["vic"]),
        (policy(WEB, grants=GRANTS[1:]), ["alice", "group staff"]),
    ],
)
def test_losers(new, names):
    assert losers(policy(WEB), new) == names


@pytest.mark.parametrize("uri", ["qemu+tls://h1/system", "qemu+tcp://h1/system", "qemu://h1/system"])
def test_peers_without_a_user(uri):
    check_peer_uris(["qemu+ssh://root@h1/system", "h1", ""])
    with pytest.raises(ValidationError, match="set kvm_peer_uri"):
        check_peer_uris([uri])
