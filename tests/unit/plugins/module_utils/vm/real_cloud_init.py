# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the files of a seed with the code of cloud-init, which tools/cloud_init.py has unpacked."""

from __future__ import annotations

import importlib
import sys
from typing import Any

from tools.cloud_init import DIRECTORY


def cloudinit(name: str) -> Any:
    """Return a module of cloud-init."""
    assert DIRECTORY.exists(), "cloud-init is missing; run make unit on Debian or Ubuntu"
    if str(DIRECTORY) not in sys.path:
        sys.path.append(str(DIRECTORY))
    return importlib.import_module(f"cloudinit.{name}")


def parts_of(user_data: str) -> list[Any]:
    """Return the parts that cloud-init finds in user data."""
    archive = cloudinit("user_data").UserDataProcessor(cloudinit("helpers").Paths({})).process(user_data.encode())
    return [part for part in archive.walk() if not part.is_multipart()]


def text_of(part: Any) -> str:
    """Return the content of a part."""
    return cloudinit("util").decode_binary(cloudinit("util").fully_decoded_payload(part))


def cloud_config_of(user_data: str) -> Any:
    """Return the cloud-config that results from all parts."""
    handler = cloudinit("handlers.cloud_config").CloudConfigPartHandler(cloudinit("helpers").Paths({}))
    for part in parts_of(user_data):
        if part.get_content_type() == "text/cloud-config":
            handler.handle_part(None, "text/cloud-config", "part", text_of(part), None, dict(part))
    return handler.cloud_buf
