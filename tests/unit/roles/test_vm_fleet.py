# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of the role vm_fleet match those of kvm_fleet. The role purges and skips the right VMs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.lifecycle.resource import fleet_options

ROLE = Path(__file__).resolve().parents[3] / "roles" / "vm_fleet"
OPTIONS = yaml.safe_load((ROLE / "meta" / "argument_specs.yml").read_text())["argument_specs"]["main"]["options"]
MODULE = fleet_options()

# Role variables whose names are not the prefix and the name of the module option.
ROLE_NAMES = {"fleet": "vm_fleet_name"}
# The argument spec of the role does not repeat the suboptions of these. The module validates them.
VM_OPTIONS = {"vms", "defaults"}
ROLE_ONLY = {
    "vm_fleet_assign",
    "vm_fleet_batch_size",
    "vm_fleet_hosts",
    "vm_fleet_mac_range",
    "vm_fleet_surge",
    "vm_fleet_uri",
    "vm_fleet_vm_pools",
}
# The role computes these from the state of all hosts.
COMPUTED_BY_ROLE = {"cluster_macs", "listed_elsewhere", "must_exist", "other_hosts", "turn"}


def option_types(options: dict[str, Any]) -> dict[str, Any]:
    """Return types, choices, and suboptions of options, without descriptions and defaults."""
    return {
        name: {
            "type": option.get("type", "str"),
            "elements": option.get("elements"),
            "choices": option.get("choices"),
            "required": option.get("required", False),
            "options": option_types(option.get("options") or {}),
        }
        for name, option in options.items()
    }


def role_name(option: str) -> str:
    return ROLE_NAMES.get(option, f"vm_fleet_{option}")


def test_role_has_all_options_of_the_module() -> None:
    assert set(OPTIONS) == {role_name(option) for option in set(MODULE) - COMPUTED_BY_ROLE} | ROLE_ONLY


@pytest.mark.parametrize("option", sorted(set(MODULE) - VM_OPTIONS - COMPUTED_BY_ROLE))
def test_role_options_have_the_types_of_the_module(option: str) -> None:
    assert option_types({"": OPTIONS[role_name(option)]}) == option_types({"": MODULE[option]})


@pytest.mark.parametrize("option", sorted(VM_OPTIONS))
def test_role_does_not_repeat_the_options_of_a_vm(option: str) -> None:
    declared = OPTIONS[role_name(option)]
    assert "options" not in declared
    assert option_types({"": declared}) == option_types({"": {**MODULE[option], "options": None, "required": False}})
    assert any("kvmops.datacenter.kvm_vm" in line for line in declared["description"])


# VMs and their fleet, by host. Two names are numbers, because inventories can contain them without quotes.
VMS_BY_HOST: dict[str, dict[str, str | None]] = {
    "h1": {"a": "ours", "7": "ours", "old": "theirs"},
    "h2": {"b": "ours", "8": "ours", "old": "ours"},
    "h3": {"x": None, "y": "theirs"},
}


def internal_variables(
    host: str,
    names: tuple[str, ...],
    variables: dict[str, Any],
    hosts: Sequence[str] = tuple(VMS_BY_HOST),
    maintenance: str = "",
    restarts: Mapping[str, Sequence[str]] | None = None,
) -> list[Any]:
    """Return internal variables of the role on a host.

    `hosts` are the reachable hosts, one of them in maintenance. `restarts` are the VMs that have to be restarted.
    """
    loader = DataLoader()
    files = [
        loader.load_from_file(str(ROLE / folder / "main.yml"), trusted_as_template=True)
        for folder in ("defaults", "vars")
    ]
    facts = {
        host: [{"name": name, "fleet": fleet, "state": "running"} for name, fleet in VMS_BY_HOST[host].items()]
        for host in hosts
    }
    play = {
        "hostvars": {
            host: {
                "inventory_hostname": host,
                "__vm_fleet_info": {"vms": vms, "in_maintenance": host == maintenance},
                **({"vm_fleet_result": {"restarts": restarts.get(host, [])}} if restarts else {}),
            }
            for host, vms in facts.items()
        },
        "__vm_fleet_info": {"vms": facts[host]},
        "ansible_play_hosts": list(hosts),
        "ansible_play_hosts_all": list(VMS_BY_HOST),
    }
    templar = Templar(loader, variables={**files[0], **play, **variables, **files[1]})
    return [templar.template(files[1][f"__vm_fleet_{name}"]) for name in names]


def purge_result(host: str, *listed: Any, **options: Any) -> tuple[list[str], bool, bool]:
    """Return the VMs that a purge deletes from a host, and whether it deletes all VMs or exceeds the limit."""
    variables = {"vm_fleet_purge": True, "vm_fleet_vms": [{"name": name} for name in listed], **options}
    names = ("purge_specs", "purges_all", "exceeds_limit")
    purge_specs, purges_all, exceeds_limit = internal_variables(host, names, variables)
    assert {vm["state"] for vm in purge_specs} <= {"absent"}
    return [vm["name"] for vm in purge_specs], purges_all, exceeds_limit


OURS = {"vm_fleet_name": "ours"}
PURGES: list[tuple[str, tuple[Any, ...], dict[str, Any], tuple[list[str], bool, bool]]] = [
    ("h2", ("a", "b", 7, 8), OURS, (["old"], False, False)),
    # the VM "old" on h1 belongs to another fleet
    ("h1", ("a", "b", 7, 8), OURS, ([], False, False)),
    ("h1", ("b", "8", "old"), OURS, (["a", "7"], False, False)),
    ("h1", ("b", "8", "old"), {**OURS, "vm_fleet_purge_limit": "39"}, (["a", "7"], False, True)),
    ("h2", ("a", "b", "7", "8"), {**OURS, "vm_fleet_purge_limit": 0}, (["old"], False, False)),
    ("h1", (), OURS, (["a", "7"], True, True)),
    ("h3", (), OURS, ([], True, True)),
    ("h1", (), {"vm_fleet_name": "unknown"}, ([], False, False)),
    # the name of the fleet is only required for a purge
    ("h1", (), {"vm_fleet_purge": False}, ([], False, False)),
    ("h1", (), {**OURS, "vm_fleet_purge": "false"}, ([], False, False)),
    ("h1", ("b", "8", "old"), {**OURS, "vm_fleet_purge": "yes"}, (["a", "7"], False, False)),
]


@pytest.mark.parametrize(("host", "listed", "options", "result"), PURGES)
def test_purge_of_unlisted_vms(
    host: str, listed: tuple[Any, ...], options: dict[str, Any], result: tuple[list[str], bool, bool]
) -> None:
    assert purge_result(host, *listed, **options) == result


LISTED = [{"name": "a"}, {"name": "x"}, {"name": "new"}, {"name": "pinned", "host": "h2"}, {"name": "b", "host": "h3"}]
SKIPPED: list[tuple[tuple[str, ...], dict[str, Any], list[str]]] = [
    (("h1", "h2", "h3"), {}, []),
    # h3 is not reachable; "pinned" names another host, so it is created there
    (("h1", "h2"), {}, ["x", "new"]),
    # --limit excludes h3: any missing VM may have moved there
    (
        ("h1", "h2"),
        {"ansible_play_hosts_all": ["h1", "h2"], "vm_fleet_hosts": list(VMS_BY_HOST)},
        ["x", "new", "pinned"],
    ),
    # h3 belongs to another cluster
    (("h1", "h2"), {"vm_fleet_hosts": ["h1", "h2"]}, []),
]


@pytest.mark.parametrize(("reachable", "play", "names"), SKIPPED)
def test_vms_that_may_be_on_an_unreachable_host_are_skipped(
    reachable: tuple[str, ...], play: dict[str, Any], names: list[str]
) -> None:
    variables = {"vm_fleet_vms": LISTED, **play}
    skipped, managed = internal_variables("h1", ("skipped_vms", "managed_vms"), variables, reachable)
    assert [vm["name"] for vm in skipped] == names
    assert [vm["name"] for vm in managed] == [vm["name"] for vm in LISTED if vm["name"] not in names]


def test_vms_of_hosts_in_maintenance_are_skipped() -> None:
    """The VM "pinned" would be created there, and "b" has left the host."""
    variables = {"vm_fleet_vms": [*LISTED[:4], {"name": "b", "host": "h1"}, {"name": "lost", "host": "h1"}]}
    skipped, names = internal_variables("h2", ("maintenance_vms", "schedule_names"), variables, maintenance="h1")
    assert [vm["name"] for vm in skipped] == ["a", "lost"]
    assert names == [[], ["pinned", "b"], ["x", "new"]]


@pytest.mark.parametrize("reachable", [("h1", "h2", "h3"), ("h1", "h2")])
def test_vm_without_a_name_is_rejected(reachable: tuple[str, ...]) -> None:
    variables = {"vm_fleet_vms": [{"nmae": "a"}], "vm_fleet_name": "ours", "vm_fleet_purge": True}
    assert internal_variables("h1", ("skipped_vms", "purged_members"), variables, reachable)[0] == []
    with pytest.raises(AnsibleError, match="VM number 1 of the list has no name; set its name"):
        internal_variables("h1", ("schedule_names",), variables, reachable)


TURNS: list[tuple[list[dict[str, Any]], list[Any]]] = [
    # check mode returns no turns
    ([{"vms": []}, {"vms": []}], []),
    ([{"turns": []}, {"turns": []}], []),
    ([{"turns": [[1, 0]]}, {"turns": []}], ["all"]),
    ([{"turns": [[1, 1], [1, 3]]}, {"turns": [[0, -2], [1, 1], [1, 2]]}], [[0, -2], [1, 1], [1, 2], "all"]),
]


@pytest.mark.parametrize(("results", "turns"), TURNS)
def test_turns_of_all_hosts_are_merged(results: list[dict[str, Any]], turns: list[Any]) -> None:
    hosts = {host: {"vm_fleet_result": result} for host, result in zip(("h1", "h2"), results)}
    assert internal_variables("h1", ("turns",), {"hostvars": hosts}, ("h1", "h2")) == [turns]


@pytest.mark.parametrize("options", [{"state": "restarted"}, {"boot_once": "cdrom"}])
def test_vms_are_restarted_only_once(options: dict[str, str]) -> None:
    hosts = {"h1": {"vm_fleet_result": {"turns": [[1, 1], [1, 2]]}}}
    for variables in ({"vm_fleet_defaults": options}, {"vm_fleet_vms": [{"name": "a", **options}]}):
        assert internal_variables("h1", ("turns",), {"hostvars": hosts, **variables}, ("h1",)) == [["all"]]


RESTARTS = {"h1": ["7", "a"], "h2": ["b"]}
BATCHES: list[tuple[dict[str, Any], list[list[Any]]]] = [
    ({}, []),
    ({"vm_fleet_batch_size": "0"}, []),
    # in the order of the list, so that a batch is on several hosts
    ({"vm_fleet_batch_size": 2}, [["new"], ["a", "b"], [7], ["a", "b", 7, "new"]]),
    ({"vm_fleet_batch_size": "60%"}, [["new"], ["a", "b"], [7], ["a", "b", 7, "new"]]),
    ({"vm_fleet_batch_size": "1%"}, [["new"], ["a"], ["b"], [7], ["a", "b", 7, "new"]]),
    # they would be restarted again
    ({"vm_fleet_batch_size": 3, "vm_fleet_defaults": {"state": "restarted"}}, [["new"], ["a", "b", 7]]),
    # VMs that are not listed are deleted at the end
    (
        {"vm_fleet_batch_size": 3, "vm_fleet_name": "ours", "vm_fleet_purge": True},
        [["new"], ["a", "b", 7], ["8", "old", "a", "b", 7, "new"]],
    ),
]


@pytest.mark.parametrize(("variables", "batches"), BATCHES)
def test_vms_are_restarted_in_batches(variables: dict[str, Any], batches: list[list[Any]]) -> None:
    listed = [{"name": "a"}, {"name": "b"}, {"name": 7}, {"name": "new", "host": "h1"}]
    assert internal_variables("h1", ("batches",), {"vm_fleet_vms": listed, **variables}, restarts=RESTARTS) == [batches]


def test_temporary_vms_are_copies_of_the_first_restarted_vms() -> None:
    variables = {
        "vm_fleet_vms": [{"name": "a", "memory": "1GiB"}, {"name": "b"}, {"name": 7}],
        "vm_fleet_batch_size": 1,
        "vm_fleet_surge": 1,
        "vm_fleet_name": "ours",
        "vm_fleet_placement": {"h1": ["a", 7], "h2": ["b"]},
    }
    marked = {"fleet": "ours-surge", "metadata": {"surge_of": "ours-surge"}}
    copy = {"name": "a-surge", "state": "running", "memory": "1GiB", **marked}
    for host, specs in (("h1", [copy]), ("h2", [])):
        variables["inventory_hostname"] = host
        assert internal_variables(host, ("surge_specs",), variables, restarts=RESTARTS) == [specs]
