# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The public names of each release still exist. `python -m tools.releases` generates the lists in this directory."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tools.link import link_collection
from tools.releases import REQUIRED, Name, export, public_names, releases, stored_names

# The default is the same for disk moves. It is not in the argument spec, because migrations have no time limit.
MOVED_DEFAULTS = {("module", "kvm_migrate", "option", "timeout:=600")}
# The default has {user} instead. That is root without become, and if the login with become fails.
MOVED_DEFAULTS |= {("inventory", "kvm", "option", "uri_template:=qemu+ssh://root@{host}/system")}
# The default is the same for templates. It is not in the argument spec, because clone_of makes full clones.
MOVED_DEFAULTS |= {("module", "kvm_vm", "option", "clone:=linked")}
# This variable is ignored, so its default has no effect.
IGNORED_DEFAULTS = {("variable", "storage_max_clock_skew:=1")}


@pytest.fixture(scope="module")
def present() -> set[Name]:
    return public_names(link_collection())


def broken_promises(released: set[Name], present: set[Name]) -> list[Name]:
    """Return the names, choices, and defaults that are gone, and the options that have become required."""
    # An option without suboptions accepts any key.
    leaves = {name for name in present if name[0] == "variable" or "option" in name} - {name[:-1] for name in present}
    gone = {
        name
        for name in released - present
        if not name[-1].endswith(REQUIRED) and not any(name[:length] in leaves for length in range(len(name)))
    }
    owners = released | {name[:-1] for name in released if name[:-1] != ("variable",)}
    required = {name for name in present - released if name[-1].endswith(REQUIRED) and name[:-1] in owners}
    return sorted(gone | required)


@pytest.mark.parametrize("commit", releases())
def test_public_names_of_a_release_still_exist(commit: str, present: set[Name]) -> None:
    assert broken_promises(stored_names(commit) - MOVED_DEFAULTS - IGNORED_DEFAULTS, present) == []


def test_lists_contain_each_kind_of_name() -> None:
    assert {"d43bea4", "54f2657"} <= set(releases())
    assert stored_names("d43bea4") > {
        ("module", "kvm_pool", "option", "warn_above"),
        ("module", "kvm_vm", "option", "disks", "bus=sata"),
        ("module", "kvm_vm", "option", "name!"),
        ("module", "kvm_vm", "result", "observed", "unfinished"),
        ("filter", "from_catalogue", "option", "catalogue"),
        ("filter", "cluster_pools", "result", "roles"),
        ("lookup", "image_catalogue"),
        ("inventory", "kvm", "guest", "kvm_ips"),
        ("role", "storage", "main"),
        ("playbook", "site"),
        ("tag", "pools"),
        ("group", "kvm", "kvm_vm"),
        ("variable", "kvm_max_clock_skew"),
        ("variable", "vm_fleet_planned", "networks"),
        ("variable", "storage_result_shared"),
    }


@pytest.mark.parametrize(
    ("released", "now", "broken"),
    [
        ("a", "a b", ""),
        ("a b", "a", "b"),
        ("a a=x a=y", "a a=x", "a=y"),
        ("a a:=1", "a a:=2", "a:=1"),
        ("a a!", "a", ""),
        ("a", "a a!", "a!"),
        ("a", "a b b!", "b!"),
        ("a", "a b b.c b.c!", ""),
        ("a a.b a.c", "a a.b", "a.c"),
        ("a a.b", "a", ""),
    ],
)
def test_comparison_of_options(released: str, now: str, broken: str) -> None:
    def names(text: str) -> set[Name]:
        return {("module", "kvm_vm", "option", *path.split(".")) for path in text.split()}

    assert set(broken_promises(names(released), names(now))) == names(broken)


def test_missing_commit_is_explained(tmp_path: Path) -> None:
    with pytest.raises(
        LookupError, match=re.escape("not in the history of this checkout; run 'git fetch --unshallow'")
    ):
        export("0" * 40, tmp_path)
