# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock manager of libvirt. libvirt does not start if it cannot load the plugin, or use the directory."""

from __future__ import annotations

import glob
import os
from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError

PLUGINS = ("/usr/lib*/libvirt/lock-driver", "/usr/lib/*/libvirt/lock-driver")
PID_FILES = "/run"


def with_locks(files: Mapping[str, Mapping[str, Any]], directory: str | None) -> dict[str, Mapping[str, Any]]:
    """Return settings by file, with those for locks in `directory`. Raise ValidationError if libvirt would fail."""
    result = dict(files)
    if directory:
        if not os.path.isabs(directory):
            raise ValidationError(f"lock_directory '{directory}' is relative; use an absolute path on shared storage.")
        result["qemu"] = {**files["qemu"], "lock_manager": "lockd"}
        result["qemu-lockd"] = {"auto_disk_leases": 1, "file_lockspace_dir": directory}
    plugin = result["qemu"].get("lock_manager")
    if plugin in ("lockd", "sanlock") and not any(glob.glob(f"{pattern}/{plugin}.so") for pattern in PLUGINS):
        raise ValidationError(
            f"libvirt would not start with the lock manager {plugin}, because its plugin is missing; install the "
            f"package libvirt-daemon-plugin-{plugin}."
        )
    return result


def runs_with_older_settings(daemon: str, *paths: str) -> bool:
    """Return whether files have changed since a daemon was started. Its lock manager is unknown then."""
    try:
        started = os.stat(f"{PID_FILES}/{daemon}.pid").st_mtime_ns
    except FileNotFoundError:
        return False
    return any(os.path.exists(path) and os.stat(path).st_mtime_ns >= started for path in paths)
