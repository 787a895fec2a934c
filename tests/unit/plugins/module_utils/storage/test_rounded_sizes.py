# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes in pools that allocate whole extents. The pools are fakes, because they need the device mapper or ZFS."""

from __future__ import annotations

import hashlib

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import volume_state
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.plan_context import holds_image
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.spec import VolumeRef, VolumeSpec

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject, FakeStream

MIB = 1024**2


def block_volume(pool_type: str, extent: int, capacity: int) -> FakeLibvirtObject:
    pool = FakeLibvirtObject(XMLDesc=f"<pool type='{pool_type}'/>", info=[2, 63 * extent, 20 * extent, 43 * extent])
    xml = f"<volume><name>v</name><capacity>{capacity}</capacity><target><path>/dev/p/v</path></target></volume>"
    info = [1, capacity, capacity]
    return FakeLibvirtObject(name="v", XMLDesc=xml, info=info, infoFlags=info, storagePoolLookupByVolume=pool)


@pytest.mark.parametrize(
    ("pool_type", "extent", "size", "is_same"),
    [
        ("logical", 4, 61 * MIB, True),
        ("logical", 4, 60 * MIB, False),
        ("logical", 4, 64 * MIB + 1, False),
        ("logical", 16, 49 * MIB, True),
        ("zfs", 1, 64 * MIB - 5000, True),
        ("zfs", 1, 63 * MIB, False),
        ("iscsi", 4, 64 * MIB - 1, False),
    ],
)
def test_capacity(pool_type: str, extent: int, size: int, is_same: bool) -> None:
    state = volume_state("p", block_volume(pool_type, extent * MIB, 64 * MIB))
    assert state is not None
    assert state.has_capacity(size) is is_same


@pytest.mark.parametrize(("capacity", "is_same"), [(4 * MIB, True), (8 * MIB, False)])
def test_upload_that_does_not_fill_its_last_extent(capacity: int, is_same: bool) -> None:
    stream = FakeStream()
    stream.content = b"content"
    pool = FakeLibvirtObject(isActive=1, storageVolLookupByName=block_volume("logical", 4 * MIB, capacity))
    host = Hypervisor(FakeLibvirtObject(storagePoolLookupByName=pool, newStream=stream), "fake:///")
    image = ImageRef("src", "image", size=7, sha256=hashlib.sha256(b"content").hexdigest())
    assert holds_image(host, VolumeSpec(VolumeRef("p", "v")), image) is is_same
