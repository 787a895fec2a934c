# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and apply the access control of a host. No step gives a user more rights than before or after the plan."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._libvirt.cluster_records import MEMBER_FILE
from ..._system.commands import JOURNAL
from ..._system.distributions import host_family
from ..._system.files import deleted_files, read_text
from ..._system.machine import apply_plan, locked_system, require_system
from .rules import OPERATION, RULES, check_peer_uris, pack, plan_rules

Params = Mapping[str, Any]
# The longest wait for migrations, which a restart of libvirt would cancel.
_JOB_SECONDS = 600


def access_options() -> dict[str, Any]:
    """Return the argument spec of _access."""
    return {
        "state": {"type": "str", "choices": ["read", "present", "updated", "absent"], "required": True},
        "name": {"type": "str", "required": True},
        "rules": {"type": "str"},
        "admins": {"type": "dict"},
        "close_displays": {"type": "bool", "default": True},
    }


def configure_access(host: Hypervisor, params: Params, dry_run: bool) -> Outcome:
    """Bring the access control to a state. For `read`, the facts are the input of the planner."""
    require_system(host)
    plan = Plan(params["name"])
    if params["state"] == "read":
        return Outcome(plan.object_name, plan, facts=_facts())
    with locked_system():
        plan.changes += _PLANS[params["state"]](host, params, plan.warnings)
        return apply_plan(host, plan, dry_run)


def _facts() -> dict[str, Any]:
    family = host_family()
    packages = {"pkcheck": "polkitd" if family.package_manager == "apt" else "polkit", "nft": "nftables"}
    path = f"{os.defpath}:/usr/sbin"
    return {
        "rules": pack(read_text(RULES)),
        "missing_packages": [name for program, name in packages.items() if not shutil.which(program, path=path)],
        "package_manager": family.package_manager,
    }


def _update(host: Hypervisor, params: Params, _warnings: list[str]) -> Iterator[Change]:
    """Yield the changes that follow from the grants and the VMs. Another run may have removed the access control."""
    if read_text(RULES):
        yield from _rights(host, params)


def _rights(host: Hypervisor, params: Params) -> Iterator[Change]:
    from .displays import plan_displays

    yield from plan_rules(params["rules"])
    yield from plan_displays(host, params["admins"] if params["close_displays"] else None)


def _installation(host: Hypervisor, params: Params, warnings: list[str]) -> Iterator[Change]:
    from .driver import plan_driver

    check_peer_uris(peer["uri"] for peer in json.loads(read_text(MEMBER_FILE) or "{}").get("peers", {}).values())
    yield from _rights(host, params)
    yield from plan_driver(host, _JOB_SECONDS, warnings)


def _removal(host: Hypervisor, params: Params, _warnings: list[str]) -> Iterator[Change]:
    from .displays import plan_displays
    from .driver import plan_no_driver

    yield from plan_no_driver(host, _JOB_SECONDS)
    yield from plan_displays(host, None)
    yield from deleted_files(f"{JOURNAL}/{OPERATION}", RULES)


_PLANS = {"present": _installation, "updated": _update, "absent": _removal}
