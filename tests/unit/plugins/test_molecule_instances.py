# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs for the platforms of a scenario of Molecule."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.molecule.instances import run_id, vms_of

RUN = {"id": "0a", "key": "KEY", "metadata": {"molecule_created": "now"}}


def test_options_of_the_user_are_kept():
    own = {"tags": "db, eu", "metadata": {"a": "b"}, "cloud_init": {"users": [{"name": "ann"}]}, "timeout": 5}
    (vm,) = vms_of([{"name": "db", "groups": ["x"], **own}], RUN)
    assert [user["name"] for user in vm.pop("cloud_init")["users"]] == ["ann", "molecule"]
    assert vm == {
        "name": "db-0a",
        "state": "running",
        "wait_for": "ip",
        "timeout": 5,
        "tags": ["db", "eu", "molecule"],
        "metadata": {"a": "b", "molecule_created": "now"},
    }


def test_key_for_the_default_user():
    (vm,) = vms_of("- {name: db, user: debian, cloud_init: {ssh_authorized_keys: OWN}}", RUN)
    assert vm["cloud_init"] == {"ssh_authorized_keys": ["OWN", "KEY"]}


def test_comment_of_the_key_does_not_change_the_run():
    assert run_id("ssh-rsa AAAA1 ann") == run_id("ssh-rsa AAAA1") != run_id("ssh-rsa AAAA2")


@pytest.mark.parametrize(
    ("instances", "message"),
    [
        ("[", "is not YAML"),
        ([], "List 1 to 100"),
        ([{"name": "a"}] * 101, "List 1 to 100"),
        (["a"], "has no name"),
        ([{"name": "a b"}], "no host name"),
        ([{"name": "a", "image": "debian"}], "image"),
        ([{"name": "a", "renamed_from": "db01"}], "'renamed_from' is not for"),
        ([{"name": "a", "disks": [{"path": "/data.raw"}]}], "is an existing image"),
        ([{"name": "a", "metadata": "a=b"}], "'metadata' is text"),
    ],
)
def test_invalid_instances(instances, message):
    with pytest.raises(ValidationError, match=message):
        vms_of(instances, RUN)
