# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of volumes, and validation of their options."""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.pool_types import POOL_TYPES
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.blocks.measuring import Measure
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import Backing, VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import DeleteVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.facts import volume_facts
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.plan import plan_volume
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.plan_context import VolumeContext
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.spec import (
    VolumeRef,
    VolumeSpec,
    local_image,
    read_image,
    volume_options,
)

from tests.unit.plugins.module_utils.image.images import qcow2

BASE = VolumeState("p", "base", "/p/base", "qcow2", 2 * GIB, 100 * MIB)
DATA = VolumeState("p", "v", "/p/v", "qcow2", GIB, 0)
GUESSED = VolumeState("p", "v", "/p/v", "qcow2", GIB, 0, guessed=True)
LINKED = VolumeState("p", "v", "/p/v", "qcow2", 2 * GIB, 0, Backing("/p/base", "qcow2"))
RAW = VolumeState("p", "v", "/p/v", "raw", 5 * MIB, 5 * MIB)
ISO9660 = VolumeState("p", "v", "/p/v", "iso", 5 * MIB, 5 * MIB)
ENCRYPTED = VolumeState("p", "v", "/p/v", "qcow2", GIB, 0, encrypted=True, secret="keys")
LVM = POOL_TYPES["logical"]
ISO = ImageRef("src", "x", None, "/tmp/image", 5 * MIB, "raw", "a" * 64)
QCOW2 = ImageRef("src", "x", None, "/tmp/image", MIB, "qcow2", "b" * 64)
FREE_SPACE = {"free": 10 * GIB}

GROW = "resize volume v 1GiB -> 3GiB"
LINK = "create volume v in pool p (2GiB qcow2 backed by /p/base)"
CREATE = "create volume v in pool p (1GiB qcow2)"
COPY = "copy volume p/base to v in pool p (2GiB qcow2)"
DEST = {"dest": "/d", "_local": {"path": "/staged", "size": None, "sha256": None}}
LUKS = {"encryption": {"secret": "keys"}}
RAW_GIB = {"capacity": "1GiB", "format": "raw"}
FULL = "create volume v in pool p (1GiB raw, preallocation full)"
UPLOAD = "upload 5MiB to volume v in pool p (raw)"
SPARSIFY = "sparsify volume v of pool p (8MiB -> about 1MiB)"
STALE_COPY = {"incomplete_copies": ["v.sparse-01234567.incomplete"]}
DELETE_COPY = "delete volume v.sparse-01234567.incomplete of pool p"
DELETE = "delete volume v of pool p"
WIPE = "wipe volume v of pool p (zero)"
DELETE_MARKER = "delete volume v.incomplete of pool p"


def plan_lines(
    params: dict[str, Any], current: VolumeState | None, context: dict[str, Any], image: ImageRef | None = None
) -> list[str]:
    spec = VolumeSpec.from_params({"pool": "p", "name": "v", **params}, image)
    return [change.summary for change in plan_volume(spec, current, VolumeContext(**{**FREE_SPACE, **context})).changes]


PLANS = [
    ({"capacity": "1GiB"}, None, {}, None, [CREATE]),
    ({"capacity": "1GiB"}, None, {}, None, [CREATE]),
    ({"capacity": "1GiB", "format": "raw"}, None, {}, None, ["create volume v in pool p (1GiB raw)"]),
    ({"capacity": "1GiB"}, None, {"pool_type": LVM}, None, ["create volume v in pool p (1GiB raw)"]),
    ({"capacity": "1GiB"}, None, {"pool_type": POOL_TYPES["rbd"]}, None, ["create volume v in pool p (1GiB raw)"]),
    ({}, RAW, {"pool_type": POOL_TYPES["iscsi"]}, None, []),
    ({"capacity": "5MiB"}, RAW, {"pool_type": LVM}, None, []),
    ({"capacity": "6MiB"}, RAW, {**FREE_SPACE, "pool_type": POOL_TYPES["rbd"]}, None, ["resize volume v 5MiB -> 6MiB"]),
    ({"capacity": "6MiB"}, ISO9660, {}, None, ["resize volume v 5MiB -> 6MiB"]),
    ({"state": "absent"}, RAW, {"pool_type": POOL_TYPES["disk"]}, None, [DELETE]),
    ({"state": "absent"}, GUESSED, {}, None, [DELETE]),
    ({"capacity": "1GiB"}, GUESSED, {}, None, []),
    (
        {"backing": {"name": "base"}},
        None,
        {"origin": BASE},
        None,
        [LINK],
    ),
    ({"source": {"name": "base"}}, None, {"origin": BASE}, None, [COPY]),
    ({"source": {"name": "base"}}, DATA, {}, None, []),
    ({"source": {"name": "base"}}, DATA, {"origin": BASE, "incomplete": True}, None, [DELETE, COPY]),
    ({"source": {"name": "base"}}, None, {"origin": BASE, "incomplete": True}, None, [COPY]),
    ({"capacity": "1GiB"}, DATA, {"incomplete": True}, None, [DELETE, CREATE, DELETE_MARKER]),
    (
        {"capacity": "1GiB", "preallocation": "metadata"},
        None,
        {"free": MIB},
        None,
        ["create volume v in pool p (1GiB qcow2, preallocation metadata)"],
    ),
    ({**RAW_GIB, "preallocation": "full"}, None, {}, None, [FULL]),
    ({**RAW_GIB, "preallocation": "full"}, None, {"incomplete": True}, None, [FULL]),
    ({**RAW_GIB, "preallocation": "full"}, RAW, {"incomplete": True}, None, [DELETE, FULL]),
    ({**RAW_GIB, "preallocation": "none"}, None, {}, None, ["create volume v in pool p (1GiB raw)"]),
    ({"preallocation": "falloc"}, DATA, {}, None, []),
    ({"capacity": "1GiB", **LUKS}, None, {}, None, ["create volume v in pool p (1GiB qcow2, encrypted)"]),
    ({"source": {"name": "base"}, **LUKS}, None, {"origin": BASE}, None, [f"{COPY[:-1]}, encrypted)"]),
    ({"capacity": "1GiB", **LUKS}, ENCRYPTED, {}, None, []),
    ({"capacity": "1GiB"}, ENCRYPTED, {}, None, []),
    ({}, DATA, {}, None, []),
    ({"capacity": "1GiB", "format": "qcow2"}, DATA, {}, None, []),
    ({"capacity": "3GiB"}, DATA, {}, None, ["resize volume v 1GiB -> 3GiB"]),
    (
        {"capacity": "3GiB"},
        DATA,
        {"users": ["a"], "running_users": ["a"], "running_vm": "a"},
        None,
        ["resize volume v 1GiB -> 3GiB"],
    ),
    ({"capacity": "3GiB", "resize": False}, DATA, {}, None, []),
    ({"capacity": "512MiB", "shrink": True}, DATA, {}, None, ["resize volume v 1GiB -> 512MiB"]),
    ({"backing": {"name": "base"}}, LINKED, {"origin": BASE}, None, []),
    ({"src": "x"}, None, {"same_content": False}, ISO, [UPLOAD]),
    ({"src": "x"}, RAW, {}, ISO, []),
    ({"src": "x"}, RAW, {"same_content": False}, ISO, [UPLOAD]),
    ({"src": "x"}, RAW, {"same_content": False, "incomplete": True}, ISO, [UPLOAD]),
    ({"src": "x", "capacity": "1GiB"}, None, {"same_content": False}, ISO, [UPLOAD, "resize volume v 5MiB -> 1GiB"]),
    ({"src": "x", "capacity": "1GiB"}, RAW, {}, ISO, ["resize volume v 5MiB -> 1GiB"]),
    (
        DEST,
        DATA,
        {"same_content": False, "physical_size": 3 * MIB},
        None,
        ["download 3MiB of volume v of pool p to /d"],
    ),
    (DEST, DATA, {"physical_size": 3 * MIB}, None, []),
    ({"sparsify": True}, DATA, {"measure": Measure(8 * MIB, MIB)}, None, [SPARSIFY]),
    ({"sparsify": True}, DATA, {"measure": Measure(8 * MIB, MIB), **STALE_COPY}, None, [DELETE_COPY, SPARSIFY]),
    ({"sparsify": True}, DATA, {"measure": Measure(2 * MIB, MIB)}, None, []),
    ({"sparsify": True}, DATA, {"measure": Measure(2 * MIB, MIB), **STALE_COPY}, None, [DELETE_COPY]),
    ({"sparsify": True, "capacity": "3GiB"}, DATA, {"measure": Measure(8 * MIB, MIB)}, None, [GROW, SPARSIFY]),
    ({"sparsify": True, "capacity": "1GiB"}, None, {}, None, [CREATE]),
    ({}, DATA, STALE_COPY, None, [DELETE_COPY]),
    ({"state": "absent"}, DATA, STALE_COPY, None, [DELETE_COPY, DELETE]),
    ({"state": "absent"}, None, {}, None, []),
    ({"state": "absent"}, DATA, {}, None, [DELETE]),
    ({"state": "absent"}, DATA, {"incomplete": True}, None, [DELETE, DELETE_MARKER]),
    ({"state": "absent"}, None, {"incomplete": True}, None, [DELETE_MARKER]),
    ({"state": "absent", "wipe": "nnsa"}, DATA, {}, None, ["wipe volume v of pool p (nnsa)", DELETE]),
    ({"state": "absent", "wipe": "zero"}, DATA, {"incomplete": True}, None, [WIPE, DELETE, DELETE_MARKER]),
    ({"state": "absent", "wipe": "zero"}, None, {"incomplete": True}, None, [DELETE_MARKER]),
]


@pytest.mark.parametrize(("params", "current", "context", "image", "expected"), PLANS)
def test_plan_volume(
    params: dict[str, Any],
    current: VolumeState | None,
    context: dict[str, Any],
    image: ImageRef | None,
    expected: list[str],
) -> None:
    assert plan_lines(params, current, context, image) == expected


REJECTED = [
    ({"capacity": "3GiB"}, GUESSED, {}, None, "has an unknown format (the content looks like qcow2"),
    ({"sparsify": True}, GUESSED, {}, None, "has an unknown format (the content looks like qcow2"),
    ({}, None, {}, None, "set capacity, source, backing, or src"),
    ({"capacity": "4GB"}, None, {}, None, "has no binary unit; write 4GiB"),
    ({"capacity": "four"}, None, {}, None, "is not a size"),
    ({"capacity": "1GiB", "name": "a/b"}, None, {}, None, "Volume name 'a/b' cannot be used"),
    ({"capacity": "1GiB", "format": "raw"}, None, {"free": MIB}, None, "needs 1GiB, but pool 'p' has 1MiB free"),
    ({"capacity": "1GiB", "format": "raw"}, DATA, {}, None, "is qcow2 and cannot be converted to raw"),
    ({"capacity": "1GiB"}, LINKED, {}, None, "Reducing it loses the data beyond the new end"),
    ({"capacity": "1GiB", "shrink": True}, LINKED, {"users": ["a"]}, None, "cannot be shrunk: it is used by a"),
    ({"capacity": "3GiB"}, DATA, {"users": ["a"], "running_users": ["a"]}, None, "cannot be resized: it is used by a"),
    (
        {"capacity": "3GiB"},
        DATA,
        {"users": ["template a:1"], "in_template": True},
        None,
        "cannot be resized: it is used by template a:1",
    ),
    ({"state": "absent"}, DATA, {"users": ["a", "p/x"]}, None, "cannot be deleted: it is used by a, p/x"),
    ({"state": "absent", "wipe": "zero"}, DATA, {"users": ["a"]}, None, "cannot be deleted: it is used by a"),
    ({"wipe": "zero"}, DATA, {}, None, "wipe requires state: absent"),
    ({"backing": {"name": "base"}}, DATA, {"origin": BASE}, None, "has no backing image, not p/base"),
    ({"backing": {"name": "v"}}, None, {}, None, "cannot be its own backing or source"),
    ({"backing": {"name": "base"}, "format": "raw"}, None, {}, None, "a raw volume cannot have a backing"),
    ({"backing": {"name": "base"}, "capacity": "1GiB"}, None, {"origin": BASE}, None, "smaller than its backing"),
    ({"source": {"name": "base"}, "capacity": "1GiB"}, None, {"origin": BASE}, None, "smaller than its source"),
    (
        {"backing": {"name": "base"}},
        None,
        {"origin": BASE, "backing_writer": "web01"},
        None,
        "cannot be created with the backing image p/base: VM 'web01' can write to it",
    ),
    (
        {"source": {"name": "base"}},
        None,
        {"origin": BASE, "backing_writer": "web01"},
        None,
        "cannot be copied from p/base while VM 'web01' writes to it",
    ),
    ({"source": {"name": "base"}}, None, {"origin": BASE, "free": MIB}, None, "needs 100MiB, but pool 'p'"),
    (
        {**RAW_GIB, "preallocation": "metadata"},
        None,
        {},
        None,
        "Volume 'p/v' is raw, which does not support preallocation",
    ),
    ({"capacity": "1GiB", "preallocation": "full"}, None, {}, None, "use none, metadata, falloc, or another format"),
    ({"capacity": "1GiB", "preallocation": "falloc"}, None, {"free": MIB}, None, "needs 1GiB, but pool 'p' has 1MiB"),
    ({"sparsify": True}, DATA, {"users": ["a"]}, None, "cannot be sparsified: it is used by a"),
    ({"sparsify": True}, LINKED, {}, None, "cannot be sparsified: it has the backing image /p/base; copy it"),
    ({"sparsify": True}, ISO9660, {}, None, "cannot be sparsified: its format is iso; copy it"),
    ({"sparsify": True}, DATA, {"measure": Measure(8 * MIB, 2 * MIB), "free": MIB}, None, "needs 2MiB, but pool 'p'"),
    ({"sparsify": True, "state": "absent"}, DATA, {}, None, "sparsify is not supported with state absent"),
    ({"sparsify": True, "src": "x"}, RAW, {}, ISO, "sparsify is not supported with src"),
    (
        {"sparsify": True, **RAW_GIB, "preallocation": "full"},
        None,
        {},
        None,
        "sparsify is not supported with preallocation",
    ),
    ({"sparsify": True, "capacity": "1GiB", **LUKS}, None, {}, None, "sparsify is not supported with encryption"),
    ({"sparsify": True, **DEST}, DATA, {}, None, "sparsify is not supported with dest"),
    (DEST, None, {}, None, "does not exist, so it cannot be downloaded"),
    (DEST, DATA, {"incomplete": True}, None, "cannot be downloaded, because it is incomplete"),
    (DEST, LINKED, {}, None, "has the backing image /p/base; copy the volume (source), and download the copy"),
    (DEST, DATA, {"writer": "a"}, None, "cannot be downloaded while VM 'a' writes to it"),
    ({**DEST, "capacity": "1GiB"}, DATA, {}, None, "dest is not supported with capacity"),
    ({**DEST, "src": "x"}, DATA, {}, ISO, "dest is not supported with src; change the volume in another task"),
    ({**DEST, "state": "absent"}, DATA, {}, None, "dest is not supported with state absent"),
    ({"dest": "/d"}, DATA, {}, None, "dest is a path on the control node, which requires the full name of the module"),
    (
        {**RAW_GIB, **LUKS, "preallocation": "full"},
        None,
        {},
        None,
        "is encrypted raw, which does not support preallocation",
    ),
    ({"capacity": "1GiB", **LUKS}, DATA, {}, None, "is not encrypted and cannot be encrypted later"),
    ({"capacity": "1GiB", **LUKS}, None, {"secret_exists": False}, None, "the libvirt secret 'keys' does not exist"),
    (
        {"source": {"name": "b"}, **LUKS},
        None,
        {"secret_exists": False},
        None,
        "the libvirt secret 'keys' does not exist",
    ),
    ({"capacity": "1GiB", "encryption": {"secret": " "}}, None, {}, None, "encryption.secret is empty"),
    ({"src": "x", **LUKS}, None, {}, ISO, "encryption is not supported with src"),
    (
        {"preallocation": "falloc", "backing": {"name": "base"}},
        None,
        {},
        None,
        "preallocation is not supported with backing",
    ),
    (
        {"preallocation": "falloc", "source": {"name": "base"}},
        None,
        {},
        None,
        "preallocation is not supported with source",
    ),
    ({"preallocation": "falloc", "src": "x"}, None, {}, ISO, "preallocation is not supported with src"),
    ({"source": {"name": "b"}, "backing": {"name": "c"}}, None, {}, None, "backing and source are mutually exclusive"),
    ({"checksum": "a" * 64, "capacity": "1GiB"}, None, {}, None, "checksum requires src"),
    ({"src": "x", "format": "qcow2"}, None, {}, ISO, "src is a raw image, not qcow2"),
    ({"src": "x", "capacity": "1GiB"}, None, {}, QCOW2, "capacity is not supported with a qcow2 src"),
    ({"src": "x", "capacity": "1MiB"}, None, {}, ISO, "capacity is less than the size of src"),
    (
        {"src": "x"},
        RAW,
        {"same_content": False, "users": ["a"]},
        ISO,
        "differs from src but cannot be replaced: it is used by a",
    ),
    ({"src": "x"}, None, {"same_content": False, "free": MIB}, ISO, "needs 5MiB, but pool 'p' has 1MiB free"),
    (
        {"source": {"name": "base"}},
        DATA,
        {"incomplete": True, "users": ["a"]},
        None,
        "is incomplete but cannot be replaced: it is used by a",
    ),
    ({"capacity": "1GiB"}, None, {"pool_type": LVM, "free": MIB}, None, "needs 1GiB, but pool 'p' has 1MiB free"),
    (
        {"capacity": "1GiB", "format": "qcow2"},
        None,
        {"pool_type": LVM},
        None,
        "Volume 'p/v' cannot be qcow2: pool 'p' of type logical only supports raw volumes",
    ),
    (
        {"source": {"name": "base"}, "format": "qcow2"},
        None,
        {"pool_type": LVM, "origin": BASE},
        None,
        "only supports raw volumes; set",
    ),
    ({"src": "x"}, None, {"pool_type": LVM, "same_content": False}, QCOW2, "'p/v' cannot be qcow2"),
    (
        {"capacity": "6MiB"},
        RAW,
        {**FREE_SPACE, "pool_type": LVM},
        None,
        "Volume 'p/v' cannot be resized: libvirt does not support it in pool 'p' of type logical; extend it",
    ),
    (
        {"capacity": "6MiB"},
        RAW,
        {**FREE_SPACE, "pool_type": POOL_TYPES["iscsi"]},
        None,
        "resize the LUN on the storage system",
    ),
    ({"capacity": "1GiB"}, None, {"pool_type": POOL_TYPES["iscsi"]}, None, "of type iscsi; create the LUN on the"),
    (
        {"capacity": "1GiB"},
        None,
        {"pool_type": POOL_TYPES["iscsi-direct"]},
        None,
        "libvirt cannot create volumes in pool 'p'",
    ),
    ({"capacity": "1GiB"}, None, {"pool_type": POOL_TYPES["scsi"]}, None, "create the LUN on the storage system"),
    (
        {"capacity": "1GiB"},
        None,
        {"pool_type": POOL_TYPES["disk"]},
        None,
        "create the partition with the tools of the system",
    ),
    ({"capacity": "1GiB"}, None, {"pool_type": POOL_TYPES["gluster"]}, None, "use a pool of type netfs or dir"),
    (
        {"src": "x"},
        None,
        {"pool_type": POOL_TYPES["scsi"], "same_content": False},
        ISO,
        "libvirt cannot create volumes in pool 'p'",
    ),
]


@pytest.mark.parametrize(("params", "current", "context", "image", "message"), REJECTED)
def test_plan_rejects_invalid_options(
    params: dict[str, Any], current: VolumeState | None, context: dict[str, Any], image: ImageRef | None, message: str
) -> None:
    with pytest.raises(ValidationError) as caught:
        plan_lines(params, current, context, image)
    assert message in str(caught.value)


@pytest.mark.parametrize("params", [{"capacity": "1GiB"}, {"state": "absent"}])
def test_incomplete_volumes_are_deleted_without_check(params: dict[str, Any]) -> None:
    spec = VolumeSpec.from_params({"pool": "p", "name": "v", **params}, None)
    changes = plan_volume(spec, DATA, VolumeContext(free=GIB, incomplete_copies=["copy"], incomplete=True)).changes
    assumed_unused = {change.name: change.assume_unused for change in changes if isinstance(change, DeleteVolume)}
    assert assumed_unused == {"copy": True, "v": True, "v.incomplete": False}, "markers are always unused"


@pytest.mark.parametrize("source_type", ["src", "path"])
@pytest.mark.parametrize(("content", "image_format"), [(qcow2(), "qcow2"), (b"anything", "raw")])
@pytest.mark.parametrize(
    "checksum", ["", "{sha256}", " {SHA256} ", "sha256:{sha256}", "SHA256:{SHA256}", "sha512:{sha512}"]
)
def test_read_image(tmp_path: Path, source_type: str, content: bytes, image_format: str, checksum: str) -> None:
    file = tmp_path / "image"
    file.write_bytes(content)
    digests = {name: hashlib.new(name, content).hexdigest() for name in ("sha256", "sha512")}
    text = checksum.format(**digests, SHA256=digests["sha256"].upper())
    image = read_image({"src": "x", "checksum": text}, str(file), source_type)
    assert (image.format, image.size, image.sha256) == (image_format, len(content), digests["sha256"])
    # The module accepts the description from the control node.
    local = local_image({"src": "x", "_local": image.to_module_args("/there")})
    assert local is not None
    assert (local.format, local.size, local.sha256, local.file) == (image.format, image.size, image.sha256, "/there")


INVALID_FILES = [
    ("none", "", "cannot be read"),
    (".", "", "is a directory"),
    ("empty", "", "is empty"),
    ("above", "", "has a backing file"),
    ("text", "md5:1234", "'md5:1234' is not valid; set sha256: or sha512:"),
    ("text", "1234", "sha256 has 64 digits"),
    ("text", "b" * 64, f"not sha256:{'b' * 64}; use the correct image"),
    ("text", "sha512:" + "b" * 128, f"not sha512:{'b' * 128}; use the correct image"),
]


@pytest.mark.parametrize(("name", "checksum", "message"), INVALID_FILES)
def test_read_image_rejects_invalid_file(tmp_path: Path, name: str, checksum: str, message: str) -> None:
    (tmp_path / "empty").touch()
    (tmp_path / "text").write_text("any text")
    (tmp_path / "above").write_bytes(b"QFI\xfb\0\0\0\3" + (104).to_bytes(8, "big") + b"".ljust(500, b"/"))
    params = {"pool": "p", "name": "v", "src": name, "checksum": checksum}
    with pytest.raises(ValidationError) as caught:
        read_image(params, str(tmp_path / name), "src")
    assert str(caught.value).startswith("Volume 'p/v': ")
    assert message in str(caught.value)
    assert "emplate" not in str(caught.value)


@pytest.mark.parametrize("current", [DATA, LINKED, RAW, ENCRYPTED])
def test_facts_are_valid_options(current: VolumeState) -> None:
    facts = volume_facts(current, VolumeRef("p", "v"), VolumeRef("p", "base") if current.backing else None)
    options = {name: value for name, value in facts.items() if name in volume_options()}
    assert plan_lines(options, current, {"origin": BASE}) == []
