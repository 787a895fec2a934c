# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads parts of media at URLs by HTTP range requests, with a time limit."""

from __future__ import annotations

import http.client
import re
from dataclasses import dataclass
from typing import Any
from urllib.error import HTTPError, URLError

from ansible.module_utils.urls import open_url

from ..._core.errors import KvmError, ValidationError
from ..._core.timeout import call_with_timeout
from ..._core.urls import public_url
from ..image.image_ref import failure_reason, request_url

_CONTENT_RANGE = re.compile(r"bytes (\d+)-\d+/(\d+)")
_PARTIAL, _RANGE_NOT_SATISFIABLE = 206, 416
_SCHEMES = ("http://", "https://")


@dataclass(frozen=True)
class UrlRange:
    """A part of a file on a server, and the total size of the file in bytes."""

    content: bytes
    total: int


def require_http_url(url: str) -> None:
    """Raise ValidationError if a URL does not support range requests."""
    if not url.lower().startswith(_SCHEMES):
        raise ValidationError(f"url '{public_url(url)}' is not supported; use http:// or https://.")


def read_range(url: str, offset: int, count: int, timeout: float) -> UrlRange:
    """Read `count` bytes of a URL from an offset, fewer if the file ends there (RFC 9110, section 14).

    Raise ValidationError if the server returns an error or does not support range requests, KvmError if the transfer is
    incomplete, WaitTimeoutError after `timeout` seconds.
    """
    message = f"The server of {public_url(url)} did not send {count} bytes within {timeout:g} s; try again later."
    # The timeout of the socket only ends the abandoned thread and must not expire first.
    return call_with_timeout(timeout, lambda: _request_range(url, offset, count, 2 * timeout), message)


def _request_range(url: str, offset: int, count: int, timeout: float) -> UrlRange:
    display_url = public_url(url)
    headers = {"Range": f"bytes={offset}-{offset + count - 1}"}
    try:
        with open_url(
            request_url(url), headers=headers, timeout=timeout, http_agent="kvmops.datacenter", decompress=False
        ) as response:
            total_size = _total_size(response, display_url, offset)
            content = response.read(count)
    except HTTPError as error:
        if error.code == _RANGE_NOT_SATISFIABLE:
            return UrlRange(b"", 0)
        reason = f"HTTP {error.code} {error.reason}"
        raise ValidationError(f"The URL {display_url} cannot be read ({reason}); check the URL.") from error
    except URLError as error:
        raise ValidationError(
            f"The URL {display_url} cannot be read ({failure_reason(error)}); check the URL and the network connection."
        ) from error
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise KvmError(f"The URL {display_url} cannot be read ({failure_reason(error)}); try again.") from error
    expected = max(0, min(count, total_size - offset))
    if len(content) != expected:
        raise KvmError(f"The server of {display_url} stopped after {len(content)} of {expected} bytes; try again.")
    return UrlRange(content, total_size)


def _total_size(response: Any, display_url: str, offset: int) -> int:
    """Return the total size of the file. Raise ValidationError if the response is not the requested part."""
    match = _CONTENT_RANGE.fullmatch(response.headers.get("Content-Range") or "")
    if response.status != _PARTIAL or match is None or int(match[1]) != offset:
        raise ValidationError(
            f"The server of {display_url} does not support range requests, which VMs require for media; use another "
            "server, or download the medium to a pool."
        )
    return int(match[2])
