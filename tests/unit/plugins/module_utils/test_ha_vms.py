# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs in the configuration of Pacemaker, and the checks of their options."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.checks import move_problems, option_problems
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.definition import (
    ClusterVm,
    read_vms,
    rename_vm,
    write_vms,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.plan import UpdateResource
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover.state import Status
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

A, B = ClusterVm("a", "1"), ClusterVm("b", "2")


def configured(*vms: ClusterVm) -> Any:
    configuration = parse_xml("<configuration><resources/><constraints/></configuration>")
    for vm in vms:
        write_vms(configuration, {vm.name: vars(vm)})
    return configuration


@pytest.mark.parametrize(
    "values",
    [
        {"state": "stopped", "memory": 512, "priority": 7, "migrate": False},
        {"prefer": ("h2", "h1"), "avoid": ("h3",), "start_after": ("b", "c"), "keep_apart": ("b",)},
        {"monitor_interval": 1, "max_restarts": 0, "stop_timeout": 5},
        {"held_by": "h1"},
        {"held_by": "h1", "maintenance": True},
    ],
)
def test_values_are_read_as_written_and_can_be_reverted(values: dict[str, Any]) -> None:
    configuration = configured(A, B)
    write_vms(configuration, {"a": values})
    assert read_vms(configuration) == {"a": replace(A, **values), "b": B}
    write_vms(configuration, {"a": vars(A)})
    assert to_xml(configuration) == to_xml(configured(A, B))


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ({"prefer": ("h2", "h1")}, {"avoid": ("h1",)}, ["vm-a h2 100", "vm-a h1 99", "vm-b h1 -INFINITY"]),
        ({"start_after": ("b", "missing")}, {}, ["vm-b vm-a Optional"]),
        ({"keep_apart": ("a", "b")}, {"keep_apart": ("a", "b")}, ["vm-b vm-a -100000"]),
        ({"keep_with": ("b",)}, {"priority": 1}, ["vm-a vm-b 100000"]),
    ],
)
def test_constraints(first: dict[str, Any], second: dict[str, Any], expected: list[str]) -> None:
    constraints = configured(replace(A, **first), replace(B, **second)).find("constraints")
    assert [" ".join(node.xpath("@*[name() != 'id']")) for node in constraints] == expected


def test_settings_of_other_programs_are_kept_as_long_as_the_vm() -> None:
    configuration = configured(A, B)
    configuration.find("constraints").append(parse_xml('<rsc_order id="own" first="ip" then="vm-a"/>'))
    configuration.find(".//meta_attributes").append(parse_xml('<nvpair id="own2" name="critical" value="false"/>'))
    configuration.find(".//op[@name='monitor']").set("interval", "2min")
    write_vms(configuration, {"a": {"priority": 1}})
    assert len(configuration.xpath("//*[starts-with(@id, 'own')]")) == 2
    assert read_vms(configuration)["a"].monitor_interval == 120
    write_vms(configuration, {"a": None})
    write_vms(configuration, {"a": {"priority": 2}})
    assert to_xml(configuration) == to_xml(configured(B))


@pytest.mark.parametrize(
    ("first", "second", "message"),
    [
        ({"keep_with": ("b c",)}, {}, "uses the name 'b c'"),
        ({"prefer": ("h1",), "avoid": ("h1",)}, {}, "both prefers and avoids h1"),
        ({"keep_with": ("b",)}, {"keep_apart": ("a",)}, "both with and apart from 'b'"),
        ({"start_after": ("b",)}, {"start_after": ("a",)}, "would wait for itself"),
        ({"start_after": ("a",)}, {}, "would wait for itself (a -> a)"),
    ],
)
def test_contradictory_options(first: dict[str, Any], second: dict[str, Any], message: str) -> None:
    (problem,) = option_problems(replace(A, **first), {"b": replace(B, **second)})
    assert message in problem


@pytest.mark.parametrize(
    ("options", "host_of_b", "standby", "companions", "expected"),
    [
        ({}, "h2", "", [], []),
        ({}, "h2", "h2", [], ["cannot move to h2, which is offline or in standby"]),
        ({"migrate": False, "avoid": ("h2",)}, "h2", "", [], ["has the option 'migrate: false'", "avoids h2"]),
        ({"keep_apart": ("b",)}, "h2", "", [], ["is kept apart from 'b' on h2"]),
        ({"keep_apart": ("b",)}, "h2", "h3", [], []),
        ({"keep_with": ("b",)}, "h1", "", [], ["is kept with 'b'"]),
        ({"keep_with": ("b",)}, "h1", "", ["b"], []),
    ],
)
def test_migration_from_h1_to_h2(
    options: dict[str, Any], host_of_b: str, standby: str, companions: list[str], expected: list[str]
) -> None:
    nodes = "".join(f'<node name="{name}" online="true" standby="{name == standby}"/>' for name in ("h1", "h2", "h3"))
    hosts = {"a": "h1", "b": host_of_b}
    resources = "".join(f'<resource id="vm-{vm}"><node name="{host}"/></resource>' for vm, host in hosts.items())
    status = Status(parse_xml(f"<status><nodes>{nodes}</nodes><resources>{resources}</resources></status>"))
    problems = move_problems(replace(A, **options), "h2", companions, {"b": B}, status)
    assert [problem.partition(";")[0] for problem in problems] == expected


@pytest.mark.parametrize(
    ("before", "after", "summary"),
    [
        (None, replace(A, memory=64, priority=2), "add to the cluster, without autostart; set ha.priority 2"),
        (A, replace(A, avoid=("h1", "h2")), "set ha.avoid [] -> [h1, h2]"),
        (A, replace(A, state="stopped"), "set ha.state running -> stopped"),
        (A, None, "remove from the cluster"),
    ],
)
def test_summaries(before: ClusterVm | None, after: ClusterVm | None, summary: str) -> None:
    assert UpdateResource("a", before, after).summary == summary


def test_a_renamed_vm_is_configured_as_if_it_always_had_the_name() -> None:
    def vms(name: str) -> tuple[ClusterVm, ...]:
        return replace(A, name=name, prefer=("h1",), held_by="h1"), replace(B, keep_apart=(name,), start_after=(name,))

    configuration, expected = configured(*vms("a")), configured(*vms("z"))
    for _run in range(2):
        rename_vm(configuration, "a", "z")
    assert read_vms(configuration) == read_vms(expected)
    assert {node.get("id"): node.attrib for node in configuration.find("constraints")} == {
        node.get("id"): node.attrib for node in expected.find("constraints")
    }
