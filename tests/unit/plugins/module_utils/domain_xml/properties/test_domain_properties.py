# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test cases of domain properties in cases/properties: from options to XML, and from XML to facts."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.desired_domain import DesiredDomain
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.memory_sizes import memory_max_of
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.domain_properties import (
    DomainProperties,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml
from lxml import etree

from tests.unit.plugins.module_utils.domain_xml.cases.properties.registry import CHANGED, FACTS, INVALID, NEW
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import schema
from tests.unit.plugins.module_utils.domain_xml.option_paths import field_paths, option_paths
from tests.unit.plugins.module_utils.domain_xml.parametrize import option_id, options_id, with_ids

Params = dict[str, Any]


def domain_xml(
    elements: str = "", os: str = "", os_attributes: str = "", vcpus: str = "<vcpu>2</vcpu>", devices: str = ""
) -> Any:
    """Return the domain XML of a VM with 1 GiB of memory. `os` are child elements of <os>."""
    os_xml = f"<os{os_attributes}><type arch='x86_64' machine='pc-q35-7.2'>hvm</type>{os}</os>"
    memory = "<memory unit='KiB'>1048576</memory>"
    return parse_xml(
        f"<domain type='qemu'><name>a</name>{memory}{vcpus}{elements}{os_xml}<devices>{devices}</devices></domain>"
    )


def properties_xml(node: Any) -> str:
    """Return domain XML on one line, without devices and the default values of `domain_xml`."""
    root = deepcopy(node)
    for tag in ("name", "memory", "vcpu", "devices"):
        for child in root.findall(tag):
            if tag == "devices" or child.text in ("a", "1048576", "2"):
                root.remove(child)
    os_type = root.find("os/type")
    if os_type is not None and os_type.get("machine") == "pc-q35-7.2":
        os_type.getparent().remove(os_type)
    text = etree.tostring(root, encoding="unicode")
    line = "".join(line.strip() for line in text.splitlines())
    return line.removeprefix('<domain type="qemu">').removesuffix("</domain>").replace("<os/>", "", 1)


def apply_params(tree: Any, params: Params) -> tuple[Any, list[str]]:
    """Return the desired domain XML, and the summaries of the changes."""
    desired, edits = DesiredDomain(DomainProperties.normalize(params)).applied_to(tree)
    return desired, [edit.summary for edit in edits]


@pytest.mark.parametrize(("params", "xml"), with_ids(NEW, options_id))
def test_new_domain(params: Params, xml: str) -> None:
    tree, edits = apply_params(domain_xml(), params)
    assert properties_xml(tree) == xml
    assert edits
    assert apply_params(tree, params)[1] == []


@pytest.mark.parametrize(("params", "xml"), with_ids(NEW, options_id))
def test_new_domain_matches_the_schema(params: Params, xml: str) -> None:
    tree = apply_params(domain_xml("<features><acpi/></features><clock offset='utc'/>"), params)[0]
    schema().assertValid(tree)
    assert xml


@pytest.mark.parametrize(
    ("arguments", "params", "summaries", "xml"), with_ids(CHANGED, lambda case: options_id(case[1:]))
)
def test_change_properties(arguments: Params, params: Params, summaries: list[str], xml: str) -> None:
    tree, edits = apply_params(domain_xml(**arguments), params)
    assert (edits, properties_xml(tree)) == (summaries, xml)
    assert apply_params(tree, params)[1] == []


def test_all_options_are_tested() -> None:
    tested = option_paths([*(params for params, _xml in NEW), *(params for _arguments, params, *_rest in CHANGED)])
    assert field_paths(DomainProperties).keys() - tested == set()


@pytest.mark.parametrize(("params", "message"), with_ids(INVALID, options_id))
def test_invalid_options(params: Params, message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        apply_params(domain_xml(), params)


# Invalid combinations are only reported if an option changes one of their properties.
@pytest.mark.parametrize(
    "elements",
    [
        "<cpu><topology sockets='1' cores='9' threads='1'/></cpu>",
        "<cpu><numa><cell id='0' cpus='0' memory='5'/></numa></cpu>",
        "<cputune><vcpupin vcpu='9' cpuset='0'/></cputune>",
    ],
)
def test_invalid_existing_properties_are_ignored(elements: str) -> None:
    tree, edits = apply_params(domain_xml(elements), {"title": "t"})
    assert edits == ["set title none -> t"]
    assert memory_max_of(tree) == GIB


@pytest.mark.parametrize(("arguments", "option", "value"), with_ids(FACTS, lambda case: option_id(case[1:])))
def test_facts(arguments: Params, option: str, value: Any) -> None:
    tree = domain_xml(**arguments)
    facts = DomainProperties.facts(tree)
    assert facts.get(option) == value
    assert apply_params(tree, facts)[1] == []
