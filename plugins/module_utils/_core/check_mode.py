# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Objects that check mode assumes to exist, because earlier tasks of the run would create them.

In check mode, earlier tasks create nothing. A later task that needs a missing object therefore warns and continues
(`Hypervisor.assume`). If the option `assume_present` describes the object, the plan is that of the real run.
The playbooks of the collection know all that their run creates. They pass it in `CREATED`, and nothing else is assumed.
"""

from __future__ import annotations

import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from .deprecated import IGNORED, alias
from .options import argument, to_documentation

# Environment variable with the names of the objects that earlier tasks would create or change, by kind, as JSON.
CREATED = "KVMOPS_CREATED"
Kind = Literal[
    "cluster", "interface", "network", "network filter", "pool", "security group", "template", "VM", "volume"
]

_OPTION = {
    "description": [
        (
            "Pools and templates that earlier tasks of the same run would create. In check mode, the plan is then that "
            "of the real run. Without this option, the properties of missing pools and templates are unknown."
        ),
        "Ignored outside check mode.",
        "The alias C(planned) is deprecated.",
    ],
    "type": "dict",
    **alias("planned"),
    "options": {
        "networks": {
            "description": "Deprecated and ignored. Check mode assumes that missing networks exist.",
            "type": "list",
            "elements": "str",
            **IGNORED,
        },
        "pools": {
            "description": (
                "Pools to treat as active and empty, in the format of O(kvmops.datacenter.kvm_pool#module:pools). "
                "Pools that would not be started are ignored."
            ),
            "type": "list",
            "elements": "dict",
        },
        "templates": {
            "description": (
                "Templates to treat as existing, in the format of RV(kvmops.datacenter.kvm_template#module:templates)."
            ),
            "type": "list",
            "elements": "dict",
        },
    },
}
_TEMPLATE_KEYS = {"name", "version", "pool"}


@dataclass(frozen=True)
class AssumedObjects:
    """Objects that check mode assumes to exist: pools by name, and templates.

    `assume_missing` is True in check mode. Missing objects that are not listed are then also assumed to exist,
    unless `created` is known and does not have them.
    """

    pools: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    templates: Sequence[Mapping[str, Any]] = ()
    assume_missing: bool = False
    created: Mapping[str, Sequence[str]] | None = None

    @classmethod
    def from_params(cls, params: Mapping[str, Any], check_mode: bool) -> AssumedObjects:
        """Return the objects in the option `assume_present`. Outside check mode, return none."""
        if not check_mode:
            return cls()
        assumed = params.get("assume_present") or {}
        pools = (pool for pool in assumed.get("pools") or () if pool.get("state") in (None, "active"))
        # Deleted templates have no pool.
        templates = (template for template in assumed.get("templates") or () if template.keys() >= _TEMPLATE_KEYS)
        created = json.loads(os.environ.get(CREATED, "null"))
        return cls({pool.get("name"): pool for pool in pools}, tuple(templates), assume_missing=True, created=created)

    def expects(self, kind: Kind, name: str | None = None) -> bool:
        """Return whether an earlier task may create or change an object. Without a name, any of its kind counts."""
        if self.created is None:
            return self.assume_missing
        names = self.created.get(kind, ())
        return bool(names) if name is None else name in names


def assumed_option() -> dict[str, Any]:
    """Return the option `assume_present` as an Ansible argument spec."""
    return {"assume_present": argument(_OPTION)}


def assumed_documentation() -> dict[str, Any]:
    """Return the documentation of the option `assume_present`."""
    return {"assume_present": to_documentation(_OPTION)}
