# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of the web console of a host, and the settings that kvm_console needs for its links."""

from __future__ import annotations

import json
from typing import Any

from ..._core.errors import KvmError
from ..._system.files import read_text

NAME = "kvmops-console"
CONFIGURATION, PROGRAMS, RUNTIME = f"/etc/{NAME}", f"/usr/local/lib/{NAME}", f"/run/{NAME}"
SETTINGS, LINKS = f"{CONFIGURATION}/settings.json", f"{RUNTIME}/links"
SOCKET = f"{NAME}.socket"
# Version of the settings, and of the files of the links.
FORMAT = 1


def read_settings() -> dict[str, Any]:
    """Return the settings, which are empty without a web console. Raise KvmError if they cannot be used."""
    try:
        settings: dict[str, Any] = json.loads(read_text(SETTINGS) or "{}")
    except ValueError:
        raise KvmError(f"{SETTINGS} is damaged; delete it, and run the playbook site.") from None
    if settings and settings.get("format") != FORMAT:
        raise KvmError(f"{SETTINGS} is from a later version of the collection; upgrade the collection.")
    return settings


def settings_text(**values: Any) -> str:
    """Return the content of the file `SETTINGS`."""
    return json.dumps({"format": FORMAT, **values}, indent=2) + "\n"


def url_of(address: str, port: int) -> str:
    """Return the URL of a web console."""
    return f"https://[{address}]:{port}/" if ":" in address else f"https://{address}:{port}/"
