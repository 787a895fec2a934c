# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable kvm_access."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.access.grants import (
    Grant,
    at_least,
    level_on,
    read_grants,
    selector_of,
)

WEB = {"name": "web01", "state": "running", "owner": "alice", "project": "shop", "tags": ["web"], "template": "deb:3"}
DESKTOP = {"name": "desk-01", "state": "running", "owner": "alice", "stateless": True, "metadata": {"vm_pool": "desk"}}


@pytest.mark.parametrize(
    ("entry", "grant"),
    [
        ({"level": "user", "users": ["alice"]}, Grant("user", ("alice",), vms=("own",))),
        ({"level": "User", "users": "alice, bob,", "vms": "web*"}, Grant("user", ("alice", "bob"), vms=("web*",))),
        ({"level": "user", "users": [], "vms": None}, Grant("user")),
        ({"level": "admin", "groups": "AD\\domain admins"}, Grant("admin", (), ("AD\\domain admins",), ("all",))),
        ({"level": "power_user", "users": [1001], "vms": ["a"]}, Grant("power_user", ("1001",), vms=("own", "a"))),
        ({"level": "network_admin", "users": ["n@example.com"]}, Grant("network_admin", ("n@example.com",))),
    ],
)
def test_entries(entry, grant):
    assert read_grants([entry]) == [grant]


@pytest.mark.parametrize(
    ("entries", "message"),
    [
        ({"level": "user"}, "kvm_access is not a list"),
        (["alice"], "entry 1: it is not a dictionary"),
        ([{"users": ["a"]}], "it has no level"),
        ([{"level": "poweruser", "users": ["a"]}], "did you mean 'power_user'"),
        ([{"level": "user", "user": "a"}], "did you mean 'users'"),
        ([{"level": "user"}], "it names nobody"),
        ([{"level": "user", "users": [["a"]]}], "is not text"),
        ([{"level": "user", "users": [False]}], "is not text"),
        ([{"level": "user", "users": ["AD\nick"]}], r"invalid name 'AD\\nick'"),
        ([{"level": "user", "users": ["a" * 257]}], "use 1 to 256"),
        ([{"level": "admin", "users": ["a"], "vms": ["web01"]}], "vms cannot limit the level admin"),
        ([{"level": "storage_admin", "users": ["a"], "pools": ["x"]}], "pools cannot limit"),
    ],
)
def test_refused(entries, message):
    with pytest.raises(ValidationError, match=message):
        read_grants(entries)


def test_words():
    selecting = ["all", "web01", "web*", "vm_web01", "owner_alice", "project_shop", "tag_web", "template_deb", "on_h1"]
    others = ["web", "shop", "h1", "on_h2", "fleet_", "fleet_None", "owner_Alice", "tag_w*"]
    assert [word for word in selecting + others if selector_of([("h1", WEB)]).strictly(word)] == selecting


def test_a_name_never_joins_a_group():
    for word in ("own", "tag_web", "project_shop", "owner_alice"):
        assert level_on([Grant("user", ("ann",), vms=(word,))], "ann", (), {"name": word}) == ""


def test_a_group_needs_its_exact_name():
    """kvm_select also accepts the name that Ansible gives the group, which several tags can have."""
    selector = selector_of([("h1", {"name": "a", "tags": ["tier-1"]})])
    assert (selector.strictly("tag_tier-1"), selector.strictly("tag_tier_1")) == ({0}, set())


@pytest.mark.parametrize(
    ("user", "groups", "vm", "level"),
    [
        ("alice", ["staff"], WEB, "user"),
        ("alice", ["staff", "dev"], WEB, "power_user"),
        ("bob", ["staff"], WEB, ""),
        ("bob", ["dev"], WEB, "user"),
        ("carol", [], WEB, "viewer"),
        ("dave", ["ops", "staff"], WEB, "admin"),
        ("nina", [], WEB, ""),
        ("", ["staff"], {"name": "free"}, ""),
        ("alice", ["dev"], DESKTOP, "user"),
        ("alice", ["staff"], {**DESKTOP, "state": "stopped"}, ""),
        ("alice", ["staff"], {**DESKTOP, "state": "stopped", "stateless": False}, "user"),
    ],
)
def test_levels(user, groups, vm, level):
    entries = [
        {"level": "user", "groups": ["staff"]},
        {"level": "power_user", "groups": ["dev"], "vms": ["project_shop"]},
        {"level": "viewer", "users": ["carol"], "vms": ["all"]},
        {"level": "admin", "groups": ["ops"]},
        {"level": "network_admin", "users": ["nina"]},
    ]
    assert level_on(read_grants(entries), user, groups, vm) == level
    assert at_least(level, "user") == (level not in ("", "viewer"))


def test_allowed_objects():
    [grant] = read_grants([{"level": "power_user", "users": ["a"], "templates": ["debian-*"]}])
    assert grant.allows("templates", "debian-13")
    assert not grant.allows("templates", "windows")
    assert not grant.allows("pools", "default")
