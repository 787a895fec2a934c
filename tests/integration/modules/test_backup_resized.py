# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk that shrinks loses the end of its bitmap, and gets a clean one when it grows again."""

from __future__ import annotations

import json

import pytest

from tests.integration.modules.test_backup import secret
from tests.integration.support.backups import saved
from tests.integration.support.marks import PASSPHRASE, disk, marked

__all__ = ["marked", "saved", "secret"]

# The options of the image, its writes before the backup, and what happens before it has 64 MiB again.
CASES = {
    "data at the end": ("", ["write -P 1 0 1M", "write -P 2 20M 12M", "write -P 3 63M 1M"], ["24M"]),
    "writes in between": ("", ["write -P 1 8M 24M"], ["write -P 2 30M 1M", "16M", "40M", "write -P 3 20M 4k"]),
    "backing image": ("-bbase -Fraw", [], ["16M"]),
    "parts of clusters": ("-bbase -Fraw", ["write -P 1 16M 1M"], ["16388k", "30724k"]),
    "write that stays in a large cluster": ("-ocluster_size=2M", ["write -P 1 0 8M"], ["write -P 2 7M 64k", "6148k"]),
}


@pytest.mark.parametrize(("options", "before", "steps"), CASES.values(), ids=CASES)
def test_blockresize_down_and_up(saved, options, before, steps):
    script = (
        f"qemu-img create -fraw base 64M; qemu-io -fraw -c 'write -P 9 0 40M' base; qemu-img create -fqcow2 {options}"
    )
    saved.sh("env", "-C", saved.directory, "sh", "-ec", f"{script} root 64M")
    saved.define(disk(f"{saved.directory}/root"), start=True)
    saved.io(*before)
    saved.back_up()
    for step in (*steps, "64M"):
        saved.io(step) if step.startswith("write") else saved.virsh("blockresize", "vda", step)
    assert saved.reasons() == [None]
    assert saved.back_up()["disks"][0]["bytes_read"] == 0


@pytest.mark.usefixtures("fake_cpu_time")
def test_encrypted_disk(saved, secret):
    key, options = f"--object=secret,id=k,data={PASSPHRASE}", "encrypt.key-secret=k,encrypt.iter-time=10"
    path = saved.image("root", "qcow2", key, "-o", f"encrypt.format=luks,{options}")
    encryption = f"<encryption format='luks'><secret type='passphrase' uuid='{secret.UUIDString()}'/></encryption>"
    saved.define(disk(path, more=encryption), start=True)
    saved.io("write -P 1 0 4M")
    saved.back_up()
    for size in ("1M", "4M"):
        saved.virsh("blockresize", "vda", size)
    assert saved.back_up()["disks"][0]["mode"] == "incremental"
    image = None
    for backup in saved.ids():
        file = {"driver": "file", "filename": saved.image_in(backup)}
        image = {"driver": "qcow2", "file": file, "encrypt": {"format": "luks", "key-secret": "k"}, "backing": image}
    saved.sh("qemu-io", key, "-r", "-c", "read -P 1 0 1M", "-c", "read -P 0 1M 3M", f"json:{json.dumps(image)}")


def test_stopped_vm_with_a_chain_and_several_gibibytes(saved):
    saved.define(disk(saved.image("root")))
    saved.sh("qemu-img", "resize", saved.path(), "5G")
    for offset in ("1M", "2G", "4G"):
        saved.io(f"write -P 1 {offset} 1M")
        saved.back_up()
    for size in ("1G", "5G"):
        saved.sh("qemu-img", "resize", "--shrink", saved.path(), size)
    assert saved.reasons() == [None]
