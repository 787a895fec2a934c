# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Media in files and at URLs. Only parts of them are read, and problems become messages."""

from __future__ import annotations

import os
import re
import threading
import time
from collections.abc import Iterator
from concurrent.futures import CancelledError
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, ClassVar

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media import http_range
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.http_range import call_with_timeout
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.readers import at_url, in_file

from tests.unit.plugins.module_utils.media.discs import SIZE, create_iso

# Timeout in seconds for servers that respond, and the delay of servers that do not.
TIMEOUT = 60


class Server(BaseHTTPRequestHandler):
    """Serves parts of an image, or fails in the way that the path names."""

    stop = threading.Event()
    requested_ranges: ClassVar[list[str]] = []

    def log_message(self, *_arguments: Any) -> None:
        """Discard the message."""

    def do_GET(self) -> None:
        self.requested_ranges.append(self.headers["Range"])
        content = {"/text": b"no image"}.get(self.path.partition("?")[0], create_iso())
        first, last = map(int, re.findall(r"\d+", self.headers["Range"]))
        if self.path == "/silent":
            self.stop.wait(TIMEOUT)
        if self.path == "/missing":
            self.send_error(404, "Not Found")
        elif self.path == "/without-ranges":
            self.respond(200, content, {})
        elif first >= len(content):
            self.send_error(416, "Range Not Satisfiable")
        else:
            shift = 2048 if self.path == "/other-range" else 0
            content_range = f"bytes {first + shift}-{min(last, len(content) - 1)}/{len(content)}"
            self.respond(206, content[first : last + 1], {"Content-Range": content_range})

    def respond(self, code: int, content: bytes, headers: dict[str, str]) -> None:
        self.send_response(code)
        for name, value in headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if self.path == "/truncated":
            content = content[:100]
        end = time.monotonic() + TIMEOUT
        while self.path == "/slow" and time.monotonic() < end and not self.stop.wait(0.1):
            self.wfile.write(b".")
            self.wfile.flush()
        self.wfile.write(content)


class Servers(ThreadingHTTPServer):
    """A server that ignores closed connections."""

    def handle_error(self, *_request: Any) -> None:
        """Do nothing."""


@pytest.fixture
def server() -> Iterator[str]:
    """Return the URL of a server."""
    Server.stop.clear()
    Server.requested_ranges.clear()
    with Servers(("127.0.0.1", 0), Server) as web_server:
        thread = threading.Thread(target=web_server.serve_forever)
        thread.start()
        yield f"http://127.0.0.1:{web_server.server_address[1]}"
        Server.stop.set()
        web_server.shutdown()
        thread.join()


def test_only_two_parts_of_a_url_are_read(server: str) -> None:
    medium = at_url(f"{server}/a.iso?token=secret", TIMEOUT)
    assert medium.image is not None
    assert (medium.image.volume_id, medium.image.boot, medium.size) == ("Wonder 1 amd64", ("bios", "efi"), SIZE)
    assert (medium.invalid, medium.location) == ("", {"url": f"{server}/a.iso"})
    assert Server.requested_ranges == ["bytes=32768-65535", "bytes=40960-43007"]


def test_other_file_at_a_url(server: str) -> None:
    assert at_url(f"{server}/text", TIMEOUT).invalid == (
        f"The URL {server}/text is not an ISO 9660 image; use an installation medium."
    )


@pytest.mark.parametrize(
    ("path", "timeout", "error", "message"),
    [
        ("/missing", TIMEOUT, ValidationError, "HTTP 404 Not Found"),
        ("/without-ranges", TIMEOUT, ValidationError, "does not support range requests"),
        ("/other-range", TIMEOUT, ValidationError, "does not support range requests"),
        ("/truncated", TIMEOUT, KvmError, "stopped after 100 of 16384 bytes"),
        ("/silent", 0.5, WaitTimeoutError, "did not send 32768 bytes within"),
        ("/slow", 0.5, WaitTimeoutError, "did not send 32768 bytes within"),
    ],
)
def test_server_errors(server: str, path: str, timeout: float, error: type[KvmError], message: str) -> None:
    with pytest.raises(error, match=message):
        at_url(server + path, timeout)


def test_timeout_expires_before_that_of_the_socket(server: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise the message would depend on chance."""
    timeouts: list[float] = []

    def open_url(*_arguments: Any, timeout: float, **_options: Any) -> None:
        timeouts.append(timeout)
        raise OSError("seen")

    monkeypatch.setattr(http_range, "open_url", open_url)
    with pytest.raises(KvmError, match="seen"):
        at_url(f"{server}/a.iso", TIMEOUT)
    assert timeouts[0] > TIMEOUT


@pytest.mark.parametrize("url", ["http://127.0.0.1:9/a.iso", "http://none.invalid/a.iso"])
def test_unreachable_servers(url: str) -> None:
    with pytest.raises(ValidationError, match="cannot be read"):
        at_url(url, TIMEOUT)


@pytest.mark.parametrize("url", ["ftp://example.org/a.iso", "/srv/a.iso", "file:///srv/a.iso"])
def test_unsupported_urls(url: str) -> None:
    with pytest.raises(ValidationError, match="is not supported; use http"):
        at_url(url, TIMEOUT)


def test_unexpected_error_is_not_reported_as_a_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    # pytest would report the thread that ends with an error.
    monkeypatch.setattr(threading, "excepthook", lambda _error: None)
    with pytest.raises(CancelledError):
        call_with_timeout(30, lambda: 1 // 0, "late")


def test_medium_in_a_file(tmp_path: Path) -> None:
    path = tmp_path / "a.iso"
    path.write_bytes(create_iso())
    medium = in_file(str(path))
    assert medium.image is not None
    assert (medium.image.boot, medium.size, medium.invalid, medium.location) == (
        *(("bios", "efi"), SIZE),
        *("", {"path": str(path)}),
    )
    path.write_bytes(create_iso()[:-1])
    message = f"The file {path} is truncated: it has {SIZE - 1} of {SIZE} bytes; download it again."
    assert in_file(str(path)).invalid == message
    path.write_bytes(b"no image")
    assert in_file(str(path)).invalid == f"The file {path} is not an ISO 9660 image; use an installation medium."


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("a.iso", "must be an absolute path"),
        ("/none.iso", "No such file or directory"),
        ("/etc", "neither a file nor a block device"),
        ("/dev/zero", "neither a file nor a block device"),
    ],
)
def test_invalid_paths(path: str, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        in_file(path)


def test_pipe_is_rejected_without_waiting(tmp_path: Path) -> None:
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    with pytest.raises(ValidationError, match="neither a file"):
        in_file(str(pipe))
