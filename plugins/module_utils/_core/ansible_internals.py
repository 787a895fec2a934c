# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All that modules use of the private interface of ansible-core. test_ansible_internals.py fails if it changes."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.basic import AnsibleModule


class ModuleWithHooks(AnsibleModule):
    """The constructor of AnsibleModule converts and logs the arguments, and has no public way to see them before."""

    params: dict[str, Any]

    def prepare_arguments(self) -> None:
        """Change `params`, which Ansible has neither checked nor converted yet."""
        raise NotImplementedError

    def arguments_to_log(self) -> dict[str, Any]:
        """Return what Ansible may write to the journal of the host."""
        raise NotImplementedError

    def _load_params(self) -> None:
        super()._load_params()
        self.prepare_arguments()

    def _log_invocation(self) -> None:
        params = self.params
        self.params = self.arguments_to_log()
        super()._log_invocation()
        self.params = params
