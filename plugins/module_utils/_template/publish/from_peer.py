# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hypervisors as source of templates: options, and facts for the plan. `peers` connects to them."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager
from urllib.parse import parse_qsl, urlencode, urlsplit, urlunsplit

from ..._core.dataclass import dataclass
from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._storage.image.image_info import ImageInfo, PreparedImage
from ..._storage.image.image_ref import public_url
from ..library.library import Template

_UNENCRYPTED = ("tcp", "ext")
_SSH = ("ssh", "libssh", "libssh2")


@dataclass(frozen=True)
class FromPeer(ImageInfo):
    """The image of a template on another hypervisor."""

    uri: str = ""
    template: Template = Template("", "", "", "", 0, 0, "")

    def prepare(
        self, _host: Hypervisor, workdir: str, _free: int, timeout: int
    ) -> AbstractContextManager[PreparedImage]:
        """Yield the image of the peer."""
        from . import peers

        return peers.download_from_peer(self, workdir, timeout)


def peer_uris(uris: Sequence[str]) -> tuple[str, ...]:
    """Return the URIs for connections. Raise ValidationError if one is not a libvirt URI or has no encryption."""
    return tuple(encrypted_uri("peers", uri) for uri in uris)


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
