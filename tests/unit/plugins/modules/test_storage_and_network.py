# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules for pools, volumes and networks with the libvirt test driver.

The objects of the driver are deleted with the last connection of the process, so each test keeps one connection open.
"""

from __future__ import annotations

import gc
import importlib
import json
from collections.abc import Callable, Iterator
from typing import Any

import libvirt
import pytest
import yaml
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.testing import patch_module_args
from ansible_collections.kvmops.datacenter.plugins.doc_fragments import lists
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.discovery import find_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.pool.shared_check import check_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import volume_xml

from tests.unit.default_host import default_host
from tests.unit.options import spec_of

MODULES = "ansible_collections.kvmops.datacenter.plugins.modules"
Call = Callable[..., dict[str, Any]]

POOL = {"name": "unit", "target": "/srv/unit"}
VOLUME = {"name": "disk", "pool": "default-pool", "capacity": "1GiB"}
NETWORK = {
    "name": "unit",
    "ip": [{"address": "198.51.100.1/24", "dhcp": {"hosts": [{"mac": "52:54:00:00:00:01", "ip": "198.51.100.9"}]}}],
}
# Module, key of its result, options to create an object, and options to change it.
OBJECTS = [
    ("kvm_pool", "pool", POOL, {"state": "inactive"}),
    ("kvm_volume", "volume", VOLUME, None),
    ("kvm_network", "network", NETWORK, {"mtu": 1400, "state": "inactive"}),
]
READ_ONLY = {"uuid", "capacity", "allocation", "available", "path", "backing_path"}


@pytest.fixture
def call(capsys: pytest.CaptureFixture[str]) -> Iterator[Call]:
    """Function that runs a module and returns its result."""

    def run(module_name: str, check: bool = False, diff: bool = False, **options: Any) -> dict[str, Any]:
        arguments = {"uri": "test:///default", "_ansible_check_mode": check, "_ansible_diff": diff, **options}
        module = importlib.import_module(f"{MODULES}.{module_name}")
        # Modules normally run in separate processes. Here, objects of the previous run could be freed during a libvirt
        # call, which deletes the last error of the thread.
        gc.collect()
        with patch_module_args(arguments), pytest.raises(SystemExit):
            module.main()
        result: dict[str, Any] = json.loads(capsys.readouterr().out)
        return result

    with default_host():
        yield run


@pytest.mark.parametrize(("module", "key", "options", "change"), OBJECTS)
def test_create_change_and_delete(
    call: Call, module: str, key: str, options: dict[str, Any], change: dict[str, Any] | None
) -> None:
    checked = call(module, check=True, diff=True, **options)
    assert checked["changed"]
    assert checked[key]["state"] == "absent", "check mode changes nothing"

    created = call(module, diff=True, **options)
    assert (created["plan"], created["diff"]) == (checked["plan"], checked["diff"])
    assert created[key]["state"] in ("active", "present")
    repeated = call(module, diff=True, **options)
    assert (repeated["changed"], repeated["plan"], repeated["diff"]["after"]) == (False, [], {})

    if change:
        changed = {"name": options["name"], **change}
        assert call(module, check=True, **changed)["plan"] == call(module, **changed)["plan"] != []
        assert not call(module, **changed)["changed"]

    absent: dict[str, Any] = {
        "state": "absent",
        **{name: options[name] for name in ("name", "pool") if name in options},
    }
    assert call(module, check=True, **absent)["changed"]
    assert call(module, **absent)[key]["state"] == "absent"
    assert not call(module, **absent)["changed"]


@pytest.mark.parametrize(("module", "key", "options", "_change"), OBJECTS)
def test_list_of_objects(call: Call, module: str, key: str, options: dict[str, Any], _change: Any) -> None:
    """The result is that of the single objects, in the order of the list."""
    others: dict[str, dict[str, Any]] = {
        "kvm_pool": {"target": "/srv/other"},
        "kvm_network": {"mode": "isolated", "ip": []},
    }
    other = others.get(module, {})
    entries = [{**options, "name": "z"}, {**options, "name": "a", **other}]
    key = f"{key}s"
    checked = call(module, check=True, diff=True, **{key: entries})
    assert [(entry["name"], entry["state"]) for entry in checked[key]] == [("z", "absent"), ("a", "absent")]
    created = call(module, diff=True, **{key: entries})
    assert (created["changed"], created["plan"], created["diff"]) == (True, checked["plan"], checked["diff"])
    assert [name.rpartition("/")[2] for name in dict.fromkeys(line["name"] for line in created["plan"])] == ["z", "a"]
    repeated = call(module, **{key: entries})
    assert (repeated["changed"], repeated["plan"], repeated["restart_required"]) == (False, [], {})
    assert repeated[key] == [call(module, **entry)[key[:-1]] for entry in entries]
    empty = call(module, **{key: []})
    assert (empty["changed"], empty[key]) == (False, [])


INVALID_LISTS: list[tuple[str, dict[str, Any], str]] = [
    ("kvm_pool", {}, "one of the following is required: name, pools"),
    ("kvm_pool", {"pools": [], "name": "x"}, "parameters are mutually exclusive: pools|name"),
    ("kvm_pool", {"pools": [], "state": "active"}, "parameters are mutually exclusive: pools|state"),
    ("kvm_volume", {"name": "x"}, "missing parameter(s) required by 'name': pool"),
    ("kvm_pool", {"pools": [POOL, {"target": "/x"}]}, "missing required arguments: name found in pools"),
    (
        "kvm_pool",
        {"pools": [POOL, {"name": "x", "tpye": "dir"}]},
        "pools 'x': unknown option 'tpye'; did you mean 'type'?",
    ),
    ("kvm_pool", {"pools": [POOL, {"name": "x", "owner": "root"}]}, "pools 'x': owner 'root' is not a whole number"),
    ("kvm_pool", {"pools": [POOL, POOL]}, "Name 'unit' is set more than once in the list; it must be unique."),
    ("kvm_pool", {"pools": [POOL, {"name": "x", "mode": "7"}, {"name": "y", "mode": "8"}]}, "Pool 'x': mode '7'"),
    ("kvm_pool", {"pools": [POOL, {"name": "x", "mode": "7"}, {"name": "y", "mode": "8"}]}, "Pool 'y': mode '8'"),
    ("kvm_pool", {"pools": [POOL, {"name": "x"}]}, "Pool 'x' does not exist; set 'target'"),
    ("kvm_template", {"templates": [{"name": "x", "timeout": -1}]}, "templates 'x': timeout -1 is out of range"),
]


@pytest.mark.parametrize(("module", "options", "message"), INVALID_LISTS)
def test_invalid_list_changes_nothing(call: Call, module: str, options: dict[str, Any], message: str) -> None:
    result = call(module, **options)
    assert (result["failed"], result.get("changed", False)) == (True, False)
    assert message in result["msg"]
    assert call("kvm_pool_info", names=["unit"])["pools"][0]["state"] == "absent"


def test_failed_object_does_not_stop_the_others(call: Call) -> None:
    """libvirt rejects a second pool in the same directory."""
    entries = [{"name": "a", "target": "/srv/a"}, {"name": "b", "target": "/srv/a"}, {"name": "c", "target": "/srv/c"}]
    result = call("kvm_pool", pools=entries)
    assert (result["failed"], result["changed"], list(result["errors"])) == (True, True, ["b"])
    assert [pool["name"] for pool in result["pools"]] == ["a", "c"]


@pytest.mark.parametrize(
    ("module", "info_module", "key", "options"),
    [("kvm_pool", "kvm_pool_info", "pools", POOL), ("kvm_network", "kvm_network_info", "networks", NETWORK)],
)
def test_info_output_can_be_used_as_input(
    call: Call, module: str, info_module: str, key: str, options: dict[str, Any]
) -> None:
    call(module, **options)
    facts = call(info_module, names=[options["name"], "none"])[key]
    assert facts[0] == {"name": "none", "state": "absent"}
    all_names = [entry["name"] for entry in call(info_module)[key]]
    assert all_names == sorted(all_names)
    assert options["name"] in all_names
    assert not call(module, **{name: value for name, value in facts[1].items() if name not in READ_ONLY})["changed"]
    assert call(info_module, query="[?name=='unit'].state")["result"] == ["active"]
    assert "is not a JMESPath expression" in call(info_module, query="[?")["msg"]


def test_usage_warning_is_not_a_change(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    # If the controller code of Ansible is loaded, warnings are displayed and not added to the result.
    warnings: list[str] = []
    monkeypatch.setattr(AnsibleModule, "warn", lambda _module, warning: warnings.append(warning))
    call("kvm_pool", **POOL)
    driver = libvirt.open("test:///default")
    driver.storagePoolLookupByName("unit").createXML(volume_xml("filler", 60 * GIB, "raw", 60 * GIB), 0)
    driver.close()
    assert not call("kvm_pool", **POOL, usage_warning_percent=100)["changed"]
    assert warnings == []
    for check in (True, False):
        warned = call("kvm_pool", check=check, **POOL, usage_warning_percent=0)
        assert (warned["changed"], warned["plan"]) == (False, [])
    assert warnings == ["unit: 60 % of the pool is in use, more than 0 %; 40GiB free."] * 2


@pytest.mark.parametrize(
    ("pool_type", "source", "message"),
    [
        ("iscsi", {"host": "san", "devices": ["iqn.2026-01.o:t"]}, "create the LUN on the storage system"),
        ("gluster", {"host": "h1", "name": "v"}, "use a pool of type netfs or dir"),
        ("logical", {}, "only supports raw volumes; set 'format: raw'"),
    ],
)
def test_unsupported_volume_is_rejected(call: Call, pool_type: str, source: dict[str, Any], message: str) -> None:
    call("kvm_pool", name="unit", type=pool_type, source=source)
    rejected = call("kvm_volume", name="v", pool="unit", capacity="1GiB", format="qcow2")
    assert rejected["failed"]
    assert message in rejected["msg"]
    result = call("kvm_volume", name="v", pool="unit", capacity="1GiB")
    assert result.get("failed", False) == (pool_type != "logical")
    if pool_type == "logical":
        assert (result["volume"]["format"], result["volume"]["allocation"]) == ("raw", GIB)
        assert not call("kvm_volume", name="v", pool="unit", capacity="1GiB")["changed"]


def test_discovery_of_pool_sources(call: Call) -> None:
    found = call("kvm_pool_info", names=[], find={"type": "netfs", "host": "nas"})
    assert (found["pools"], found["changed"]) == ([], False)
    assert found["sources"] == [{"host": "nas", "dir": "/testshare", "format": "nfs"}]
    assert "sources" not in call("kvm_pool_info", names=[])


def test_pool_check_reports_the_error_of_each_pool(call: Call) -> None:
    call("kvm_pool", **POOL)
    pools = [{"name": "default-pool"}, {"name": "unit"}, {"name": "none"}]
    checked, written = (call("kvm_pool_check", check=check, phase="write", pools=pools) for check in (True, False))
    assert (checked["changed"], written["changed"]) == (False, False)
    assert "failed" not in call("kvm_pool_check", check=True, phase="compare", probes=checked["probes"])
    # The test driver does not support uploads.
    compared = call("kvm_pool_check", phase="compare", probes=written["probes"])
    assert compared["failed"]
    assert compared["msg"].count("cannot be written to, and read_only is not set") == 2
    assert not call("kvm_pool_check", phase="remove", probes=written["probes"])["changed"]


UNDOCUMENTED = ("no_log", "options", "deprecated_aliases", "removed_in_version", "removed_from_collection")


def described(options: dict[str, Any]) -> dict[str, Any]:
    """Return documented options in the format of an argument spec."""
    kept = ("type", "elements", "choices", "required", "default", "aliases")
    return {
        name: {
            **{key: entry[key] for key in kept if key in entry},
            **({"options": described(entry["suboptions"])} if "suboptions" in entry else {}),
        }
        for name, entry in options.items()
    }


def declared(options: dict[str, Any]) -> dict[str, Any]:
    """Return an argument spec without keys that the documentation does not have."""
    return {
        name: {
            **{key: value for key, value in entry.items() if key not in UNDOCUMENTED},
            **({"options": declared(entry["options"])} if "options" in entry else {}),
        }
        for name, entry in options.items()
    }


@pytest.mark.parametrize(
    ("module", "options"),
    [("kvm_pool_info", find_options()), ("kvm_pool_check", check_options())],
    ids=["info", "check"],
)
def test_documentation_matches_the_argument_spec(module: str, options: dict[str, Any]) -> None:
    documented = yaml.safe_load(importlib.import_module(f"{MODULES}.{module}").DOCUMENTATION)["options"]
    assert described({name: documented[name] for name in options}) == declared(options)


@pytest.mark.parametrize("option", ["networks", "pools", "templates", "volumes"])
def test_documentation_of_lists_matches_the_argument_spec(option: str) -> None:
    fragment = yaml.safe_load(getattr(lists.ModuleDocFragment, option.upper()))
    assert described(fragment["options"]) == declared({option: spec_of(f"kvm_{option[:-1]}")[option]})


@pytest.mark.parametrize(
    ("module", "options", "message"),
    [
        ("kvm_pool", {"name": "x"}, "set 'target'"),
        ("kvm_pool_info", {"find": {"type": "gluster"}}, "Sources of type gluster require host"),
        ("kvm_volume", {"name": "x", "pool": "none", "capacity": "1GiB"}, "Pool 'none' does not exist"),
        ("kvm_volume", {"name": "x", "pool": "default-pool", "src": "/none", "remote_src": True}, "cannot be read"),
        ("kvm_volume_info", {"pool": "none"}, "Pool 'none' does not exist"),
        ("kvm_media_info", {"pools": ["none"]}, "Pool 'none' does not exist"),
        ("kvm_network", {"name": "x"}, "mode nat requires ip"),
        ("kvm_network", {"name": "x", "uri": "qemu+unix:///system?socket=/none"}, "is unreachable"),
        ("kvm_network_info", {"uri": "nonsense:///x"}, "is unreachable"),
    ],
)
def test_error_messages(call: Call, module: str, options: dict[str, Any], message: str) -> None:
    result = call(module, **options)
    assert result["failed"]
    assert message in result["msg"]
    assert "Traceback" not in str(result.get("exception", ""))


def test_two_pools_cannot_use_the_same_directory(call: Call) -> None:
    assert call("kvm_pool", name="first", target="/srv/first")["changed"]
    refused = call("kvm_pool", name="second", target="/srv/first/")
    assert "Pool 'second': the target is already used by pool 'first'; use another directory." in refused["msg"]
    assert call("kvm_pool", name="second", target="/srv/second", state="inactive")["changed"]
    moved = call("kvm_pool", name="second", target="/srv/first", state="inactive")
    assert "Pool 'second': the target is already used by pool 'first'; use another directory." in moved["msg"]
    assert not call("kvm_pool", name="first", target="/srv/first")["changed"]


BY_POOL_NAME = "<disk type='volume'><source pool='named' volume='a'/><target dev='vda'/></disk>"
BY_PATH = "<disk type='file'><source file='/srv/named/a'/><target dev='vda'/></disk>"


@pytest.mark.parametrize("state", ["active", "inactive"])
@pytest.mark.parametrize(("disk", "stays"), [(BY_POOL_NAME, True), (BY_PATH, False)])
def test_pool_cannot_be_undefined_while_vms_refer_to_it_by_name(call: Call, disk: str, stays: bool, state: str) -> None:
    """VMs do not need the pool if they refer to their disks by path."""
    assert call("kvm_pool", name="named", target="/srv/named")["pool"]["state"] == "active"
    call("kvm_volume", name="a", pool="named", capacity="1MiB")
    call("kvm_pool", name="named", state=state)
    driver = libvirt.open("test:///default")
    vm = driver.defineXML(
        "<domain type='test'><name>unit</name><memory>65536</memory><os><type>hvm</type></os>"
        f"<devices>{disk}</devices></domain>"
    )
    try:
        removed = call("kvm_pool", name="named", state="absent")
    finally:
        vm.undefine()
        driver.close()
    assert removed.get("failed", False) is stays, removed
    assert ("VMs refer to it by name (unit)" in str(removed)) is stays


@pytest.mark.parametrize(
    ("state", "running", "card", "stays"),
    [
        ("absent", False, "guests", True),
        ("absent", True, "guests", True),
        ("inactive", True, "guests", True),
        ("inactive", False, "guests", False),
        ("absent", True, "default", False),
        ("inactive", True, "default", False),
    ],
)
def test_network_cannot_be_stopped_or_deleted_while_vms_use_it(
    call: Call, state: str, running: bool, card: str, stays: bool
) -> None:
    assert call("kvm_network", name="guests", mode="isolated")["network"]["state"] == "active"
    driver = libvirt.open("test:///default")
    vm = driver.defineXML(
        "<domain type='test'><name>unit</name><memory>65536</memory><os><type>hvm</type></os><devices>"
        f"<interface type='network'><source network='{card}'/></interface></devices></domain>"
    )
    try:
        if running:
            vm.create()
        done = call("kvm_network", name="guests", state=state)
        if running:
            vm.destroy()
    finally:
        vm.undefine()
        driver.close()
    assert done.get("failed", False) is stays, done
    assert ("VMs are connected to it or its bridge (unit)" in str(done)) is stays


MARKER = "<volume><name>{}.incomplete</name><capacity>{}</capacity><target><format type='raw'/></target></volume>"


INCOMPLETE: list[tuple[str, dict[str, Any]]] = [
    ("copied", {"source": {"name": "copied-from"}, "format": "raw"}),
    ("sized", {"capacity": "1GiB"}),
    ("named", {}),
]


@pytest.mark.parametrize(("name", "options"), INCOMPLETE)
def test_incomplete_copy_is_not_replaced_while_a_vm_uses_it(call: Call, name: str, options: dict[str, Any]) -> None:
    for volume in (f"{name}-from", name):
        assert call("kvm_volume", name=volume, pool="default-pool", capacity="1GiB", format="raw")["changed"]
    disk = f"<disk type='file'><source file='/default-pool/{name}'/><target dev='vda'/></disk>"
    driver = libvirt.open("test:///default")
    driver.storagePoolLookupByName("default-pool").createXML(MARKER.format(name, 512), 0)
    vm = driver.defineXML(
        "<domain type='test'><name>unit</name><memory>65536</memory><os><type>hvm</type></os>"
        f"<devices>{disk}</devices></domain>"
    )
    try:
        refused = call("kvm_volume", name=name, pool="default-pool", **options)
    finally:
        vm.undefine()
        driver.close()
    assert "is incomplete but cannot be replaced: it is used by unit;" in refused["msg"]


def test_large_volume_is_not_an_incomplete_marker(call: Call) -> None:
    driver = libvirt.open("test:///default")
    driver.storagePoolLookupByName("default-pool").createXML(MARKER.format("large", 2**30), 0)
    driver.close()
    options = {"name": "large", "pool": "default-pool", "capacity": "1GiB"}
    assert call("kvm_volume", **options)["changed"]
    assert not call("kvm_volume", **options)["changed"]
    assert (
        "is reserved: .incomplete marks incomplete volumes; use another name."
        in call("kvm_volume", name="new.incomplete", pool="default-pool", capacity="1GiB")["msg"]
    )


def test_module_requests_an_upload(call: Call) -> None:
    local = {"size": 10, "sha256": "a" * 64, "format": "raw"}
    options = {"name": "x", "pool": "default-pool", "src": "/there", "_local": local}
    assert call("kvm_volume", **options)["_needs_file"] == [0]
    other = {"name": "y", "pool": "default-pool", "capacity": "1GiB"}
    listed = call("kvm_volume", volumes=[other, options])
    assert (listed["_needs_file"], [volume["state"] for volume in listed["volumes"]]) == ([1], ["absent", "absent"])
    checked = call("kvm_volume", check=True, **options)
    assert [line["summary"] for line in checked["plan"]] == ["upload 10B to volume x in pool default-pool (raw)"]


def test_volume_info_output_can_be_used_as_input(call: Call) -> None:
    expected = {**VOLUME, "name": "read", "format": "qcow2"}
    call("kvm_volume", **expected)
    facts = call("kvm_volume_info", pool=expected["pool"], names=["none", expected["name"]])["volumes"]
    assert facts[1] == {"name": "none", "pool": expected["pool"], "state": "absent"}
    assert (facts[0]["used_by"], facts[0]["chain"]) == ([], [])
    options = {key: value for key, value in facts[0].items() if key in expected}
    assert options == expected
    assert not call("kvm_volume", **options)["changed"]
    assert ["default-pool", "read"] in call("kvm_volume_info", query="[?!used_by].[pool, name]")["result"]
    assert "is not a JMESPath expression" in call("kvm_volume_info", query="[?")["msg"]
    assert call("kvm_volume", name="read", pool=expected["pool"], state="absent")["changed"]


def examples(module: str) -> list[dict[str, Any]]:
    """Return the module options of all tasks in the examples of a module."""
    tasks = yaml.safe_load(importlib.import_module(f"{MODULES}.{module}").EXAMPLES)
    name = f"kvmops.datacenter.{module}"
    found = [task[name] or {} for task in tasks if name in task]
    assert found
    return found


@pytest.mark.parametrize("module", ["kvm_pool", "kvm_network", "kvm_pool_info", "kvm_network_info"])
def test_examples(call: Call, module: str) -> None:
    for options in examples(module):
        # The test driver cannot build pools on devices.
        assert "failed" not in call(module, check=bool(options.get("build")), **options), options


def with_formats(options: dict[str, Any]) -> dict[str, Any]:
    """Add the format of the backing or source volume, which is only recorded on real hosts."""
    return {
        key: {**value, "format": "qcow2"} if key in ("backing", "source") else value for key, value in options.items()
    }


def test_volume_examples(call: Call) -> None:
    for pool in ("images", "shared"):
        call("kvm_pool", name=pool, target=f"/srv/{pool}")
    for options in examples("kvm_volume_info"):
        assert "failed" not in call("kvm_volume_info", **options), options
    for options in examples("kvm_volume"):
        if "src" in options:
            # The test driver does not support uploads. Only the plan is checked, and an empty volume is created.
            local = {"size": 10, "sha256": "a" * 64, "format": "qcow2"}
            assert call("kvm_volume", check=True, _local=local, **options)["changed"]
            assert call("kvm_volume", name=options["name"], pool=options["pool"], capacity="1GiB")["changed"]
        elif "dest" in options:
            # The test driver does not report the size of a volume file.
            result = call("kvm_volume", _local={"path": "/there"}, **options)
            assert "not supported by the connection driver: virStorageVolGetInfoFlags" in result["msg"]
        elif "sparsify" in options:
            # Nor has it files, so no format is recorded.
            assert " is not a file on this host " in call("kvm_volume", format="qcow2", **options)["msg"]
        elif "encryption" in options:
            # The test driver does not support secrets.
            assert "not supported by the connection driver: virSecretLookup" in call("kvm_volume", **options)["msg"]
        else:
            # The test driver cannot copy volumes between pools.
            volume_options = with_formats(options)
            assert "failed" not in call("kvm_volume", check="source" in options, **volume_options), options
