# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Discovery of pool sources: the request to libvirt, and its result as values of `source`.

The connection is a fake that records the request. The test driver of libvirt only supports two types, and ignores the
request.
"""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor, connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.discovery import (
    DISCOVERY_OPTIONS,
    find_sources,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.plan import plan_pool
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.spec import PoolSpec
from lxml import etree


class FakeConnection:
    """Fake connection that returns a fixed result and records the request."""

    def __init__(self, result: str) -> None:
        self.result = f"<sources>{result}</sources>"
        self.request: tuple[str, str | None] = ("", None)

    def findStoragePoolSources(self, pool_type: str, specification: str | None, _flags: int) -> str:
        self.request = (pool_type, specification)
        return self.result


NFS = "<source><host name='nas'/><dir path='/a'/><format type='nfs'/></source>"
IQN = "iqn.2026-01.org.example"
DISCOVERIES: list[tuple[dict[str, Any], str | None, str, list[dict[str, Any]]]] = [
    (
        {"type": "netfs", "host": "nas"},
        "<source><host name='nas'/></source>",
        NFS + NFS.replace("/a", "/b"),
        [{"host": "nas", "dir": "/a", "format": "nfs"}, {"host": "nas", "dir": "/b", "format": "nfs"}],
    ),
    (
        {"type": "iscsi", "host": "san", "port": 3261, "initiator": f"{IQN}:h"},
        f"<source><host name='san' port='3261'/><initiator><iqn name='{IQN}:h'/></initiator></source>",
        f"<source><host name='san' port='3261'/><device path='{IQN}:vms'/></source>",
        [{"hosts": [{"name": "san", "port": 3261}], "devices": [f"{IQN}:vms"]}],
    ),
    (
        {"type": "iscsi-direct", "host": "san", "initiator": f"{IQN}:h"},
        f"<source><host name='san'/><initiator><iqn name='{IQN}:h'/></initiator></source>",
        "",
        [],
    ),
    (
        {"type": "gluster", "host": "h1"},
        "<source><host name='h1'/></source>",
        "<source><host name='h1'/><dir path='/'/><name>shared</name></source>",
        [{"host": "h1", "name": "shared", "dir": "/"}],
    ),
    (
        {"type": "logical"},
        None,
        "<source><device path='/dev/a'/><device path='/dev/b'/><name>vg</name><format type='lvm2'/></source>",
        [{"name": "vg", "devices": ["/dev/a", "/dev/b"], "format": "lvm2"}],
    ),
]


def canonical_xml(xml: str | None) -> str | None:
    return (
        xml and etree.tostring(etree.fromstring(xml, etree.XMLParser(remove_blank_text=True)), method="c14n").decode()
    )


@pytest.mark.parametrize(("params", "specification", "result", "sources"), DISCOVERIES)
def test_find_sources(
    params: dict[str, Any], specification: str | None, result: str, sources: list[dict[str, Any]]
) -> None:
    connection = FakeConnection(result)
    assert find_sources(Hypervisor(connection, "qemu:///system"), {"host": None, "port": None, **params}) == sources
    pool_type, request = connection.request
    assert (pool_type, canonical_xml(request)) == (params["type"], canonical_xml(specification))


def test_all_types_are_covered() -> None:
    assert {params["type"] for params, *_rest in DISCOVERIES} == set(DISCOVERY_OPTIONS)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"type": "netfs"}, "Sources of type netfs require host"),
        ({"type": "logical", "host": "h"}, "Sources of type logical do not support host"),
        ({"type": "gluster", "host": "h", "port": 1}, "Sources of type gluster do not support port"),
        ({"type": "iscsi", "host": "h", "port": 0}, "port 0 is out of range"),
    ],
)
def test_find_sources_rejects_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as caught:
        find_sources(Hypervisor(FakeConnection(""), "qemu:///system"), params)
    assert message in str(caught.value)


def test_sources_are_valid_pool_options() -> None:
    with connect("test:///default") as host:
        for search in ({"type": "logical"}, {"type": "netfs", "host": "nas"}):
            sources = find_sources(host, search)
            assert sources
            for source in sources:
                params = {"name": "p", "type": search["type"], "source": source}
                directory = {"target": "/srv/p"} if search["type"] == "netfs" else {}
                assert plan_pool(PoolSpec.from_params({**params, **directory}), None).changes


def test_find_sources_reports_libvirt_error() -> None:
    with connect("test:///default") as host, pytest.raises(KvmError) as caught:
        find_sources(host, {"type": "iscsi", "host": "san"})
    assert "Find sources for pools of type iscsi on san" in str(caught.value)
