# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Methods that change properties of a running VM. Fields without a method take effect at the next boot."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Callable

from .._xml.fields import Field
from .._xml.xml import to_xml

# virDomainModificationImpact
LIVE, CONFIG = 1, 2


def _always(_element: Any, _value: Any) -> bool:
    return True


@dataclass(frozen=True)
class LiveMethod:
    """A libvirt call that changes properties of a running VM.

    `apply` takes the virDomain, the desired element, and the new values by the names that the call uses. All fields of
    an element with the same method are changed in one call. `can_apply` takes the current element and one value.
    """

    apply: Callable[[Any, Any, Mapping[str, Any]], None]
    # Not compared, so that fields with different conditions share a call. A second call would receive the element
    # without the changes of the first one.
    can_apply: Callable[[Any, Any], bool] = field(default=_always, compare=False)
    # Name of the property in the libvirt call, if it differs from the name of the option.
    api_name: str = field(default="", compare=False)


def only_value(values: Mapping[str, Any]) -> Any:
    """Return the value of a method that serves a single field."""
    return next(iter(values.values()))


# virDomainUpdateDeviceFlags with the desired device. libvirt rejects unsupported changes.
UPDATE = LiveMethod(lambda domain, element, _values: domain.updateDeviceFlags(to_xml(element), LIVE))

# Placeholder for changes without a field, which require a restart of the VM.
REQUIRES_RESTART = Field(".", not_in_live_xml=True)
