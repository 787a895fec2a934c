# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of module parameters for VMs."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import fleet_options, fleet_specs
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import (
    VmSpec,
    check_list,
    check_vm_name,
)

from tests.unit.plugins.module_utils.vm.fake_context import spec

VALID_NAMES = ["web01", "Web 01", "a", "ümläut", "x" * 200, "a.b-c_d", "-dash", "$(touch x)", "50%"]
INVALID_NAMES = [
    "",
    None,
    "a/b",
    "/",
    ".",
    "..",
    ".hidden",
    " a",
    "a ",
    "a\nb",
    "a\tb",
    "\x7f",
    "x" * 201,
    "ü" * 101,
    "a\ud800",
]


@pytest.mark.parametrize("name", VALID_NAMES)
def test_valid_names(name: str) -> None:
    assert check_vm_name(name) == name


@pytest.mark.parametrize("name", INVALID_NAMES)
def test_invalid_names(name: str | None) -> None:
    with pytest.raises(ValidationError, match=r"^VM name .* cannot be used; .*\.$"):
        check_vm_name(name)


NORMALIZED: list[tuple[dict[str, Any], str, Any]] = [
    ({}, "state", "present"),
    ({}, "machine", {}),
    ({}, "record", {}),
    ({}, "devices", {}),
    ({}, "autostart", None),
    ({}, "cloud_init", None),
    ({"memory": "2GiB", "vcpus": 3}, "machine", {"memory": 2 * GIB, "vcpus": 3}),
    ({"memory": "512MiB"}, "machine", {"memory": 512 * MIB}),
    ({"title": ""}, "machine", {"title": None}),
    ({"tags": ["b", "a"], "project": "p"}, "record", {"tags": ["a", "b"], "project": "p"}),
    ({"tags": []}, "record", {"tags": None}),
    ({"autostart": False}, "autostart", False),
    ({"timeout": 5, "force": True, "state": "stopped"}, "timeout", 5),
    ({"disks": []}, "devices", {"disks": ()}),
]


@pytest.mark.parametrize(("params", "attribute", "value"), NORMALIZED)
def test_values_are_normalized(params: dict[str, Any], attribute: str, value: Any) -> None:
    assert getattr(spec(**params), attribute) == value


INVALID: list[tuple[dict[str, Any], str]] = [
    ({"memory": "4GB"}, "memory '4GB' has no binary unit; write 4GiB if you mean that."),
    ({"memory": "0"}, "memory '0' is out of range"),
    ({"memory": "999999TiB"}, "memory '999999TiB' is out of range"),
    ({"memory": "1KiB"}, "memory '1KiB' is out of range"),
    ({"vcpus": 0}, "vcpus 0 is out of range; choose 1 to 4096."),
    ({"timeout": 0}, "timeout 0 is out of range"),
    ({"health_check": {"port": 0}}, "health_check.port 0 is out of range"),
    ({"health_check": {"command": []}}, "health_check.command is empty"),
    ({"title": "\x01"}, "title contains the character U+0001"),
    ({"disks": [{}, {}]}, "disks, entry 2: name is required"),
    ({"disks": [{"name": "a", "size": "1GiB"}, {"name": "a", "size": "1GiB"}]}, "disks: duplicate name 'a'"),
    ({"disks": [{"name": "a b"}]}, "disks: invalid name 'a b'"),
    ({"disks": [{"size": "1GB"}]}, "size of disk root '1GB' has no binary unit"),
    ({"disks": [{"volume": "v"}]}, "Disk root: pool is required for the existing volume 'v'; set 'pool'."),
    ({"disks": [{"volume": "v", "pool": "p", "size": "1GiB"}]}, "remove size, or volume."),
    (
        {"disks": [{"name": "x", "size": "1GiB"}], "nics": [{"name": "x", "network": "a"}]},
        "The name 'x' is already used",
    ),
    ({"disks": [{"name": "a.b", "size": "1GiB"}, {"name": "a_b", "size": "1GiB"}]}, "The name 'a.b' is already used"),
    ({"disks": [{"name": "seed", "size": "1GiB"}]}, "The name 'seed' is already used"),
    ({"nics": [{}]}, "nics, entry 1 does not identify a NIC; set 'network', 'bridge', 'direct', 'name', or 'mac'."),
    ({"nics": [{"network": "a", "bridge": "b"}]}, "nics, entry 1: network, bridge, and direct are mutually exclusive"),
    (
        {"nics": [{"network": "a"}, {"network": "a"}]},
        "nics: duplicate name 'a'; each NIC needs a unique 'name'.",
    ),
    ({"nics": [{"network": "a", "mac": "x"}]}, "mac 'x' is not a MAC address"),
    ({"nics": [{"network": "a", "mac": "03:00:00:00:00:01"}]}, "is a multicast address"),
]


@pytest.mark.parametrize(("params", "message"), INVALID)
def test_invalid_options(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        spec(**params)
    assert str(error.value).startswith("VM 'web01': ")
    assert message in str(error.value)


def nics(*macs: str) -> dict[str, Any]:
    return {"nics": [{"network": "lan", "name": f"n{number}", "mac": mac} for number, mac in enumerate(macs)]}


INVALID_LISTS: list[tuple[list[VmSpec], str]] = [
    ([spec(), spec()], "VM name 'web01' is set more than once in the list"),
    (
        [spec(**nics("52:54:00:00:00:01")), spec(name="b", **nics("52-54-00-00-00-01"))],
        "MAC address '52:54:00:00:00:01'",
    ),
    ([spec(**nics("52:54:00:00:00:0A", "52:54:00:00:00:0a"))], "MAC address '52:54:00:00:00:0a' is set more than once"),
]


@pytest.mark.parametrize(("specs", "message"), INVALID_LISTS)
def test_invalid_lists(specs: list[VmSpec], message: str) -> None:
    with pytest.raises(ValidationError) as error:
        check_list(specs)
    assert message in str(error.value)


def test_valid_lists() -> None:
    check_list([spec(**nics("52:54:00:00:00:01")), spec(name="b", **nics("52:54:00:00:00:02")), spec(name="c")])
    check_list([])


def fleet_members(*vms: dict[str, Any], **params: Any) -> list[VmSpec]:
    return fleet_specs({"vms": vms, "defaults": None, "fleet": None, "parallel": 4, **params})


def test_precedence_of_members_and_defaults() -> None:
    a, b = fleet_members(
        {"name": "a", "state": None},
        {"name": "b", "state": "stopped"},
        defaults={"state": "running", "vcpus": None},
        fleet="f",
    )
    assert (a.state, b.state, a.timeout) == ("running", "stopped", 120)
    assert a.record == {"fleet": "f"}
    assert a.machine == {}


def test_lists_of_members_replace_default_lists() -> None:
    (a,) = fleet_members({"name": "a", "tags": ["a"]}, defaults={"tags": ["all"]})
    assert a.record == {"tags": ["a"]}


def test_all_errors_of_a_fleet_are_reported() -> None:
    with pytest.raises(ValidationError) as error:
        fleet_members({"name": "a", "memory": "x"}, {"name": "b"}, {"name": "c", "vcpus": 0})
    assert "VM 'a': memory 'x'" in str(error.value)
    assert "VM 'c': vcpus 0" in str(error.value)


def test_options_of_kvm_vm_and_kvm_fleet() -> None:
    vm_spec, fleet_spec = vm_arguments(), fleet_options()
    fleet_only = {"start_order", "start_delay", "expected"}
    assert set(fleet_spec["vms"]["options"]) == set(vm_spec) | fleet_only
    assert set(fleet_spec["defaults"]["options"]) == (set(vm_spec) | fleet_only) - {"name"}
    assert not fleet_only & set(vm_spec)
    assert [name for name, option in fleet_spec["vms"]["options"].items() if "default" in option] == []
    assert vm_spec["state"]["default"] == "present"
    assert vm_spec["name"]["required"]
