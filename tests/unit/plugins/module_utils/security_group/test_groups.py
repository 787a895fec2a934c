# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules of security groups: validation, XML, and plans."""

from __future__ import annotations

import os
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.filter.option_errors import option_errors
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.filters import combination
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.security_group import host
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.security_group.definition import (
    base_filter,
    group_filter,
    rules_in,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.security_group.plan import plan_rules
from ansible_collections.kvmops.datacenter.plugins.module_utils._network.security_group.spec import PROTOCOLS, GroupSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import remove_all
from lxml import etree

SSH = {"protocol": "tcp", "ports": [22], "remote": ["10.0.0.0/8"]}
TEXT = "rule inbound tcp 22 from 10.0.0.0/8"


def spec(rules: Any, name: str = "a") -> GroupSpec:
    return GroupSpec.from_params({"name": name, "rules": rules})


def xml(rules: Any) -> Any:
    return group_filter("a", spec(rules).rules or ())


@pytest.mark.parametrize(
    ("rule", "message"),
    [
        *(({"ports": [port]}, "is invalid") for port in (0, 65536, -1, "ssh", "90-80", "1-", "1-2-3", "", None)),
        *(({"remote": [text]}, "not an IP") for text in ("a", "10.0.0.1/8", "::/129", "fe80::1%eth0", "", 5, None)),
        ({"ports": []}, "ports is empty"),
        ({"remote": []}, "remote is empty"),
        ({"protocol": "all"}, "not supported with protocol all"),
        ({"ports": range(1, 1002)}, "1001 combinations"),
    ],
)
def test_invalid_rule(rule: Any, message: str) -> None:
    with pytest.raises(ValidationError, match=f"^Security group 'a'.*{message}"):
        spec([{**SSH, **rule}])


@pytest.mark.parametrize("name", ["", "a.b", "a b", "../a", "a\n", "a" * 41])
def test_invalid_name(name: str) -> None:
    with pytest.raises(ValidationError, match="cannot be used"):
        spec([], name)


def test_misspelled_option() -> None:
    (error,) = option_errors([{"name": "a", "rule": []}], "security_group")
    assert error == "Security group 'a': unknown option 'rule'; did you mean 'rules'?"


def test_filters_are_valid() -> None:
    rules: list[Any] = [{"protocol": name, "direction": way} for name in PROTOCOLS for way in ("inbound", "outbound")]
    rules += [SSH, {**SSH, "direction": "outbound", "ports": ["1-9"], "remote": ["fd00::/8"]}]
    assert tuple(rules_in(xml(rules))) == spec(rules).rules
    for root in (base_filter(), combination(["a", "b"]), xml(rules)):
        # libvirt 9.0 supports these attributes, but its schema lacks them.
        remove_all(root, "//@arpsrcipmask | //icmpv6/@state")
        etree.RelaxNG(file="/usr/share/libvirt/schemas/nwfilter.rng").assertValid(root)


@pytest.mark.parametrize(
    ("current", "rules", "expected"),
    [
        (None, None, ["create security group"]),
        (None, [SSH], ["create security group", f"add {TEXT}"]),
        (xml([SSH]), None, []),
        (xml([SSH]), [SSH, {**SSH, "ports": ["22-22"]}], []),
        (xml([SSH]), [], [f"remove {TEXT}"]),
        (combination(["added-by-hand"]), [], ["define network filter kvmops-group.a"]),
    ],
)
def test_plan(current: Any, rules: Any, expected: list[str]) -> None:
    assert [line["summary"] for line in Plan("a", plan_rules(spec(rules), current)).lines()] == expected


def test_missing_kernel_module_names_its_package(monkeypatch):
    """The kernel of the lab has the module, so the host is a fake."""
    monkeypatch.setattr(host, "require_system", lambda _host: None)
    monkeypatch.setattr(host, "SYSCTLS", ["missing"])
    with pytest.raises(ValidationError) as refusal:
        host.plan_host(Hypervisor(None, "", lambda _command: (1, "", "Module br_netfilter not found")))
    assert f"kernel-modules-extra-{os.uname().release}" in str(refusal.value)
