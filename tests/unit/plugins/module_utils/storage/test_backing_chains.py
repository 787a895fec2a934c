# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which images are added to the backing chains of a domain XML."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.image_links import Link
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage import backing_chains
from lxml import etree


def disk(*images):
    """Return a domain with a disk of images such as "top.qcow2", from the top."""
    layers = (f"<backingStore><format type='{name.split('.')[1]}'/><source file='/{name}'/>" for name in images[1:])
    chain = "".join(layers) + "</backingStore>" * len(images[1:])
    top = f"<driver type='{'raw' if images[0].endswith('.raw') else 'qcow2'}'/><source file='/{images[0]}'/>"
    return etree.fromstring(f"<domain><devices><disk>{top}{chain}</disk></devices></domain>")


# The security model of the host, the images in the XML, the format in the header of b, and the added images.
CHAINS = {
    "incomplete": ("apparmor", ["a.qcow2", "b.qcow2"], "qcow2", ["/c.qcow2", "/d.raw"]),
    "complete": ("apparmor", ["a.qcow2", "b.qcow2", "c.qcow2", "d.raw"], "qcow2", []),
    "libvirt reads the whole chain": ("apparmor", ["b.qcow2"], "qcow2", []),
    "libvirt may not read the overlay": ("apparmor", ["b.s1"], "qcow2", ["/c.qcow2", "/d.raw"]),
    "a raw disk": ("apparmor", ["b.raw"], "qcow2", []),
    "a guest has written a header": ("apparmor", ["a.qcow2", "b.raw"], "qcow2", []),
    "unknown format": ("apparmor", ["a.qcow2", "b.qcow2"], "", []),
    "a loop": ("apparmor", ["c.qcow2", "b.qcow2"], "qcow2", []),
    "no AppArmor": ("selinux", ["a.qcow2", "b.qcow2"], "qcow2", []),
}


@pytest.mark.parametrize(("model", "images", "backing_format", "added"), CHAINS.values(), ids=CHAINS)
def test_chains_are_completed(monkeypatch, model, images, backing_format, added):
    headers = {"/b": Link("/c.qcow2", backing_format), "/c": Link("/d.raw", "raw")}
    monkeypatch.setattr(backing_chains, "backing_of", lambda _host, path, kind: kind == "qcow2" and headers[path[:2]])
    capabilities = f"<capabilities><host><secmodel><model>{model}</model></secmodel></host></capabilities>"
    host = SimpleNamespace(
        connection=SimpleNamespace(getCapabilities=lambda: capabilities), cached=lambda _key, read: read()
    )
    tree = disk(*images)
    assert backing_chains.complete_chains(host, tree) == bool(added)
    assert tree.xpath("//source/@file")[len(images) :] == added
