# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Results of the internal actions."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils._core.errors import KvmError
from .plan import Report


def failure(error: KvmError) -> dict[str, Any]:
    """Return the result for an error, without a traceback."""
    if isinstance(error, Report):
        # As for the module debug, the default callback then gives each line its own.
        return {"failed": True, "changed": False, "msg": error.lines, "_ansible_verbose_always": True}
    return {"failed": True, "changed": False, "msg": str(error)}


def with_variables(action: Any, result: dict[str, Any], variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return a result that also sets variables of the host. Before ansible-core 2.21, an action can only set facts."""
    if variables and hasattr(action, "register_host_variables"):
        action.register_host_variables(dict(variables))
    elif variables:
        result["ansible_facts"] = {**result.get("ansible_facts", {}), **variables}
    return result
