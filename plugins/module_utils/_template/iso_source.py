# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installation media as source of templates: options, and facts for the plan. `installer` reads the media."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from .._core.errors import ValidationError
from .._core.urls import public_url
from .._storage.templates.library import is_url
from .disk_source import DiskSource, DiskSourceSpec


@dataclass(frozen=True)
class IsoSpec(DiskSourceSpec):
    """An installation medium as source of a template. `name` is the value of the option."""

    @property
    def source_type(self) -> str:
        return "iso"

    @property
    def location(self) -> str:
        return self.name

    @property
    def display_name(self) -> str:
        return f"medium {public_url(self.name) if is_url(self.name) else self.name}"


@dataclass(frozen=True)
class IsoSource(DiskSource):
    """Facts about an installation medium. `location` is that of the descriptor.

    `os` and `defaults` are the detected OS and the defaults of VMs; `capacity` is the size of their root disks in
    bytes.
    """

    location: str = ""
    os: str = ""
    defaults: Mapping[str, Any] = field(default_factory=dict)

    @property
    def source_record(self) -> Mapping[str, str]:
        return {"iso": self.location}


def iso_of(params: Mapping[str, Any]) -> IsoSpec | None:
    """Return the installation medium of the options, or None. Raise ValidationError if it is not supported."""
    iso = params.get("iso")
    if not iso:
        return None
    if params.get("checksum"):
        raise ValidationError("checksum is not supported with iso; remove it.")
    if is_url(iso) and (urlsplit(iso).username or not iso.lower().startswith(("http://", "https://"))):
        raise ValidationError(f"iso '{public_url(iso)}' is not supported; use http:// or https:// without a password.")
    return IsoSpec(iso)
