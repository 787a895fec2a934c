# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""References to images: checksums, module arguments, and the modules that import the download code."""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.formats import image_format
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import Checksum, ImageRef

DIGEST = "0123456789abcdef" * 4
DISK = bytes(510) + b"\x55\xaa"
MODULES_PACKAGE = "ansible_collections.kvmops.datacenter.plugins.modules"


@pytest.mark.parametrize(
    ("text", "checksum"),
    [
        (f"sha256:{DIGEST.upper()}", f"sha256:{DIGEST}"),
        (f"SHA256:{DIGEST}", f"sha256:{DIGEST}"),
        (f" sha512:{DIGEST}{DIGEST} ", f"sha512:{DIGEST}{DIGEST}"),
    ],
)
def test_parse_checksum(text: str, checksum: str) -> None:
    assert str(Checksum.parse(text)) == checksum


@pytest.fixture
def file(tmp_path: Path) -> str:
    (tmp_path / "disk").write_bytes(DISK)
    return str(tmp_path / "disk")


@pytest.mark.parametrize("algorithm", ["sha256", "sha512"])
def test_header_and_digest_of_an_image(file: str, algorithm: str) -> None:
    checksum = Checksum(algorithm, hashlib.new(algorithm, DISK).hexdigest())
    image = ImageRef("src", "disk", checksum).with_header(file, image_format)
    assert (image.file, image.size, image.capacity, image.format, image.sha256) == (file, 512, 512, "raw", None)
    assert image.read().sha256 == hashlib.sha256(DISK).hexdigest()
    with pytest.raises(ValidationError, match=f"The image disk has the checksum {checksum}, not {algorithm}:0;"):
        ImageRef("src", "disk", Checksum(algorithm, "0"), file).read()


@pytest.mark.parametrize("path", [None, "/there"])
def test_module_args_round_trip(file: str, path: str | None) -> None:
    image = ImageRef("src", "disk").with_header(file, image_format).read()
    received = ImageRef.from_module_args("disk", None, image.to_module_args(path))
    assert received == ImageRef("src", "disk", None, path, 512, "raw", hashlib.sha256(DISK).hexdigest(), 512)
    assert received.on_control_node == (path is None)


@pytest.mark.parametrize(
    ("module", "imports_download"),
    [("kvm_vm", False), ("kvm_fleet", False), ("kvm_volume", False), ("kvm_template", True)],
)
def test_only_templates_import_the_download_code(module: str, imports_download: bool) -> None:
    """A host compiles all imports of a module at each call, so a new interpreter shows what a module imports."""
    program = f"import sys, {MODULES_PACKAGE}.{module}; print('ansible.module_utils.urls' in sys.modules)"
    path = {"PYTHONPATH": os.environ["ANSIBLE_COLLECTIONS_PATH"]}
    result = subprocess.run(
        [sys.executable, "-c", program], env={**os.environ, **path}, capture_output=True, check=True
    )
    assert result.stdout.split() == [str(imports_download).encode()]
