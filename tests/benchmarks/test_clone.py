# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time for a full clone of a stopped VM in relation to qemu-img."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from tests.benchmarks.support import Table
from tests.benchmarks.test_template import SERVER, clone_times
from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.lab import Lab
from tests.integration.support.modules import Modules

# A copy of 2 GiB ends in the page cache, and mostly shows the fixed cost of a definition and a seed.
SIZE = int(os.environ.get("KVMOPS_CLONE_GIB", "12")) * 2**30
PREFIX = "bench-clone"
SOURCE = f"{PREFIX}-source"


@pytest.fixture
def image(lab: Lab, run_module: Modules, prepared_host: str) -> Iterator[str]:
    """The path of the disk of the source. It is half full."""
    remove_all(lab.libvirt(prepared_host), PREFIX)
    options = {"memory": "32MiB", "disks": [{"size": f"{2 * SIZE}B"}]}
    path = assert_success(run_module(SERVER, "kvm_vm", name=SOURCE, **options))["status"]["disks"]["root"]
    fill = f"qemu-img bench -q -w -f qcow2 -s 1M -c {SIZE // 2**20} --pattern 90 $0"
    lab.exec(SERVER, "sh", "-ec", fill, path)
    yield path
    remove_all(lab.libvirt(prepared_host), PREFIX)


def test_full_clone_of_a_stopped_vm(lab: Lab, image: str, table: Table) -> None:
    """The whole clone, with its definition and its seed, takes at most 1.1 times as long as qemu-img convert.

    Both bypass the page cache. With its default, qemu-img would not wait for the disk, and its time would vary widely.
    """
    times = clone_times(lab, {"clone_of": SOURCE}, image, "full", turns=4, cache="none")
    # Use the fastest run of each method, because other processes may also use the disk.
    copy, full = min(times["alone"]), min(times["full"])
    table.add(f"qemu-img convert -t none: the disk of a VM with {SIZE // 2**30} GiB of data", copy)
    table.add("a full clone of the stopped VM, on its host", full, f"{full / copy:.2f} x (target 1.1)")
    assert full <= 1.1 * copy
