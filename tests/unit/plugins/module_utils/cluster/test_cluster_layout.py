# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The decisions of kvm_ha_cluster, from the reports of hosts."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._failover import corosync
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster import fencing, phases, resources
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.layout import compute_layout
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.spec import cluster_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.cluster.timeouts import compute_timeouts
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.drill.plan import check_split
from lxml import etree

ONLINE = {"online": True}
DEVICE = {"host": "h1", "agent": "fence_ipmilan", "options": {"ip": "bmc"}, "secrets": {"password": "old"}, "level": 1}


def reports(hosts: str, members: str = "", last: Any = (), status: Any = (), **settings: Any) -> list[dict[str, Any]]:
    """Return reports. Each digit is a host. `last` changes the last report, and `status` the status of nodes."""
    defaults = {name: option.get("default") for name, option in cluster_options().items()}
    member = {
        "config": compute_layout(reports(members)).config.text() if members else "",
        "key_hash": "right",
        "nodes": {**{f"h{number}": ONLINE for number in members}, **dict(status)},
    }
    found: list[dict[str, Any]] = [
        {
            **dict.fromkeys(("name", "hostname"), f"h{number}"),
            "settings": {**defaults, "cluster": [f"h{other}" for other in hosts], **settings},
            "addresses": [],
            "default_address": f"10.0.0.{number}",
            **{name: {} for name in ("resolved", "peers", "defined", "properties")},
            "lacks_vote": False,
            "clock_offset": [0, 1],
            "directory": "/srv/ha",
            "memory": 1024,
            "problems": [],
            **(member if number in members else {"config": "", "key_hash": "", "nodes": {}}),
        }
        for number in hosts
    ]
    found[-1].update(last)
    return found


@pytest.mark.parametrize(
    ("hosts", "message"),
    [
        (reports("1"), "at least two hosts"),
        (reports("45", cluster=["h1", "h4", "h5"]), "not part of this run: h1;"),
        (reports("124", "123"), "not part of this run: h3;"),
        (reports("1234", "12"), "Only one host can join or leave"),
        (reports("1234", "123", status={"h2": {}}), "offline or have no quorum: h2;"),
        (reports("12", "12", remove=["h2"]), "at least two hosts"),
        (reports("12", "123", remove=["h3"]), "h3 is online, but not part of this run"),
        (reports("12", "123", remove=["h3"], status={"h3": {"unclean": True}}), "pcs stonith confirm h3"),
        (reports("12", last={"clock_offset": [60, 61]}), "h2: The clock differs from that of h1 by at least 59 s"),
        (reports("12", last={"directory": "/other"}), "use the same kvm_lock_pool"),
        (reports("12", last={"addresses": ["10.0.0.2", "10.1.0.2"]}), "different numbers of links"),
        (reports("12", last={"addresses": ["10.0.0.1"]}), "h1 and h2 have the same address"),
        (reports("12", "12", last={"addresses": ["10.1.0.2"]}), "h2: link 0 has the address 10.0.0.2"),
        (reports("12", "12", last={"config": "totem {\ncluster_name: x\n}"}), "h2 is in the cluster 'x'"),
        (reports("321", "123", last={"key_hash": "wrong"})[::-1], "h1: The key of Corosync differs from that of h2"),
        (
            reports("21", "123", remove=["h3"], status={"h3": {}}, last={"defined": {"h3": ["db"]}})[::-1],
            "has the VMs db",
        ),
        (reports("21", "123", remove=["c"], last={"peers": {"h3": {"host": "c"}}})[::-1], "c is online"),
        (reports("321", "12", quorum_device="10.0.0.9", last={"lacks_vote": True}), "Without the vote"),
        (reports("1", "123", last={"properties": {"startup-fencing": "no"}}), "unset startup-fencing"),
        (reports("1", "123", sbd=True, last={"properties": {"no-quorum-policy": "ignore"}}), "unset no-quorum-policy"),
        (
            reports("21", "12", remove=["h1", "h2"], last={"properties": {"stonith-watchdog-timeout": "40s"}})[::-1],
            "sbd would reset",
        ),
        ([reports("12")[0], reports("12", profile="fast")[1]], "h2: 'profile' differs"),
    ],
)
def test_unsafe_clusters_are_refused(hosts: list[dict[str, Any]], message: str) -> None:
    with pytest.raises(ValidationError, match=re.escape(message)):
        compute_layout(hosts)


@pytest.mark.parametrize(
    ("hosts", "nodes", "two_node"),
    [
        (reports("12"), "h1=1 h2=2", "1"),
        (reports("12", quorum_device="10.0.0.9"), "h1=1 h2=2", None),
        (reports("123", "23"), "h2=1 h3=2 h1=3", "0"),
        (reports("123", "12345", remove=["h4", "h5"], status={"h4": {}, "h5": {}}), "h1=1 h2=2 h3=3", None),
        (reports("2", "123"), "h1=1 h2=2 h3=3", None),
        (reports("123", "123", remove=["h1"]), "h2=2 h3=3", "1"),
    ],
)
def test_nodes_keep_their_ids(hosts: list[dict[str, Any]], nodes: str, two_node: str | None) -> None:
    config = compute_layout(hosts).config
    assert [f"{name}={node.values['nodeid']}" for name, node in corosync.nodes_of(config).items()] == nodes.split()
    assert config.find("quorum").values.get("two_node") == two_node


@pytest.mark.parametrize(
    ("profile", "requested", "expected"),
    [("cautious", {}, (3.65, 4.38, 10)), ("fast", {}, (1, 1.2, 10)), ("fast", {"token": 10}, (10, 12, 22))],
)
def test_timeouts_follow_the_token(profile: str, requested: dict[str, float], expected: tuple[float, ...]) -> None:
    timeouts = compute_timeouts(profile, requested, 3)
    assert (timeouts.token, timeouts.consensus, timeouts.quorum_device) == expected


@pytest.mark.parametrize("text", ["totem {", "}", "word"])
def test_a_damaged_file_is_refused(text: str) -> None:
    with pytest.raises(ValidationError, match="copy the file from another host"):
        corosync.parse_config(text)


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"agent": "../bin/sh"}, "not the name of a fence agent"),
        ({"options": {"password": "x"}}, "move it from 'options' to 'secrets'"),
        ({"options": {"action": "off"}}, "the cluster sets 'action'"),
        ({"secrets": {"password": "x\naction=off"}}, "one line as value"),
    ],
)
def test_dangerous_devices_are_refused(changes: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        fencing.validate_device({**DEVICE, **changes})


@pytest.mark.parametrize(("level", "is_refused"), [(1, True), (2, False)])
def test_all_devices_of_a_level_must_work(level: int, is_refused: bool) -> None:
    good = {"host": 0, "device": "1", "level": 1, "error": "", "fences": True}
    tests = [good, {**good, "host": 1}, {**good, "level": level, "error": "dead"}]
    devices, hosts = fencing.fencing_problems(compute_layout(reports("12", last={"fence_tests": tests})))
    assert (len(devices), bool(hosts)) == (1, is_refused)


def test_a_device_of_another_machine_is_refused_although_another_level_works() -> None:
    good = {"host": 0, "device": "2", "level": 2, "error": "", "fences": True}
    tests = [good, {**good, "host": 1}, {**good, "device": "1", "level": 1, "error": "off", "is_wrong": True}]
    with pytest.raises(ValidationError, match="h1: Fence device 1 does not work"):
        fencing.fencing_problems(compute_layout(reports("12", last={"fence_tests": tests})))


def with_existing_device(**options: str) -> Any:
    configuration = etree.fromstring(resources.EMPTY_CIB)[0]
    device = etree.SubElement(configuration.find("resources"), "primitive", {"id": "old", "class": "stonith"})
    attributes = etree.SubElement(device, "instance_attributes")
    for name, value in options.items():
        etree.SubElement(attributes, "nvpair", name=name, value=value)
    return configuration


@pytest.mark.parametrize(
    ("hosts", "options", "devices", "warnings"),
    [
        ("12", {"pcmk_host_list": "h1"}, [], 1),
        ("12", {"pcmk_host_list": "h1", "delay": "0"}, [], 1),
        ("12", {"pcmk_host_map": "h1:3", "delay": "10"}, [], 0),
        ("12", {"pcmk_delay_max": "10"}, [], 0),
        ("12", {}, [DEVICE], 0),
        ("123", {}, [], 0),
    ],
)
def test_two_hosts_need_a_fence_delay(hosts: str, options: dict[str, str], devices: list[Any], warnings: int) -> None:
    layout = compute_layout(reports(hosts))
    assert len(list(resources.fencing_warnings(with_existing_device(**options), layout, devices))) == warnings


@pytest.mark.parametrize(
    ("device", "rule", "options", "survivor"),
    [
        (None, "", {"pcmk_host_list": "h2", "pcmk_delay_base": "5s"}, "h2"),
        (None, "", {"pcmk_host_map": "h1:3", "delay": "5"}, "h1"),
        (None, "", {"pcmk_host_list": "h1"}, None),
        (None, "", {"pcmk_host_list": "h1,h2", "delay": "5"}, None),
        ("10.0.0.9", "", {}, "h1"),
        ("10.0.0.9", "highest", {}, "h2"),
        ("10.0.0.9", "2", {}, "h2"),
    ],
)
def test_a_drill_only_disconnects_the_host_that_loses_a_tie(
    device: str | None, rule: str, options: dict[str, str], survivor: str | None
) -> None:
    config = compute_layout(reports("12", quorum_device=device)).config
    if rule:
        config.find("quorum").find("device").find("net").values["tie_breaker"] = rule
    for failing in ("h1", "h2"):
        if survivor in (failing, None):
            with pytest.raises(ValidationError, match="wins a tie" if survivor else "Either host"):
                check_split(config, with_existing_device(**options), failing)
        else:
            check_split(config, with_existing_device(**options), failing)


def test_a_new_password_is_planned_but_not_shown() -> None:
    layout, configuration = compute_layout(reports("12")), etree.fromstring(resources.EMPTY_CIB)[0]
    resources.configure(configuration, layout, [DEVICE])
    (change,) = resources.plan_resources(configuration, layout, [{**DEVICE, "secrets": {"password": "new"}}])
    (entry,) = change.lines()
    assert entry.before == entry.after
    assert (entry.after["ip"], entry.after["pcmk_delay_base"]) == ("bmc", "5s")


def test_two_hosts_cannot_have_the_same_bmc() -> None:
    fencing.validate_targets([{**DEVICE, "agent": "fence_virsh", "host": host} for host in ("h1", "h2")])
    with pytest.raises(ValidationError, match="h1 and h2 have the same device fence_ipmilan"):
        fencing.validate_targets([DEVICE, {**DEVICE, "host": "h2"}])


def test_renamed_hosts_keep_their_nodes_even_if_they_swap_names() -> None:
    hosts = reports("123", "123")
    for report, name in zip(hosts, ("h2", "h1", "kvm3")):
        report.update(node=report["name"], name=name, hostname=name)
    layout = compute_layout(hosts)
    assert layout.nodes == {"h2": "h1", "h1": "h2", "kvm3": "h3"}
    assert (layout.config.text(), layout.names_of(["h3"])) == (hosts[0]["config"], "kvm3")


def test_a_new_host_cannot_take_the_node_of_a_renamed_one() -> None:
    hosts = reports("1234", "123", last={"name": "h3"})
    hosts[2].update(node="h3", name="kvm3")
    with pytest.raises(ValidationError, match="kvm3 and h3 would both be the node h3"):
        compute_layout(hosts)


@pytest.mark.parametrize(("status", "expected"), [(ONLINE, {}), ({}, {"h3": ["db"]})])
def test_check_mode_expects_an_evacuation_only_of_an_online_host(monkeypatch, status, expected) -> None:
    report = {
        **reports("21", "123", status={"h3": dict(status)})[-1],
        "defined": {"h3": ["db"]},
        "missing_packages": [],
    }
    monkeypatch.setattr(phases, "read_report", lambda _host, _params: report)
    assert phases._inspect(None, {"remove": ["h3"]}, True, [])["defined"] == expected
