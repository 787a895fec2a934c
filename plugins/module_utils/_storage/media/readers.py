# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Readers for media in volumes, in files of this host, and at URLs."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.urls import public_url
from ..._libvirt.streams import download_part
from .http_range import read_range, require_http_url
from .iso9660 import DESCRIPTORS_OFFSET, DESCRIPTORS_SIZE, IsoImage, read_iso


@dataclass(frozen=True)
class Medium:
    """An image at a location that should contain an installation medium.

    `location` has the options that name it, `size` is in bytes. `invalid` is a message that describes the problem, or
    "".
    """

    location: Mapping[str, str]
    size: int = 0
    image: IsoImage | None = None
    invalid: str = ""


def medium_at(label: str, location: Mapping[str, str], size: int, image: IsoImage | None) -> Medium:
    """Return a medium. A problem becomes a message about `label`."""
    if image is None:
        return Medium(location, size, None, f"{label} is not an ISO 9660 image; use an installation medium.")
    return Medium(location, size, image, f"{label} {image.problem}." if image.problem else "")


def in_volume(host: Hypervisor, pool: str, volume: Any, path: str, size: int) -> Medium:
    """Return the medium in a volume of `size` bytes. Raise KvmError if the volume cannot be read."""
    name = volume.name()
    label = f"Volume '{name}' of pool '{pool}'"
    with libvirt_errors(f"{label}: read the first sectors"):
        image = read_iso(partial(download_part, host, volume), size)
    return medium_at(label, {"pool": pool, "volume": name, "path": path}, size, image)


def at_path(host: Hypervisor, path: str) -> Medium:
    """Return the medium at a path: in a volume of an active pool, or in a file of this host."""
    volume = host.volume_at(path)
    if volume is None:
        return in_file(path)
    pool = volume.storagePoolLookupByVolume().name()
    return in_volume(host, pool, volume, path, int(volume.info()[1]))


def in_file(path: str) -> Medium:
    """Return the medium in a file or block device of this host. Raise KvmError if it cannot be read."""
    with _open(path) as descriptor:
        size = os.lseek(descriptor, 0, os.SEEK_END)
        image = read_iso(lambda offset, count: os.pread(descriptor, count, offset), size)
    return medium_at(f"The file {path}", {"path": path}, size, image)


@contextmanager
def _open(path: str) -> Iterator[int]:
    """Open a file or block device. Raise ValidationError for all other file types, without waiting for data."""
    if not path.startswith("/"):
        raise ValidationError(f"path '{path}' must be an absolute path.")
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC)
    except OSError as error:
        raise ValidationError(f"The file {path} cannot be read ({error.strerror}); check the path.") from error
    try:
        if stat.S_IFMT(os.fstat(descriptor).st_mode) not in (stat.S_IFREG, stat.S_IFBLK):
            raise ValidationError(f"{path} is neither a file nor a block device; check the path.")
        yield descriptor
    except OSError as error:
        raise KvmError(f"The file {path} cannot be read ({error.strerror}); its disk may be damaged.") from error
    finally:
        os.close(descriptor)


def at_url(url: str, timeout: float) -> Medium:
    """Return the medium at a URL; `timeout` in seconds for each of two reads. Raises the errors of `read_range`."""
    require_http_url(url)
    descriptors = read_range(url, DESCRIPTORS_OFFSET, DESCRIPTORS_SIZE, timeout)

    def read(offset: int, count: int) -> bytes:
        return (
            descriptors.content[:count]
            if offset == DESCRIPTORS_OFFSET
            else read_range(url, offset, count, timeout).content
        )

    display_url = public_url(url)
    return medium_at(
        f"The URL {display_url}", {"url": display_url}, descriptors.total, read_iso(read, descriptors.total)
    )
