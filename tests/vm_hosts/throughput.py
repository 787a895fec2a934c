# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a host: `throughput.py inbound|outbound SECONDS ADDRESS...` prints the TCP payload of each guest in KiB/s."""

from __future__ import annotations

import select
import socket
import struct
import sys
import time

# The first seconds contain the burst.
WARM_UP = 5
# The port in the guest, and the offset of tcpi_bytes_acked or tcpi_bytes_received in struct tcp_info.
DIRECTIONS = {"inbound": (5001, 120), "outbound": (5002, 128)}


def transfer(connections: list[socket.socket], direction: str, seconds: float) -> list[int]:
    """Keep the connections busy, and return the bytes that each has delivered since it was opened."""
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        readable, writable, _errors = select.select(connections, connections if direction == "inbound" else [], [], 0.1)
        for connection in readable:
            connection.recv(2**20)
        for connection in writable:
            connection.send(bytes(2**13))
    states = [connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 136) for connection in connections]
    return [struct.unpack_from("Q", state, DIRECTIONS[direction][1])[0] for state in states]


def main(direction: str, seconds: str, *addresses: str) -> None:
    connections = [socket.create_connection((address, DIRECTIONS[direction][0]), 60) for address in addresses]
    for connection in connections:
        # Without a limit, the queues hold the data of many seconds, and acknowledgments lag behind.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 2**16)
        # Discard unsent data at the end, so that it does not disturb the next measurement.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    first = transfer(connections, direction, WARM_UP)
    started = time.monotonic()
    last = transfer(connections, direction, int(seconds))
    # On a busy machine, the transfer can end late.
    duration = time.monotonic() - started
    print([round((last[index] - start) / duration / 1024) for index, start in enumerate(first)])


if __name__ == "__main__":
    main(*sys.argv[1:])
