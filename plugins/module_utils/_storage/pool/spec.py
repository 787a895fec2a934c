# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of a storage pool, and its desired state."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core.deprecated import alias
from ..._core.errors import ValidationError
from ..._core.names import check_name
from ..._libvirt.pool_types import POOL_TYPES, PoolType
from .definition import PoolSource, PoolTarget

STATES = ("present", "active", "inactive", "absent")


def pool_options() -> dict[str, Any]:
    """Return the argument spec of a pool."""
    return {
        "name": {"type": "str", "required": True},
        "type": {"type": "str", "choices": list(POOL_TYPES)},
        **PoolTarget.options(),
        "source": {"type": "dict", "options": PoolSource.options()},
        "state": {"type": "str", "choices": list(STATES), "default": "active"},
        "autostart": {"type": "bool"},
        "build": {"type": "bool"},
        "refresh": {"type": "bool", "default": False},
        "usage_warning_percent": {"type": "int", **alias("warn_above")},
    }


@dataclass(frozen=True)
class PoolSpec:
    """Desired state of a pool. Values that are None or missing are not managed."""

    name: str
    pool_type: str | None = None
    target: Mapping[str, Any] = field(default_factory=dict)
    source: Mapping[str, Any] = field(default_factory=dict)
    state: str = "active"
    autostart: bool | None = None
    # True also formats empty devices if the type supports it. False does not even create a directory.
    build: bool | None = None
    refresh: bool = False
    # Percentage of the capacity.
    usage_warning_percent: int | None = None

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> PoolSpec:
        """Return the spec for the options of a module.

        Raise ValidationError, with the name of the pool, if they are invalid.
        """
        name = check_name("Pool", params["name"])
        try:
            return cls(
                name=name,
                pool_type=params.get("type"),
                target=PoolTarget.normalize(params),
                source=PoolSource.normalize(params.get("source") or {}),
                state=params.get("state") or "active",
                autostart=params.get("autostart"),
                build=params.get("build"),
                refresh=bool(params.get("refresh", False)),
                usage_warning_percent=_percentage(params.get("usage_warning_percent")),
            )
        except ValidationError as error:
            raise ValidationError(f"Pool '{name}': {error}") from error

    def given_options(self, group: str) -> set[str]:
        """Return the names of the `source` or `target` options that have a value."""
        return {name for name, value in getattr(self, group).items() if value is not None}

    @property
    def new_type(self) -> PoolType:
        """Return the pool type that is used if the pool does not exist yet."""
        return POOL_TYPES[self.pool_type or "dir"]


def _percentage(value: int | None) -> int | None:
    """Return a percentage. Raise ValidationError if it is not between 0 and 100."""
    if value is not None and not 0 <= value <= 100:
        raise ValidationError(f"usage_warning_percent {value} is out of range; use a percentage from 0 to 100.")
    return value
