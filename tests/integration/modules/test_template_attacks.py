# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Malicious and damaged images: kvm_template rejects them with one error message, and leaves no files.

The unit tests in tests/unit/plugins/module_utils/image cover all cases. These tests use the real programs.
"""

from __future__ import annotations

from typing import Any

import pytest

from tests.integration.support.lab import Lab
from tests.integration.support.templates import IMAGES, PATH, POOL, RunModule, files, images, template

__all__ = ["images", "template"]

# Malicious images. The content of the decompression bomb is not zero, so it uses disk space.
CREATE_IMAGES = f"""
set -e
mkdir -p {IMAGES}/bad && cd {IMAGES}/bad
qemu-img create -q -f qcow2 -u -b /etc/shadow -F raw host.qcow2 1M
qemu-img create -q -f qcow2 -u -b 'json:{{"driver":"raw","file.filename":"/etc/shadow"}}' -F raw json.qcow2 1M
qemu-img convert -O qcow2 -o data_file=data,data_file_raw=on ../disk.raw data.qcow2
python3 - <<'PYTHON'
import re
content = open("data.qcow2", "rb").read()
open("data.qcow2", "wb").write(content.replace(b"data\\0", b"/etc\\0", 1))
open("shadow.vmdk", "w").write('''# Disk DescriptorFile
version=1
createType="monolithicFlat"
RW 8 FLAT "/etc/shadow" 0
''')
import gzip, io, tarfile
with gzip.open("bomb.raw.gz", "wb", 1) as packed:
    packed.write(bytes(510) + b"\\x55\\xaa")
    for _ in range(64):
        packed.write(b"boom" * 2**18)
with tarfile.open("slip.ova", "w") as slip:
    member = tarfile.TarInfo("../../../../../../../..{IMAGES}/slipped")
    member.size = 4
    slip.addfile(member, io.BytesIO(b"slip"))
PYTHON
head -c 2000000 ../disk.raw.gz > cut.raw.gz
qemu-img convert -O vmdk -o subformat=streamOptimized ../disk.raw whole.vmdk
size=$(stat -c %s whole.vmdk)
head -c $((size - 65536)) whole.vmdk > end.vmdk
head -c 3000320 ../disk.qcow2 > cut.qcow2
"""

INVALID_IMAGES: list[tuple[str, str]] = [
    ("host.qcow2", "has a backing file"),
    ("json.qcow2", "has a backing file"),
    ("data.qcow2", "external data file"),
    ("shadow.vmdk", "has the format VMDK"),
    ("slip.ova", "another directory"),
    ("cut.raw.gz", "truncated"),
    ("end.vmdk", "cannot be converted"),
    ("cut.qcow2", "truncated"),
]


def temporary_directories(lab: Lab) -> set[str]:
    """Return the temporary directories for images on h1. Those of modules that other tests killed may be deleted."""
    return set(lab.exec("h1", "find", "/root/.ansible/tmp", "-name", "image-*", "-o", "-name", "checksums-*").split())


def expect_error(lab: Lab, template: RunModule, **options: Any) -> str:
    """Import an image, which must fail without leaving files. Return the error message."""
    before = temporary_directories(lab)
    failure = template(**options)
    assert failure["failed"], options
    assert "\n" not in failure["msg"]
    assert "exception" not in failure
    assert files(lab) == [], options
    assert temporary_directories(lab) <= before, options
    return str(failure["msg"])


@pytest.fixture(scope="module")
def invalid_images(lab: Lab, images: None) -> None:
    lab.exec("h1", "sh", "-c", CREATE_IMAGES)


def test_invalid_image_leaves_no_files(lab: Lab, invalid_images: None, template: RunModule) -> None:
    for name, message in INVALID_IMAGES:
        error = expect_error(lab, template, path=f"{IMAGES}/bad/{name}")
        assert message in error, (name, error)
    error = expect_error(lab, template, url=f"file://{IMAGES}/disk.raw.gz", checksum=f"sha256:{'0' * 64}")
    assert f"not sha256:{'0' * 64}" in error
    assert lab.exec("h1", "ls", "-d", f"{IMAGES}/slipped", check=False) == ""


@pytest.mark.quick
def test_full_and_read_only_pool(lab: Lab, invalid_images: None, template: RunModule) -> None:
    lab.exec("h1", "mount", "-t", "tmpfs", "-o", "size=10m", "none", PATH)
    try:
        error = expect_error(lab, template, url=f"file://{IMAGES}/bad/bomb.raw.gz")
        assert "needs more than the 10 MiB available" in error
        lab.exec("h1", "mount", "-o", "remount,ro", PATH)
        assert f"Pool '{POOL}' is on a read-only file system" in expect_error(
            lab, template, url=f"file://{IMAGES}/disk.raw.gz"
        )
    finally:
        lab.exec("h1", "umount", PATH)
