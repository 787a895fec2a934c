# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads of images and checksum lists."""

from __future__ import annotations

import hashlib
import http.client
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from urllib.error import HTTPError, URLError

from ansible.module_utils.urls import open_url

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.urls import public_url
from .image_ref import ImageRef, failure_reason, request_url
from .scratch_space import ScratchSpace, require_space

_CHUNK = 1024 * 1024
# Seconds without data after which a download fails.
_READ_TIMEOUT = 30
_TOKEN = "X-Auth-Token"


@contextmanager
def _open(url: str, token: str = "") -> Iterator[Any]:
    """Open a URL and convert all errors in the block. A token of OpenStack does not follow redirects."""
    display_url = public_url(url)
    try:
        with open_url(
            request_url(url),
            timeout=_READ_TIMEOUT,
            http_agent="kvmops.datacenter",
            decompress=False,
            headers={_TOKEN: token} if token else None,
            unredirected_headers=[_TOKEN],
        ) as response:
            yield response
    except HTTPError as error:
        cure = "check the URL"
        if token and error.code in (401, 403):
            cure = "set a token that has not expired, and a URL that does not redirect"
        raise ValidationError(
            f"The URL {display_url} cannot be downloaded (HTTP {error.code} {error.reason}); {cure}."
        ) from error
    except URLError as error:
        raise ValidationError(
            f"The URL {display_url} cannot be downloaded ({failure_reason(error)}); check the URL and the network "
            "connection."
        ) from error
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise KvmError(
            f"The download of {display_url} failed ({failure_reason(error)}); run the task again."
        ) from error


def read_url_header(url: str, count: int, token: str = "") -> tuple[bytes, int | None]:
    """Return the first bytes of a URL, and its size in bytes, or None if the server does not send it."""
    header = b""
    with _open(url, token) as response:
        for chunk in _chunks(response, url, _READ_TIMEOUT):
            header += chunk
            if len(header) >= count:
                break
        return header[:count], _content_length(response)


def _chunks(response: Any, url: str, timeout: float) -> Iterator[bytes]:
    """Yield a response in chunks. Raise WaitTimeoutError after `timeout` seconds, even if data still arrives."""
    deadline = time.monotonic() + timeout
    while True:
        chunk = response.read1(_CHUNK)
        if not chunk:
            return
        yield chunk
        if time.monotonic() > deadline:
            raise WaitTimeoutError(
                f"The URL {public_url(url)} was not downloaded within {timeout:g} s; raise 'timeout'."
            )


def _content_length(response: Any) -> int | None:
    value = response.headers.get("Content-Length") or ""
    return int(value) if value.isdecimal() else None


def download(origin: ImageRef, target: str, scratch: ScratchSpace, timeout: float) -> dict[str, str]:
    """Download an image to a new file and return its digests by algorithm; `timeout` in seconds.

    Raise ValidationError if it does not fit or does not match its checksum, and KvmError if it is incomplete.
    """
    hashes = {algorithm: hashlib.new(algorithm) for algorithm in origin.algorithms}

    def blocks() -> Iterator[bytes]:
        with _open(origin.location, origin.token) as response:
            size, received = _content_length(response), 0
            require_space(scratch.path, size or 0)
            for block in _chunks(response, origin.location, timeout):
                for digest in hashes.values():
                    digest.update(block)
                received += len(block)
                yield block
        if size not in (None, received):
            raise KvmError(
                f"The download of {origin.display_name} stopped after {received} of {size} bytes; run the task again."
            )

    scratch.write(origin.label, target, blocks())
    digests = {algorithm: digest.hexdigest() for algorithm, digest in hashes.items()}
    origin.check(digests)
    return digests
