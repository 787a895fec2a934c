# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs of qemu-img, which is a fake here: exit status and output become results and errors."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import qemu_img
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.qemu_img import (
    ImageFile,
    convert,
    inspect,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.scratch_space import ScratchSpace

from tests.unit.plugins.module_utils.image.images import LABEL, SECTOR, qcow2, raw, vdi, vhd, vmdk

MIB = 1024**2


class FakeQemuImg:
    """A host on which qemu-img returns the given results by subcommand."""

    def __init__(self, **results: tuple[int, str, str]) -> None:
        self.results = results
        self.commands: list[list[str]] = []

    def run_unchecked(self, command: list[str]) -> tuple[int, str, str]:
        self.commands.append(command)
        return self.results[command[command.index("qemu-img") + 1]]


INFO = (0, '{"virtual-size": 4096}', "")


@pytest.fixture(autouse=True)
def _installed_programs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(qemu_img.shutil, "which", lambda program: f"/usr/bin/{program}")


@pytest.fixture
def path(tmp_path: Path) -> str:
    (tmp_path / "image").write_bytes(qcow2())
    return str(tmp_path / "image")


@pytest.fixture
def scratch(tmp_path: Path) -> ScratchSpace:
    return ScratchSpace(str(tmp_path), 10 * MIB)


def test_inspect_a_qcow2_image(path: str) -> None:
    host: Any = FakeQemuImg(info=INFO, check=(0, "{}", ""))
    image = inspect(host, LABEL, path, 60)
    assert (image.format, image.size, image.capacity) == ("qcow2", 512, 4096)


RAW = raw(510, b"\x55\xaa", SECTOR)
DISKS = [
    (qcow2(), "qcow2"),
    (vmdk(), "vmdk"),
    (vhd(), "vpc"),
    (vdi(), "vdi"),
    (RAW, "raw"),
    # A VHD of fixed size is a raw disk with a footer.
    (RAW + vhd(disk_type=2)[:SECTOR], "vpc"),
    (RAW + vhd(disk_type=4)[:SECTOR], "raw"),
]


@pytest.mark.parametrize(("content", "format_name"), DISKS)
def test_format_is_always_passed_to_qemu_img(
    path: str, scratch: ScratchSpace, content: bytes, format_name: str
) -> None:
    host: Any = FakeQemuImg(info=INFO, check=(0, "{}", ""), convert=(0, "", ""))
    Path(path).write_bytes(content)
    convert(host, LABEL, inspect(host, LABEL, path, 60), "/target", scratch, 60)
    read = ["timeout", "60", "qemu-img"]
    expected = [
        [*read, "info", "--output=json", "-f", format_name, path],
        [*read, "check", "--output=json", "-f", format_name, path],
        ["prlimit", f"--fsize={10 * MIB}", *read, "convert", "-f", format_name, "-O", "qcow2", path, "/target"],
    ]
    assert host.commands == ([expected[0], expected[2]] if format_name == "raw" else expected)


@pytest.mark.parametrize(
    ("info", "check", "error", "message"),
    [
        ((1, "", "qemu-img: broken\nmore"), (0, "", ""), ValidationError, r"\(qemu-img: broken\)"),
        ((0, "{}", ""), (2, "", "ERROR: end\nERROR: end"), ValidationError, "truncated"),
        ((0, "{}", ""), (1, "", "lock"), ValidationError, "may be in use"),
        ((124, "", ""), (0, "", ""), WaitTimeoutError, "60 s"),
    ],
)
def test_damaged_image_is_rejected(path: str, info: Any, check: Any, error: type[KvmError], message: str) -> None:
    host: Any = FakeQemuImg(info=info, check=check)
    with pytest.raises(error, match=message) as caught:
        inspect(host, LABEL, path, 60)
    assert "\n" not in str(caught.value)


def test_truncated_image_is_not_opened(path: str) -> None:
    host: Any = FakeQemuImg()
    Path(path).write_bytes(vhd()[:-512])
    with pytest.raises(ValidationError, match="last sector"):
        inspect(host, LABEL, path, 60)


@pytest.mark.parametrize(
    ("code", "errors"), [(3, "Leaked cluster 5"), (63, "This image format does not support checks")]
)
def test_harmless_findings_of_qemu_img_check(path: str, code: int, errors: str) -> None:
    host: Any = FakeQemuImg(info=INFO, check=(code, "{}", errors))
    assert inspect(host, LABEL, path, 60).capacity == 4096


@pytest.mark.parametrize(
    ("result", "error", "message"),
    [
        ((-25, "", ""), ValidationError, "needs more than the 10 MiB"),
        ((153, "", ""), ValidationError, "needs more than the 10 MiB"),
        ((1, "", "qemu-img: error while writing: File too large"), ValidationError, "needs more than the 10 MiB"),
        ((1, "", "qemu-img: No space left\nmore"), KvmError, "No space left"),
        ((124, "", ""), WaitTimeoutError, "convert did not finish within 60 s"),
    ],
)
def test_conversion_errors(
    scratch: ScratchSpace, result: tuple[int, str, str], error: type[KvmError], message: str
) -> None:
    host: Any = FakeQemuImg(convert=result)
    image = ImageFile("/x", "vmdk", 1, 1, 1)
    with pytest.raises(error, match=message) as caught:
        convert(host, LABEL, image, "/target", scratch, 60)
    assert "\n" not in str(caught.value)


def test_missing_qemu_img(path: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(qemu_img.shutil, "which", lambda _program: None)
    host: Any = FakeQemuImg()
    with pytest.raises(KvmError, match="install the package qemu-utils"):
        inspect(host, LABEL, path, 60)
