# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted imports: after a kill during download, decompression, conversion, or upload, the next run completes the
template.

Incomplete imports are never listed as templates.
"""

from __future__ import annotations

import gzip
import hashlib
import json
import math
import os
import random
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from tests.integration.support.lab import SSH, Lab, volumes_of

HOST = "h1"
POOL = "t-import-killed"
FOLDER = f"/var/lib/libvirt/{POOL}"
MODULE = "ansible_collections.kvmops.datacenter.plugins.modules.kvm_template"
COLLECTIONS = Path(__file__).parents[2] / ".cache/collections"
MIB = 1024 * 1024
DISK = bytes(510) + b"\x55\xaa" + random.randbytes(8 * MIB - 512) + bytes(4 * MIB)
COMPRESSED = gzip.compress(DISK, 1)
BLOCK = MIB // 4
KILLS = 2

POOL_XML = f"<pool type='dir'><name>{POOL}</name><target><path>{FOLDER}</path></target></pool>"


class ImageHandler(BaseHTTPRequestHandler):
    """Serves the image. Stops sending after `limit` bytes."""

    sent = 0
    limit = math.inf

    def log_message(self, *_words: Any) -> None:
        """Suppress the access log."""

    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(COMPRESSED)))
        self.end_headers()
        for offset in range(0, len(COMPRESSED), BLOCK):
            self.wfile.write(COMPRESSED[offset : offset + BLOCK])
            ImageHandler.sent = offset + BLOCK
            while ImageHandler.sent >= ImageHandler.limit:
                time.sleep(0.01)


class QuietServer(ThreadingHTTPServer):
    def handle_error(self, *_arguments: Any) -> None:
        """Ignore errors caused by killed clients."""


@pytest.fixture(scope="module")
def image_url() -> Iterator[str]:
    server = QuietServer(("127.0.0.1", 0), ImageHandler)
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    yield f"http://127.0.0.1:{server.server_port}/disk.raw.gz"
    server.shutdown()
    thread.join()
    server.server_close()


@pytest.fixture(scope="module")
def pool(lab: Lab) -> Iterator[str]:
    """A pool on the host."""
    storage_pool = lab.libvirt(HOST).storagePoolDefineXML(POOL_XML)
    storage_pool.build()
    storage_pool.create()
    yield POOL
    storage_pool.destroy()
    storage_pool.undefine()
    lab.exec(HOST, "rm", "-rf", FOLDER)


@pytest.fixture
def options(image_url: str, pool: str) -> dict[str, Any]:
    return {"name": "web", "pool": pool, "url": image_url, "timeout": 60}


def start(tmp_path: Path, options: dict[str, Any]) -> subprocess.Popen[str]:
    """Start the module on this machine with a connection to the host, so that it can be killed reliably."""
    (tmp_path / "tmp").mkdir(exist_ok=True)
    uri = f"qemu+ssh://root@{HOST}/system?command={SSH}"
    arguments = {"uri": uri, "_ansible_remote_tmp": str(tmp_path / "tmp"), **options}
    file = tmp_path / "arguments.json"
    file.write_text(json.dumps({"ANSIBLE_MODULE_ARGS": arguments}))
    environment = {**os.environ, "PYTHONPATH": str(COLLECTIONS)}
    null, pipe = subprocess.DEVNULL, subprocess.PIPE
    command = [sys.executable, "-m", MODULE, str(file)]
    return subprocess.Popen(command, env=environment, stdin=null, stdout=pipe, stderr=pipe, text=True)


def finish(tmp_path: Path, options: dict[str, Any]) -> dict[str, Any]:
    """Run the module to its end, and return its result."""
    process = start(tmp_path, options)
    output, errors = process.communicate(timeout=120)
    assert process.returncode == 0, output + errors
    return dict(json.loads(output))


def check_recovery(lab: Lab, tmp_path: Path, options: dict[str, Any], moment: str) -> None:
    """Repeat the interrupted run, and check that the template is complete, and that no other files remain."""
    result = finish(tmp_path, options)
    assert not finish(tmp_path, options)["changed"], moment
    volumes = volumes_of(lab.libvirt(HOST).storagePoolLookupByName(POOL))
    assert volumes == ["web+1.template.json", "web+1.template.qcow2"], moment
    checksum_command = (
        f"qemu-img convert -f qcow2 -O raw {result['template']['path']} {FOLDER}.raw && sha256sum {FOLDER}.raw"
    )
    digest = lab.exec(HOST, "sh", "-c", f"{checksum_command}; rm {FOLDER}.raw").split()[0]
    assert digest == hashlib.sha256(DISK).hexdigest(), moment


def partial_downloads(tmp_path: Path) -> list[Path]:
    return [file for file in tmp_path.glob("tmp/*/image-*/download") if file.stat().st_size]


def test_kill_during_download(lab: Lab, options: dict[str, Any], tmp_path: Path) -> None:
    ImageHandler.sent = 0
    process = start(tmp_path, options)
    ImageHandler.limit = random.uniform(0.3, 0.8) * len(COMPRESSED)
    deadline = time.monotonic() + 60
    while not partial_downloads(tmp_path) and time.monotonic() < deadline:
        time.sleep(0.01)
    process.kill()
    process.communicate()
    assert len(partial_downloads(tmp_path)) == 1
    ImageHandler.limit = math.inf
    assert volumes_of(lab.libvirt(HOST).storagePoolLookupByName(POOL)) == []
    check_recovery(lab, tmp_path, options, f"killed after {ImageHandler.sent} bytes")
    assert partial_downloads(tmp_path) == []
    finish(tmp_path, {**options, "state": "absent"})


def test_kill_after_download(lab: Lab, options: dict[str, Any], tmp_path: Path) -> None:
    file = tmp_path / "disk.raw.gz"
    file.write_bytes(COMPRESSED)
    options = {**options, "url": f"file://{file}"}
    start_time = time.monotonic()
    finish(tmp_path, options)
    duration = time.monotonic() - start_time
    for number in range(KILLS):
        finish(tmp_path, {**options, "state": "absent"})
        process = start(tmp_path, options)
        # One kill in each part of the duration.
        delay = random.uniform(number or 0.3, number + 1) / KILLS * duration
        time.sleep(delay)
        process.kill()
        process.communicate()
        check_recovery(lab, tmp_path, options, f"killed after {delay:.3f} s")
