# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans of templates, from the state of the pool and the desired state."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_info import ImageInfo
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import Checksum, ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import (
    SCHEMA_VERSION,
    Template,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.changes import ImportTemplate
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.plan import plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.spec import TemplateSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.state import (
    TemplateState,
    VolumeStamp,
    template_facts,
)

GIB = 1024**3
SOURCE_DIGEST, IMAGE_DIGEST, OTHER_DIGEST, SHA512 = "a" * 64, "b" * 64, "c" * 64, "d" * 128

TEMPLATE = Template(
    name="web",
    version="1",
    pool="images",
    path="/images/web+1.template.qcow2",
    capacity=2 * GIB,
    size=GIB,
    sha256=IMAGE_DIGEST,
    os="debian12",
    defaults={"vcpus": 2, "memory": "1GiB"},
    source={"sha256": SOURCE_DIGEST, "url": "https://example.org/web.raw"},
)
INCOMPLETE_IMAGE = VolumeStamp(GIB, GIB // 2, "1.5")
EXISTING = TemplateState(TEMPLATE, None, VolumeStamp(GIB, GIB, "1"), TEMPLATE.path, free=GIB)
UNFINISHED = TemplateState(None, None, INCOMPLETE_IMAGE, TEMPLATE.path, free=GIB)
WITHOUT_IMAGE = TemplateState(None, TEMPLATE, None, TEMPLATE.path, free=GIB)
NOTHING = TemplateState(free=GIB)
IMPORT = ["import /web.qcow2 as template web:1 into pool images"]


def template_spec(**options: Any) -> TemplateSpec:
    return TemplateSpec(**{"name": "web", "version": "1", "pool": "images", **options})


def local_image(digest: str = SOURCE_DIGEST, required_space: int = 0, checksum: str | None = None) -> ImageInfo:
    """Return the facts about an image on the host."""
    parsed = Checksum.parse(checksum) if checksum else None
    return ImageInfo(ImageRef("path", "/web.qcow2", parsed, "/web.qcow2"), {"sha256": digest}, required_space)


def remote_image(location: str = "https://example.org/web.raw", checksum: str | None = None) -> ImageInfo:
    """Return the facts about an image on a server whose digest is unknown."""
    return ImageInfo(ImageRef("url", location, Checksum.parse(checksum) if checksum else None))


def summaries(result: Plan) -> list[str]:
    return [change.summary for change in result.changes]


@pytest.mark.parametrize(
    ("current", "source", "expected"),
    [
        (NOTHING, local_image(required_space=GIB), IMPORT),
        (UNFINISHED, local_image(), IMPORT),
        # The incomplete image is replaced, so its space is available.
        (UNFINISHED, local_image(required_space=GIB + GIB // 2), IMPORT),
        (NOTHING, remote_image(), ["import https://example.org/web.raw as template web:1 into pool images"]),
        (EXISTING, None, []),
        (EXISTING, local_image(SOURCE_DIGEST), []),
        # The image of the template itself is also accepted as its source.
        (EXISTING, local_image(IMAGE_DIGEST), []),
        (EXISTING, remote_image(), []),
        (EXISTING, remote_image("https://me:secret@example.org/web.raw?token=1"), []),
        (EXISTING, remote_image("https://elsewhere.example/", f"sha256:{SOURCE_DIGEST}"), []),
    ],
)
def test_import_and_comparison_of_images(current: TemplateState, source: ImageInfo | None, expected: list[str]) -> None:
    assert summaries(plan(template_spec(), current, source)) == expected


ADD_NICS = "set defaults {'vcpus': 2, 'memory': '1GiB'} -> {'memory': '1GiB', 'vcpus': 2, 'nics': []}"


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"os": "debian12"}, []),
        ({"os": ""}, ["set os 'debian12' -> ''"]),
        ({"description": ""}, []),
        ({"description": "x"}, ["set description '' -> 'x'"]),
        ({"defaults": {"vcpus": 2, "memory": "1GiB"}}, []),
        # Equivalent values.
        ({"defaults": {"memory": "1024MiB", "vcpus": 2}}, []),
        ({"defaults": {"memory": "1GiB", "vcpus": 2, "nics": []}}, [ADD_NICS]),
        ({"defaults": {}}, ["set defaults {'vcpus': 2, 'memory': '1GiB'} -> {}"]),
        (
            {"defaults": {"vcpus": 3}, "os": "x"},
            ["set os 'debian12' -> 'x', defaults {'vcpus': 2, 'memory': '1GiB'} -> {'vcpus': 3}"],
        ),
    ],
)
def test_changes_of_the_descriptor(options: dict[str, Any], expected: list[str]) -> None:
    assert summaries(plan(template_spec(**options), EXISTING, None)) == expected


OPTIONS: dict[str, Any] = {"os": "debian12", "description": "d", "defaults": {"vcpus": 2}}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (OPTIONS, OPTIONS),
        ({}, {"os": None, "description": None, "defaults": {}}),
        ({"os": "", "description": "", "defaults": {}}, {"os": None, "description": None, "defaults": {}}),
    ],
)
def test_options_of_a_new_template(options: dict[str, Any], expected: dict[str, Any]) -> None:
    (change,) = plan(template_spec(**options), NOTHING, local_image()).changes
    assert isinstance(change, ImportTemplate)
    assert {name: getattr(change, name) for name in expected} == expected


@pytest.mark.parametrize("options", [{}, {"os": "o"}, {"description": "d"}, {"defaults": {"vcpus": 2}}])
def test_unset_options_are_unchanged(options: dict[str, Any]) -> None:
    described = replace(TEMPLATE, **{**OPTIONS, "os": "o"})
    assert summaries(plan(template_spec(**options), replace(EXISTING, template=described), None)) == []


def test_descriptor_of_a_newer_version_is_not_changed() -> None:
    newer = replace(EXISTING, template=replace(TEMPLATE, form=SCHEMA_VERSION + 1))
    assert summaries(plan(template_spec(os="debian12"), newer, local_image())) == []
    assert summaries(plan(template_spec(state="absent"), newer, None)) == ["delete template web:1 from pool images"]
    with pytest.raises(ValidationError, match="requires a newer version"):
        plan(template_spec(os="x"), newer, local_image())


def test_only_the_descriptor_changes() -> None:
    result = plan(template_spec(os="x"), EXISTING, local_image())
    assert [getattr(change, "after", None) for change in result.changes] == [replace(TEMPLATE, os="x")]
    assert result.diff()["before"] == {"template web:1": {"os": "debian12"}}
    assert result.diff()["after"] == {"template web:1": {"os": "x"}}


@pytest.mark.parametrize(
    ("current", "expected"),
    [
        (NOTHING, []),
        (EXISTING, ["delete template web:1 from pool images"]),
        (UNFINISHED, ["delete template web:1 from pool images"]),
        (WITHOUT_IMAGE, ["delete template web:1 from pool images"]),
    ],
)
def test_deletion(current: TemplateState, expected: list[str]) -> None:
    assert summaries(plan(template_spec(state="absent"), current, None)) == expected


def test_import_of_a_missing_image() -> None:
    """Only the original image is accepted because VMs may depend on it. Unset options keep their values."""
    (change,) = plan(template_spec(description="d"), WITHOUT_IMAGE, local_image()).changes
    assert isinstance(change, ImportTemplate)
    assert (change.os, change.description, change.defaults) == (TEMPLATE.os, "d", TEMPLATE.defaults)


@pytest.mark.parametrize(
    ("options", "current", "source", "message"),
    [
        ({}, WITHOUT_IMAGE, local_image(OTHER_DIGEST), "and /web.qcow2 differs from it"),
        # The server may have another file at this URL by now.
        ({}, WITHOUT_IMAGE, remote_image(), "cannot be compared with it"),
        ({"state": "absent"}, replace(WITHOUT_IMAGE, users=["web01"]), None, "web01"),
        ({}, NOTHING, None, "src, path, url, volume, vm or iso"),
        ({}, UNFINISHED, None, "src, path, url, volume, vm or iso"),
        ({}, NOTHING, local_image(required_space=GIB + 1), "1024 MiB free, but 1025 MiB are required"),
        ({}, EXISTING, local_image(OTHER_DIGEST), "new version"),
        ({}, EXISTING, local_image(SOURCE_DIGEST, checksum=f"sha256:{OTHER_DIGEST}"), "new version"),
        ({}, EXISTING, remote_image("https://example.org/other"), f"sha256:{SOURCE_DIGEST}"),
        ({}, EXISTING, remote_image(checksum=f"sha256:{OTHER_DIGEST}"), "new version"),
        ({}, EXISTING, remote_image(checksum=f"sha512:{SHA512}"), "cannot be compared"),
        ({"state": "absent"}, replace(EXISTING, users=["images/a.qcow2", "web01"]), None, "images/a.qcow2, web01"),
        ({"state": "absent"}, replace(UNFINISHED, users=["web01"]), None, "web01"),
    ],
)
def test_impossible_plan_is_rejected(
    options: dict[str, Any], current: TemplateState, source: ImageInfo | None, message: str
) -> None:
    with pytest.raises(ValidationError) as caught:
        plan(template_spec(**options), current, source)
    assert message in str(caught.value)


def test_template_in_another_pool_is_not_deleted() -> None:
    result = plan(template_spec(state="absent", version=None), NOTHING, None, [replace(TEMPLATE, pool="other")])
    warning = "does not exist in pool 'images'; web:1 in pool 'other' is not deleted. Set pool to delete it."
    assert (result.changes, result.warnings) == ([], [warning])


def test_template_cannot_exist_in_two_pools() -> None:
    with pytest.raises(ValidationError, match="already exists in pool 'other'"):
        plan(template_spec(), NOTHING, local_image(), [replace(TEMPLATE, pool="other")])


def test_facts_can_be_used_as_options() -> None:
    facts = template_facts(TEMPLATE)
    repeated = template_spec(
        os=facts["os"],
        description=facts["description"],
        defaults=facts["defaults"],
    )
    assert summaries(plan(repeated, EXISTING, local_image(IMAGE_DIGEST, checksum=facts["checksum"]))) == []
