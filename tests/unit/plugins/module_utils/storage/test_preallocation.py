# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Supported preallocation modes of volumes and disks."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.device import DeviceSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import check_image_source
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.preallocation import (
    PREALLOCATIONS,
    check_preallocation,
)

SUPPORTED = [
    ("qcow2", False, ["none", "metadata", "falloc"]),
    ("raw", False, ["none", "falloc", "full"]),
    ("qcow2", True, ["none", "metadata", "falloc"]),
    ("raw", True, ["none"]),
]
CASES = [
    (mode, image_format, encrypted, mode in modes)
    for image_format, encrypted, modes in SUPPORTED
    for mode in PREALLOCATIONS
]


def error_of(mode: str, image_format: str, encrypted: bool) -> str:
    try:
        check_preallocation("it", mode, image_format, encrypted)
    except ValidationError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(("mode", "image_format", "encrypted", "is_supported"), CASES)
def test_supported_modes(mode: str, image_format: str, encrypted: bool, is_supported: bool) -> None:
    label = f"{'encrypted ' if encrypted else ''}{image_format}"
    expected = f"it is {label}, which does not support preallocation '{mode}'; use none"
    error = error_of(mode, image_format, encrypted)
    assert error.startswith(expected) is not is_supported
    assert bool(error) is not is_supported


@pytest.mark.parametrize("mode", ["falloc", "full"])
def test_encrypted_raw_disk_rejects_preallocation(mode: str) -> None:
    disk = DeviceSpec("d", fields={"encryption": {"secret": "s"}}, extra={"format": "raw", "preallocation": mode})
    with pytest.raises(
        ValidationError, match=f"Disk d is encrypted raw, which does not support preallocation '{mode}'"
    ):
        check_image_source(disk)
