# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A damaged catalog is read, or rejected with the name of its file."""

from __future__ import annotations

import tempfile
from pathlib import Path

from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.templates.images import read_catalog
from hypothesis import given

from tests.unit.damage import damaged, many_examples

CATALOG = b"""debian: &base
  url: https://example.org/a.qcow2
  version: 24.10
  defaults: {vcpus: 2, disks: [{size: 1GiB}]}
other:
  <<: *base
  os: debian12
"""
TOKENS = [b"*base", b"&base ", b"? ", b": ", b"- ", b"[", b"{", b"\n", b"---\n", b"1: 2\n  ", b"null", b"<<: ", b"="]
TOKENS += [b"!!%s " % tag for tag in (b"int", b"bool", b"binary", b"set", b"omap", b"timestamp", b"python/name:os")]


@many_examples
@given(damaged(CATALOG, TOKENS))
def test_catalog(content: bytes) -> None:
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "a.yml")
        file.write_bytes(content)
        try:
            images = read_catalog([directory])
        except ValidationError as error:
            message = str(error)
            assert str(file) in message
        else:
            assert all(isinstance(name, str) and entry for name, entry in images.items())
