# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the VM options, shared by kvm_vm, kvm_fleet and kvm_template.

The options are declared with each property and device in module_utils/_domain and module_utils/_vm/lifecycle.
"""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.option_schema import (
    template_documentation,
    vm_documentation,
)


def _with_references(options: dict[str, Any], prefix: str) -> dict[str, Any]:
    """Add a prefix to the names of options that the descriptions refer to."""
    prefixed: dict[str, Any] = json.loads(json.dumps(options).replace("O(", f"O({prefix}"))
    return prefixed


_NAME = {"description": "Name of the VM. Must be unique in the list.", "type": "str", "required": True}
_FLEET = {
    "vms": {
        "description": [
            (
                "VMs, each with the options of M(kvmops.datacenter.kvm_vm). Options that are not set for a VM are "
                "taken from O(defaults), then from the defaults of that module."
            ),
        ],
        "type": "list",
        "elements": "dict",
        "required": True,
        "suboptions": {"name": _NAME, **_with_references(vm_documentation(with_defaults=False), "vms[].")},
    },
    "defaults": {
        "description": "Default options for all VMs in O(vms).",
        "type": "dict",
        "suboptions": _with_references(vm_documentation(with_defaults=False), "defaults."),
    },
}

_TEMPLATE = {
    "defaults": {
        "description": [
            (
                "Default options for VMs created from the template, in the format of M(kvmops.datacenter.kvm_vm). "
                "Options that are set for a VM take precedence. Lists and dictionaries are replaced, not merged."
            ),
            "Only used when a VM is created. Existing VMs are not changed.",
            (
                "The defaults are stored in the pool, where all its users can read them. Options that can contain "
                "secrets are therefore not supported, such as passwords, files, commands, and "
                "O(kvmops.datacenter.kvm_vm#module:cloud_init.user_data)."
            ),
            "Options that are specific to one VM, such as addresses, are not supported.",
            "Replaces all existing defaults. Set it to V({}) to remove them.",
        ],
        "type": "dict",
        "suboptions": _with_references(template_documentation(), "kvmops.datacenter.kvm_vm#module:"),
    },
}


class ModuleDocFragment:
    """Fragments for one VM (`vm`), a list of VMs (`vm.fleet`), and the defaults of a template (`vm.template`)."""

    # The annotation is needed: ansible-test expects a literal in a plain assignment. JSON is valid YAML.
    DOCUMENTATION: str = json.dumps({"options": vm_documentation(with_defaults=True)})
    FLEET: str = json.dumps({"options": _FLEET})
    TEMPLATE: str = json.dumps({"options": _TEMPLATE})
