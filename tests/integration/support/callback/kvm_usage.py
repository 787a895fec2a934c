# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Callback plugin that records which modules, roles, and playbooks of the collection have run."""

from __future__ import annotations

import os
import re

from ansible.plugins.callback import CallbackBase

DOCUMENTATION = r"""
name: kvm_usage
type: notification
short_description: Record what has run
description:
  - Appends the module, the role, and the playbook of each successful task to the file that the environment variable
    E(KVMOPS_USAGE) names, if it is set. Skipped tasks do not count.
"""

NAMES = {
    "module": re.compile(r"^kvmops\.datacenter\.(\w+)$"),
    "role": re.compile(r"/roles/(\w+)/tasks/"),
    "playbook": re.compile(r"/playbooks/(\w+)\.yml:"),
}


class CallbackModule(CallbackBase):
    """Ansible enables this plugin in all runs that use this directory."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "notification"
    CALLBACK_NAME = "kvm_usage"

    def v2_playbook_on_start(self, playbook):
        self.started = f"{playbook._file_name}:"

    def v2_runner_on_ok(self, result):
        if "KVMOPS_USAGE" not in os.environ:
            return
        task = result._task
        sources = {"module": task.action, "role": task.get_path(), "playbook": f"{self.started} {task.get_path()}"}
        lines = [f"{kind} {name}\n" for kind, text in sources.items() for name in NAMES[kind].findall(text)]
        # The action _read runs modules itself.
        lines += [f"module {name}\n" for name in result._result.get("modules", ()) if task.action.endswith("._read")]
        with open(os.environ["KVMOPS_USAGE"], "a", encoding="utf-8") as file:
            file.writelines(lines)
