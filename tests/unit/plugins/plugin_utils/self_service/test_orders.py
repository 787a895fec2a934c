# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the grants allow of a request, and what its answer reveals."""

from __future__ import annotations

from collections import defaultdict

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine.picture import Cluster, Host
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.orders import order_for
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.quota import check_quotas
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.request import Refusal, Request
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.setup import (
    awx_access,
    awx_teams,
    sudo_users,
)
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.self_service.view import View

from tests.integration.support.job_templates import JOB_TEMPLATES

GRANTS = [
    {"level": "power_user", "users": ["ann"], "templates": ["debian"], "networks": ["lan"], "pools": ["slow"]},
    {
        "level": "power_user",
        "groups": ["dev"],
        "templates": ["big"],
        "networks": ["dmz"],
        "pools": ["*"],
        "vms": ["x*"],
    },
]
NEW = {"template": "debian", "ssh_key": "key"}


def view(**settings):
    common = {"state": "running", "fleet": None, "project": None, "tags": ["web"], "snapshots": []}
    owners = {"mine": "ann", "listed": "ann", "xenial": "bob", "Secret": "bob"}
    vms = [{**common, "name": name, "uuid": name, "owner": owner} for name, owner in owners.items()]
    names = {"network": ["dmz", "lan"], "pool": ["fast", "slow"]}
    state = {"vms": vms, "names": names, "templates": {"debian": {}, "big": {}, "other": {}}}
    given = {"access": GRANTS, "vms": [{"name": "listed"}], "vm_pools": [{"name": "desk"}], "cluster": "kvm_hosts"}
    values = defaultdict(lambda: None, {**given, "batch_size": "0", **settings})
    host = Host("h1", values, {"state": state, "request": {"groups": ["dev"], "uses": []}})
    groups = {"all": ["h1"], "kvm_hosts": ["h1"], "routers": []}
    return View("ann", [Cluster(["h1"], {"h1": host}, groups=groups, settings_of=lambda _name: values)])


@pytest.mark.parametrize(
    ("action", "name", "options", "message"),
    [
        ("create", "a", {**NEW, "template": "other"}, "choose one of: big, debian"),
        # No grant has both.
        ("create", "a", {**NEW, "network": "dmz"}, "choose one of: lan"),
        ("create", "a", {**NEW, "pool": "fast"}, "pool 'fast' is not among yours"),
        ("create", "a", {**NEW, "template": "big"}, "pool is not set"),
        ("create", "tag_web", NEW, "is invalid"),
        *(("create", name, NEW, "not available") for name in ("secret", "h1", "routers", "web", "all", "desk-07")),
        ("delete", "xenial", {}, "needs the level power_user"),
        ("delete", "listed", {}, "part of the inventory"),
        ("resize", "mine", {}, "set vcpus"),
        ("return", "mine", {}, "no desktop"),
        ("take", "desk", {}, "not among yours"),
    ],
)
def test_refusals(action, name, options, message):
    with pytest.raises(Refusal, match=message):
        order_for(view(), Request(action, name, options))


def test_hidden_and_missing_vm_get_the_same_answer():
    answers = []
    for name in ("Secret", "missing"):
        with pytest.raises(Refusal, match="is not among your VMs") as refusal:
            order_for(view(), Request("stop", name, {}))
        answers.append(str(refusal.value).replace(name, "NAME"))
    assert answers[0] == answers[1]


def test_viewer_cannot_start_a_vm():
    grants = [{"level": "viewer", "users": ["ann"], "vms": ["xenial"]}]
    with pytest.raises(Refusal, match="you have viewer"):
        order_for(view(access=grants), Request("start", "xenial", {}))


def test_error_with_a_hidden_vm_is_only_logged():
    refusal = view().refusal("mine", "VM 'mine': the volume is used by Secret.")
    assert "Secret" not in str(refusal)
    assert "Secret" in refusal.detail
    assert "xenial" in str(view().refusal("mine", "VM 'mine': the volume is used by xenial."))


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ({}, "has no quota"),
        ({"quotas": [{"owner": "bob", "vcpus": 9}]}, "has no quota"),
        ({"self_service_quota": {"vcpus": 3}}, "the limit is 3"),
        ({"self_service_quota": {"vcpus": 9}, "quotas": [{"owner": "ann", "vcpus": 2}]}, "the limit is 2"),
        ({"self_service_quota": {"vcpus": 9}, "quotas": [{"project": "shop", "vcpus": 1}]}, "the limit is 1"),
    ],
)
def test_quotas(settings, message):
    use = {"owner": "ann", "project": "shop", "vcpus": 1}
    usage = {"h1": [{"name": "mine", "uuid": "mine", "before": use, "after": {**use, "vcpus": 4}}]}
    with pytest.raises(Refusal, match=message):
        check_quotas(view(**settings), order_for(view(), Request("resize", "mine", {"vcpus": 4})), usage)


def test_names_cannot_change_the_rule_of_sudo():
    grants = [
        {"level": "user", "users": ["ALL", "%wheel", "a, b"], "groups": ["x y"]},
        {"level": "network_admin", "users": "n"},
    ]
    assert sudo_users([grants]) == [r"%x\x20y", r"\x41\x4c\x4c", r"a\x2c\x20b"]


def test_teams_never_share_lists_or_consoles():
    teams = awx_teams([[*GRANTS, {"level": "admin", "users": ["root"]}]], "kvm", list(JOB_TEMPLATES))
    current = {"users": ["ann", "bob"], "teams": [], "templates": [], "members": {"kvm power_user: dev": ["bob"]}}
    templates = awx_access(teams, "kvm", JOB_TEMPLATES["self_service"]["survey"], current)["templates"]
    readers = [template["user"] for template in templates if {"list", "console"} & {*template["survey"][0]["choices"]}]
    assert readers == ["ann", "bob"]
    assert not [team for team in teams if "kvm self_service" in team["templates"]]
