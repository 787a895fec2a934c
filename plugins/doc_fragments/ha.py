# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the options of kvm_ha. They are declared in module_utils/_failover/spec.py."""

from __future__ import annotations

import json

from ..module_utils._core.options import to_documentation
from ..module_utils._failover.spec import RESOURCE_OPTIONS

_OPTIONS = {name: to_documentation(option) for name, option in RESOURCE_OPTIONS.items()}
_LIST = {
    "description": "List of VMs, each with the options of a single VM. Set either this option, or O(vm).",
    "type": "list",
    "elements": "dict",
    "suboptions": _OPTIONS,
}


class ModuleDocFragment:
    """Fragment for one VM, or a list of VMs."""

    # The annotation is needed: ansible-test expects a literal in a plain assignment. JSON is valid YAML.
    DOCUMENTATION: str = json.dumps(
        {"options": {**_OPTIONS, "vm": {**_OPTIONS["vm"], "required": False}, "vms": _LIST}}
    )
