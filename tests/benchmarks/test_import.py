# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time and memory of an import without a conversion of the guest, in relation to qemu-img."""

from __future__ import annotations

import json
import os
from pathlib import Path

from tests.benchmarks.test_compare import run
from tests.integration.support.fixtures import name_prefix
from tests.integration.support.imports import importer
from tests.integration.support.modules import module_archive

__all__ = ["importer", "name_prefix"]

GIB = int(os.environ.get("KVMOPS_IMPORT_GIB", "12"))
TURNS = int(os.environ.get("KVMOPS_IMPORT_TURNS", "4"))
WORK = Path(__file__).with_name("import_work.py")


def measured(vm, mebibytes, turns):
    """Return the results for an OVA of oVirt with this much data."""
    vm.sh(f"rm -rf ovirt; truncate -s {2 * mebibytes}M root")
    vm.sh(f"qemu-img bench -q -w -f raw -s 1M -c {mebibytes} --pattern 90 root")
    params = {"name": vm.name, "src": vm.pack("ovirt"), "turns": turns}
    vm.sh("rm root")
    script = WORK.read_text(encoding="utf-8")
    return json.loads(vm.sh('PYTHONPATH=code python3 -c "$1"', script, stdin=json.dumps(params)))


def test_import(importer, table):
    """The whole module, with the start of Python, takes at most 1.2 times as long as qemu-img convert.

    Both read the disk from the archive, and bypass the page cache for the copy.
    """
    importer.sh("mkdir code")
    run(importer.lab, importer.host, "tar", "-x", "-C", f"{importer.directory}/code", stdin=module_archive())
    small, large = measured(importer, 64, 2), measured(importer, GIB * 1024, TURNS)
    copy, whole = min(large["alone"]), min(large["import"])
    before, after = min(small["memory"]) / 1024, max(large["memory"]) / 1024
    table.add(f"qemu-img convert -t none: the disk of an OVA with {GIB} GiB of data", copy)
    table.add("kvm_import of the OVA, on its host", whole, f"{whole / copy:.2f} x (target 1.2)")
    table.add("the same with 64 MiB", min(small["import"]), f"memory {before:.0f} MiB, and {after:.0f} MiB for the OVA")
    assert whole <= 1.2 * copy
    assert after <= 1.2 * before
