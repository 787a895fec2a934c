# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables and groups of a guest in the inventory."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.naming import Guest
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._inventory.variables import group_names, host_variables
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.declarations import misspelled_variables

FACTS: dict[str, Any] = {
    "name": "web01",
    "state": "running",
    "uuid": "6695eb01-f6a4-8304-79aa-97f2502e193f",
    "memory": "2GiB",
    "vcpus": 2,
    "template": "debian:12.1",
    "fleet": "web",
    "tags": ["db", "of mine"],
    "nics": [
        {"name": "lan", "mac": "52:54:00:00:00:01"},
        {"name": "wan"},
    ],
    "disks": [],
    "watchdog": {"enabled": False},
    "status": {"ip": "192.0.2.5", "addresses": {"lan": ["192.0.2.5", "2001:db8::5"]}},
}
WITHOUT_ADDRESS = {**FACTS, "status": {"ip": None, "addresses": {}}}


def test_host_variables() -> None:
    assert host_variables(Guest("web01@h2", "h2", FACTS), None, ()) == {
        "ansible_host": "192.0.2.5",
        "kvm_name": "web01",
        "kvm_host": "h2",
        "kvm_state": "running",
        "kvm_uuid": "6695eb01-f6a4-8304-79aa-97f2502e193f",
        "kvm_memory": "2GiB",
        "kvm_vcpus": 2,
        "kvm_template": "debian:12.1",
        "kvm_fleet": "web",
        "kvm_tags": ["db", "of mine"],
        "kvm_nics": [
            {"name": "lan", "mac": "52:54:00:00:00:01", "ips": ["192.0.2.5", "2001:db8::5"]},
            {"name": "wan", "ips": []},
        ],
        "kvm_disks": [],
        "kvm_ips": ["192.0.2.5", "2001:db8::5"],
        "kvm_macs": ["52:54:00:00:00:01"],
    }


def test_variables_of_guests_are_not_reported_as_misspelled() -> None:
    assert list(misspelled_variables(host_variables(Guest("web01", "h2", FACTS), None, ()))) == []


def test_jump_arguments_are_set_for_a_guest_with_an_address() -> None:
    assert host_variables(Guest("a", "h1", FACTS), "-J x", ())["ansible_ssh_common_args"] == "-J x"


def test_control_path_depends_on_the_hypervisor() -> None:
    paths = [host_variables(Guest("a", host, FACTS), "-J x", ())["ansible_control_path"] for host in ("h1", "h2", "h1")]
    assert paths[0] == paths[2] != paths[1]
    expanded = paths[0] % {"directory": "/d"}
    assert expanded.startswith("/d/")
    assert expanded.endswith("-%r-%p")


@pytest.mark.parametrize(("facts", "host_addresses"), [(WITHOUT_ADDRESS, ()), (FACTS, ("192.0.2.5", "2001:db8::5"))])
def test_guest_without_an_address_has_an_invalid_host(facts: dict[str, Any], host_addresses: tuple[str, ...]) -> None:
    variables = host_variables(Guest("a@h1", "h1", facts), "-J x", host_addresses)
    connection = {name: value for name, value in variables.items() if name.startswith("ansible")}
    assert connection == {"ansible_host": "address-unknown.invalid"}


def test_group_names() -> None:
    assert sorted(group_names(Guest("web01", "h2", FACTS))) == [
        "fleet_web",
        "kvm_guests",
        "on_h2",
        "state_running",
        "tag_db",
        "tag_of mine",
        "template_debian",
    ]


def test_group_names_of_a_vm_without_metadata() -> None:
    facts = {"name": "a", "tags": [], "state": "stopped", "status": {}}
    assert sorted(group_names(Guest("a", "h1", facts))) == ["kvm_guests", "on_h1", "state_stopped"]
