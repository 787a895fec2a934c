# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images are inspected, downloaded and converted. Incomplete images are never used."""

from __future__ import annotations

import gzip
import hashlib
import lzma
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import (
    image_info,
    qemu_img,
    scratch_space,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.fetch import download
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_info import (
    ImageInfo,
    inspect_image,
    prepared_image,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import (
    Checksum,
    ChecksumList,
    ImageRef,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.scratch_space import ScratchSpace

from tests.unit.plugins.module_utils.image.images import qcow2, vmdk
from tests.unit.plugins.module_utils.image.test_ova import FILES, create_ova, manifest

RAW = bytes(510) + b"\x55\xaa" + b"system" * 100_000 + bytes(512 - 600_000 % 512)
QCOW2 = qcow2(capacity=4096)
CONVERTED = b"the qcow2 of the raw image"
DIGEST, OTHER_DIGEST = hashlib.sha256(RAW).hexdigest(), "0" * 64
KNOWN_DIGESTS = {"sha256": DIGEST}


class FakeHost:
    """A host whose qemu-img writes a fixed result."""

    def __init__(self) -> None:
        self.warnings: list[str] = []

    def run_unchecked(self, command: list[str]) -> tuple[int, str, str]:
        if "convert" in command:
            Path(command[-1]).write_bytes(CONVERTED)
        return 0, '{"virtual-size": 8192}', ""


HOST: Any = FakeHost()
FREE_SPACE = 2**30


@pytest.fixture(autouse=True)
def _installed_programs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(qemu_img.shutil, "which", lambda program: f"/usr/bin/{program}")


class Server(BaseHTTPRequestHandler):
    """Serves a raw image: complete, without a size, truncated, or one byte at a time."""

    stop = threading.Event()

    def log_message(self, *_arguments: Any) -> None:
        """Discard the message."""

    def do_GET(self) -> None:
        if self.path == "/missing" or "%25" in self.path:
            self.send_error(404, "Not Found")
            return
        self.send_response(200)
        if self.path != "/endless":
            self.send_header("Content-Length", str(len(RAW)))
        self.end_headers()
        if self.path == "/slow":
            while not self.stop.wait(0.05):
                self.wfile.write(b"x")
            return
        self.wfile.write(RAW[: 300_000 if self.path == "/truncated" else None])


class Servers(ThreadingHTTPServer):
    """A server with a thread for each request. Clients may close the connection early."""

    def handle_error(self, *_arguments: Any) -> None:
        """Ignore closed connections."""


@pytest.fixture(scope="module")
def web() -> Iterator[str]:
    server = Servers(("127.0.0.1", 0), Server)
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}"
    Server.stop.set()
    server.shutdown()
    thread.join()
    server.server_close()


def origin(location: str, checksum: str | None = None, source_type: str = "url", **fields: Any) -> ImageRef:
    return ImageRef(source_type, location, Checksum.parse(f"sha256:{checksum}") if checksum else None, **fields)


@pytest.fixture
def file(tmp_path: Path) -> str:
    (tmp_path / "disk.raw").write_bytes(RAW)
    return str(tmp_path / "disk.raw")


def inspect_origin(image: ImageRef, known_digests: dict[str, str] | None, workdir: Path) -> ImageInfo:
    return inspect_image(HOST, image, known_digests, 60, str(workdir))


@pytest.mark.parametrize("source_type", ["path", "url", "src"])
def test_image_is_not_read_if_the_checksum_is_known(tmp_path: Path, source_type: str) -> None:
    image = origin("/nowhere", DIGEST, source_type, file="/nowhere" if source_type == "path" else None)
    assert inspect_origin(image, KNOWN_DIGESTS, tmp_path) == ImageInfo(image)


def test_inspect_a_local_file(tmp_path: Path, file: str) -> None:
    info = inspect_origin(origin(file, source_type="path", file=file), None, tmp_path)
    assert info.digests == {"sha256": DIGEST}
    assert info.image is not None
    assert (info.image.format, info.image.size, info.capacity, info.required_space) == ("raw", len(RAW), 8192, 0)


@pytest.mark.parametrize("known_digests", [None, {}])
def test_local_file_with_a_wrong_checksum_is_rejected(
    tmp_path: Path, file: str, known_digests: dict[str, str] | None
) -> None:
    image = origin(file, source_type="path", file=file)
    wrong_image = ImageRef("path", file, Checksum("sha512", "0" * 128), file)
    assert inspect_origin(image, known_digests, tmp_path).digests["sha256"] == DIGEST
    with pytest.raises(ValidationError, match=f"sha512:{'0' * 128}"):
        inspect_origin(wrong_image, known_digests, tmp_path)


def test_file_that_changed_during_the_transfer_is_rejected(tmp_path: Path, file: str) -> None:
    with pytest.raises(KvmError, match="changed during the transfer"):
        inspect_origin(origin("disk.raw", source_type="src", file=file, sha256=OTHER_DIGEST), None, tmp_path)


@pytest.mark.parametrize(("format_name", "required_space"), [("qcow2", 4096), ("raw", 0)])
def test_facts_of_an_image_on_the_control_node(tmp_path: Path, format_name: str, required_space: int) -> None:
    image = origin("disk", source_type="src", size=4096, format=format_name, sha256=DIGEST, capacity=8192)
    info = inspect_origin(image, None, tmp_path)
    assert (info.digests, info.required_space, info.capacity, info.image) == (
        {"sha256": DIGEST},
        required_space,
        8192,
        None,
    )


def test_image_larger_than_the_free_space_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ValidationError, match="MiB free"):
        inspect_origin(origin("disk", source_type="src", size=2**62, format="raw"), None, tmp_path)


def test_inspect_a_url_without_downloading_it(tmp_path: Path, web: str) -> None:
    assert inspect_origin(origin(f"{web}/disk.raw"), None, tmp_path).capacity == len(RAW)
    assert inspect_origin(origin(f"{web}/endless"), None, tmp_path).image is None
    assert list(tmp_path.iterdir()) == []


def test_url_is_not_opened_if_the_template_exists(tmp_path: Path) -> None:
    image = origin("http://127.0.0.1:9/x")
    assert inspect_origin(image, {}, tmp_path) == ImageInfo(image)


@pytest.mark.parametrize("path", ["/disk.raw", "/endless"])
def test_download_and_conversion_of_a_url(tmp_path: Path, web: str, path: str) -> None:
    with prepared_image(HOST, ImageInfo(origin(f"{web}{path}", DIGEST)), str(tmp_path), FREE_SPACE, 60) as prepared:
        assert Path(prepared.path).read_bytes() == CONVERTED
        assert prepared.sha256 == hashlib.sha256(CONVERTED).hexdigest()
        assert (prepared.size, prepared.capacity) == (len(CONVERTED), 8192)
        assert prepared.source == {"sha256": DIGEST, "url": f"{web}{path}"}
    assert list(tmp_path.iterdir()) == []


def test_local_qcow2_is_used_without_a_copy(tmp_path: Path, file: str) -> None:
    Path(file).write_bytes(QCOW2)
    source = inspect_origin(origin(file, source_type="path", file=file), None, tmp_path)
    assert source.required_space == len(QCOW2)
    with prepared_image(HOST, source, str(tmp_path), FREE_SPACE, 60) as prepared:
        assert (prepared.path, prepared.size, prepared.sha256) == (file, len(QCOW2), hashlib.sha256(QCOW2).hexdigest())


def test_changed_checksum_list(tmp_path: Path, file: str) -> None:
    sums = tmp_path / "SUMS"
    image = ImageRef("url", f"file://{file}", checksums=ChecksumList(f"file://{sums}"))
    for digest in (DIGEST, OTHER_DIGEST):
        sums.write_text(f"{digest}  disk.raw\n")
        info = inspect_origin(image, KNOWN_DIGESTS, tmp_path)
        assert (str(info.origin.checksum), info.digests) == (f"sha256:{digest}", {})


GZIPPED = gzip.compress(RAW)
OVA = create_ova({**FILES, "vm.mf": manifest("sha256")})


@pytest.mark.parametrize(
    ("content", "capacity", "prepared_content"),
    [
        (GZIPPED, 0, CONVERTED),
        (gzip.compress(QCOW2), 4096, QCOW2),
        (OVA, 0, CONVERTED),
        (lzma.compress(OVA), 0, CONVERTED),
        (vmdk(), 8192, CONVERTED),
    ],
    ids=["gzip", "qcow2 in gzip", "OVA", "OVA in xz", "VMDK"],
)
def test_containers_are_unpacked_and_converted(
    tmp_path: Path, file: str, content: bytes, capacity: int, prepared_content: bytes
) -> None:
    Path(file).write_bytes(content)
    source = inspect_origin(origin(file, source_type="path", file=file), None, tmp_path)
    assert source.capacity == capacity
    with prepared_image(HOST, source, str(tmp_path), FREE_SPACE, 60) as prepared:
        assert Path(prepared.path).read_bytes() == prepared_content
        assert prepared.sha256 == hashlib.sha256(prepared_content).hexdigest()
        # The digest is that of the original file.
        assert prepared.source == {"sha256": hashlib.sha256(content).hexdigest()}
    assert sorted(path.name for path in tmp_path.iterdir()) == ["disk.raw"]


@pytest.mark.parametrize("content", [gzip.compress(GZIPPED), gzip.compress(lzma.compress(RAW))], ids=["gzip", "xz"])
def test_url_that_is_compressed_twice_is_rejected_before_the_download(
    tmp_path: Path, file: str, content: bytes
) -> None:
    Path(file).write_bytes(content)
    with pytest.raises(ValidationError, match="compressed again"):
        inspect_origin(origin(f"file://{file}"), None, tmp_path)


def test_file_that_is_compressed_twice_is_rejected_during_unpacking(
    tmp_path: Path, file: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path(file).write_bytes(gzip.compress(GZIPPED))
    monkeypatch.setattr(image_info, "peek", lambda _compression, _header: b"")
    source = inspect_origin(origin(file, source_type="path", file=file), None, tmp_path)
    with (
        pytest.raises(ValidationError, match="is compressed again"),
        prepared_image(HOST, source, str(tmp_path), FREE_SPACE, 60),
    ):
        raise AssertionError("the image was used")
    assert sorted(path.name for path in tmp_path.iterdir()) == ["disk.raw"]


@pytest.mark.parametrize(
    ("path", "checksum", "error", "message"),
    [
        ("/truncated", None, KvmError, "stopped after 300000 of"),
        ("/disk.raw", OTHER_DIGEST, ValidationError, f"not sha256:{OTHER_DIGEST}"),
        ("/missing", None, ValidationError, "404 Not Found"),
    ],
)
def test_incomplete_or_wrong_download_is_rejected(
    tmp_path: Path, web: str, path: str, checksum: str | None, error: type[KvmError], message: str
) -> None:
    with (
        pytest.raises(error, match=message) as caught,
        prepared_image(HOST, ImageInfo(origin(f"{web}{path}", checksum)), str(tmp_path), FREE_SPACE, 60),
    ):
        raise AssertionError("the image was used")
    assert "\n" not in str(caught.value)
    assert list(tmp_path.iterdir()) == []


def test_download_timeout_with_a_slow_server(tmp_path: Path, web: str) -> None:
    with pytest.raises(WaitTimeoutError, match=r"within 0\.3 s"):
        download(origin(f"{web}/slow"), str(tmp_path / "download"), ScratchSpace(str(tmp_path), FREE_SPACE), 0.3)


@pytest.mark.parametrize(
    ("url", "message"),
    [("http://127.0.0.1:9/x", "refused"), ("file:///nowhere", "No such file")],
)
def test_unreachable_url_is_rejected(tmp_path: Path, url: str, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        inspect_origin(origin(url), None, tmp_path)


@pytest.mark.parametrize(
    ("path", "free", "pool", "message"),
    [
        ("/disk.raw", 1, FREE_SPACE, r"1 MiB are required; .* set ansible_remote_tmp"),
        # The server does not send the size.
        ("/endless", FREE_SPACE, 500_000, "needs more than the 0 MiB available in the pool"),
    ],
)
def test_download_requires_free_space(
    tmp_path: Path, web: str, monkeypatch: pytest.MonkeyPatch, path: str, free: int, pool: int, message: str
) -> None:
    monkeypatch.setattr(scratch_space.shutil, "disk_usage", lambda _path: SimpleNamespace(free=free))
    with (
        pytest.raises(ValidationError, match=message),
        prepared_image(HOST, ImageInfo(origin(f"{web}{path}")), str(tmp_path), pool, 60),
    ):
        raise AssertionError("the image was used")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("path", ["/my disk.raw", "/my%20disk.raw", "/café.raw?name=a b", "/disk.raw\n"])
def test_url_as_it_is_typed(web: str, tmp_path: Path, path: str) -> None:
    image = ImageRef.from_params({"url": f"{web}{path}", "checksum": DIGEST})
    assert image is not None
    assert download(image, str(tmp_path / "file"), ScratchSpace(str(tmp_path), FREE_SPACE), 600) == KNOWN_DIGESTS
