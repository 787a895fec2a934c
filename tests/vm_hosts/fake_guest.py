# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces the guest of a paused VM, in a new network namespace of the host: `fake_guest.py PID TAP,MAC,IP...`.

It takes the tap devices from the QEMU process, and relays their frames to the kernel of the host, with the offloads of
a virtio NIC. Port 5001 discards data, and port 5002 sends data.
"""

from __future__ import annotations

import ctypes
import fcntl
import os
import socket
import struct
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from select import select
from threading import Thread

PIDFD_GETFD = 438
# Source: linux/if_tun.h.
SET_INTERFACE, SET_OFFLOAD, GET_HEADER_SIZE, SET_HEADER_SIZE = 0x400454CA, 0x400454D0, 0x800454D7, 0x400454D8
TAP_WITH_HEADER, CHECKSUM_AND_TSO = 0x5002, 3


def connect(pid: int, tap: str, mac: str, address: str) -> dict[int, int]:
    """Create a NIC for a tap device of QEMU. Return the file descriptor of each by that of the other."""
    info = next(path for path in Path(f"/proc/{pid}/fdinfo").iterdir() if f"iff:\t{tap}\n" in path.read_text())
    outer = ctypes.CDLL(None).syscall(PIDFD_GETFD, os.pidfd_open(pid), int(info.name), 0)
    inner = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(inner, SET_INTERFACE, struct.pack("16sH22x", tap.encode(), TAP_WITH_HEADER))
    fcntl.ioctl(inner, SET_HEADER_SIZE, fcntl.ioctl(outer, GET_HEADER_SIZE, bytes(4)))
    for descriptor in (inner, outer):
        fcntl.ioctl(descriptor, SET_OFFLOAD, CHECKSUM_AND_TSO)
    subprocess.run(["ip", "link", "set", tap, "address", mac, "up"], check=True)
    subprocess.run(["ip", "address", "add", f"{address}/24", "dev", tap], check=True)
    return {inner: outer, outer: inner}


def serve(connection: socket.socket) -> None:
    sends = connection.getsockname()[1] == 5002
    with connection, suppress(OSError):
        while connection.send(bytes(2**16)) if sends else connection.recv(2**20):
            pass


def main(pid: str, *nics: str) -> None:
    """Relay frames until the input is closed."""
    # Each NIC only answers for its own address.
    Path("/proc/sys/net/ipv4/conf/all/arp_ignore").write_text("1")
    ends = dict(pair for nic in nics for pair in connect(int(pid), *nic.split(",")).items())
    servers = {server.fileno(): server for server in map(socket.create_server, [("", 5001), ("", 5002)])}
    print("ready", flush=True)
    while 0 not in (ready := select([0, *ends, *servers], [], [])[0]):
        for descriptor in ready:
            if descriptor in servers:
                Thread(target=serve, args=servers[descriptor].accept()[:1], daemon=True).start()
            else:
                # QEMU reads the first frame itself.
                with suppress(BlockingIOError):
                    os.write(ends[descriptor], os.read(descriptor, 2**17))


if __name__ == "__main__":
    main(*sys.argv[1:])
