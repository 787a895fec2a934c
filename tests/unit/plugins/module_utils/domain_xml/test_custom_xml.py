# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`extra_xml` and `xml_transform`, which change the domain XML after all other options."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import (
    NAMESPACE,
    metadata_xml,
    read_metadata,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.xml_fragments import contains
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import Configure, DefineVm
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current.state import VmState
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

from tests.unit.plugins.module_utils.vm.fake_context import FakePlanContext, domain, make_plan, spec, state, summaries

QEMU = "http://libvirt.org/schemas/domain/qemu/1.0"
ARG = "<qemu:commandline><qemu:arg value='-foo'/></qemu:commandline>"
SHOWN_ARG = f'<qemu:commandline xmlns:qemu="{QEMU}"><qemu:arg value="-foo"/></qemu:commandline>'
NIC = "<interface type='bridge'><source bridge='br{0}'/><alias name='ua-br{0}'/></interface>"
STYLESHEET = """<?xml version="1.0" encoding="UTF-8"?>
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:k="NAMESPACE">
<xsl:output indent="yes"/>
<xsl:template match="@*|node()"><xsl:copy><xsl:apply-templates select="@*|node()"/></xsl:copy></xsl:template>
MORE
</xsl:stylesheet>""".replace("NAMESPACE", NAMESPACE)


EXSLT = 'xmlns:exsl="http://exslt.org/common" extension-element-prefixes="exsl"'


def stylesheet(*templates: str) -> str:
    """Return a stylesheet that copies the domain, except for elements that match the templates."""
    return STYLESHEET.replace("MORE", "\n".join(templates))


def template(match: str, content: str) -> str:
    return f'<xsl:template match="{match}">{content}</xsl:template>'


def xml(text: str, xpath: str = "/domain/devices", **options: Any) -> dict[str, Any]:
    return {"xpath": xpath, "xml": text, **options}


def attribute(name: str, value: str | None = None, xpath: str = "/domain/vcpu", **options: Any) -> dict[str, Any]:
    return {"xpath": xpath, "attribute": name, "value": value, **options}


def after(current: VmState, **params: Any) -> VmState:
    """Return the state of a VM after its plan was applied."""
    changes = make_plan(current, **params).changes
    trees = [change.desired.applied_to(current.config)[0] for change in changes if isinstance(change, Configure)]
    return VmState("web01", parse_xml(to_xml(trees[0])) if trees else current.config)


EXTRA_XML: list[tuple[str, list[dict[str, Any]], list[str]]] = [
    ("", [], []),
    ("", [xml("<foo/>")], ["set /domain/devices/foo none -> <foo/>"]),
    ("<foo/>", [xml("<foo/>")], []),
    ("<foo a='1'/>", [xml("<foo/>")], []),
    ("<foo/>", [xml("<foo a='1'/>")], ["set /domain/devices/foo[2] none -> <foo a=\"1\"/>"]),
    ("<foo><a/><b>x</b><address/></foo>", [xml(" <foo><b> x </b></foo>\n")], []),
    ("<foo><b>y</b></foo>", [xml("<foo><b>x</b></foo>")], ["set /domain/devices/foo[2] none -> <foo><b>x</b></foo>"]),
    ("<foo/>", [xml("<foo/>", state="absent")], ["set /domain/devices/foo <foo/> -> none"]),
    (
        "<foo a='1'/><foo/><bar/>",
        [xml("<foo/>", state="absent")],
        ["set /domain/devices/foo[1] <foo a=\"1\"/> -> none", "set /domain/devices/foo[2] <foo/> -> none"],
    ),
    ("", [xml("<foo/>", state="absent"), xml("<foo/>", "//nothing", state="absent")], []),
    ("", [xml("<a/>"), xml("<b/>")], ["set /domain/devices/a none -> <a/>", "set /domain/devices/b none -> <b/>"]),
    ("", [xml(ARG, "/domain")], [f"set /domain/qemu:commandline none -> {SHOWN_ARG}"]),
    ("", [attribute("placement", "static")], ["set /domain/vcpu/@placement none -> static"]),
    ("", [attribute("type", "kvm", "/domain")], ["set /domain/@type qemu -> kvm"]),
    ("", [attribute("type", "qemu", ".")], []),
    ("", [attribute("type", None, "/domain/os/type", state="absent")], []),
    ("<foo a='1'/>", [attribute("a", None, "//foo", state="absent")], ["set /domain/devices/foo/@a 1 -> none"]),
    ("<foo a='1'/>", [attribute("a", "2", "//foo", state="absent")], []),
    (
        "<foo a='1'/><foo/>",
        [attribute("b", "2", "//foo[not(@a)]"), attribute("c", "3", "//foo")],
        ["set /domain/devices/foo[1]/@c none -> 3", "set /domain/devices/foo[2]/@b none -> 2",
         "set /domain/devices/foo[2]/@c none -> 3"],
    ),
]  # fmt: skip


@pytest.mark.parametrize(("devices", "extra_xml", "lines"), EXTRA_XML)
def test_extra_xml_is_idempotent(devices: str, extra_xml: list[dict[str, Any]], lines: list[str]) -> None:
    current = state(devices)
    assert summaries(make_plan(current, extra_xml=extra_xml)) == lines
    assert summaries(make_plan(after(current, extra_xml=extra_xml), extra_xml=extra_xml)) == []


# (devices, extra_xml of the first run, extra_xml of the second run, summaries of its changes)
SECOND_RUN: list[tuple[str, list[dict[str, Any]], list[dict[str, Any]] | None, list[str]]] = [
    ("", [xml("<foo/>")], None, []),
    ("", [xml("<foo/>")], [], ["set /domain/devices/foo <foo/> -> none"]),
    ("", [xml("<foo/>"), xml("<bar/>")], [xml("<bar/>")], ["set /domain/devices/foo <foo/> -> none"]),
    ("", [xml("<foo a='1'/>")], [xml("<foo a='2'/>")], ["set /domain/devices/foo/@a 1 -> 2"]),
    # Elements that existed before are not managed.
    ("<foo/>", [xml("<foo/>")], [], []),
    ("<foo a='1'/>", [xml("<foo a='2'/>")], [], ['set /domain/devices/foo[2] <foo a="2"/> -> none']),
    ("", [attribute("placement", "static")], [], []),
    ("", [xml("<foo/>")], [xml("<foo/>", state="absent")], ["set /domain/devices/foo <foo/> -> none"]),
]


@pytest.mark.parametrize(("devices", "first", "second", "lines"), SECOND_RUN)
def test_elements_that_are_no_longer_listed_are_removed(
    devices: str, first: list[dict[str, Any]], second: list[dict[str, Any]] | None, lines: list[str]
) -> None:
    current = after(state(devices), extra_xml=first)
    assert summaries(make_plan(current, extra_xml=second)) == lines
    assert summaries(make_plan(after(current, extra_xml=second), extra_xml=second)) == []


def test_extra_xml_is_stored_in_the_metadata() -> None:
    current = after(state(), extra_xml=[xml("<foo>&lt;</foo>")])
    assert read_metadata(current.config) == {"extra_xml": [{"xpath": "/domain/devices", "xml": "<foo>&lt;</foo>"}]}
    assert "<part xpath=" in (metadata_xml(current.config) or "")
    assert read_metadata(after(current, extra_xml=[]).config) == {}


def rewritten(devices: str) -> VmState:
    """Return a VM with `extra_xml` <foo a='1'/>, whose devices were changed by libvirt or another tool."""
    tree = after(state(), extra_xml=[xml("<foo a='1'/>")]).config
    tree.replace(tree.find("devices"), parse_xml(f"<devices>{devices}</devices>"))
    return VmState("web01", tree)


@pytest.mark.parametrize("devices", ["", "<foo a='0x1'/>", "<foo/>"])
def test_elements_that_libvirt_rewrites(devices: str) -> None:
    current = rewritten(devices)
    with pytest.raises(ValidationError, match=r"VM 'web01': extra_xml at /domain/devices: libvirt dropped or rewrote"):
        make_plan(current, extra_xml=[xml("<foo a='1'/>")])
    assert summaries(make_plan(current, extra_xml=[])) == [
        "stop tracking extra_xml at /domain/devices <foo a='1'/> -> none"
    ]
    assert summaries(make_plan(after(current, extra_xml=[]), extra_xml=[xml("<foo a='1'/>")]))[0].startswith(
        "set /domain"
    )


def test_extra_xml_applies_to_new_devices() -> None:
    extra_xml = [xml("<foo/>", "//interface")]
    current = after(state(NIC.format(1)), extra_xml=extra_xml)
    params: dict[str, Any] = {"nics": [{"bridge": "br1"}, {"bridge": "br9"}], "extra_xml": extra_xml}
    lines = summaries(make_plan(current, **params))
    assert lines[-1] == "set /domain/devices/interface[2]/foo none -> <foo/>"
    assert summaries(make_plan(after(current, **params), **params)) == []


INVALID: list[tuple[dict[str, Any], str]] = [
    ({"xpath": "/domain"}, "extra_xml at /domain: exactly one of 'attribute' and 'xml' is required."),
    ({"xpath": "/domain", "xml": "<a/>", "attribute": "b"}, "exactly one of 'attribute' and 'xml' is required."),
    (attribute("a"), "extra_xml at /domain/vcpu: 'value' is required for attribute a."),
    (attribute("a b", "1"), "'a b' is not a valid attribute name"),
    (xml("<a>"), "extra_xml: '<a>' is not valid XML"),
    (xml("<a>&b;</a>"), "extra_xml: '<a>&b;</a>' is not valid XML"),
    (xml("<a/><b/>"), "extra_xml: '<a/><b/>' is not a single XML element"),
    (xml("<a/> words"), "extra_xml: '<a/> words' is not a single XML element"),
    (xml("words <a/>"), "extra_xml: 'words <a/>' is not a single XML element"),
    (xml("</outer><outer>"), "extra_xml: '</outer><outer>' is not valid XML"),
    (xml("<a/>", "//nothing"), "VM 'web01': extra_xml at //nothing: no element matches"),
    (xml("<a/>", "//["), "VM 'web01': extra_xml at //[: the XPath expression is invalid"),
    (
        xml("<a/>", "//x:y"),
        "VM 'web01': extra_xml at //x:y: the XPath expression is invalid (Undefined namespace prefix)",
    ),
    (xml("<a/>", "$a"), "the XPath expression is invalid"),
    (xml("<a/>", "count(//vcpu)"), "the XPath expression must select elements"),
    (xml("<a/>", "//@type"), "the XPath expression must select elements"),
    (xml("<a/>", "//vcpu/text()"), "the XPath expression must select elements"),
    (xml("<a/>", "/domain/metadata"), "the name, UUID, and metadata cannot be changed"),
    (xml("<a/>", "//*"), "the name, UUID, and metadata cannot be changed"),
    (attribute("a", "1", "/domain/uuid"), "the name, UUID, and metadata cannot be changed"),
    (attribute("a", "1", "/domain/metadata/*"), "the name, UUID, and metadata cannot be changed"),
    (xml("<name>b</name>", "/domain"), "the name, UUID, and metadata cannot be changed"),
    (xml("<uuid/>", "/domain", state="absent"), "the name, UUID, and metadata cannot be changed"),
]


@pytest.mark.parametrize(("entry", "message"), INVALID)
@pytest.mark.parametrize("current", [None, state(properties="<metadata><a/></metadata>")])
def test_invalid_extra_xml(current: VmState | None, entry: dict[str, Any], message: str) -> None:
    if "metadata/*" in entry["xpath"] or entry["xpath"] == "/domain/metadata":
        current = state(properties="<metadata><a/></metadata>")
    with pytest.raises(ValidationError) as error:
        make_plan(current, extra_xml=[entry])
    assert str(error.value).startswith("VM 'web01': ")
    assert message in str(error.value)


def test_nested_name_elements_are_allowed() -> None:
    assert summaries(make_plan(state("<foo/>"), extra_xml=[xml("<name>x</name>", "//foo")])) == [
        "set /domain/devices/foo/name none -> <name>x</name>"
    ]


CONTAINED: list[tuple[str, str, bool]] = [
    ("<a/>", "<a/>", True),
    ("<a/>", "<b/>", False),
    ("<a x='1' y='2'/>", "<a y='2'/>", True),
    ("<a x='1'/>", "<a x='2'/>", False),
    ("<a/>", "<a x='1'/>", False),
    ("<a>t</a>", "<a/>", True),
    ("<a>t</a>", "<a> t </a>", True),
    ("<a/>", "<a>t</a>", False),
    ("<a><b/><c/></a>", "<a><c/><b/></a>", True),
    ("<a><b/></a>", "<a><b/><b/></a>", False),
    # An element without attributes must not use up the only match of a more specific one.
    ("<a><b x='1'/><b/></a>", "<a><b/><b x='1'/></a>", True),
    ("<q:a xmlns:q='urn:q'/>", "<a xmlns='urn:q'/>", True),
    ("<q:a xmlns:q='urn:q'/>", "<a/>", False),
]


@pytest.mark.parametrize(("element", "part", "expected"), CONTAINED)
def test_contains(element: str, part: str, expected: bool) -> None:
    assert contains(parse_xml(element), parse_xml(part)) is expected


CPU = template("vcpu", "<vcpu>7</vcpu>")
TRANSFORMS: list[tuple[str, str, list[str]]] = [
    ("", stylesheet(), []),
    ("", stylesheet(CPU), ["set /domain/vcpu/text() 1 -> 7"]),
    (
        "",
        stylesheet(template("@type", '<xsl:attribute name="type">kvm</xsl:attribute>')),
        ["set /domain/@type qemu -> kvm"],
    ),
    ("<foo/>", stylesheet(template("foo", "")), ["set /domain/devices/foo <foo/> -> none"]),
    (
        "",
        stylesheet(template("devices[not(foo)]", '<devices><xsl:apply-templates/><foo a="1"/></devices>')),
        ['set /domain/devices/foo none -> <foo a="1"/>'],
    ),
    (
        "<graphics type='vnc' passwd='hunter2'/>",
        stylesheet(template("graphics/@passwd", "")),
        ["set /domain/devices/graphics/@passwd (hidden) -> none"],
    ),
    ("", "", []),
]


@pytest.mark.parametrize(("devices", "transform", "lines"), TRANSFORMS)
def test_xml_transform_is_idempotent_and_shows_its_changes(devices: str, transform: str, lines: list[str]) -> None:
    plan = make_plan(state(devices), xml_transform=transform)
    assert summaries(plan) == lines
    assert "hunter2" not in f"{plan.diff()}"
    current = after(state(devices), xml_transform=transform)
    assert summaries(make_plan(current, xml_transform=transform)) == []


METADATA = "<metadata><k:vm xmlns:k='" + NAMESPACE + "'><k:fleet>f</k:fleet></k:vm><o:o xmlns:o='urn:o'/></metadata>"
INVALID_TRANSFORMS: list[tuple[str, str]] = [
    ("<x", "xml_transform: not valid XML"),
    ("\0", "xml_transform"),
    ("<x/>", "xml_transform: not a valid XSLT stylesheet"),
    (
        stylesheet('<xsl:import href="file:///etc/style.xsl"/>'),
        "xml_transform: xsl:import and xsl:include are not supported",
    ),
    (
        stylesheet('<xsl:include href="http://127.0.0.1/style.xsl"/>'),
        "xml_transform: xsl:import and xsl:include are not supported",
    ),
    (
        stylesheet(template("vcpu", '<xsl:message terminate="yes">no way</xsl:message>')),
        "xml_transform failed (no way)",
    ),
    (stylesheet(template("vcpu", '<xsl:value-of select="unknown()"/>')), "xml_transform failed"),
    (stylesheet(template("/", "")), "xml_transform must return a domain element"),
    (stylesheet(template("/", "<other/>")), "xml_transform must return a domain element"),
    (
        stylesheet(template("name", "<name>b</name>")),
        "xml_transform must not change the name, the UUID, or the metadata",
    ),
    (stylesheet(template("uuid", "")), "xml_transform must not change the name, the UUID, or the metadata"),
    (stylesheet(template("k:vm", "")), "xml_transform must not change the name, the UUID, or the metadata"),
    (stylesheet(template("metadata", "")), "xml_transform must not change the name, the UUID, or the metadata"),
    (stylesheet(template("vcpu", '<vcpu><xsl:value-of select=". + 1"/></vcpu>')), "xml_transform is not idempotent"),
    (stylesheet(template("devices", "<devices><xsl:apply-templates/><a/></devices>")), "is not idempotent"),
]


@pytest.mark.parametrize(("transform", "message"), INVALID_TRANSFORMS)
def test_invalid_xml_transform(transform: str, message: str) -> None:
    with pytest.raises(ValidationError) as error:
        make_plan(state(properties=METADATA), xml_transform=transform)
    assert str(error.value).startswith("VM 'web01': ")
    assert message in str(error.value)


def test_xml_transform_can_change_metadata_of_other_tools() -> None:
    current = state(properties=METADATA)
    assert summaries(make_plan(current, xml_transform=stylesheet(template("metadata/*[not(self::k:vm)]", "")))) == [
        'set /domain/metadata <metadata><o:o xmlns:o="urn:o"/></metadata> -> none'
    ]


EXTERNAL_ACCESS = [
    "<xsl:copy-of select=\"document('file://{path}')\"/>",
    "<xsl:copy-of select=\"document('http://127.0.0.1:9/x')\"/>",
    '<exsl:document href="{path}.new">x</exsl:document>',
    '<xsl:document href="{path}.new">x</xsl:document>',
]


@pytest.mark.parametrize("element", EXTERNAL_ACCESS)
def test_xml_transform_cannot_access_files_or_the_network(tmp_path: Path, element: str) -> None:
    secret = tmp_path / "secret.xml"
    secret.write_text("<hunter2/>")
    transform = stylesheet(template("vcpu", f"<vcpu>{element.format(path=secret)}</vcpu>"))
    output = output_of(transform.replace("<xsl:stylesheet ", f"<xsl:stylesheet {EXSLT} ", 1))
    assert "xml_transform failed" in output
    assert "denied" in output
    assert "hunter2" not in output
    assert [file.name for file in tmp_path.iterdir()] == ["secret.xml"]


def test_xml_transform_cannot_use_external_entities(tmp_path: Path) -> None:
    secret = tmp_path / "secret"
    secret.write_text("hunter2")
    doctype = f'<!DOCTYPE x [<!ENTITY leak SYSTEM "file://{secret}">]>'
    transform = stylesheet(template("vcpu", "<vcpu>&leak;</vcpu>")).replace(
        "<xsl:stylesheet", doctype + "<xsl:stylesheet", 1
    )
    output = output_of(transform)
    assert "set /domain/vcpu/text() 1 -> none" in output
    assert "hunter2" not in output


def output_of(transform: str) -> str:
    """Return the plan or the error message for a stylesheet."""
    try:
        plan = make_plan(state(), xml_transform=transform)
    except ValidationError as error:
        return str(error)
    return f"{plan.lines()} {plan.diff()}"


CONTRADICTIONS: list[dict[str, Any]] = [
    {"vcpus": 2, "xml_transform": stylesheet(CPU)},
    {"vcpus": 2, "extra_xml": [attribute("current", "1")]},
    {"title": "t", "xml_transform": stylesheet(template("title", ""))},
    {"nics": [{"bridge": "br1"}], "extra_xml": [xml(NIC.format(2))]},
    {"nics": [], "extra_xml": [xml(NIC.format(2))]},
    {"disks": [{"size": "1GiB"}], "xml_transform": stylesheet(template("disk", ""))},
    {"cloud_init": {}, "xml_transform": stylesheet(template("disk", ""))},
    {"ignition": {"ignition": {"version": "3.3.0"}}, "xml_transform": stylesheet(template("sysinfo", ""))},
]


@pytest.mark.parametrize("params", CONTRADICTIONS)
@pytest.mark.parametrize("current", [None, state()])
def test_custom_xml_must_not_revert_other_options(current: VmState | None, params: dict[str, Any]) -> None:
    with pytest.raises(ValidationError, match=r"VM 'web01': extra_xml or xml_transform reverts another option "):
        make_plan(current, **params)


def test_custom_xml_can_change_defaults_of_a_new_vm() -> None:
    params: dict[str, Any] = {"xml_transform": stylesheet(CPU, template("interface", "")), "extra_xml": [xml("<foo/>")]}
    (definition,) = make_plan(None, **params).changes
    assert isinstance(definition, DefineVm)
    tree = parse_xml(definition.xml)
    assert (tree.findtext("vcpu"), tree.find("devices/interface"), len(tree.findall("devices/foo"))) == ("7", None, 1)
    assert summaries(make_plan(VmState("web01", tree), **params)) == []


def test_custom_xml_is_in_all_definitions_of_a_new_vm() -> None:
    plan = make_plan(None, FakePlanContext(), template="tiny", extra_xml=[xml("<foo/>")], xml_transform=stylesheet(CPU))
    trees = [parse_xml(change.xml) for change in plan.changes if isinstance(change, DefineVm)]
    assert [(tree.findtext("vcpu"), len(tree.findall("devices/foo"))) for tree in trees] == [("7", 1), ("7", 1)]


def test_xml_transform_is_applied_after_extra_xml() -> None:
    params: dict[str, Any] = {"extra_xml": [xml("<foo a='1'/>")]}
    params["xml_transform"] = stylesheet(template("foo[not(@b)]", '<foo b="2"><xsl:copy-of select="@*"/></foo>'))
    assert summaries(make_plan(state(), **params)) == ['set /domain/devices/foo none -> <foo b="2" a="1"/>']
    assert summaries(make_plan(after(state(), **params), **params)) == []


RUNNING: list[tuple[dict[str, Any], list[str]]] = [
    ({"extra_xml": [attribute("placement", "auto")]}, ["/domain/vcpu/@placement is none and will be auto"]),
    ({"extra_xml": [xml("<foo/>")]}, ["/domain/devices/foo is none and will be <foo/>"]),
    ({"xml_transform": stylesheet(CPU)}, ["/domain/vcpu/text() is 1 and will be 7"]),
    ({"xml_transform": stylesheet(CPU), "state": "restarted"}, []),
    ({"extra_xml": []}, []),
]


@pytest.mark.parametrize(("params", "reasons"), RUNNING)
def test_custom_xml_of_a_running_vm_requires_a_restart(params: dict[str, Any], reasons: list[str]) -> None:
    plan = make_plan(state(power="running"), **params)
    assert plan.restart_required == reasons
    assert [line["when"] for line in plan.lines()][: len(reasons)] == ["next_boot"] * len(reasons)


def test_custom_xml_is_optional() -> None:
    assert (spec().custom_xml, spec(xml_transform="").custom_xml) == (None, None)
    assert summaries(make_plan(VmState("web01", domain("<foo/>")))) == []
