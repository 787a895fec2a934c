# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Interrupted uploads and copies of volumes: after a kill at a random moment, the next run of kvm_volume completes the
volume, and deletes leftovers.
"""

from __future__ import annotations

import hashlib
import random
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.faults.support.direct import LocalModule
from tests.integration.support.lab import Lab, volumes_of

HOST = "h1"
POOL = "t-killed"
FOLDER = f"/var/lib/libvirt/{POOL}"
SIZE = 32 * 1024 * 1024
KILLS = 5

POOL_XML = f"<pool type='dir'><name>{POOL}</name><target><path>{FOLDER}</path></target></pool>"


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


@pytest.fixture(scope="module")
def image(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A file that is large enough to interrupt its upload."""
    file = tmp_path_factory.mktemp("killed") / "image"
    file.write_bytes(random.randbytes(SIZE))
    return file


def content(lab: Lab, name: str) -> str:
    return lab.exec(HOST, "sha256sum", f"{FOLDER}/{name}").split()[0]


def module(tmp_path: Path) -> LocalModule:
    return LocalModule(tmp_path, HOST, "kvm_volume")


def check_recovery(lab: Lab, tmp_path: Path, digest: str, name: str, others: list[str], **options: Any) -> None:
    """Kill the creation of a volume at random moments, and check after each kill that the next run completes it."""
    volume, options = module(tmp_path), {"pool": POOL, **options}
    start = time.monotonic()
    volume.finish(name=name, **options)
    max_delay = 1.1 * (time.monotonic() - start)
    delays = []
    for _attempt in range(KILLS):
        volume.finish(name=name, pool=POOL, state="absent")
        delays.append(volume.kill_at_random(max_delay, name=name, **options))
        volume.finish(name=name, **options)
        assert content(lab, name) == digest, f"killed after {delays}"
        assert not volume.finish(name=name, **options)["changed"], f"killed after {delays}"
        assert volumes_of(lab.libvirt(HOST).storagePoolLookupByName(POOL)) == sorted([*others, name])


def test_kill_during_volume_upload(lab: Lab, pool: str, image: Path, tmp_path: Path) -> None:
    digest = hashlib.sha256(image.read_bytes()).hexdigest()
    check_recovery(lab, tmp_path, digest, "uploaded", [], src=str(image), remote_src=True)
    module(tmp_path).finish(name="uploaded", pool=POOL, state="absent")


def test_kill_during_volume_copy(lab: Lab, pool: str, image: Path, tmp_path: Path) -> None:
    module(tmp_path).finish(name="source", pool=POOL, src=str(image), remote_src=True)
    options = {"source": {"name": "source"}, "format": "raw"}
    check_recovery(lab, tmp_path, content(lab, "source"), "copied", ["source"], **options)
