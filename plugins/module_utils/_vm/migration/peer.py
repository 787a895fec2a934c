# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connections to the destinations of migrations. A lost connection is opened again."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from threading import Lock

from ..._core.hypervisor import Hypervisor, connect

_PEERS = "peers"


class Peers:
    """Open connections to other hypervisors, by URI."""

    def __init__(self) -> None:
        self._open: dict[str, Hypervisor] = {}
        self._connections = ExitStack()
        self._lock = Lock()

    def get(self, uri: str) -> Hypervisor:
        """Return a connection to a hypervisor. Raise KvmError if it is unreachable."""
        with self._lock:
            former = self._open.get(uri)
            if former is None or not former.connection.isAlive():
                self._open[uri] = self._connections.enter_context(connect(uri))
                self._open[uri].created = former.created if former else set()
            return self._open[uri]

    def close(self) -> None:
        """Close all connections."""
        self._connections.close()


@contextmanager
def peers_of(host: Hypervisor) -> Iterator[None]:
    """Close all connections that `peer` opens in the block at its end."""
    peers: Peers = host.cached(_PEERS, Peers)
    try:
        yield
    finally:
        peers.close()


def peer(host: Hypervisor, uri: str) -> Hypervisor:
    """Return a connection to another hypervisor. Raise KvmError if it is unreachable."""
    peers: Peers = host.cached(_PEERS, Peers)
    return peers.get(uri)
