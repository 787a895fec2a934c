# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of the modules that need nothing special. meta/runtime.yml assigns it to the others."""

from __future__ import annotations

from ..plugin_utils._actions.module_action import ModuleAction


class ActionModule(ModuleAction):
    """Records the changes for the summary of a playbook."""
