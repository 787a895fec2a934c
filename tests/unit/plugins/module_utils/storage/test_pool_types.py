# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creation, changes, and facts of pools of all types, checked with the schema and the test driver of libvirt."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.pool_types import POOL_TYPES
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.changes import DefinePool, EditPool
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.plan import plan_pool
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.spec import PoolSpec, pool_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.state import (
    PoolState,
    pool_facts,
    read_pool,
    usage_warnings,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml
from hypothesis import given, reject
from hypothesis import strategies as st
from lxml import etree

SCHEMA = "/usr/share/libvirt/schemas/storagepool.rng"
UUID = "2ec115d7-3a88-3ceb-bc12-0ac909a6fd87"
WWN = {"wwnn": "20000000c9831b4b", "wwpn": "10000000c9831b4b"}
FC = {"type": "fc_host", **WWN}
CHAP = {"username": "kvm", "secret": "san"}
TARGET = {"host": "san", "devices": ["iqn.2026-01.org.example:vms"]}
DIRECT = {**TARGET, "initiator": "iqn.2026-01.org.example:h1"}
CEPH = {"hosts": [{"name": "a"}, {"name": "b", "port": 6789}], "name": "x", "username": "u", "secret": UUID}
DIRECTORY = "create directory if missing"

# Options of a pool, expected facts, and expected build steps.
CREATED: list[tuple[dict[str, Any], dict[str, Any], list[str]]] = [
    ({"target": "/srv/p"}, {"target": "/srv/p"}, [f"build pool p ({DIRECTORY})"]),
    (
        {"type": "fs", "source": {"devices": ["/dev/vdb1"]}, "target": "/srv/p"},
        {"source": {"devices": ["/dev/vdb1"]}},
        [f"build pool p ({DIRECTORY})"],
    ),
    (
        {"type": "fs", "source": {"devices": ["/dev/vdb1"], "format": "xfs"}, "target": "/srv/p", "build": True},
        {"source": {"devices": ["/dev/vdb1"], "format": "xfs"}},
        ["build pool p (create directory and file system xfs on /dev/vdb1 if empty)"],
    ),
    (
        {"type": "netfs", "source": {"host": "nas", "dir": "/export", "protocol_version": "4.1"}, "target": "/srv/p"},
        {"source": {"host": "nas", "dir": "/export", "protocol_version": "4.1"}},
        [f"build pool p ({DIRECTORY})"],
    ),
    ({"type": "logical"}, {"source": {"name": "p", "format": "lvm2"}, "target": "/dev/p"}, []),
    (
        {"type": "logical", "source": {"name": "vg", "devices": ["/dev/vdc", "/dev/vdb"]}, "build": True},
        {"source": {"name": "vg", "devices": ["/dev/vdc", "/dev/vdb"], "format": "lvm2"}, "target": "/dev/vg"},
        ["build pool p (create volume group on /dev/vdc, /dev/vdb if empty)"],
    ),
    (
        {"type": "disk", "source": {"devices": ["/dev/vdb"], "format": "gpt"}, "build": True},
        {"source": {"devices": ["/dev/vdb"], "format": "gpt"}, "target": "/dev"},
        ["build pool p (create partition table gpt on /dev/vdb if empty)"],
    ),
    ({"type": "disk", "source": {"devices": ["/dev/vdb"]}}, {"target": "/dev"}, []),
    (
        {"type": "iscsi", "source": {**DIRECT, **CHAP}},
        {"source": {**DIRECT, **CHAP}, "target": "/dev/disk/by-path"},
        [],
    ),
    (
        {"type": "iscsi", "source": {"hosts": [{"name": "san", "port": 3261}], "devices": TARGET["devices"]}},
        {"source": {"hosts": [{"name": "san", "port": 3261}], "devices": TARGET["devices"]}},
        [],
    ),
    ({"type": "iscsi-direct", "source": {**DIRECT, **CHAP}}, {"source": {**DIRECT, **CHAP}}, []),
    (
        {"type": "scsi", "source": {"adapter": {"type": "scsi_host", "name": "scsi_host1"}}},
        {"source": {"adapter": {"type": "scsi_host", "name": "scsi_host1"}}, "target": "/dev/disk/by-path"},
        [],
    ),
    (
        {"type": "scsi", "source": {"adapter": {**FC, "parent": "scsi_host5", "managed": True}}, "target": "/dev"},
        {"source": {"adapter": {**FC, "parent": "scsi_host5", "managed": True}}, "target": "/dev"},
        [],
    ),
    (
        {
            "type": "rbd",
            "source": CEPH,
        },
        {
            "source": CEPH,
        },
        [],
    ),
    (
        {"type": "gluster", "source": {"host": "h1", "name": "shared"}},
        {"source": {"host": "h1", "name": "shared"}},
        [],
    ),
    (
        {"type": "gluster", "source": {"host": "h1", "name": "shared", "dir": "/vms"}},
        {"source": {"host": "h1", "name": "shared", "dir": "/vms"}},
        [],
    ),
    ({"type": "zfs", "source": {"name": "tank/vms"}}, {"source": {"name": "tank/vms"}}, []),
    ({"type": "zfs"}, {"source": {"name": "p"}, "target": "/dev/zvol/p"}, []),
]


@pytest.fixture(scope="module")
def schema() -> Any:
    return etree.RelaxNG(file=SCHEMA)


@pytest.fixture
def driver() -> Iterator[Hypervisor]:
    """Return a connection to the test driver of libvirt. Its pools exist until the connection is closed."""
    with connect("test:///default") as host:
        yield host


def spec(**params: Any) -> PoolSpec:
    return PoolSpec.from_params({"name": "p", **params})


def lines(plan: Plan) -> list[str]:
    return [line["summary"] for line in plan.lines()]


def plan_of(driver: Hypervisor, **params: Any) -> Plan:
    return plan_pool(spec(**params), read_pool(driver, "p"))


def define(driver: Hypervisor, **params: Any) -> PoolState:
    """Define a pool without building or starting it, because the test driver does not support devices."""
    plan_of(driver, **{**params, "state": "present"}).apply(driver)
    state = read_pool(driver, "p")
    assert state is not None
    return state


def options_of(state: PoolState) -> dict[str, Any]:
    return {name: value for name, value in pool_facts(state, "p").items() if name in pool_options()}


@pytest.mark.parametrize(("params", "expected", "steps"), CREATED)
def test_create(
    schema: Any, driver: Hypervisor, params: dict[str, Any], expected: dict[str, Any], steps: list[str]
) -> None:
    plan = plan_of(driver, **params)
    definition = plan.changes[0]
    assert isinstance(definition, DefinePool)
    schema.assertValid(parse_xml(definition.xml()))
    assert [line for line in lines(plan)[1:] if line.startswith("build")] == steps
    assert lines(plan)[1 + len(steps) :] == ["start pool p", "set autostart False -> True"]

    state = define(driver, **params)
    facts = options_of(state)
    assert facts["type"] == params.get("type", "dir")
    for option, value in expected.items():
        actual = facts[option]
        assert (actual if option == "target" else {name: actual.get(name) for name in value}) == value
    schema.assertValid(state.tree)


@pytest.mark.parametrize(("params", "_expected", "_steps"), CREATED)
def test_create_is_idempotent(
    driver: Hypervisor, params: dict[str, Any], _expected: dict[str, Any], _steps: list[str]
) -> None:
    state = define(driver, **params)
    assert lines(plan_of(driver, **{**params, "state": "present"})) == []
    assert lines(plan_of(driver, **options_of(state))) == []


@pytest.mark.parametrize(("params", "_expected", "_steps"), CREATED)
def test_create_from_facts(
    driver: Hypervisor, params: dict[str, Any], _expected: dict[str, Any], _steps: list[str]
) -> None:
    facts = options_of(define(driver, **params))
    driver.connection.storagePoolLookupByName("p").undefine()
    assert options_of(define(driver, **facts)) == facts


def test_all_types_are_covered() -> None:
    assert {params.get("type", "dir") for params, _expected, _steps in CREATED} == set(POOL_TYPES)


# Options of a pool, changed options, and the expected plan.
LOGICAL: dict[str, Any] = {"type": "logical", "source": {"name": "vg"}}
NFS: dict[str, Any] = {
    "type": "netfs",
    "source": {"host": "nas", "dir": "/export", "format": "nfs"},
    "target": "/srv/p",
}
EXT4: dict[str, Any] = {"type": "fs", "source": {"devices": ["/dev/vdb"], "format": "ext4"}, "target": "/srv/p"}
LABEL: dict[str, Any] = {"type": "disk", "source": {"devices": ["/dev/vdb"], "format": "gpt"}}
HBA: dict[str, Any] = {"type": "scsi", "source": {"adapter": {"type": "scsi_host", "name": "scsi_host1"}}}
NPIV: dict[str, Any] = {"type": "scsi", "source": {"adapter": FC}}
ISCSI: dict[str, Any] = {"type": "iscsi", "source": TARGET}
ISCSI_DIRECT: dict[str, Any] = {"type": "iscsi-direct", "source": DIRECT}
RBD: dict[str, Any] = {"type": "rbd", "source": {"hosts": [{"name": "a"}, {"name": "b"}], "name": "vms"}}
GLUSTER: dict[str, Any] = {"type": "gluster", "source": {"host": "h1", "name": "shared"}}
ZFS: dict[str, Any] = {"type": "zfs", "source": {"name": "tank"}}
CHANGED: list[tuple[dict[str, Any], dict[str, Any], list[str]]] = [
    ({"target": "/srv/p"}, {"target": "/srv/q"}, ["set target /srv/p -> /srv/q"]),
    (EXT4, {"source": {"devices": ["/dev/vdc"]}}, ["set devices /dev/vdb -> /dev/vdc"]),
    (
        EXT4,
        {"source": {"devices": ["/dev/vdc"], "format": "xfs"}},
        ["set devices /dev/vdb -> /dev/vdc", "set format ext4 -> xfs"],
    ),
    ({**EXT4, "source": {"devices": ["/dev/vdb"]}}, {"source": {"format": "xfs"}}, ["set format auto -> xfs"]),
    (NFS, {"source": {"host": "new"}}, ["set hosts name nas -> name new"]),
    (NFS, {"source": {"hosts": [{"name": "nas", "port": 2050}]}}, ["set hosts name nas -> name nas, port 2050"]),
    (NFS, {"source": {"protocol_version": 3}}, ["set protocol_version none -> 3"]),
    (NFS, {"source": {"format": "glusterfs"}}, ["set format nfs -> glusterfs"]),
    (LOGICAL, {"source": {"name": "other"}}, ["set name vg -> other"]),
    (LOGICAL, {"source": {"devices": ["/dev/vdb"]}}, ["set devices none -> /dev/vdb"]),
    (LABEL, {"target": "/dev/disk/by-id"}, ["set target /dev -> /dev/disk/by-id"]),
    ({**LABEL, "source": {"devices": ["/dev/vdb"]}}, {"source": {"format": "dos"}}, ["set format unknown -> dos"]),
    (ISCSI, {"source": CHAP}, ["set username none -> kvm", "set secret none -> san"]),
    (
        ISCSI,
        {"source": {"initiator": "iqn.2026-01.org.example:h2"}},
        ["set initiator none -> iqn.2026-01.org.example:h2"],
    ),
    (
        {**ISCSI, "source": {**TARGET, **CHAP}},
        {"source": {"username": "kvm", "secret": UUID.upper()}},
        [f"set secret san -> {UUID}"],
    ),
    ({**ISCSI, "source": DIRECT}, {"source": {"initiator": ""}}, [f"set initiator {DIRECT['initiator']} -> none"]),
    (
        ISCSI_DIRECT,
        {"source": {"devices": ["iqn.2026-01.org.example:b"]}},
        [f"set devices {TARGET['devices'][0]} -> iqn.2026-01.org.example:b"],
    ),
    (
        HBA,
        {"source": {"adapter": {"type": "scsi_host", "name": "scsi_host2"}}},
        ["set adapter.name scsi_host1 -> scsi_host2"],
    ),
    (
        NPIV,
        {"source": {"adapter": {**FC, "wwpn": "10000000C9831B4C", "parent": "scsi_host7"}}},
        ["set adapter.wwpn 10000000c9831b4b -> 10000000c9831b4c", "set adapter.parent none -> scsi_host7"],
    ),
    (RBD, {"source": {"hosts": [{"name": "b"}, {"name": "a"}]}}, []),
    (RBD, {"source": {"hosts": [{"name": "b"}, {"name": "c"}]}}, ["set hosts name a, name b -> name b, name c"]),
    (RBD, {"source": {"username": "u", "secret": UUID}}, ["set username none -> u", f"set secret none -> {UUID}"]),
    (GLUSTER, {"source": {"dir": "/vms"}}, ["set dir / -> /vms"]),
    (GLUSTER, {"source": {"name": "fast"}}, ["set name shared -> fast"]),
    (ZFS, {"source": {"name": "tank2"}}, ["set name tank -> tank2"]),
]


@pytest.mark.parametrize(("params", "change", "expected"), CHANGED)
def test_update(
    schema: Any, driver: Hypervisor, params: dict[str, Any], change: dict[str, Any], expected: list[str]
) -> None:
    before = define(driver, **params)
    uuid = before.tree.findtext("uuid")
    plan = plan_of(driver, state="present", **change)
    assert lines(plan) == expected
    for edit in plan.changes:
        assert isinstance(edit, EditPool)
        schema.assertValid(parse_xml(edit.xml(etree.tostring(before.tree, encoding="unicode"))))
    after = define(driver, **change)
    assert after.tree.findtext("uuid") == uuid
    assert lines(plan_of(driver, state="present", **change)) == []


def test_update_of_active_pool(driver: Hypervisor) -> None:
    plan_of(driver, **ISCSI).apply(driver)
    plan = plan_of(driver, source=CHAP)
    assert lines(plan) == ["stop pool p", "set username none -> kvm", "set secret none -> san", "start pool p"]
    assert plan.diff()["after"] == {"pool p state": "active", "username": "kvm", "secret": "san"}
    plan.apply(driver)
    assert lines(plan_of(driver, source=CHAP)) == []


def test_update_preserves_unknown_elements(driver: Hypervisor) -> None:
    driver.connection.storagePoolDefineXML(
        "<pool type='iscsi'><name>p</name><source><host name='a' port='3261'/><device path='iqn.2026-01.o:x'/>"
        "<vendor name='v'/><product name='w'/></source><target><path>/dev/disk/by-path</path></target></pool>",
        0,
    )
    assert lines(plan_of(driver, state="present", source={"host": "a"})) == []
    define(driver, source={"initiator": "iqn.2026-01.o:i"})
    xml = driver.connection.storagePoolLookupByName("p").XMLDesc(0)
    assert "<vendor name='v'/>" in xml
    assert "<host name='a' port='3261'/>" in xml


REJECTED_OPTIONS: list[tuple[dict[str, Any], str]] = [
    ({"type": "fs", "target": "/s"}, "type fs requires devices in 'source'"),
    ({"type": "fs", "source": {"devices": ["/dev/a"]}}, "set 'target' to the directory"),
    ({"type": "fs", "source": {"devices": []}, "target": "/s"}, "requires devices in 'source'"),
    ({**EXT4, "source": {"devices": ["/dev/a", "/dev/b"]}}, "devices must have a single entry"),
    (
        {**EXT4, "source": {"devices": ["/dev/a"], "format": "nfs"}},
        "format nfs is not supported for type fs; use one of auto, ext2",
    ),
    ({**EXT4, "source": {"devices": ["/dev/a"], "host": "h"}}, "type fs does not support host; remove it"),
    ({**EXT4, "source": {"devices": ["/dev/a"]}, "build": True}, "build requires format in 'source'"),
    ({**EXT4, "source": {"devices": ["/dev/a"], "format": "auto"}, "build": True}, "build requires format in 'source'"),
    ({"type": "netfs", "target": "/s"}, "requires host and dir in 'source'"),
    (
        {**NFS, "source": {"host": "h", "hosts": [{"name": "g"}], "dir": "/e"}},
        "host and hosts of the source are mutually exclusive",
    ),
    ({**NFS, "source": {"hosts": [{"name": "g"}, {"name": "h"}], "dir": "/e"}}, "hosts must have a single entry"),
    ({**NFS, "source": {"hosts": [{"name": "g"}, {"name": "g"}], "dir": "/e"}}, "two entries for g"),
    ({**NFS, "source": {"hosts": [{"port": 1}], "dir": "/e"}}, "hosts: name is required"),
    ({**NFS, "source": {"hosts": [{"name": "g", "port": 0}], "dir": "/e"}}, "port 0 is out of range"),
    ({**NFS, "source": {"host": "h", "dir": "e"}}, "dir 'e' is not an absolute path"),
    (
        {**NFS, "source": {"host": "h", "dir": "/e", "format": "cifs", "protocol_version": "3"}},
        "protocol_version is only supported for NFS, not for cifs",
    ),
    ({**NFS, "source": {"host": "h", "dir": "/e", "protocol_version": "v4"}}, "use a value such as '4.1'"),
    (
        {**LOGICAL, "target": "/dev/elsewhere"},
        "target is not supported for type logical, because libvirt derives it from the name",
    ),
    (
        {**LOGICAL, "target": "/dev/p"},
        "target is not supported for type logical, because libvirt derives it from the name",
    ),
    ({**LOGICAL, "mode": "0700"}, "type logical does not support mode"),
    ({**LOGICAL, "build": True}, "build requires devices in 'source'"),
    ({"type": "disk"}, "type disk requires devices in 'source'"),
    ({**LABEL, "source": {"devices": ["/dev/a"]}, "build": True}, "build requires format in 'source'"),
    ({**LABEL, "owner": 0}, "type disk does not support owner"),
    ({"type": "iscsi"}, "requires host and devices in 'source'"),
    ({**ISCSI, "source": {**TARGET, "username": "u"}}, "username and secret of the source must be set together"),
    (
        {**ISCSI, "source": {**TARGET, "secret": ""}},
        "secret must not be empty; set the UUID or usage of a libvirt secret",
    ),
    ({**ISCSI, "source": {**TARGET, "name": "x"}}, "type iscsi does not support name"),
    ({**ISCSI, "build": True}, "build is not supported for type iscsi; remove build"),
    ({"type": "iscsi-direct", "source": TARGET}, "requires initiator in 'source'"),
    ({**ISCSI_DIRECT, "target": "/dev"}, "type iscsi-direct does not support target"),
    ({"type": "scsi"}, "requires adapter in 'source'"),
    ({"type": "scsi", "source": {"adapter": {"type": "scsi_host"}}}, "type scsi_host requires name"),
    ({"type": "scsi", "source": {"adapter": {"type": "fc_host", "wwnn": WWN["wwnn"]}}}, "type fc_host requires wwpn"),
    ({"type": "scsi", "source": {"adapter": {**FC, "name": "x"}}}, "type fc_host does not support name"),
    ({"type": "scsi", "source": {"adapter": {**FC, "wwnn": "5"}}}, "adapter.wwnn '5' is invalid"),
    ({"type": "rbd", "source": {"name": "x"}}, "requires host in 'source'"),
    ({**RBD, "target": "/s"}, "type rbd does not support target"),
    ({"type": "gluster", "source": {"host": "h"}}, "requires name in 'source'"),
    ({**GLUSTER, "source": {"hosts": [{"name": "a"}, {"name": "b"}], "name": "v"}}, "hosts must have a single entry"),
    ({**GLUSTER, "source": {**GLUSTER["source"], "format": "glusterfs"}}, "type gluster does not support format"),
    ({**ZFS, "source": {"devices": ["/dev/a"]}}, "type zfs does not support devices"),
    ({**ZFS, "build": True}, "build is not supported for type zfs"),
    ({"target": "/s", "usage_warning_percent": 101}, "usage_warning_percent 101 is out of range"),
]


@pytest.mark.parametrize(("params", "message"), REJECTED_OPTIONS)
def test_create_rejects_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as caught:
        plan_pool(spec(**params), None)
    assert message in str(caught.value)
    assert "Pool 'p'" in str(caught.value)


REJECTED_CHANGES: list[tuple[dict[str, Any], dict[str, Any], str]] = [
    (EXT4, {"source": {"format": "xfs"}}, "format cannot be changed: existing devices are not reformatted"),
    (LABEL, {"source": {"format": "dos"}}, "format cannot be changed"),
    (
        {**LOGICAL, "source": {"name": "vg", "devices": ["/dev/a"]}},
        {"source": {"devices": ["/dev/a", "/dev/b"]}},
        "devices cannot be changed: libvirt cannot add or remove devices",
    ),
    (
        LOGICAL,
        {"target": "/dev/elsewhere"},
        "target is not supported for type logical, because libvirt derives it from the name",
    ),
    (
        LOGICAL,
        {"target": "/dev/p"},
        "target is not supported for type logical, because libvirt derives it from the name",
    ),
    (HBA, {"source": {"adapter": FC}}, "adapter.type cannot be changed"),
    (RBD, {"source": {"dir": "/x"}}, "type rbd does not support dir"),
    (RBD, {"target": "/x"}, "type rbd does not support target"),
    (EXT4, {"type": "dir"}, "of type fs, which cannot be changed to dir"),
    (ISCSI, {"source": {"devices": ["iqn.2026-01.o:a", "iqn.2026-01.o:b"]}}, "devices must have a single entry"),
    (
        {**ISCSI, "source": {**TARGET, **CHAP}},
        {"source": {"secret": UUID}},
        "username and secret of the source must be set together",
    ),
]


@pytest.mark.parametrize(("params", "change", "message"), REJECTED_CHANGES)
def test_update_rejects_invalid_changes(
    driver: Hypervisor, params: dict[str, Any], change: dict[str, Any], message: str
) -> None:
    define(driver, **params)
    with pytest.raises(ValidationError) as caught:
        plan_of(driver, **change)
    assert message in str(caught.value)


def test_mounted_pool_in_use_is_not_stopped() -> None:
    xml = (
        "<pool type='fs'><name>p</name><source><device path='/dev/a'/></source><target><path>/s</path></target></pool>"
    )
    state = PoolState("p", parse_xml(xml), active=True)
    with pytest.raises(ValidationError, match="mode cannot be changed while VMs have disks in it"):
        plan_pool(spec(mode="0711"), state, users=["web01"])


def test_facts_without_ambiguous_hosts(driver: Hypervisor) -> None:
    driver.connection.storagePoolDefineXML(
        "<pool type='rbd'><name>p</name><source><host name='a' port='6789'/><host name='a' port='3300'/>"
        "<name>vms</name></source></pool>",
        0,
    )
    state = read_pool(driver, "p")
    assert state is not None
    assert options_of(state)["source"] == {"name": "vms"}
    assert lines(plan_of(driver, **options_of(state))) == []


def test_shared_device_directory(driver: Hypervisor) -> None:
    other = define(driver, **ISCSI)
    params = {"name": "q", **ISCSI, "target": "/dev/disk/by-path"}
    assert plan_pool(PoolSpec.from_params(params), None, others=[other]).changes
    with pytest.raises(ValidationError, match="the target is already used by pool 'p'"):
        plan_pool(PoolSpec.from_params({"name": "q", "target": "/s"}), None, others=[directory("/s")])


def directory(path: str) -> PoolState:
    xml = f"<pool type='dir'><name>p</name><target><path>{path}</path></target></pool>"
    return PoolState("p", parse_xml(xml), active=True)


@pytest.mark.parametrize(
    ("params", "auth_type", "secret"),
    [
        ({**ISCSI, "source": {**TARGET, **CHAP}}, "chap", "<secret usage='san'/>"),
        ({**ISCSI_DIRECT, "source": {**DIRECT, **CHAP}}, "chap", "<secret usage='san'/>"),
        ({"type": "rbd", "source": CEPH}, "ceph", f"<secret uuid='{UUID}'/>"),
    ],
)
def test_authentication_type(driver: Hypervisor, params: dict[str, Any], auth_type: str, secret: str) -> None:
    define(driver, **params)
    xml = driver.connection.storagePoolLookupByName("p").XMLDesc(0)
    assert f"<auth type='{auth_type}' username=" in xml
    assert secret in xml


@pytest.mark.parametrize(
    ("facts", "limit", "warnings"),
    [
        ({"type": "dir", "capacity": 100 * 2**20, "available": 20 * 2**20}, 80, []),
        (
            {"type": "dir", "capacity": 100 * 2**20, "available": 19 * 2**20},
            80,
            ["81 % of the pool is in use, more than 80 %; 19MiB free."],
        ),
        ({"type": "dir", "capacity": 100, "available": 0}, None, []),
        ({"type": "dir", "capacity": 0, "available": 0}, 0, []),
        ({"type": "iscsi", "capacity": 100, "available": 0}, 80, []),
        (
            {"type": "vstorage", "capacity": 100, "available": 0},
            80,
            ["100 % of the pool is in use, more than 80 %; 0B free."],
        ),
        ({"name": "p", "state": "absent"}, 80, []),
    ],
)
def test_usage_warnings(facts: dict[str, Any], limit: int | None, warnings: list[str]) -> None:
    assert usage_warnings(facts, limit) == warnings


# Valid values of the options of `source` for all types. Required options are always included.
VALUES: dict[str, list[Any]] = {
    "hosts": [[{"name": "a"}], [{"name": "b", "port": 24007}]],
    "dir": ["/", "/x", "/x/y/"],
    "devices": [["/dev/a"], ["/dev/b"]],
    "name": ["vg", "tank"],
    "protocol_version": ["3", 4.1],
    "adapter": [FC, {**FC, "managed": False}, {**FC, "parent": "scsi_host3"}],
    "initiator": ["iqn.2026-01.o:i", "iqn.2026-01.o:j"],
}


@st.composite
def sources(draw: st.DrawFn, name: str) -> dict[str, Any]:
    """Return the source of a pool with all required and some optional values."""
    pool_type = POOL_TYPES[name]
    values = {**VALUES, "format": list(pool_type.formats)}
    if "iscsi" in name:
        values["devices"] = [["iqn.2026-01.o:a"], ["iqn.2026-01.o:b"]]
    chosen = [
        *pool_type.required,
        *draw(st.sets(st.sampled_from([option for option in pool_type.optional if option in values] or [""]))),
    ]
    source = {option: draw(st.sampled_from(values[option])) for option in chosen if option}
    if source.get("format") in ("cifs", "glusterfs"):
        source.pop("protocol_version", None)
    if "secret" in pool_type.source_options and draw(st.booleans()):
        source.update(username=draw(st.sampled_from("uv")), secret=draw(st.sampled_from([UUID, "usage"])))
    return source


@pytest.mark.parametrize("name", list(POOL_TYPES))
@given(data=st.data())
def test_any_source_is_valid_and_can_be_updated(schema: Any, name: str, data: st.DataObject) -> None:
    with connect("test:///default") as host:
        target = {"target": "/srv/p"} if POOL_TYPES[name].directory else {}
        first, second = (
            {"type": name, "source": data.draw(sources(name)), "state": "present", **target} for _index in range(2)
        )
        schema.assertValid(define(host, **first).tree)
        assert lines(plan_of(host, **first)) == []
        try:
            after = define(host, **second)
        except ValidationError:
            reject()
        schema.assertValid(after.tree)
        assert lines(plan_of(host, **second)) == []
        assert lines(plan_of(host, **options_of(after))) == []
