# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host name of a guest that has none in its options. Source: RFC 1123, section 2.1."""

from __future__ import annotations

import re
import unicodedata
import zlib

from ..._storage.osinfo.install_config import HOSTNAME

_MAX_LABEL = 63


def hostname_for(vm: str) -> str:
    """Return the name of a VM if it is a valid host name, otherwise a similar valid one."""
    if re.fullmatch(HOSTNAME, vm):
        return vm
    letters = "".join(char for char in unicodedata.normalize("NFKD", vm) if not unicodedata.combining(char))
    # In a name such as "Ubuntu 18.04", the dot does not begin a domain.
    parts = [letters] if " " in vm else letters.split(".")
    labels = (re.sub("[^A-Za-z0-9]+", "-", part).lstrip("-")[:_MAX_LABEL].rstrip("-") for part in parts)
    name = ".".join(filter(None, labels))
    return name if re.fullmatch(HOSTNAME, name) else f"vm-{zlib.crc32(vm.encode()):08x}"


def is_tolerated(name: str) -> bool:
    """Return whether many guests accept a host name, although it may be invalid."""
    return bool(re.fullmatch(HOSTNAME, name.replace("_", "x")))
