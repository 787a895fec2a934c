# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the options of modules that delete data.

The options are declared in module_utils/_core/other_hosts.py.
"""

from __future__ import annotations

import json

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import deletion_documentation


class ModuleDocFragment:
    """Fragments for modules that delete images (`deletion`), VMs (`hosts`), or images of one VM (`trash`)."""

    # The annotation is needed: ansible-test expects a literal in a plain assignment. JSON is valid YAML.
    DOCUMENTATION: str = json.dumps({"options": deletion_documentation("other_hosts", "trash_days", "assume_unused")})
    # Not named VM: Ansible would load the fragment file vm.py instead.
    HOSTS: str = json.dumps({"options": deletion_documentation("other_hosts", "trash_days")})
    TRASH: str = json.dumps({"options": deletion_documentation("trash_days")})
