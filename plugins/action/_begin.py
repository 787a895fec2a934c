# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of _begin, the first task of each playbook. Older versions of ansible-core must be able to load it."""

from __future__ import annotations

from typing import Any

from ansible import context
from ansible.plugins.action import ActionBase

OLDEST = (2, 18)


def is_too_old(version: Any) -> bool:
    """Return whether the variable ansible_version names a version that cannot load the collection."""
    return (version["major"], version["minor"]) < OLDEST


class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        """Check the control node and the variables, and return the parts that are `used`."""
        super().run(tmp, task_vars)
        # Ansible only warns about requires_ansible of meta/runtime.yml.
        version = task_vars["ansible_version"]
        if is_too_old(version):
            message = (
                f"ansible-core {version['full']}: kvmops.datacenter needs {OLDEST[0]}.{OLDEST[1]} or newer; upgrade "
                "ansible-core on the control node. In AWX, select an execution environment that you have built as in "
                "docs/awx.md."
            )
            return {"failed": True, "msg": message}
        from ..module_utils._core.errors import KvmError
        from ..plugin_utils._engine import summary, survey
        from ..plugin_utils._engine.bmcs import hosts_with_bmc
        from ..plugin_utils._engine.play import Play
        from ..plugin_utils._engine.results import failure
        from ..plugin_utils._jobs.self_service.launch import check_launch
        from ..plugin_utils._jobs.site import used_parts

        if "job_template" in self._task.args:
            extra_vars = self._task.get_variable_manager().extra_vars
            try:
                check_launch(self._task.args["job_template"], extra_vars, context.CLIARGS.get("subset"))
            except KvmError as error:
                return failure(error)
        summary.begin()
        play = Play(self._task, self._templar, task_vars)
        survey.begin(dict(hosts_with_bmc(play)))
        try:
            return {"changed": False, "used": used_parts(play, self._task.args.get("parts", ()))}
        except KvmError as error:
            return failure(error)
