# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access to the database of libosinfo, which is loaded on first use."""

from __future__ import annotations

from functools import cache
from typing import Any

from ..._core.errors import KvmError
from ..._core.libs import import_or_stub

_PACKAGES = "python3-gi (with gir1.2-libosinfo-1.0)"


@cache
def systems_by_id() -> dict[str, Any]:
    """Return every OS by its short IDs and its URI."""
    systems = items(database().get_os_list())
    # An OS can have several short IDs, for example codenames (ubuntu22.04, ubuntujammy).
    return {name: system for system in systems for name in (system.get_id(), *system.get_param_value_list("short-id"))}


@cache
def database() -> Any:
    """Return the loaded database (OsinfoDb). Raise KvmError if it is empty."""
    loader = libosinfo().Loader()
    loader.process_default_path()
    db = loader.get_db()
    if not items(db.get_os_list()):
        raise KvmError("libosinfo has no operating systems on this host; install the package osinfo-db.")
    return db


def libosinfo() -> Any:
    """Return the library (Libosinfo 1.0 through GObject introspection). Raise KvmError if it is not installed."""
    gi = import_or_stub("gi", _PACKAGES)
    try:
        gi.require_version("Libosinfo", "1.0")
    except ValueError as error:
        raise KvmError("libosinfo is not installed on this host; install the package gir1.2-libosinfo-1.0.") from error
    return import_or_stub("gi.repository.Libosinfo", _PACKAGES)


def glib() -> Any:
    """Return GLib, which has the error class of libosinfo."""
    return import_or_stub("gi.repository.GLib", _PACKAGES)


def items(entities: Any) -> list[Any]:
    """Return the entities of a list of libosinfo (OsinfoList)."""
    return [entities.get_nth(index) for index in range(entities.get_length())]
