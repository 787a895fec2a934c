# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes to VMs of other tools: only the requested properties change, and facts can be used as options."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.argument_spec import vm_arguments
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.desired_domain import DesiredDomain
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.facts import vm_facts
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.options.spec import VmSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.domain_xml.corpus.builder import Case
from tests.unit.plugins.module_utils.domain_xml.corpus.cases import corpus
from tests.unit.plugins.module_utils.domain_xml.corpus.driver import canonical, reported

# Each domain as another tool defined it, and as libvirt reports it.
CASES = [variant for case in corpus() for variant in (case, reported(case))]
OPTIONS = ArgumentSpecValidator(vm_arguments())

all_domains = pytest.mark.parametrize("case", [pytest.param(case, id=case.name) for case in CASES])


def facts_of(tree: Any) -> dict[str, Any]:
    """Return the facts of a domain."""
    facts = vm_facts(VmState(tree.findtext("name"), tree), {})
    del facts["status"]
    return facts


def desired_domain(options: dict[str, Any]) -> DesiredDomain:
    """Return the desired domain for module parameters, which are validated like those of a module."""
    validation = OPTIONS.validate(options)
    assert validation.error_messages == []
    spec = VmSpec.from_params(validation.validated_parameters)
    return DesiredDomain(spec.machine, spec.devices)


@all_domains
def test_no_options_change_nothing(case: Case) -> None:
    tree, edits = DesiredDomain().applied_to(parse_xml(case.xml))
    assert edits == []
    assert canonical(to_xml(tree)) == canonical(case.xml)


@all_domains
def test_facts_as_options_change_nothing(case: Case) -> None:
    tree = parse_xml(case.xml)
    facts = facts_of(tree)
    desired, edits = desired_domain({**facts, "name": "web01"}).applied_to(tree)
    assert [edit.summary for edit in edits] == []
    assert canonical(to_xml(desired)) == canonical(case.xml)


@all_domains
def test_change_one_property(case: Case) -> None:
    tree = parse_xml(case.xml)
    desired, edits = desired_domain({"name": "web01", "title": "another title"}).applied_to(tree)
    assert [edit.field for edit in edits] == ["title"]
    for domain in (tree, desired):
        for title in domain.findall("title"):
            domain.remove(title)
    assert canonical(to_xml(desired)) == canonical(to_xml(tree))
