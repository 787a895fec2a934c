# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The deprecated option `step` of kvm_pool_check: each host writes a probe, called a mark, and returns its errors."""

from __future__ import annotations

import time
from collections.abc import Mapping
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._libvirt.pool_types import DIRECTORIES
from .shared_check import check_access, is_same_storage, remove_probe, volume_names, write_probe
from .state import pool_facts, read_pool

_RESULTS = {"write": ("marks",), "read": ("missing", "volumes"), "remove": ()}


def run_step(host: Hypervisor, params: Mapping[str, Any], dry_run: bool) -> dict[str, Any]:
    """Run one step, and return its result. An error in a pool does not fail the task."""
    result: dict[str, Any] = {"pools": [], "errors": {}, "marks": [], "missing": [], "volumes": {}}
    for name, read_only in {pool["name"]: pool["read_only"] for pool in params["pools"]}.items():
        facts = pool_facts(read_pool(host, name), name)
        result["pools"].append({key: facts[key] for key in ("name", "state", "type", "target") if key in facts})
        if facts["state"] == "active" and (params["step"] == "read" or not dry_run):
            try:
                with libvirt_errors(f"Pool '{name}' cannot be checked"):
                    _run_in_pool(host, name, not read_only and facts["type"] in DIRECTORIES, params, result)
            except KvmError as error:
                result["errors"][name] = str(error)
    return {key: result[key] for key in ("pools", "errors", *_RESULTS[params["step"]])}


def _run_in_pool(
    host: Hypervisor, name: str, takes_marks: bool, params: Mapping[str, Any], result: dict[str, Any]
) -> None:
    pool, step = host.require_active_pool(name), params["step"]
    marks = [mark for mark in params["marks"] if mark["pool"] == name]
    if not takes_marks:
        if step == "read":
            result["volumes"][name] = volume_names(host, pool)
    elif step == "write":
        probe = write_probe(host, pool, read_only=False, dry_run=False)
        if "error" in probe:
            raise KvmError(probe["error"])
        result["marks"].append({"pool": name, "name": probe["name"]})
        check_access(host, name, pool.storageVolLookupByName(probe["name"]).path())
    elif step == "read":
        deadline = time.monotonic() + params["timeout"]
        while (marks := [m for m in marks if not is_same_storage(host, pool, m)]) and time.monotonic() < deadline:
            time.sleep(1)
        result["missing"] += marks
    else:
        for mark in marks or [{"name": ""}]:
            remove_probe(host, pool, mark["name"])
