# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook report: what it reads on each host. The package _report makes one document of this."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._host.monitoring.history import unpack
from ..._engine.plan import Reader
from ..._engine.planner import Planner
from ..backup.backups import targets_of
from .options import read_options
from .thumbnails import thumbnails


def _call(host: Reader, module: str, **arguments: Any) -> Facts:
    """Return the result of a module. The host stays in the play, which would end without hosts."""
    try:
        return host.preview(module, **arguments)
    except AnsibleConnectionFailure as error:
        return {"unreachable": True, "msg": str(error)}


def read(host: Reader) -> dict[str, Any]:
    """Return the `overview` of a host. If it is `silent`, that is the result with which it leaves the play later."""
    result = _call(host, "_overview", timeout=read_options(host.settings).timeout)
    if "packed" in result:
        return {"overview": result["packed"]}
    return {"silent": {"unreachable" if result.get("unreachable") else "failed": True, "msg": str(result.get("msg"))}}


def read_details(host: Reader) -> dict[str, Any]:
    """Return the answers to the questions in the values of the task, and the `errors` by source."""
    history = _call(host, "_history", **host.values["history"])
    found: dict[str, Any] = {
        "history": history.get("history"),
        "errors": {} if "history" in history else {"history": history.get("msg")},
    }
    details = dict(host.values["details"])
    try:
        details["backup_targets"] = targets_of(host.settings)
    except ValidationError as error:
        found["errors"]["backups"] = str(error)
    if any(details.values()):
        result = _call(host, "_overview", details=details, timeout=read_options(host.settings).timeout)
        lost: dict[str, Any] = {"errors": {"details": result.get("msg")}}
        values = unpack(result["packed"]) if "packed" in result else lost
        images, errors = thumbnails(values.get("screenshots") or {})
        found["errors"] |= values["errors"] | errors
        found.update(screenshots=images, records=values.get("records of other hosts") or {})
        found.update(backups=values.get("backups"))
    return found


OVERVIEW = Planner(read)
DETAILS = Planner(read_details)
