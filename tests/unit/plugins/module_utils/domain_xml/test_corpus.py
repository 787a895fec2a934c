# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The domains of the corpus are valid, and parsing preserves their XML."""

from __future__ import annotations

from collections import Counter
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml
from lxml import etree

from tests.unit.plugins.module_utils.domain_xml.corpus import schema_gaps
from tests.unit.plugins.module_utils.domain_xml.corpus.builder import ORDER, Case
from tests.unit.plugins.module_utils.domain_xml.corpus.cases import corpus
from tests.unit.plugins.module_utils.domain_xml.corpus.driver import REPORTED, canonical, rejection, reported
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import schema

CASES = list(corpus())


def parametrize(cases: list[Case]) -> Any:
    """Return a decorator that runs a test for each case."""
    return pytest.mark.parametrize("case", [pytest.param(case, id=case.name) for case in cases])


def sorted_domain(xml: str) -> Any:
    """Return a domain with its elements in the order of libvirt, because libxml2 rejects other orders."""
    root = etree.fromstring(xml)
    root[:] = sorted(root, key=lambda node: ORDER.index(node.tag) if node.tag in ORDER else len(ORDER))
    return root


def test_number_and_names_of_cases() -> None:
    assert len(CASES) >= 400
    assert not [name for name, count in Counter(case.name for case in CASES).items() if count > 1]
    assert len({case.xml for case in CASES}) == len(CASES)


def test_cases_are_reproducible() -> None:
    assert list(corpus()) == CASES


@parametrize(CASES)
def test_libvirt_accepts_the_domain(case: Case) -> None:
    assert rejection(case) == ""


@parametrize(CASES)
def test_reported_xml_is_stable(case: Case) -> None:
    # The XML can change once more when it is defined again: libvirt sorts disks before it adds a missing bus, and
    # numbers consoles before it moves the serial console to the front.
    second = reported(reported(case))
    assert canonical(reported(second).xml) == canonical(second.xml)


@parametrize([case for case in CASES if case.name not in schema_gaps.REASONS])
def test_domain_matches_the_schema(case: Case) -> None:
    schema().assertValid(sorted_domain(case.xml))


def test_list_of_schema_gaps() -> None:
    invalid = {case.name for case in CASES if not schema().validate(sorted_domain(case.xml))}
    assert invalid <= set(schema_gaps.REASONS)
    # Later versions of the schema may accept some of them.
    assert invalid == set(schema_gaps.REASONS) or libvirt.getVersion() >= 9_001_000


@parametrize(CASES)
def test_parsing_preserves_the_xml(case: Case) -> None:
    for xml in (case.xml, reported(case).xml):
        assert canonical(to_xml(parse_xml(xml))) == canonical(xml)


def test_name_of_reported_cases() -> None:
    assert reported(CASES[0]).name == CASES[0].name + REPORTED
