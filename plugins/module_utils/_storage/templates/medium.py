# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check of the installation medium of a template."""

from __future__ import annotations

import os

from ..._core.hypervisor import Hypervisor
from .library import Template


def medium_problem(host: Hypervisor, template: Template) -> str:
    """Return a message if the medium of a template does not exist, else "". URLs are not checked."""
    medium = dict(template.medium)
    if not medium or "url" in medium:
        return ""
    exists = _path_exists(host, medium["path"]) if "path" in medium else _volume_exists(host, **medium)
    problem = f"Template '{template.label}': its medium {template.iso} does not exist"
    return "" if exists else f"{problem}; restore the medium, or delete the template."


def _path_exists(host: Hypervisor, path: str) -> bool:
    return host.volume_at(path) is not None or os.path.exists(path)


def _volume_exists(host: Hypervisor, pool: str, volume: str) -> bool:
    storage_pool = host.pool(pool)
    return storage_pool is not None and bool(storage_pool.isActive()) and host.volume(storage_pool, volume) is not None
