# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of VMs: which ones a host writes and deletes, whom they protect, and who may take a VM over."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.other_hosts import OtherHosts
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover import records
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.definition import ClusterVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.member import Member
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.state import Status
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt import cluster_records, record_store
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.recovery import state
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.recovery.plan import cluster_problem
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

UUID = "5e9e0ce5-0000-4000-8000-000000000029"
XML = """<domain type='test'><name>web</name><uuid>{uuid}</uuid><memory unit='MiB'>64</memory>
<os><type>hvm</type></os><devices>{disk}</devices></domain>"""
DISK = (
    "<disk type='network'><source protocol='rbd' name='vms/web'><host name='ceph'/></source><target dev='vda'/></disk>"
)


@pytest.fixture
def store(tmp_path, monkeypatch):
    found = record_store.Store("h1", "shared", str(tmp_path), "first installation")
    for module in (records, cluster_records, state):
        monkeypatch.setattr(module, "read_store", lambda _host: found)
    Path(record_store.LOCAL_INDEX).parent.mkdir()
    return found


@pytest.fixture
def host(store, tmp_path):
    (tmp_path / "node.xml").write_text("<node/>")
    connection = libvirt.open(f"test://{tmp_path}/node.xml")
    yield Hypervisor(connection, "test:///")
    connection.close()


def define(host, disk=DISK):
    return host.connection.defineXML(XML.format(uuid=UUID, disk=disk))


def write(store, node, installation="other", **more):
    content = {"format": 2, "name": "web", "xml": XML.format(uuid=UUID, disk=DISK), "snapshots": [], "running": True}
    store.save(UUID, {**content, "host": node, "installation": installation, **more})


def owner(host, store):
    records.keep_records(host)
    assert (host.warnings, records.has_outdated_records(host)) == ([], False)
    return (store.read(UUID) or {}).get("host")


def test_unchanged_record_is_not_written_again(host, store):
    domain = define(host)
    assert records.has_outdated_records(host)
    assert owner(host, store) == "h1"
    inode = store.record(UUID).file.stat().st_ino
    assert (owner(host, store), store.record(UUID).file.stat().st_ino) == ("h1", inode)
    domain.create()
    assert (owner(host, store), store.read(UUID)["running"]) == ("h1", True)


def test_vm_without_shared_disks_is_only_listed(host, store):
    define(host)
    owner(host, store)
    define(host, disk="")
    assert (owner(host, store), store.index("h1")["local"]) == (None, ["web"])


@pytest.mark.parametrize(
    ("was_here", "runs", "is_marked", "expected"),
    [
        pytest.param(False, False, False, "h1", id="another program has moved it here"),
        pytest.param(True, True, False, "h1", id="it has returned, and runs"),
        pytest.param(True, False, False, "h2", id="another program has left a definition here"),
        pytest.param(True, False, True, "h2", id="it was recovered"),
        pytest.param(True, True, True, "h2", id="it was recovered, and still runs here"),
    ],
)
def test_record_of_another_host(host, store, was_here, runs, is_marked, expected):
    domain = define(host)
    if was_here:
        owner(host, store)
    write(store, "h2")
    if runs:
        domain.create()
    if is_marked:
        store.record(UUID).mark("h1")
    assert bool(cluster_records.recorded_vms(host)[0]) == (expected == "h2")
    assert owner(host, store) == expected
    assert state.obsolete_names(host) == (["web"] if is_marked and not runs else [])


@pytest.mark.parametrize(("installation", "is_missing"), [("first installation", False), ("earlier", True)])
def test_only_a_reinstalled_host_misses_a_vm(host, store, installation, is_missing):
    domain = define(host)
    owner(host, store)
    domain.undefine()
    write(store, "h1", installation)
    assert [vm["name"] for vm in state.own_records(host)["missing"]] == ["web"] * is_missing
    assert bool(cluster_records.recorded_vms(host)[0]) == is_missing
    assert owner(host, store) == ("h1" if is_missing else None)


@pytest.mark.parametrize(("is_gone", "expected"), [(True, "h2"), (False, "h1")])
def test_record_follows_a_migration_of_another_program(host, store, tmp_path, is_gone, expected):
    domain = define(host)
    owner(host, store)
    store.write_index("h2", {"vms": {}, "local": [], "installation": "second"})
    (tmp_path / f"{UUID}.moved").write_text("h2\n")
    if is_gone:
        domain.undefine()
    assert len(state.records_of(host, "h2")["vms"]) == len(cluster_records.recorded_vms(host)[0]) == is_gone
    assert (owner(host, store), list(store.index(expected)["vms"])) == (expected, [UUID])


@pytest.mark.parametrize(
    ("node", "power", "expected"), [("h1", "stopped", 1), ("h1", "running", 0), ("h2", "stopped", 0)]
)
def test_reinstalled_member_misses_its_stopped_vms(host, store, monkeypatch, tmp_path, node, power, expected):
    """The record has the format of the resource agent of the first release."""
    (tmp_path / "ha").mkdir()
    content = {"name": "web", "xml": "<domain/>", "snapshots": [], "filters": {}, "files": {}, "host": node}
    (tmp_path / "ha" / f"{UUID}.json").write_text(json.dumps(content))
    monkeypatch.setattr(state, "read_member", lambda _host: Member("h1", str(tmp_path / "ha"), {}))
    monkeypatch.setattr(state, "cluster_vms", lambda _host: {UUID: ClusterVm("web", UUID, power)})
    assert len(state.own_records(host)["missing"]) == expected
    assert [record["name"] for record in cluster_records.read_records(str(tmp_path / "ha"), [])] == ["web"]


def test_record_of_a_later_format_is_kept_and_counts_as_a_use(host, store):
    define(host)
    write(store, "h1", store.installation, format=3)
    records.keep_records(host)
    assert "later version" in host.warnings[0]
    assert json.loads(store.record(UUID).file.read_text())["format"] == 3
    assert "cannot be read" in cluster_records.recorded_vms(host)[1][0]


def test_no_second_vm_is_created_for_a_record_of_a_silent_host(host, store):
    write(store, "h3")
    records.check_not_recorded(host, "db")
    host.other_hosts = OtherHosts({"h3": []})
    records.check_not_recorded(host, "web")
    host.other_hosts = OtherHosts({"h3": None})
    with pytest.raises(ValidationError, match="run the playbook recover with kvm_recover_host=h3"):
        records.check_not_recorded(host, "web")


@pytest.mark.parametrize(
    ("node", "changes", "problem"),
    [
        ("", {}, ""),
        ("online='true'", {}, "h3 is online"),
        ("unclean='true'", {}, "pcs stonith confirm h3"),
        ("", {"held_by": "h3"}, "was interrupted"),
        ("", {"state": "running"}, "the cluster starts it"),
    ],
)
def test_stopped_vm_of_the_cluster_needs_a_fenced_host(node, changes, problem):
    status = Status(parse_xml(f"<crm_mon><nodes><node name='h3' {node}/></nodes></crm_mon>"))
    found = cluster_problem(replace(ClusterVm("web", UUID, "stopped"), **changes), status, "h3", "h1")
    assert (problem in found, bool(found)) == (True, bool(problem))
