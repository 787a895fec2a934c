# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: planned
short_description: List the networks, pools, and templates that loops would create
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
deprecated:
  removed_in: 2.0.0
  why: The option C(assume_present) takes pools and templates in the format of their modules.
  alternative: Pass the lists of pools and templates to O(kvmops.datacenter.kvm_fleet#module:assume_present).
description:
  - Takes the registered results of loops over M(kvmops.datacenter.kvm_network), M(kvmops.datacenter.kvm_pool), and
    M(kvmops.datacenter.kvm_template). Skipped items, and objects that would not be active, are ignored.
options:
  _input:
    description: Registered results.
    type: list
    elements: dict
    required: true
"""

EXAMPLES = r"""
- name: Plan a VM in a pool that an earlier loop would create
  kvmops.datacenter.kvm_vm:
    name: web01
    pool: fast
    disks:
      - size: 1GiB
    assume_present: "{{ [pools] | kvmops.datacenter.planned }}"
"""

RETURN = r"""
_value:
  description: Value for O(kvmops.datacenter.kvm_fleet#module:assume_present).
  type: dict
"""

from collections.abc import Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

_TEMPLATE_KEYS = ("name", "version", "pool", "capacity", "iso", "defaults")


def planned(results: Sequence[Mapping[str, Any]]) -> dict[str, list[Any]]:
    """Return the objects that loops would create; raise AnsibleFilterError if the input is not a list of results."""
    # A deprecation in meta/runtime.yml would warn in each run that uses any filter of the collection.
    Display().deprecated(
        "Filter 'planned' is deprecated. Pass the lists of pools and templates to the option assume_present.",
        version="2.0.0",
        collection_name="kvmops.datacenter",
    )
    if not isinstance(results, Sequence) or not all(isinstance(result, Mapping) for result in results):
        raise AnsibleFilterError("kvmops.datacenter.planned: invalid input; pass a list of registered results.")
    found: dict[str, list[Any]] = {"networks": [], "pools": [], "templates": []}
    for result in (item for loop in results for item in loop.get("results", ())):
        options = result["item"] if isinstance(result.get("item"), Mapping) else {}
        is_active = options.get("state", "active") == "active"
        if "network" in result and is_active:
            found["networks"].append(result["network"]["name"])
        if "pool" in result and is_active:
            location = {key: options[key] for key in ("type", "target", "source") if options.get(key)}
            found["pools"].append({"name": result["pool"]["name"], **location})
        if (template := result.get("template", {})).get("state") == "present":
            found["templates"].append({key: template[key] for key in _TEMPLATE_KEYS if key in template})
    return found


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"planned": planned}
