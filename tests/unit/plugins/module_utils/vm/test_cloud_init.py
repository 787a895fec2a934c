# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cloud-init seed of a VM: user data, meta data, and network configuration."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.no_log import redacted
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.interface import mac_for
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media import iso_image
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DefineVm, WriteSeed
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.seed import cloud_init
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.seed.cloud_init import CloudInit, seed_files
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.vm.fake_context import (
    FakePlanContext,
    domain,
    make_plan,
    spec,
    state,
    summaries,
    volume,
)

HASH = "$y$j9T$salt$hash/of.it"
USER_DATA: list[tuple[dict[str, Any], dict[str, Any]]] = [
    ({}, {}),
    ({"packages": [], "users": [], "runcmd": [], "write_files": [], "ssh_authorized_keys": []}, {}),
    ({"packages": ["a", "b"], "package_update": True}, {"packages": ["a", "b"], "package_update": True}),
    ({"package_update": False}, {"package_update": False}),
    ({"timezone": "Europe/Berlin", "locale": "C.UTF-8"}, {"timezone": "Europe/Berlin", "locale": "C.UTF-8"}),
    ({"runcmd": ["a | b", ["c", "d e", 3]]}, {"runcmd": ["a | b", ["c", "d e", "3"]]}),
    ({"users": [{"name": "ann"}]}, {"users": ["default", {"name": "ann"}]}),
    (
        {
            "users": [
                {
                    "name": "ann",
                    "ssh_authorized_keys": ["k"],
                    "groups": ["a", "b"],
                    "sudo": "ALL=(ALL) ALL",
                    "shell": "/bin/sh",
                    "hashed_password": HASH,
                }
            ]
        },
        {
            "users": [
                "default",
                {
                    "name": "ann",
                    "ssh_authorized_keys": ["k"],
                    "groups": ["a", "b"],
                    "sudo": "ALL=(ALL) ALL",
                    "shell": "/bin/sh",
                    "hashed_passwd": HASH,
                    "lock_passwd": False,
                },
            ]
        },
    ),
    (
        {"write_files": [{"path": "/a", "content": "x", "permissions": "0640", "append": False, "owner": None}]},
        {"write_files": [{"path": "/a", "content": "x", "permissions": "0640", "append": False}]},
    ),
    # Lists of `user_data` are extended.
    ({"packages": ["b"], "user_data": {"packages": ["a"], "x": 1}}, {"packages": ["a", "b"], "x": 1}),
    ({"users": [{"name": "b"}], "user_data": {"users": [{"name": "a"}]}}, {"users": [{"name": "a"}, {"name": "b"}]}),
    ({"users": [{"name": "b"}], "user_data": {"users": []}}, {"users": [{"name": "b"}]}),
    ({"users": [{"name": "b"}], "user_data": {"users": None}}, {"users": ["default", {"name": "b"}]}),
    ({"runcmd": ["b"], "user_data": {"runcmd": [["a"]]}}, {"runcmd": [["a"], "b"]}),
    (
        {"write_files": [{"path": "/b"}], "user_data": {"write_files": [{"path": "/a"}]}},
        {"write_files": [{"path": "/a"}, {"path": "/b"}]},
    ),
    ({"timezone": "UTC", "user_data": {"locale": "C"}}, {"timezone": "UTC", "locale": "C"}),
    ({"packages": [], "user_data": {"packages": "none"}}, {"packages": "none"}),
]


@pytest.mark.parametrize(("params", "content"), USER_DATA)
def test_user_data(params: dict[str, Any], content: dict[str, Any]) -> None:
    text = seed_files(CloudInit.from_params(params), "web01", "id")["user-data"]
    assert json.loads(text.removeprefix("#cloud-config\n")) == content


INVALID: list[tuple[dict[str, Any], str]] = [
    (
        {"timezone": "a", "user_data": {"timezone": "a"}},
        "cloud_init: timezone and user_data.timezone are mutually exclusive",
    ),
    ({"locale": "a", "user_data": {"locale": None}}, "cloud_init: locale and user_data.locale are mutually exclusive"),
    (
        {"package_update": True, "user_data": {"package_update": True}},
        "cloud_init: package_update and user_data.package_update",
    ),
    (
        {"hostname": "a", "user_data": {"hostname": "b"}},
        "cloud_init: hostname and user_data.hostname are mutually exclusive",
    ),
    ({"packages": ["a"], "user_data": {"packages": "b"}}, "cloud_init: user_data.packages must be a list"),
    ({"users": [{"name": "a"}], "user_data": {"users": "default"}}, "cloud_init: user_data.users must be a list"),
    ({"runcmd": [{"a": 1}]}, "cloud_init: each entry of runcmd must be a string or a non-empty list of strings"),
    ({"runcmd": [[]]}, "cloud_init: each entry of runcmd must be a string or a non-empty list of strings"),
    ({"runcmd": [["a", ["b"]]]}, "cloud_init: each entry of runcmd must be a string or a non-empty list of strings"),
    (
        {"users": [{"name": "ann", "hashed_password": "hunter2"}]},
        "cloud_init: hashed_password of user 'ann' must be a hash",
    ),
    ({"users": [{"name": "ann", "hashed_password": "$6$salt"}]}, "hashed_password of user 'ann'"),
    (
        {"write_files": [{"path": "/a", "permissions": "420"}]},
        "cloud_init: permissions 420 of /a must be an octal number",
    ),
    ({"write_files": [{"path": "/a", "permissions": "rwx"}]}, "permissions rwx of /a"),
]


@pytest.mark.parametrize(("params", "message"), INVALID)
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        spec(cloud_init=params)
    assert str(error.value).startswith("VM 'web01': ")
    assert message in str(error.value)
    assert "hunter2" not in str(error.value)


def test_plan_omits_user_data() -> None:
    secret = {"user_data": {"chpasswd": {"list": "root:hunter2"}}, "users": [{"name": "a", "hashed_password": HASH}]}
    for current, context in (
        (None, FakePlanContext()),
        (state(), FakePlanContext()),
        (state(SEED + NIC), context_with_seed()),
    ):
        plan = make_plan(current, context, cloud_init=secret)
        assert any(isinstance(change, WriteSeed) for change in plan.changes)
        output = f"{plan!r} {plan.lines()} {plan.diff()} {spec(cloud_init=secret)!r}"
        assert "hunter2" not in output
        assert HASH not in output


UUID = domain().findtext("uuid")
NEW_MAC = mac_for(UUID, "lan")
NIC = "<interface type='network'><mac address='52:54:00:00:00:0a'/><source network='lan'/></interface>"
# (options of the NIC, its entry in the network configuration)
ETHERNETS: list[tuple[dict[str, Any], dict[str, Any]]] = [
    ({"dhcp": True}, {"dhcp4": True}),
    ({"dhcp": False}, {"dhcp4": False}),
    ({"ip": ["192.0.2.5/24"]}, {"dhcp4": False, "addresses": ["192.0.2.5/24"]}),
    ({"ip": ["192.0.2.5/24"], "dhcp": True}, {"dhcp4": True, "addresses": ["192.0.2.5/24"]}),
    ({"ip": ["2001:db8::5/64"]}, {"dhcp4": True, "addresses": ["2001:db8::5/64"]}),
    (
        {"ip": ["192.0.2.5/24"], "gateway": ["192.0.2.1"], "dns": ["192.0.2.53", "2001:db8::53"]},
        {
            "dhcp4": False,
            "addresses": ["192.0.2.5/24"],
            "routes": [{"to": "0.0.0.0/0", "via": "192.0.2.1"}],
            "nameservers": {"addresses": ["192.0.2.53", "2001:db8::53"]},
        },
    ),
    (
        {"ip": ["192.0.2.5/24", "2001:db8::5/64"], "gateway": ["192.0.2.1", "fe80::1"]},
        {
            "dhcp4": False,
            "addresses": ["192.0.2.5/24", "2001:db8::5/64"],
            "routes": [{"to": "0.0.0.0/0", "via": "192.0.2.1"}, {"to": "::/0", "via": "fe80::1"}],
        },
    ),
    (
        {"ip": ["192.0.2.5/32"], "gateway": ["198.51.100.1"]},
        {
            "dhcp4": False,
            "addresses": ["192.0.2.5/32"],
            "routes": [{"to": "0.0.0.0/0", "via": "198.51.100.1", "on-link": True}],
        },
    ),
    ({"dns": ["192.0.2.53"]}, {"dhcp4": True, "nameservers": {"addresses": ["192.0.2.53"]}}),
]


def network_of(current: VmState | None, **params: Any) -> dict[str, Any]:
    """Return the network configuration that a plan writes, or an empty dict."""
    plan = make_plan(current, None, **params)
    files = [change.files for change in plan.changes if isinstance(change, WriteSeed)]
    return json.loads(files[0].get("network-config", "{}")) if files else {}


@pytest.mark.parametrize(("nic", "ethernet"), ETHERNETS)
def test_network_config(nic: dict[str, Any], ethernet: dict[str, Any]) -> None:
    config = network_of(state(), nics=[{"network": "lan", **nic}])
    assert config == {"version": 2, "ethernets": {"lan": {"match": {"macaddress": NEW_MAC}, **ethernet}}}


MACS: list[tuple[str, dict[str, Any], str]] = [
    ("", {}, NEW_MAC),
    ("", {"mac": "52:54:00:00:00:0b"}, "52:54:00:00:00:0b"),
    (NIC, {}, "52:54:00:00:00:0a"),
    (NIC, {"mac": "52:54:00:00:00:0b"}, "52:54:00:00:00:0b"),
    (NIC.replace("</interface>", "<alias name='ua-other'/></interface>"), {}, NEW_MAC),
]


@pytest.mark.parametrize(("devices", "nic", "mac"), MACS)
def test_nic_is_matched_by_its_current_or_new_mac_address(devices: str, nic: dict[str, Any], mac: str) -> None:
    config = network_of(state(devices), nics=[{"network": "lan", "ip": ["192.0.2.5/24"], **nic}])
    assert config["ethernets"]["lan"]["match"] == {"macaddress": mac}


def test_other_nics_use_dhcp() -> None:
    config = network_of(None, nics=[{"network": "lan", "ip": ["192.0.2.5/24"]}, {"network": "default", "name": "a.b"}])
    assert config["ethernets"]["a_b"]["dhcp4"] is True
    assert config["ethernets"]["lan"]["dhcp4"] is False


@pytest.mark.parametrize("cloud_init", [None, {}, {"network_config": {"version": 2, "custom": True}}])
def test_no_network_config_without_addresses(cloud_init: dict[str, Any] | None) -> None:
    expected = (cloud_init or {}).get("network_config", {})
    assert network_of(None, template="tiny", nics=[{"network": "lan"}], cloud_init=cloud_init) == expected


CONFLICTS: list[tuple[dict[str, Any], str]] = [
    ({"network_config": {"version": 2}}, "addresses in nics and cloud_init.network_config are mutually exclusive"),
    ({"network_config": {}}, "addresses in nics and cloud_init.network_config are mutually exclusive"),
    ({"enabled": False}, "addresses in nics require cloud-init, but it is disabled"),
]


@pytest.mark.parametrize("current", [None, state()])
@pytest.mark.parametrize(("cloud_init", "message"), CONFLICTS)
def test_addresses_require_a_seed_without_network_config(
    current: VmState | None, cloud_init: dict[str, Any], message: str
) -> None:
    with pytest.raises(ValidationError, match=f"VM 'web01': {message}"):
        make_plan(current, nics=[{"network": "lan", "dhcp": True}], cloud_init=cloud_init)


DRIVE = "<source file='/pool/web01-seed.iso'/><target dev='vdz'/><alias name='ua-seed'/>"
SEED = f"<disk type='file' device='disk'>{DRIVE}</disk>"


def context_with_seed(network: dict[str, Any] | None = None) -> FakePlanContext:
    """Return a host with a minimal seed of the VM and this network configuration."""
    files = seed_files(CloudInit(), "web01", UUID, network)
    return FakePlanContext(
        volumes=(volume("web01-seed.iso", image_format="raw"),), contents={"/pool/web01-seed.iso": files}
    )


FIXED = {"match": {"macaddress": "52:54:00:00:00:0a"}, "dhcp4": False, "addresses": ["192.0.2.5/24"]}
WRITE = ["write cloud-init seed to volume web01-seed.iso in pool default"]
WITH_ADDRESS = context_with_seed({"version": 2, "ethernets": {"lan": FIXED}})
UPDATES: list[tuple[FakePlanContext, dict[str, Any], list[str]]] = [
    (WITH_ADDRESS, {"nics": [{"network": "lan", "ip": ["192.0.2.5/24"]}]}, []),
    (WITH_ADDRESS, {"nics": [{"network": "lan", "ip": ["192.0.2.5/24"]}], "cloud_init": {"hostname": "web01"}}, []),
    (WITH_ADDRESS, {"nics": [{"network": "lan", "ip": ["192.0.2.6/24"]}]}, WRITE),
    (WITH_ADDRESS, {"nics": [{"network": "lan"}]}, []),
    (WITH_ADDRESS, {"nics": [{"network": "lan"}], "cloud_init": {}}, WRITE),
    (context_with_seed(), {"nics": [{"network": "lan", "dhcp": True}]}, WRITE),
    (context_with_seed(), {"nics": [{"network": "lan"}], "cloud_init": {}}, []),
]


@pytest.mark.parametrize(("context", "params", "lines"), UPDATES)
def test_seed_is_only_rewritten_if_addresses_change(
    context: FakePlanContext, params: dict[str, Any], lines: list[str]
) -> None:
    assert [line for line in summaries(make_plan(state(SEED + NIC), context, **params)) if "seed" in line] == lines


@pytest.mark.parametrize(
    ("option", "value"),
    [
        ("user_data", {"chpasswd": "s3cret"}),
        ("write_files", [{"path": "/a", "content": "s3cret"}]),
        ("runcmd", [["login", "s3cret"]]),
        ("users", [{"name": "eva", "hashed_password": "s3cret"}]),
    ],
)
def test_secrets_are_redacted_in_options(option: str, value: Any) -> None:
    shown = redacted(vm_arguments(), {"cloud_init": {option: value, "hostname": "web"}})
    assert shown["cloud_init"]["hostname"] == "web"
    assert "s3cret" not in str(shown)


def test_seed_outside_of_active_pools() -> None:
    with pytest.raises(
        ValidationError, match=r"/pool/web01-seed\.iso of its seed is not in an active pool; start the pool"
    ):
        make_plan(state(SEED), FakePlanContext(pools={"default": "/other"}), cloud_init={"hostname": "b"})


def test_seed_was_deleted_by_an_interrupted_run() -> None:
    plan = make_plan(state(SEED), FakePlanContext(), cloud_init={"hostname": "b"})
    assert "write cloud-init seed to volume web01-seed.iso in pool default" in summaries(plan)


@pytest.mark.parametrize(("pool", "disk_type", "path"), [("default", "file", "/pool"), ("lvm", "block", "/dev/vg")])
def test_disk_type_of_the_seed(pool: str, disk_type: str, path: str) -> None:
    definition = make_plan(None, FakePlanContext(), cloud_init={}, pool=pool).changes[-1]
    assert isinstance(definition, DefineVm)
    disk = parse_xml(definition.xml).find("devices/disk")
    source = disk.find("source")
    assert (disk.get("type"), source.get("file") or source.get("dev")) == (disk_type, f"{path}/web01-seed.iso")


SEEDS: list[tuple[dict[str, Any], str, Any]] = [
    ({}, "meta-data", {"instance-id": "id", "local-hostname": "web01"}),
    ({"hostname": "h"}, "meta-data", {"instance-id": "id", "local-hostname": "h"}),
    ({}, "user-data", {}),
    ({"ssh_authorized_keys": ["a"]}, "user-data", {"ssh_authorized_keys": ["a"]}),
    (
        {"ssh_authorized_keys": ["b"], "user_data": {"ssh_authorized_keys": ["a"], "runcmd": ["x"]}},
        "user-data",
        {"ssh_authorized_keys": ["a", "b"], "runcmd": ["x"]},
    ),
    ({"network_config": {"version": 2}}, "network-config", {"version": 2}),
]


@pytest.mark.parametrize(("params", "file", "content"), SEEDS)
def test_seed_files(params: dict[str, Any], file: str, content: Any) -> None:
    text = seed_files(CloudInit.from_params(params), "web01", "id")[file]
    assert text.startswith("#cloud-config\n") == (file == "user-data")
    assert json.loads(text.removeprefix("#cloud-config\n")) == content


def test_network_config_is_optional() -> None:
    assert sorted(seed_files(CloudInit(), "web01", "id")) == ["meta-data", "user-data"]


def test_missing_program_for_iso_images(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(iso_image.shutil, "which", lambda _name: None)
    with pytest.raises(
        KvmError,
        match=r"^No program to create the cloud-init seed is installed on this host; install the package xorriso or "
        r"genisoimage\.$",
    ):
        cloud_init.seed_image(Hypervisor(None, "x"), {})
