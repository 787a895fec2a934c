# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _molecule."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KvmError
from ..plugin_utils._engine.results import failure
from ..plugin_utils._jobs.molecule.scenario import Scenario


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        """Create or destroy the instances, and return the `lines` for the user."""
        super().run(tmp, task_vars)
        if self._task.check_mode:
            # Molecule would take a skipped task for a success, and forget the instances.
            return {"failed": True, "msg": "The instances cannot be created or destroyed with --check; remove it."}
        scenario = Scenario()
        try:
            if self._task.args["phase"] == "create":
                changed = scenario.create(task_vars["groups"]["all"])
            else:
                changed = scenario.destroy()
        except KvmError as error:
            return failure(error)
        return {"changed": changed, "lines": scenario.lines or ["No changes."], "warnings": scenario.warnings}
