# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_vm, and by meta/runtime.yml of kvm_fleet."""

from __future__ import annotations

from ..plugin_utils._actions.module_progress import VmAction


class ActionModule(VmAction):
    """Shows the progress of waits, and records the changes for the summary of a playbook."""
