# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of migrations, and the policies."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.policies import ABORT, POLICIES, POST_COPY
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.spec import (
    check_options,
    destination_uri,
    migration_options,
    migration_specs,
)


def params(**options: Any) -> dict[str, Any]:
    """Return all options of kvm_migrate, with defaults for those that are not given."""
    defaults = {name: option.get("default") for name, option in migration_options().items()}
    others = {"name": None, "names": None, "move_disks": None, "bandwidth": None, "timeout": None}
    return {**defaults, **others, "destination": "h2", **options}


@pytest.mark.parametrize(
    ("destination", "uri"),
    [
        ("h2", "qemu+ssh://root@h2/system?no_tty=1"),
        ("qemu+tls://h2.example.org/system", "qemu+tls://h2.example.org/system"),
    ],
)
def test_destination_uri(destination: str, uri: str) -> None:
    assert destination_uri(destination) == uri


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"name": "a", "connections": 0}, "connections 0 is out of range; set 1 to 255."),
        ({}, "Set exactly one of name, names, and all; they select the VMs."),
        ({"name": "a", "all": True}, "Set exactly one of name, names, and all; they select the VMs."),
        ({"name": "a", "destination": None}, "Set either destination or move_disks; the other one needs another task."),
        ({"name": "a", "move_disks": []}, "Set either destination or move_disks; the other one needs another task."),
        (
            {"all": True, "destination": None, "move_disks": [{}]},
            "all requires 'destination'; set names to move the disks of several VMs.",
        ),
    ],
)
def test_invalid_selection(options: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        check_options(params(**options))
    assert str(error.value) == message


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"destination": "qemu+tcp://h2/system"}, "is not encrypted"),
        ({"encryption": "tunnel", "post_copy": True}, "A tunnel does not support post-copy"),
        ({"encryption": "tunnel", "connections": 2}, "A tunnel does not support 'connections' greater than 1"),
        ({"connections": 2, "compression": True}, "Several connections do not support compression"),
        ({"connections": 2, "policy": "post_copy"}, "Several connections do not support post-copy"),
    ],
)
def test_options_that_qemu_does_not_support_together(options: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        migration_specs(params(**options), ["a"])


def test_single_options_change_the_policy() -> None:
    def policy(**options: Any) -> Any:
        return migration_specs(params(**options), ["a"])[0].policy

    assert policy() == POLICIES["minimal_downtime"]
    assert policy(policy="post_copy").uses_post_copy
    assert policy(post_copy=True).steps[-1][1] == POST_COPY
    assert policy(policy="post_copy", post_copy=False).steps[-1][1] == ABORT
    fixed = policy(max_downtime=2000, auto_converge=False, compression=True)
    assert (fixed.downtime, fixed.steps, fixed.auto_converge, fixed.compression) == (2000, ((20, ABORT),), False, True)


def test_steps_are_in_order() -> None:
    for policy in POLICIES.values():
        iterations = [step[0] for step in policy.steps]
        assert iterations == sorted(set(iterations))
