# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The metadata of this collection in domain XML, next to the metadata of other tools."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.metadata import (
    NAMESPACE,
    VmMetadata,
    edit_metadata,
    metadata_xml,
    read_metadata,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml

FOREIGN = (
    '<osinfo:libosinfo xmlns:osinfo="http://libosinfo.org/xmlns/libvirt/domain/1.0">'
    '<osinfo:os id="http://debian.org/debian/12"/></osinfo:libosinfo>'
)
OURS = (
    f'<kvmops:vm xmlns:kvmops="{NAMESPACE}"><kvmops:template name="tiny" version="1"/>'
    "<kvmops:fleet>shop</kvmops:fleet><kvmops:tags><kvmops:tag>web</kvmops:tag><kvmops:tag>eu</kvmops:tag>"
    "</kvmops:tags></kvmops:vm>"
)


def domain(*metadata: str) -> Any:
    inside = f"<metadata>{''.join(metadata)}</metadata>" if metadata else ""
    return parse_xml(f"<domain><name>web01</name>{inside}</domain>")


READ = [
    ((), {}),
    ((FOREIGN,), {}),
    ((OURS,), {"template": "tiny", "template_version": "1", "fleet": "shop", "tags": ["eu", "web"]}),
    ((FOREIGN, OURS), {"template": "tiny", "template_version": "1", "fleet": "shop", "tags": ["eu", "web"]}),
]


@pytest.mark.parametrize(("metadata", "values"), READ)
def test_read_metadata(metadata: tuple[str, ...], values: dict[str, Any]) -> None:
    assert read_metadata(domain(*metadata)) == values


EDITS: list[tuple[tuple[str, ...], dict[str, Any], list[tuple[str, Any, Any]], dict[str, Any]]] = [
    ((), {}, [], {}),
    ((), {"tags": None, "project": None}, [], {}),
    ((), {"tags": ["a"]}, [("tags", None, ["a"])], {"tags": ["a"]}),
    ((FOREIGN,), {"project": "x"}, [("project", None, "x")], {"project": "x"}),
    (
        (OURS,),
        {"fleet": "other"},
        [("fleet", "shop", "other")],
        {"template": "tiny", "template_version": "1", "fleet": "other", "tags": ["eu", "web"]},
    ),
    (
        (OURS,),
        {"tags": None},
        [("tags", ["eu", "web"], None)],
        {"template": "tiny", "template_version": "1", "fleet": "shop"},
    ),
    (
        (OURS,),
        {"tags": ["eu", "web"], "fleet": "shop"},
        [],
        {"template": "tiny", "template_version": "1", "fleet": "shop", "tags": ["eu", "web"]},
    ),
]


@pytest.mark.parametrize(("metadata", "desired", "edits", "values"), EDITS)
def test_edit_metadata(
    metadata: tuple[str, ...], desired: dict[str, Any], edits: list[tuple[str, Any, Any]], values: dict[str, Any]
) -> None:
    tree = domain(*metadata)
    before = to_xml(tree)
    assert [(edit.field, edit.before, edit.after) for edit in edit_metadata(tree, desired)] == edits
    assert (to_xml(tree) == before) == (edits == [])
    assert read_metadata(parse_xml(to_xml(tree))) == values
    assert edit_metadata(tree, desired) == []
    assert ("libosinfo" in to_xml(tree)) == (FOREIGN in metadata)


@pytest.mark.parametrize("key", ["project", "fleet", "owner", "seed"])
def test_an_empty_value_removes_the_element(key: str) -> None:
    tree = domain()
    edit_metadata(tree, {"tags": ["a"], key: "x"})
    desired = VmMetadata.normalize({key: ""})
    assert [(edit.field, edit.before, edit.after) for edit in edit_metadata(tree, desired)] == [(key, "x", None)]
    assert key not in read_metadata(tree)
    assert edit_metadata(tree, desired) == []


def test_metadata_for_libvirt_has_no_namespace() -> None:
    """libvirt adds the namespace itself."""
    xml = metadata_xml(domain(FOREIGN, OURS))
    assert xml is not None
    assert NAMESPACE not in xml
    assert [node.tag for node in parse_xml(xml).iter()] == ["vm", "template", "fleet", "tags", "tag", "tag"]


@pytest.mark.parametrize("metadata", [(), (FOREIGN,), (f'<kvmops:vm xmlns:kvmops="{NAMESPACE}"/>',)])
def test_metadata_xml_is_none_without_values(metadata: tuple[str, ...]) -> None:
    assert metadata_xml(domain(*metadata)) is None


INSTALLATION = {"kernel": "default/k", "initrd": "default/i", "begun": True}


@pytest.mark.parametrize(
    ("before", "after", "result"),
    [
        (None, INSTALLATION, {"installation": INSTALLATION}),
        (INSTALLATION, INSTALLATION, {"installation": INSTALLATION}),
        (INSTALLATION, {"medium": "default/m"}, {"installation": {"medium": "default/m"}}),
        (INSTALLATION, {**INSTALLATION, "begun": False}, {"installation": {**INSTALLATION, "begun": False}}),
        (INSTALLATION, None, {}),
        (None, None, {}),
    ],
)
def test_the_installation_is_replaced_as_a_whole(before: Any, after: Any, result: dict[str, Any]) -> None:
    tree = domain(OURS)
    edit_metadata(tree, {"installation": before})
    edits = edit_metadata(tree, {"installation": after})
    assert [edit.what for edit in edits] == ([] if before == after else ["installation"])
    values = read_metadata(tree)
    assert {key: values[key] for key in values if key == "installation"} == result
    assert values["fleet"] == "shop"
    copy = domain()
    copy.append(parse_xml(f"<metadata>{to_xml(tree.find('metadata')[0])}</metadata>"))
    assert read_metadata(copy) == values


def earlier_domain(content: str, devices: str = "") -> Any:
    metadata = f'<metadata><vm xmlns="{NAMESPACE}"><fleet>shop</fleet>{content}</vm></metadata>'
    return parse_xml(f"<domain>{metadata}<devices>{devices}</devices></domain>")


@pytest.mark.parametrize(
    ("content", "entry"),
    [
        ("<unfinished><volume>p/a</volume></unfinished>", {"operation": "create"}),
        ("<pending><volume>p/a</volume></pending>", {"operation": "update"}),
        (
            '<moving><move from="q/a" to="p/a" keep="yes"/></moving>',
            {"operation": "move", "source": "q/a", "keep": True},
        ),
    ],
)
def test_interrupted_operations_of_d43bea4_are_in_the_journal(content: str, entry: dict[str, Any]) -> None:
    tree = earlier_domain(content)
    before = to_xml(tree)
    assert read_metadata(tree) == {"fleet": "shop", "journal": [{"volume": "p/a", **entry}]}
    assert to_xml(tree) == before
    edit_metadata(tree, {"journal": None})
    assert read_metadata(tree) == {"fleet": "shop"}


def test_vm_that_got_disks_after_an_interrupted_creation_is_complete() -> None:
    tree = earlier_domain("<unfinished><volume>p/a</volume></unfinished>", "<disk/>")
    assert read_metadata(tree) == {"fleet": "shop"}
