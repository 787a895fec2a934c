# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The privileged part of the web console: exchange the token of a link for connections to the screen of its VM.

Only the proxy can connect. It sends a token, and gets a JSON answer. For each further message, it gets a file
descriptor from libvirt. No port is involved, so a link cannot reach another VM.
"""

from __future__ import annotations

import hashlib
import json
import os
import socket
import sys
import threading
import time
from contextlib import closing, suppress
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import libvirt

FORMAT = 1
# SPICE has one connection for each channel. The browser must open all of them in this time.
CONNECTIONS, SECONDS = {"vnc": 1, "spice": 32}, 60


def redeem(links: Path, token: bytes) -> dict[str, Any] | None:
    """Return the link of a token, or None if it is unknown, used, or expired."""
    file = links / f"{hashlib.sha256(token).hexdigest()}.json"
    try:
        link: dict[str, Any] = json.loads(file.read_bytes())
        # Of several requests with the same token, only one can delete the file.
        file.unlink()
    except FileNotFoundError:
        return None
    is_valid = link["format"] == FORMAT and time.clock_gettime(time.CLOCK_BOOTTIME) < link["expires"]
    return link if is_valid else None


def pass_connections(proxy: socket.socket, domain: Any, protocol: str) -> None:
    """Answer the requests of the proxy, until the link is used up."""
    types = [node.get("type") for node in ElementTree.fromstring(domain.XMLDesc()).iterfind("devices/graphics")]
    if not domain.isActive() or protocol not in types:
        proxy.send(b'{"error": "gone"}')
        return
    proxy.send(json.dumps({"protocol": protocol, "uuid": domain.UUIDString()}).encode())
    deadline = time.monotonic() + SECONDS
    for _connection in range(CONNECTIONS[protocol]):
        if not proxy.recv(1) or time.monotonic() > deadline:
            return
        descriptor = domain.openGraphicsFD(types.index(protocol), libvirt.VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH)
        try:
            socket.send_fds(proxy, [b"+"], [descriptor])
        finally:
            os.close(descriptor)


def serve(links: Path, proxy: socket.socket) -> None:
    """Serve one token."""
    proxy.settimeout(SECONDS)
    with proxy, suppress(socket.timeout, ConnectionError):
        link = redeem(links, proxy.recv(256))
        if link is None:
            proxy.send(b'{"error": "refused"}')
            return
        try:
            with closing(libvirt.open("qemu:///system")) as connection:
                pass_connections(proxy, connection.lookupByUUIDString(link["uuid"]), link["protocol"])
        except libvirt.libvirtError as error:
            if error.get_error_code() == libvirt.VIR_ERR_NO_DOMAIN:
                proxy.send(b'{"error": "gone"}')


def main() -> None:
    """Accept connections on the socket of systemd. The argument is the directory of the links."""
    listener = socket.socket(fileno=3)
    while True:
        threading.Thread(target=serve, args=(Path(sys.argv[1]), listener.accept()[0]), daemon=True).start()


if __name__ == "__main__":
    main()
