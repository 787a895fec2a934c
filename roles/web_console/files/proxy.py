# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The unprivileged part of the web console: an HTTPS server for noVNC and spice-html5, with the proxy of websockify.

The page index.html posts the token of a link, and gets the address of a viewer with the key of a session. Requests are
not logged, because they contain these secrets.
"""

from __future__ import annotations

import json
import os
import secrets
import socket
import socketserver
import ssl
import sys
import threading
from contextlib import suppress
from typing import Any

from limits import Attempts, Connections
from websockify.websocketproxy import ProxyRequestHandler

NOVNC, SPICE = "/usr/share/novnc", "/usr/share/spice-html5"
VIEWERS = {
    "vnc": "vnc.html#autoconnect=1&resize=scale&path=socket/{}",
    "spice": "spice/spice_auto.html?path=socket/{}",
}
ERRORS = {
    "refused": (403, "This link has expired, was already used, or is unknown. Create a new link."),
    "gone": (410, "The VM no longer runs on this host. Create a new link."),
    "limit": (429, "Too many invalid links were opened from your address. Wait one minute, and reload this page."),
    "failed": (502, "The host cannot open the console. See journalctl -u kvmops-console-broker on the host."),
}
HEADERS = {"Cache-Control": "no-cache", "Referrer-Policy": "no-referrer", "X-Frame-Options": "DENY"}
# In seconds.
REQUEST_TIMEOUT, SESSION_TIME, CONSOLE_TIMEOUT = 15, 60, 120


def log(address: str, text: str) -> None:
    sys.stderr.write(f"{address.removeprefix('::ffff:')}: {text}\n")


class Session:
    """The connection to the broker for one token. The broker limits its time and its number of connections."""

    def __init__(self, broker: str) -> None:
        self._broker, self._lock = broker, threading.Lock()
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._socket.settimeout(SESSION_TIME)

    def begin(self, token: str) -> dict[str, str]:
        """Return the `protocol` and the `uuid` of the VM, or a key of `ERRORS` as `error`."""
        try:
            self._socket.connect(self._broker)
            self._socket.send(token.encode())
            answer: dict[str, str] = json.loads(self._socket.recv(1024))
        except (OSError, ValueError):
            return {"error": "failed"}
        return answer

    def connect(self) -> socket.socket | None:
        """Return a new connection to the screen, or None if the session has ended."""
        with self._lock, suppress(OSError, IndexError):
            self._socket.send(b"+")
            return socket.socket(fileno=socket.recv_fds(self._socket, 1, 1)[1][0])
        return None

    def close(self) -> None:
        with self._lock:
            self._socket.close()


class Handler(ProxyRequestHandler):
    """Serves one connection of a browser."""

    server: Server
    target: socket.socket
    # Keystrokes are small packets.
    disable_nagle_algorithm = True

    def log_message(self, *_arguments: Any) -> None:
        """Discard the messages of websockify."""

    def end_headers(self) -> None:
        for name, value in HEADERS.items():
            self.send_header(name, value)
        super().end_headers()

    def translate_path(self, path: str) -> str:
        if path.partition("?")[0] == "/":
            return os.path.join(os.path.dirname(__file__), "index.html")
        self.directory = SPICE if path.startswith("/spice/") else NOVNC
        return str(super().translate_path(path.removeprefix("/spice")))

    def do_POST(self) -> None:
        """Redeem a token. Pages of other sites cannot send the header, so they cannot use up the attempts."""
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        if self.path != "/open" or not token:
            self.send_error(400)
            return
        status, text = self.server.redeem(token[:128], self.client_address[0])
        self.send_response(status)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", str(len(text)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(text.encode())

    def handle_upgrade(self) -> None:
        session = self.server.sessions.get(self.path.removeprefix("/socket/"))
        target = session.connect() if session else None
        if target is None:
            self.send_error(403)
            return
        self.connection.settimeout(CONSOLE_TIMEOUT)
        with target as self.target:
            super().handle_upgrade()

    def new_websocket_client(self) -> None:
        self.do_proxy(self.target)


class Server(socketserver.ThreadingTCPServer):
    """Serves the socket of systemd, with one thread for each connection."""

    daemon_threads = True
    # The base class creates a socket that is not used. The service may only create this kind.
    address_family = socket.AF_UNIX
    # Settings that the handler of websockify reads.
    file_only, heartbeat, token_plugin, auth_plugin = True, 30, None, None

    def __init__(self, listener: socket.socket, tls: ssl.SSLContext, broker: str) -> None:
        super().__init__(listener.getsockname(), Handler, bind_and_activate=False)
        self.socket.close()
        self.socket, self._tls, self._broker = listener, tls, broker
        self._attempts, self._connections = Attempts(), Connections()
        self.sessions: dict[str, Session] = {}

    def redeem(self, token: str, address: str) -> tuple[int, str]:
        """Return the HTTP status for a token, with the address of the viewer or a message."""
        if not self._attempts.is_allowed(address):
            return ERRORS["limit"]
        session, key = Session(self._broker), secrets.token_urlsafe(32)
        answer = session.begin(token)
        if "error" in answer:
            session.close()
            if answer["error"] == "refused":
                self._attempts.add_refusal(address)
            log(address, ERRORS[answer["error"]][1])
            return ERRORS[answer["error"]]
        self.sessions[key] = session
        threading.Timer(SESSION_TIME, lambda: self.sessions.pop(key).close()).start()
        log(address, f"opened the console of VM {answer['uuid']}")
        return 200, VIEWERS[answer["protocol"]].format(key)

    def verify_request(self, request: Any, client_address: Any) -> bool:
        return self._connections.add(client_address[0])

    def finish_request(self, request: Any, client_address: Any) -> None:
        """Negotiate TLS in the thread of the connection, so that a slow client does not delay the others."""
        try:
            request.settimeout(REQUEST_TIMEOUT)
            with suppress(OSError), self._tls.wrap_socket(request, server_side=True) as secured:
                super().finish_request(secured, client_address)
        finally:
            self._connections.remove(client_address[0])

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Log only the type of an error, because its message may quote the request."""
        log(client_address[0], f"the connection has ended with {type(sys.exc_info()[1]).__name__}")


def main() -> None:
    """Serve until systemd stops the service. The argument is the socket of the broker."""
    credentials = os.environ["CREDENTIALS_DIRECTORY"]
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.minimum_version = ssl.TLSVersion.TLSv1_2
    tls.load_cert_chain(f"{credentials}/certificate", f"{credentials}/key")
    Server(socket.socket(fileno=3), tls, sys.argv[1]).serve_forever(poll_interval=60)


if __name__ == "__main__":
    main()
