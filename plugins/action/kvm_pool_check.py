# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_pool_check. It adds the deprecated result `clock`."""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Any

from ansible.plugins.action.normal import ActionModule as Normal


class ActionModule(Normal):
    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        """Run the module. The host reads its clock at some moment between the start and the end of `date`."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        if self._task.args.get("step") == "write" and not result.get("failed"):
            start = time.time()
            output = self._low_level_execute_command("LC_ALL=C date +%s.%N")["stdout"]
            uncertainty = (time.time() - start) / 2
            # A login script may print other lines first.
            with suppress(IndexError, ValueError):
                offset = float(output.split()[-1]) - start - uncertainty
                result["clock"] = {"offset": offset, "uncertainty": uncertainty}
        return result
