# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Elements that extra_xml repeats, and its limits."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.custom_xml import CustomXml
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.xml_fragments import contains
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml
from hypothesis import given
from hypothesis import strategies as st

from tests.unit.plugins.module_utils.any_input import result_or_refusal
from tests.unit.plugins.module_utils.vm.fake_context import make_plan, state

QEMU = "http://libvirt.org/schemas/domain/qemu/1.0"


def entries(*texts: str, xpath: str = "/domain/devices") -> list[dict[str, Any]]:
    return [{"xpath": xpath, "xml": text} for text in texts]


def elements(words: str) -> list[str]:
    return [f"<qemu:arg value='{word}'/>" for word in words.split()]


def apply(root: Any, extra_xml: list[dict[str, Any]]) -> None:
    """Apply entries, and check that a second run changes nothing."""
    custom = CustomXml.from_params({"extra_xml": extra_xml})
    custom.edit(root)
    once = to_xml(root)
    custom.check(root)
    assert (custom.edit(root), to_xml(root)) == ([], once)


def domain(words: str = "") -> Any:
    commandline = f"<qemu:commandline>{''.join(elements(words))}</qemu:commandline>"
    return parse_xml(f"<domain xmlns:qemu='{QEMU}'><name>a</name><devices/>{commandline}</domain>")


def arguments_after(existing: str, runs: list[str]) -> str:
    root = domain(existing)
    for words in runs:
        apply(root, entries(*elements(words), xpath="/domain/qemu:commandline"))
    return " ".join(root.xpath("//@value"))


@pytest.mark.parametrize(
    ("existing", "runs", "result"),
    [
        ("", ["-device a -device b"], "-device a -device b"),
        ("", ["-device a b", "-device a -device b"], "-device a -device b"),
        ("", ["-device a -device b", "-device c -device b"], "-device c -device b"),
        ("", ["-device a -netdev n -device b", "-netdev n -device b"], "-netdev n -device b"),
        ("-device x", ["-device a"], "-device x -device a"),
        ("-device x", ["-device a", ""], "-device x"),
        ("-device x", ["-device x -device a"], "-device x -device a"),
        ("", ["-S -S"], "-S -S"),
    ],
)
def test_arguments_of_qemu(existing: str, runs: list[str], result: str) -> None:
    assert arguments_after(existing, runs) == result


OPTIONS = st.lists(st.sampled_from(["-d a", "-d b", "-n a", "-S"]), max_size=4).map(" ".join)


@given(st.lists(OPTIONS, min_size=1, max_size=3))
def test_any_arguments_result_in_the_listed_options(runs: list[str]) -> None:
    assert sorted(f" {arguments_after('', runs)}".split(" -")) == sorted(f" {runs[-1]}".split(" -"))


def test_number_of_identical_elements_follows_the_list() -> None:
    root = domain()
    for count in (2, 3, 1, 0):
        apply(root, entries(*["<redirdev type='spicevmc'/>"] * count))
        assert len(root.xpath("//redirdev")) == count


def test_repeated_options_of_dnsmasq() -> None:
    root = parse_xml("<network><name>a</name></network>")
    apply(root, entries(*["<dnsmasq:options><dnsmasq:option value='a'/></dnsmasq:options>"] * 2, xpath="/network"))
    assert root.xpath("*/*/@value") == ["a", "a"]


def test_repetition_that_libvirt_dropped_is_reported() -> None:
    root, extra_xml = domain(), entries("<acpi/>", "<acpi/>")
    apply(root, extra_xml)
    root[1].remove(root[1][0])
    with pytest.raises(ValidationError, match="libvirt dropped or rewrote"):
        CustomXml.from_params({"extra_xml": extra_xml}).check(root)


def test_file_with_a_declaration() -> None:
    root = domain()
    apply(root, entries('\ufeff<?xml version="1.0" encoding="UTF-8"?>\r\n<foo/>\r\n'))
    assert root.find("devices/foo") is not None


def test_many_identical_children_are_not_tried_in_all_orders() -> None:
    many = "<b/>" * 100
    assert not contains(parse_xml(f"<a>{many}<c/></a>"), parse_xml(f"<a>{many}<d/></a>"))
    assert contains(parse_xml(f"<a><b x='1'/>{many}</a>"), parse_xml(f"<a>{many}<b x='1'/></a>"))


LIMITS = [
    (entries("<a/>") * 257, "more than 256 entries"),
    (entries(f"<a>{'x' * 2**18}</a>"), "larger than 256 KiB"),
    (entries(f"<a>{'<b/>' * 256}</a>"), "more than 256 elements"),
    (entries("<a>" * 33 + "</a>" * 33), "or 32 levels"),
    (entries("<a>" * 3000 + "</a>" * 3000), "is not valid XML"),
    (entries("<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>"), "is not valid XML"),
    (entries(*[f"<a{n}>{'<b/>' * 200}</a{n}>" for n in range(9)], xpath="//devices|//b"), "more than 10000 elements"),
]


@pytest.mark.parametrize(("extra_xml", "message"), LIMITS, ids=[message for _entries, message in LIMITS])
def test_limits(extra_xml: list[dict[str, Any]], message: str) -> None:
    with pytest.raises(ValidationError, match=message):
        make_plan(state(), extra_xml=extra_xml)


def made_of(*pieces: str) -> st.SearchStrategy[str]:
    return st.lists(st.sampled_from(pieces) | st.text(max_size=2), min_size=1, max_size=4).map("".join)


XPATHS = st.sampled_from(["/domain", "/domain/devices", "//a", "//*[not(*)]"]) | made_of(
    "//", "*", "a", "[1]", "@", "|"
)
ELEMENTS = st.sampled_from(["<a/>", "<a b='1'><a/></a>", "<qemu:arg/>", "<qemu:commandline/>", *elements("-d a")])
STATES = {"state": st.sampled_from(["present", "absent"])}
ENTRIES = st.fixed_dictionaries(
    {"xpath": XPATHS, "xml": ELEMENTS | made_of("<a>", "</a>", "<a/>", "<!--", "-->", "&", "<?", "?>")}, optional=STATES
) | st.fixed_dictionaries({"xpath": XPATHS, "attribute": made_of("b", "xmlns"), "value": st.text()}, optional=STATES)


@given(st.lists(ENTRIES, max_size=4))
def test_any_entries_are_planned_or_refused(extra_xml: list[dict[str, Any]]) -> None:
    current = state("<a/>")
    before = to_xml(current.config)
    result_or_refusal(make_plan, current, extra_xml=extra_xml)
    assert to_xml(current.config) == before
