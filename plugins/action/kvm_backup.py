# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_backup, and by meta/runtime.yml of kvm_export and kvm_import."""

from __future__ import annotations

from typing import Any

from ..plugin_utils._actions.module_progress import ProgressAction


class ActionModule(ProgressAction):
    """Shows the progress of each run."""

    def execute(self, task_vars: Any) -> dict[str, Any]:
        return self.execute_with_progress(self._task.args, task_vars, True)
