# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of disks: new volumes, existing images, resizing, and backing chains."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import Backing, VolumeState
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import (
    CreateVolume,
    ResizeVolume,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.cloning import CloneVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure, DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml
from lxml import etree

from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import is_same_xml
from tests.unit.plugins.module_utils.fake_libvirt import FakeImageUse
from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, make_plan, state, summaries, volume

SECRET = "c90bd1dc-2f0b-4a2c-8d54-5e1a3f6f5a11"
NO_OTHER_DEVICES: dict[str, Any] = {"nics": [], "cloud_init": {"enabled": False}}
LINK = "create volume web01-root.qcow2 in pool default (96MiB qcow2 backed by /pool/tiny+1.template.qcow2{})"
COPY = "copy volume default/tiny+1.template.qcow2 to web01-root.qcow2 in pool default (96MiB qcow2{})"
NEW_VOLUMES: list[tuple[dict[str, Any], str]] = [
    (
        {"disks": [{"size": "1GiB", "preallocation": "none"}]},
        "create volume web01-root.qcow2 in pool default (1GiB qcow2)",
    ),
    (
        {"disks": [{"size": "1GiB", "preallocation": "metadata"}]},
        "create volume web01-root.qcow2 in pool default (1GiB qcow2, preallocation metadata)",
    ),
    (
        {"disks": [{"size": "1GiB", "format": "raw", "preallocation": "full"}]},
        "create volume web01-root.raw in pool default (1GiB raw, preallocation full)",
    ),
    (
        {"disks": [{"size": "1GiB", "encryption": {"secret": SECRET}}]},
        "create volume web01-root.qcow2 in pool default (1GiB qcow2, encrypted)",
    ),
    (
        {"disks": [{"size": "1GiB", "encryption": {"secret": "k"}, "preallocation": "falloc"}]},
        "create volume web01-root.qcow2 in pool default (1GiB qcow2, encrypted, preallocation falloc)",
    ),
    ({"template": "tiny", "disks": [{"encryption": {"secret": "k"}}]}, LINK.format(", encrypted")),
    ({"template": "tiny", "clone": "full", "disks": [{"encryption": {"secret": "k"}}]}, COPY.format(", encrypted")),
    ({"template": "tiny", "disks": [{"preallocation": "none"}]}, LINK.format("")),
]


@pytest.mark.parametrize(("params", "line"), NEW_VOLUMES)
def test_new_volume(params: dict[str, Any], line: str) -> None:
    assert summaries(make_plan(None, FakePlanContext(), **NO_OTHER_DEVICES, **params))[1] == line


def test_network_disk() -> None:
    source, other = ({"protocol": "rbd", "name": name, "hosts": [{"name": "m", "port": 1}]} for name in ("p/i", "p/j"))
    plan = make_plan(
        None,
        FakePlanContext(),
        **NO_OTHER_DEVICES,
        disks=[{"source": source}, {"name": "b", "source": other, "format": "qcow2"}],
    )
    (define,) = [change for change in plan.changes if isinstance(change, DefineVm)]
    assert len(plan.changes) == 1
    nodes = parse_xml(define.xml).findall("devices/disk")
    expected = (("raw", "vda", "root", "p/i"), ("qcow2", "vdb", "b", "p/j"))
    for node, (image_format, target, name, image) in zip(nodes, expected):
        assert is_same_xml(
            node,
            f"<disk type='network' device='disk'><driver name='qemu' type='{image_format}'/><target dev='{target}' "
            f"bus='virtio'/><alias name='ua-{name}'/>"
            f"<source protocol='rbd' name='{image}'><host name='m' port='1'/></source></disk>",
        )


class FakePool:
    """A connection with one pool and one volume, which records changes to volumes."""

    def __init__(self, pool_type: str = "dir") -> None:
        self.pool_type = pool_type
        self.calls: list[tuple[Any, ...]] = []

    def XMLDesc(self) -> str:
        return f"<pool type='{self.pool_type}'><target><format type='qcow2'/></target></pool>"

    def getURI(self) -> str:
        return "test:///default"

    def path(self) -> str:
        return "/p/v"

    def isActive(self) -> bool:
        return True

    def storagePoolLookupByName(self, _name: str) -> FakePool:
        return self

    def storageVolLookupByName(self, _name: str) -> FakePool:
        return self

    def createXML(self, xml: str, flags: int) -> FakePool:
        self.calls.append((etree.fromstring(xml), flags))
        return self

    def createXMLFrom(self, xml: str, _source: Any, flags: int) -> FakePool:
        return self.createXML(xml, flags)

    def info(self) -> tuple[int, int, int]:
        return (0, GIB, 0)

    def wipe(self, algorithm: int) -> None:
        self.calls.append(("wipe", algorithm))

    def resize(self, capacity: int, flags: int) -> None:
        self.calls.append(("resize", capacity, flags))


@pytest.mark.parametrize(
    ("image_format", "preallocation", "allocation", "flags", "wiped"),
    [
        ("raw", "none", 0, 0, False),
        ("raw", "falloc", GIB, 0, False),
        ("raw", "full", GIB, 0, True),
        ("qcow2", "none", 0, 0, False),
        ("qcow2", "metadata", 0, 1, False),
        ("qcow2", "falloc", GIB, 1, False),
    ],
)
def test_preallocation(image_format: str, preallocation: str, allocation: int, flags: int, wiped: bool) -> None:
    pool = FakePool()
    CreateVolume("p", "v", GIB, image_format, preallocation=preallocation).apply(Hypervisor(pool, "fake:///"))
    (tree, create_flags), *wipes = pool.calls
    assert (int(tree.findtext("allocation")), create_flags, wipes == [("wipe", 0)]) == (allocation, flags, wiped)


@pytest.mark.parametrize(
    ("pool_type", "allocation"), [("dir", "0"), ("zfs", "0"), ("rbd", "0"), ("logical", None), ("sheepdog", "0")]
)
def test_allocation_by_pool_type(pool_type: str, allocation: str | None) -> None:
    """With a smaller allocation, libvirt creates an LVM snapshot, which becomes invalid when it is full."""
    pool = FakePool(pool_type)
    CreateVolume("p", "v", GIB, "raw").apply(Hypervisor(pool, "fake:///"))
    ((tree, _flags),) = pool.calls
    assert tree.findtext("allocation") == allocation


@pytest.mark.parametrize(
    ("before", "capacity", "calls"),
    [
        (MIB, 2 * GIB, [("resize", 2 * GIB, 0)]),
        (GIB, MIB, [("resize", MIB, 4)]),
        # The volume was enlarged after the plan was created.
        (MIB, MIB + 1, []),
    ],
)
def test_volume_shrinks_only_if_planned(image_use: FakeImageUse, before: int, capacity: int, calls: list[Any]) -> None:
    pool = FakePool()
    ResizeVolume("p", "v", before, capacity, "qcow2").apply(Hypervisor(pool, "fake:///"))
    assert pool.calls == calls
    assert image_use.queries == (["/p/v"] if capacity < before else [])


@pytest.mark.parametrize(("secret", "attribute"), [(SECRET, f"uuid='{SECRET}'"), ("web/disk", "usage='web/disk'")])
def test_secret_of_an_encrypted_volume(secret: str, attribute: str) -> None:
    pool = FakePool()
    host = Hypervisor(pool, "fake:///")
    CreateVolume("p", "v", GIB, secret=secret).apply(host)
    CloneVolume("p", "v", "p", "s", GIB, secret=secret).apply(host)
    assert len(pool.calls) == 2
    for tree, _flags in pool.calls:
        encryption = f"<encryption format='luks'><secret type='passphrase' {attribute}/></encryption>"
        assert is_same_xml(tree.find("target/encryption"), encryption)
        etree.RelaxNG(file="/usr/share/libvirt/schemas/storagevol.rng").assertValid(tree)


def disk(
    source: str = "file='/pool/root'", disk_type: str = "file", image_format: str = "qcow2", elements: str = ""
) -> str:
    """Return the XML of the root disk."""
    return (
        f"<disk type='{disk_type}' device='disk'><driver name='qemu' type='{image_format}'/>"
        f"<source {source}>{elements}</source><target dev='vda' bus='virtio'/><alias name='ua-root'/></disk>"
    )


LUKS = "<encryption format='luks'><secret type='passphrase' usage='k'/></encryption>"
# A raw image with two snapshots, a linked clone of a template, and a circular backing chain.
CHAIN = (
    volume("root", image_format="raw"),
    replace(volume("root.s1"), backing=Backing("/pool/root", "raw")),
    replace(volume("root.s2"), backing=Backing("/pool/root.s1", "qcow2")),
    volume("tiny+1.template.qcow2"),
    replace(volume("clone"), backing=Backing("/pool/tiny+1.template.qcow2", "qcow2")),
    replace(volume("loop"), backing=Backing("/pool/loop", "qcow2")),
)
SNAPSHOT, CLONE, LOOP = (state(disk(f"file='/pool/{name}'")) for name in ("root.s2", "clone", "loop"))
VOLUME_DISK = state(disk("pool='default' volume='root'", "volume", "raw"))
NETWORK_DISK = state(disk("protocol='rbd' name='p/i'", "network", "raw", "<host name='m' port='1'/>"))
UNCHANGED_IMAGES: list[tuple[VmState, dict[str, Any], list[str]]] = [
    (SNAPSHOT, {"path": "/pool/root"}, []),
    (SNAPSHOT, {"path": "/pool/root.s1"}, []),
    (SNAPSHOT, {"path": "/pool/root.s2"}, []),
    (SNAPSHOT, {"volume": "root", "pool": "default"}, []),
    (SNAPSHOT, {"format": "raw"}, []),
    (SNAPSHOT, {"pool": "default", "size": "2GiB"}, ["resize volume root.s2 1GiB -> 2GiB"]),
    (SNAPSHOT, {"pool": "default", "size": "1GiB", "preallocation": "metadata"}, []),
    (CLONE, {"path": "/pool/clone", "format": "qcow2"}, []),
    (LOOP, {"volume": "loop", "pool": "default"}, []),
    (VOLUME_DISK, {"pool": "default", "volume": "root"}, []),
    (VOLUME_DISK, {"path": "/pool/root", "format": "raw"}, []),
    (VOLUME_DISK, {"pool": "default", "size": "2GiB"}, ["resize volume root 1GiB -> 2GiB"]),
    (NETWORK_DISK, {"source": {"protocol": "rbd", "name": "p/i"}}, []),
    (
        NETWORK_DISK,
        {"source": {"protocol": "rbd", "hosts": [{"name": "n", "port": 1}]}},
        ["set disk root source.hosts name m, port 1 -> name n, port 1"],
    ),
    (
        state(disk(elements=LUKS)),
        {"encryption": {"secret": "new"}},
        ["set disk root encryption.secret k -> new"],
    ),
]


DETECTED_FORMAT = FakePlanContext(volumes=(replace(volume("v"), guessed=True),))
KNOWN_FORMATS: list[tuple[dict[str, str], dict[str, str], str]] = [
    ({"/pool/v": "raw"}, {}, "raw"),
    ({"/pool/v": "qcow2"}, {"format": "qcow2"}, "qcow2"),
    ({}, {"format": "raw"}, "raw"),
    ({}, {"format": "qcow2"}, "qcow2"),
    ({}, {}, "disk root: the image /pool/v has an unknown format"),
    ({"/pool/v": "raw"}, {"format": "qcow2"}, "disk root: the image /pool/v has the format raw according to the VMs"),
]


@pytest.mark.parametrize("image", [{"volume": "v", "pool": "default"}, {"path": "/pool/v"}])
@pytest.mark.parametrize(("formats", "params", "expected"), KNOWN_FORMATS)
def test_format_of_an_existing_image(
    image: dict[str, str], formats: dict[str, str], params: dict[str, str], expected: str
) -> None:
    context = replace(DETECTED_FORMAT, formats=formats)
    if " " in expected:
        with pytest.raises(ValidationError, match=expected):
            make_plan(None, context, **NO_OTHER_DEVICES, disks=[{**image, **params}])
        return
    plan = make_plan(None, context, **NO_OTHER_DEVICES, disks=[{**image, **params}])
    (define,) = [change for change in plan.changes if isinstance(change, DefineVm)]
    assert parse_xml(define.xml).find("devices/disk/driver").get("type") == expected


@pytest.mark.parametrize(("current", "params", "lines"), UNCHANGED_IMAGES)
def test_image_in_the_backing_chain(current: VmState, params: dict[str, Any], lines: list[str]) -> None:
    assert summaries(make_plan(current, FakePlanContext(volumes=CHAIN), disks=[params])) == lines


@pytest.mark.parametrize(
    ("current", "params"),
    [(VOLUME_DISK, {"pool": "default", "volume": "root"}), (SNAPSHOT, {"path": "/pool/root.s2"})],
)
def test_configured_image_is_not_looked_up_in_its_pool(current: VmState, params: dict[str, Any]) -> None:
    assert summaries(make_plan(current, FakePlanContext(pools={}), disks=[params])) == []


def test_snapshot_that_libvirt_has_not_detected() -> None:
    class OutdatedPool(FakePlanContext):
        """A host whose pool was not refreshed after the snapshot was created."""

        def volume_at(self, path: str) -> VolumeState | None:
            return None if path == "/pool/root.s2" else super().volume_at(path)

    lines = ["resize volume root.s2 1GiB -> 2GiB"]
    for params, expected in (({"path": "/pool/root"}, []), ({"pool": "default", "size": "2GiB"}, lines)):
        assert summaries(make_plan(SNAPSHOT, OutdatedPool(volumes=CHAIN), disks=[params])) == expected


INVALID: list[tuple[VmState | None, dict[str, Any], dict[str, Any], str]] = [
    (
        SNAPSHOT,
        {"path": "/pool/other"},
        {},
        "disk root has path /pool/root.s2, not /pool/other. Changing it is not supported",
    ),
    (SNAPSHOT, {"volume": "clone", "pool": "default"}, {}, "disk root has volume root.s2, not clone"),
    (CLONE, {"path": "/pool/tiny+1.template.qcow2"}, {}, "disk root has path /pool/clone, not /pool/tiny+1"),
    (VOLUME_DISK, {"volume": "clone", "pool": "default"}, {}, "disk root has volume root, not clone"),
    (NETWORK_DISK, {"path": "/pool/root"}, {}, "disk root has path none, not /pool/root"),
    (
        NETWORK_DISK,
        {"source": {"protocol": "rbd", "name": "p/j"}},
        {},
        "disk root uses rbd p/i, not rbd p/j; replacing the image",
    ),
    (NETWORK_DISK, {"source": {"protocol": "nbd"}}, {}, "disk root uses rbd p/i, not nbd"),
    (SNAPSHOT, {"source": {"protocol": "nbd"}}, {}, "disk root uses /pool/root.s2, not nbd"),
    (
        SNAPSHOT,
        {"encryption": {"secret": "k"}},
        {},
        "disk root is not encrypted, and encrypting an existing disk is not supported",
    ),
    (
        None,
        {"preallocation": "metadata"},
        {"template": "tiny"},
        "disk root: preallocation is not supported for clones of a template (tiny:1)",
    ),
    (
        None,
        {"format": "raw"},
        {"template": "tiny"},
        "disk root: clones of a template (tiny:1) must have the format qcow2; remove 'format'",
    ),
    (
        None,
        {"size": "200GiB", "preallocation": "falloc"},
        {},
        f"102400 MiB of free space, but {200 * GIB // MIB} MiB are required",
    ),
]


@pytest.mark.parametrize(("current", "params", "vm_params", "message"), INVALID)
def test_invalid_options(
    current: VmState | None, params: dict[str, Any], vm_params: dict[str, Any], message: str
) -> None:
    with pytest.raises(ValidationError) as error:
        make_plan(current, FakePlanContext(volumes=CHAIN), disks=[params], **vm_params)
    assert message in str(error.value)


def test_attach_disk_with_options() -> None:
    params = {
        "name": "d",
        "size": "1GiB",
        "encryption": {"secret": "k"},
        "cache": "none",
        "iotune": {"read_iops_sec": 3},
    }
    plan = make_plan(state(disk(image_format="raw")), FakePlanContext(volumes=CHAIN), disks=[{}, params])
    (configure,) = [change for change in plan.changes if isinstance(change, Configure)]
    tree, _edits = configure.desired.applied_to(state(disk(image_format="raw")).config)
    assert is_same_xml(
        tree.findall("devices/disk")[1],
        "<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/>"
        f"<source file='/pool/web01-d.qcow2'>{LUKS}</source><target dev='vdb' bus='virtio'/><alias name='ua-d'/>"
        "<iotune><read_iops_sec>3</read_iops_sec></iotune></disk>",
    )
