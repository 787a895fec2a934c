# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the options for lists of objects, such as `pools` of kvm_pool.

Each entry has the options of a single object, which are documented in the module.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import yaml

from ..module_utils._network.security_group.spec import security_group_options
from ..module_utils._network.virtual.spec import network_options
from ..module_utils._storage.pool.spec import pool_options
from ..module_utils._storage.volume.spec import volume_options
from ..module_utils._template.spec import template_options
from ..modules import kvm_network, kvm_pool, kvm_security_group, kvm_template, kvm_volume
from .deletion import ModuleDocFragment as Deletion
from .vm import ModuleDocFragment as Vm


def _list_documentation(object_type: str, options: Mapping[str, Any], *documents: str) -> str:
    """Return the documentation of a list option. `documents` describe the options of a single object."""
    documented: dict[str, Any] = {}
    for document in documents:
        documented.update(yaml.safe_load(document)["options"])
    description = [
        f"List of {object_type}s, each with the options of a single {object_type}. They are changed in this order.",
        f"Set either this option, or O(name) and the options of a single {object_type}.",
        "All entries are checked first. If a check fails, nothing is changed. An entry cannot depend on another one.",
        f"If a change fails, the error is reported with the name of the {object_type}. The others are still processed.",
    ]
    suboptions = {
        name: {**documented[name], "required": True} if option.get("required") else documented[name]
        for name, option in options.items()
    }
    entries = {"description": description, "type": "list", "elements": "dict", "suboptions": suboptions}
    return json.dumps({"options": {f"{object_type}s".replace(" ", "_"): entries}})


class ModuleDocFragment:
    """Fragments for the lists of networks, pools, security groups, templates, and volumes."""

    # The annotation is needed: ansible-test expects a literal in a plain assignment. JSON is valid YAML.
    NETWORKS: str = _list_documentation("network", network_options(), kvm_network.DOCUMENTATION)
    POOLS: str = _list_documentation("pool", pool_options(), kvm_pool.DOCUMENTATION)
    SECURITY_GROUPS: str = _list_documentation(
        "security group", security_group_options(), kvm_security_group.DOCUMENTATION
    )
    TEMPLATES: str = _list_documentation(
        "template", template_options(), kvm_template.DOCUMENTATION, Deletion.DOCUMENTATION, Vm.TEMPLATE
    )
    VOLUMES: str = _list_documentation("volume", volume_options(), kvm_volume.DOCUMENTATION, Deletion.DOCUMENTATION)
