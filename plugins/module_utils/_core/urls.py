# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""URLs in messages, and the URIs of other hypervisors."""

from __future__ import annotations

from urllib.parse import parse_qsl, urlencode, urlsplit, urlunsplit

from .errors import ValidationError

_UNENCRYPTED = ("tcp", "ext")
_SSH = ("ssh", "libssh", "libssh2")


def public_url(url: str) -> str:
    """Return a URL without user, password and query, which can be secret."""
    try:
        parts = urlsplit(url)
    except ValueError:
        raise ValidationError("A URL has an invalid host; correct it, and percent-encode user and password.") from None
    return urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], parts.path, "", ""))


def encrypted_uri(option: str, uri: str) -> str:
    """Return a URI of an option for connections without prompts.

    Raise ValidationError if it is not a libvirt URI or has no encryption.
    """
    parts = urlsplit(uri)
    if not parts.scheme or "://" not in uri:
        raise ValidationError(f"{option}: '{uri}' is not a libvirt URI; use qemu+ssh://HOST/system.")
    transport = parts.scheme.partition("+")[2]
    if transport in _UNENCRYPTED:
        raise ValidationError(f"{option}: '{public_url(uri)}' is not encrypted; use qemu+ssh:// or qemu+tls://.")
    if transport not in _SSH:
        return uri
    # SSH must not prompt for a password.
    query = urlencode({**dict(parse_qsl(parts.query)), "no_tty": "1"}, safe="/")
    return urlunsplit(parts._replace(query=query))
