# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backup policies: which VMs go to which target, and when. The playbook and the timers of the hosts share them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from posixpath import normpath
from typing import Any

from ..._core.errors import ValidationError
from ..._core.facts import Facts
from ..._core.selection import BARE, Selector, words_of
from ..._core.text import printable
from .spec import backup_options, checked_options

Policy = Mapping[str, Any]
# The options of kvm_backup that a policy can set, besides the target.
OPTIONS = ("keep", "bandwidth", "exclude_disks", "max_increments", "quiesce", "scratch")


def policy_options() -> dict[str, Any]:
    """Return the argument spec of a policy."""
    own = {name: {"type": "str"} for name in ("name", "target", "schedule")}
    return {**own, "select": {"type": "list", "elements": "str"}, **{name: backup_options()[name] for name in OPTIONS}}


def default_target(target: str | None, pools: Iterable[Any]) -> str:
    """Return the target that the user has set, or else the first pool with the role `backup`, or ""."""
    present = (pool for pool in pools if isinstance(pool, Mapping) and pool.get("state") != "absent")
    return target or next((str(pool["name"]) for pool in present if str(pool.get("role")).lower() == "backup"), "")


def read_policies(entries: Iterable[Policy], target: str) -> list[dict[str, Any]]:
    """Return policies with their target, and their selection as words. Raise ValidationError."""
    policies: dict[str, dict[str, Any]] = {}
    for entry in entries:
        name = str(entry.get("name") or "")
        label, select = f"Backup policy '{printable(name[:60])}'", entry.get("select")
        policy = {
            "name": name,
            "select": words_of("all" if select is None else select),
            "target": str(entry.get("target") or target),
            "schedule": " ".join(str(entry.get("schedule") or "").split()),
            **{option: entry[option] for option in OPTIONS if entry.get(option) is not None},
        }
        problems = {
            "its target is a relative path; set an absolute one, or a pool": policy["target"].find("/") > 0,
            "scratch is a relative path; set an absolute one": not str(policy.get("scratch") or "/").startswith("/"),
            "its name cannot be used; use up to 40 letters, digits, and hyphens": not re.fullmatch(
                r"[\w-]{1,40}", name, re.ASCII
            ),
            "two policies have this name; rename one": name in policies,
            "select is empty; set it to VMs, or remove it to select all": not policy["select"],
            "it has no target; set target or kvm_backup_target, or give a pool the role backup": not policy["target"],
        }
        for problem in filter(problems.get, problems):
            raise ValidationError(f"{label}: {problem}.")
        policies[name] = policy
    return list(policies.values())


def _check_targets(policies: Sequence[Policy], pools: Iterable[Any]) -> None:
    """Raise ValidationError if policies name a directory in two ways. Each would prune what the other one keeps."""
    paths = {pool.get("name"): pool.get("target") for pool in pools if isinstance(pool, Mapping)}
    first: dict[str, Policy] = {}
    for policy in policies:
        other = first.setdefault(normpath(str(paths.get(policy["target"]) or policy["target"])), policy)
        if normpath(other["target"]) != normpath(policy["target"]):
            raise ValidationError(
                f"Backup policy '{policy['name']}': its target '{printable(policy['target'])}' is the directory of "
                f"policy '{other['name']}'; set the target of both to '{printable(other['target'])}'."
            )


def inventory_policies(entries: Iterable[Policy], target: str | None, pools: Sequence[Any]) -> list[dict[str, Any]]:
    """Return the policies of an inventory with a default target and pools. Raise ValidationError."""
    policies = read_policies(entries, default_target(target, pools))
    _check_targets(policies, pools)
    return policies


def task_options(policy: Policy) -> dict[str, Any]:
    """Return the fields of BackupSpec that a policy sets. Raise ValidationError."""
    try:
        return checked_options({"names": [], **{option: policy.get(option) for option in OPTIONS}})
    except ValidationError as error:
        raise ValidationError(f"Backup policy '{policy['name']}': {error}") from error


def policies_of(policies: Sequence[Policy], host: str, vm: Facts) -> list[Policy]:
    """Return the first policy for each target that selects a VM. A second one would prune the backups of the first.

    A tag or a host without its prefix gives way to all other words. The word may mean a VM on another host, and its
    policy must not prune the backups that this VM has under another one.
    """
    # Released policies also select project shop:eu as project_shop, and the tag a,b as tag_a_b.
    short = {kind: str(vm.get(kind) or "").partition(":")[0] for kind in ("fleet", "project")}
    tags = [tag.replace(",", "_") for tag in vm.get("tags") or ()]
    selector = Selector([(host, vm), (host, {**vm, **short, "tags": tags})], bare=())
    certain, doubtful = [], []
    for policy in policies:
        meanings = {meaning for word in policy["select"] for meaning in selector.meanings(word)}
        if meanings.difference(BARE):
            certain.append(policy)
        elif meanings:
            doubtful.append(policy)
    by_target: dict[str, Policy] = {}
    for policy in (*certain, *doubtful):
        by_target.setdefault(normpath(policy["target"]), policy)
    return list(by_target.values())
