# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Disk images and network installers that vendors of operating systems publish, from the database of libosinfo."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from .database import items, systems_by_id

# Supported formats, the preferred one first.
_FORMATS = ("qcow2", "raw")
# libosinfo has no property for network installers, and the names of its variants differ. Ubuntu only has its installer
# for servers.
_INSTALLER = re.compile(r"https?://.*/[^/]*(netinst|-NET-|-boot\.iso|-bootonly|-live-server-)[^/]*")


@dataclass(frozen=True)
class OsImage:
    """A published disk image. `os` is the short ID and `title` the name of the OS."""

    os: str
    title: str
    url: str
    format: str
    cloud_init: bool


def os_images(arch: str) -> list[OsImage]:
    """Return one image for each OS that has any for an architecture, sorted by the short ID of the OS.

    Images for clouds are preferred. Raise KvmError if libosinfo is not installed.
    """
    systems = {system.get_id(): system for system in systems_by_id().values()}
    best = (_best_image(system, arch) for system in systems.values())
    return sorted((image for image in best if image), key=lambda image: image.os)


def _best_image(system: Any, arch: str) -> OsImage | None:
    """Return the most suitable image of an OS (OsinfoImage) for templates, or None."""
    images = [
        OsImage(system.get_short_id(), system.get_name(), image.get_url(), image.get_format(), image.get_cloud_init())
        for image in items(system.get_image_list())
        if image.get_architecture() == arch and image.get_format() in _FORMATS and image.get_url()
    ]
    return min(images, key=_suitability, default=None)


def _suitability(image: OsImage) -> tuple[bool, int, str]:
    return not image.cloud_init, _FORMATS.index(image.format), image.url


def os_installers(arch: str) -> list[OsImage]:
    """Return one network installer for each OS that has any for an architecture, sorted by the short ID of the OS.

    Those for servers are preferred. Raise KvmError if libosinfo is not installed.
    """
    installers = []
    for system in {system.get_id(): system for system in systems_by_id().values()}.values():
        media = (medium for medium in items(system.get_media_list()) if medium.get_architecture() == arch)
        urls = [url for url in (medium.get_url() or "" for medium in media) if _INSTALLER.fullmatch(url)]
        if urls := [url for url in urls if url.endswith(".iso")]:
            best = min(urls, key=lambda url: ("server" not in url.lower(), len(url), url))
            installers.append(OsImage(system.get_short_id(), system.get_name(), best, "iso", False))
    return sorted(installers, key=lambda image: image.os)
