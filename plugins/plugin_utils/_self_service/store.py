# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tasks of a request pass to each other. Results of tasks would show the VMs of others in AWX.

Each host runs in its own process, so the values are files, which Ansible deletes at the end of the run.
"""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from ansible import constants


def _file(key: str, host: str) -> Path:
    return Path(constants.DEFAULT_LOCAL_TMP, f"kvmops-request-{key}-{hashlib.sha256(host.encode()).hexdigest()[:16]}")


def put(key: str, value: Any, host: str = "") -> None:
    """Store a value of the request, or of one host."""
    partial = _file(key, host).with_suffix(".new")
    partial.write_text(json.dumps(value, default=str), encoding="utf-8")
    partial.replace(_file(key, host))


def get(key: str, host: str = "") -> Any:
    """Return a value, or None."""
    file = _file(key, host)
    return json.loads(file.read_bytes()) if file.exists() else None
