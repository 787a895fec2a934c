# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images that a backup writes itself are valid for QEMU, also where their tables need more than one cluster."""

from __future__ import annotations

import json

from tests.integration.support.backups import saved
from tests.integration.support.marks import disk, marked

__all__ = ["marked", "saved"]


def checked(vm):
    """Create a backup, compare it with the disk and with its checksums, and return the report of qemu-img."""
    vm.reasons()
    image = vm.image_in(vm.ids()[-1])
    vm.sh("env", "-C", image.rpartition("/")[0], "sha256sum", "--check", "SHA256SUMS")
    return json.loads(vm.sh("qemu-img", "check", "--output=json", image))


def test_disk_of_five_tebibytes(saved):
    """An L2 table maps 512 MiB, and a cluster of the L1 table 4 TiB."""
    path = f"{saved.directory}/root.qcow2"
    saved.sh("qemu-img", "create", "-fqcow2", path, str(5 * 2**40 + 512))
    saved.define(disk(path))
    assert checked(saved).get("allocated-clusters", 0) == 0
    saved.io("write -P 1 511M 2M", "write -P 2 1023M 2M", f"write -P 3 {2**42 - 2**16} 128k", "write -P 4 5T 512")
    assert checked(saved)["allocated-clusters"] == 32 + 32 + 2 + 1
    saved.io("write -z 512M 513M", "write -P 5 2G 64k")
    assert checked(saved)["allocated-clusters"] == 1


def test_more_data_than_one_block_of_reference_counts(saved):
    """A block counts 2 GiB. The guest has written zeros, which become holes: the target only has 256 MiB."""
    path = f"/var/tmp/{saved.name}.qcow2"
    saved.sh("qemu-img", "create", "-fqcow2", "-opreallocation=full", path, "2100M")
    try:
        saved.define(disk(path))
        saved.io("write -P 1 0 1M", "write -P 2 2099M 1M")
        assert checked(saved)["allocated-clusters"] == 2100 * 16
    finally:
        saved.sh("rm", path)
