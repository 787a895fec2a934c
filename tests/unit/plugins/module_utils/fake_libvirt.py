# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fakes of libvirt objects for tests that libvirt's test driver does not support.

The test driver does not report the flags of calls, and rarely fails. It also cannot simulate unresponsive guests, or
objects that are deleted during a run.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, Callable

import libvirt
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import NO_DOMAIN, Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.in_use import Use


def failure(code: int) -> libvirt.libvirtError:
    """Return a libvirtError with an error code (virErrorNumber)."""
    error = libvirt.libvirtError(f"error {code}")
    error.err = (code, 0, f"error {code}", 2, "", "", "", 0, 0)
    return error


class FakeLibvirtObject:
    """A libvirt object with predefined results by method. `calls` records calls of other methods, and failed calls."""

    def __init__(self, **results: Any) -> None:
        self.results = results
        self.calls: list[tuple[Any, ...]] = []

    def __getattr__(self, name: str) -> Callable[..., Any]:
        def method(*arguments: Any) -> Any:
            result = self.results.get(name)
            if name not in self.results or isinstance(result, Exception):
                self.calls.append((name, *arguments))
            if isinstance(result, Exception):
                raise result
            return result(*arguments) if callable(result) else result

        return method


def host_with_vm(domain: FakeLibvirtObject | None) -> Hypervisor:
    """Return a hypervisor with one VM, or without VMs."""
    result = failure(NO_DOMAIN) if domain is None else domain
    return Hypervisor(FakeLibvirtObject(getCapabilities="<capabilities/>", lookupByName=result), "fake:///")


class FakeImageUse:
    """A fake `ImageUse` with predefined users by path. `queries` records the paths of all queries."""

    def __init__(self) -> None:
        self.users: dict[str, list[str]] = {}
        self.doubts: list[str] = []
        self.queries: list[str] = []
        self.only_as_medium: set[str] = set()
        self.being_deleted: set[str] = set()

    def known_users(self, path: str) -> set[str]:
        return {*self.users.get(path, ())}

    def use_of(self, path: str, vm: str = "", without: Collection[str] = ()) -> Use:
        self.queries.append(path)
        return Use(sorted(self.known_users(path) - {*without}), self.doubts)

    def is_released(self, path: str, vm: str) -> bool:
        return vm in self.being_deleted

    def has_data_of(self, path: str, vm: str) -> bool:
        return vm not in self.only_as_medium

    def backing_chain(self, path: str) -> list[str]:
        return []


class FakeStream:
    """A fake virStream. The `upload` and `download` methods of a fake volume set `take` and `content`."""

    def __init__(self) -> None:
        self.take: Callable[[bytes], Any] = lambda _sent: None
        self.content = b""

    def sendAll(self, read: Callable[..., bytes], source: Any) -> None:
        sent = b""
        while piece := read(self, 1 << 18, source):
            sent += piece
        self.take(sent)

    def recvAll(self, write: Callable[..., Any], target: Any) -> None:
        write(self, self.content, target)

    def finish(self) -> None:
        """Accept the end of a transfer."""

    def abort(self) -> None:
        """Accept an aborted transfer."""
