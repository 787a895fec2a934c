# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Downloads of templates from other hypervisors, over the connection that live migrations use.

Peers are optional: if one does not respond or has another image, it is skipped with a warning.
"""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Callable

from .._core.errors import KvmError
from .._core.hypervisor import Hypervisor, connect
from .._core.timeout import call_with_timeout
from .._core.urls import public_url
from .._libvirt.streams import download_file
from .._storage.image.image_info import ImageInfo, PreparedImage
from .._storage.image.image_ref import ImageRef
from .._storage.image.scratch_space import require_space, scratch_directory
from .._storage.templates.library import Template, all_templates

# Seconds to wait for the list of templates of a peer.
_TIMEOUT = 30


_NO_TEMPLATE = Template("", "", "", "", 0, 0, "")


@dataclass(frozen=True)
class FromPeer(ImageInfo):
    """The image of a template on another hypervisor."""

    uri: str = ""
    template: Template = _NO_TEMPLATE

    def prepare(
        self, _host: Hypervisor, workdir: str, _free: int, timeout: int
    ) -> AbstractContextManager[PreparedImage]:
        """Yield the image of the peer."""
        return download_from_peer(self, workdir, timeout)


def find_peer_template(
    label: str, uris: Sequence[str], is_suitable: Callable[[Template], bool]
) -> tuple[FromPeer | None, list[str]]:
    """Return the template of the first peer that has a suitable one, and warnings about skipped peers."""
    warnings = []
    for uri in uris:
        display_url = public_url(uri)
        try:
            template = call_with_timeout(_TIMEOUT, partial(_find, uri, label), f"no response within {_TIMEOUT} s.")
        except KvmError as error:
            warnings.append(f"peer {display_url} skipped: {error}")
            continue
        if template is not None and is_suitable(template):
            origin = ImageRef("peer", display_url)
            source = replace(FromPeer(origin), uri=uri, template=template)
            return replace(
                source, digests=template.source, required_space=template.size, capacity=template.capacity
            ), warnings
        reason = "has a different image for" if template else "does not have"
        warnings.append(f"peer {display_url} skipped: it {reason} template {label}.")
    return None, warnings


def _find(uri: str, label: str) -> Template | None:
    with connect(uri) as peer:
        return next((template for template in all_templates(peer) if template.label == label), None)


@contextmanager
def download_from_peer(source: FromPeer, workdir: str, timeout: int) -> Iterator[PreparedImage]:
    """Yield the image of a peer in a temporary file; `timeout` in seconds for the whole download.

    Raise KvmError if the image does not match the descriptor.
    """
    template = source.template
    with scratch_directory(workdir) as directory:
        require_space(directory, template.size)
        target = os.path.join(directory, "image.qcow2")
        message = f"The image of {source.origin.display_name} was not downloaded within {timeout} s; raise 'timeout'."
        digest = call_with_timeout(timeout, partial(_download, source.uri, template, target), message)
        if digest != template.sha256:
            raise KvmError(
                f"The image of template {template.label} on {source.origin.display_name} does not match its "
                "descriptor; import the template there again, or remove this peer."
            )
        yield PreparedImage(target, template.size, template.capacity, digest, template.source)


def _download(uri: str, template: Template, target: str) -> str:
    """Download the image to a new file, and return its SHA-256 (virStorageVolDownload)."""
    with connect(uri) as peer:
        volume: Any = peer.volume(peer.require_active_pool(template.pool), template.image)
        if volume is None:
            raise KvmError(
                f"Template {template.label} was deleted from {public_url(uri)} during this run; run the task again."
            )
        return download_file(peer, volume, target, template.size)
