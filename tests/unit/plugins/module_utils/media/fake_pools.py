# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fake pools with media. libvirt's test driver does not return the content of volumes."""

from __future__ import annotations

from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import (
    NO_STORAGE_POOL,
    NO_STORAGE_VOL,
    Hypervisor,
)

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, failure
from tests.unit.plugins.module_utils.media.discs import SIZE


class Volume:
    """A volume with content, or with the error that reading it raises."""

    def __init__(self, name: str, content: bytes | Exception, format_name: str = "iso", size: int = SIZE) -> None:
        self._name, self.content, self.format_name, self.size = name, content, format_name, size
        self.reads: list[tuple[int, int]] = []
        self.pool: Any = None

    def name(self) -> str:
        return self._name

    def path(self) -> str:
        return f"/iso/{self._name}"

    def info(self) -> list[int]:
        return [0, self.size, self.size]

    def storagePoolLookupByVolume(self) -> Any:
        return self.pool

    def XMLDesc(self) -> str:
        if self.format_name == "deleted":
            raise failure(NO_STORAGE_VOL)
        return (
            f"<volume><name>{self._name}</name><capacity unit='bytes'>{self.size}</capacity><target>"
            f"<path>/iso/{self._name}</path><format type='{self.format_name}'/></target></volume>"
        )

    def download(self, stream: Any, offset: int, count: int, _flags: int) -> None:
        if isinstance(self.content, Exception):
            raise self.content
        self.reads.append((offset, count))
        stream.content = self.content[offset : offset + count]


class Stream:
    """A stream with the content of a volume."""

    content = b""

    def recvAll(self, take: Any, into: Any) -> None:
        take(self, self.content, into)

    def finish(self) -> None:
        """Do nothing."""

    def abort(self) -> None:
        """Do nothing."""


class Pool:
    def __init__(self, name: str, *volumes: Volume, active: bool = True) -> None:
        self._name, self.volumes, self.active = name, {volume.name(): volume for volume in volumes}, active

    def name(self) -> str:
        return self._name

    def isActive(self) -> bool:
        return self.active

    def refresh(self) -> None:
        """Do nothing."""

    def listAllVolumes(self) -> list[Volume]:
        return list(self.volumes.values())

    def storageVolLookupByName(self, name: str) -> Volume:
        if name not in self.volumes:
            raise failure(NO_STORAGE_VOL)
        return self.volumes[name]


def host_with(*pools: Pool) -> Hypervisor:
    """Return a host with these pools; their volumes are in /iso."""

    def pool_of(name: str) -> Pool:
        matches = [pool for pool in pools if pool.name() == name]
        if not matches:
            raise failure(NO_STORAGE_POOL)
        return matches[0]

    def volume_at(path: str) -> Volume:
        matches = [volume for pool in pools for volume in pool.listAllVolumes() if volume.path() == path]
        if not matches:
            raise failure(NO_STORAGE_VOL)
        matches[0].pool = next(pool for pool in pools if matches[0].name() in pool.volumes)
        return matches[0]

    connection = FakeLibvirtObject(
        listAllStoragePools=lambda *_flags: [pool for pool in pools if pool.isActive()],
        newStream=lambda _flags: Stream(),
        storagePoolLookupByName=pool_of,
        storageVolLookupByPath=volume_at,
    )
    return Hypervisor(connection, "fake:///")
