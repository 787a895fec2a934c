# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
name: _preload
short_description: Load planners once for all tasks (internal)
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
description:
  - Only the playbooks of this collection use this. It can change in any release.
  - Each task runs in a new process for each host, which would compile the same files again. It inherits what the main
    process has loaded, and the keyword C(throttle) is evaluated there.
options:
  _terms:
    description: Names of planners, or V(site) for those of all its parts.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Read the hosts
  kvmops.datacenter._read:
    planner: _jobs/listing.py:LIST
  throttle: "{{ lookup('kvmops.datacenter._preload', '_jobs/listing.py:LIST') }}"
"""

RETURN = r"""
_raw:
  description: V(0), which is no limit for C(throttle).
  type: int
"""

import gc
from typing import Any

from ansible.plugins.loader import filter_loader, test_loader
from ansible.plugins.lookup import LookupBase

from ..action._begin import is_too_old

# The search for the imports of a module creates many objects, and none of them is garbage.
_OBJECTS_BETWEEN_COLLECTIONS = 100_000


class LookupModule(LookupBase):
    def run(self, terms: list[str], variables: Any = None, **_options: Any) -> list[int]:
        if is_too_old(variables["ansible_version"]):
            return [0]
        from ..plugin_utils._engine.planner import load_planner
        from ..plugin_utils._jobs.site import PARTS
        from ..plugin_utils._variables.declarations import inventory_options

        gc.set_threshold(_OBJECTS_BETWEEN_COLLECTIONS)
        for name in PARTS.values() if terms == ["site"] else terms:
            load_planner(name)
        inventory_options()
        filter_loader.get("ansible.builtin.default")
        test_loader.get("ansible.builtin.defined")
        # Otherwise, the garbage collector of each new process copies the memory of the main process.
        gc.freeze()
        return [0]
