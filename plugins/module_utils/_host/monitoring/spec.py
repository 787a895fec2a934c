# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the monitoring of a host."""

from __future__ import annotations

import os
from typing import Any

from ..._core.errors import ValidationError
from ..._core.text import printable
from ..._core.units import GIB, MIB, parse_size

_MIN_SIZE, _MAX_SIZE = 16 * MIB, 16 * GIB


def monitoring_options() -> dict[str, Any]:
    """Return the argument spec of _monitoring."""
    return {
        "state": {"type": "str", "choices": ["present", "absent"], "required": True},
        "name": {"type": "str", "required": True},
        "history_size": {"type": "str", "default": "256MiB"},
        "metrics_directory": {"type": "str", "default": "/var/lib/prometheus/node-exporter"},
    }


def history_size(text: str) -> int:
    """Return the bound of the database in bytes. Raise ValidationError."""
    size = parse_size(text, "kvm_history_size")
    if not _MIN_SIZE <= size <= _MAX_SIZE:
        raise ValidationError(f"kvm_history_size {text} is out of range; set 16MiB to 16GiB.")
    return size


def metrics_link(directory: str) -> str:
    """Return the path of the link for the node exporter, or "" without a directory. Raise ValidationError."""
    if directory and not (os.path.isabs(directory) and directory.isprintable()):
        raise ValidationError(
            f"kvm_metrics_directory '{printable(directory)}' is not an absolute path; set the directory of the "
            "textfile collector of the node exporter."
        )
    return directory and os.path.normpath(f"{directory}/kvmops.prom")
