# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Image catalogs (lookup image_catalog) and templates that refer to their images (filter resolve_images)."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleFilterError, AnsibleLookupError
from ansible.parsing.dataloader import DataLoader
from ansible_collections.kvmops.datacenter.plugins.filter.resolve_images import FilterModule
from ansible_collections.kvmops.datacenter.plugins.lookup.image_catalog import LookupModule
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.templates.images import read_catalog

SHIPPED = Path(__file__).resolve().parents[5] / "roles" / "template_library" / "files" / "catalog"
resolve_images = FilterModule().filters()["resolve_images"]
URL = "https://images.example.org/"


def create_catalog(directory: Path, **files: Any) -> Path:
    """Create files in a directory and return it. Content that is not a string is written as YAML."""
    directory.mkdir(parents=True, exist_ok=True)
    for name, content in files.items():
        text = content if isinstance(content, str) else yaml.safe_dump(content)
        (directory / name.replace("_", ".")).write_text(text)
    return directory


def test_versions_and_choices_are_read_as_typed(tmp_path: Path) -> None:
    text = "a: {url: u, version: 24.10, defaults: {firmware: UEFI, vcpus: 2}}\nb: {url: u, version: 24.04}"
    catalog = read_catalog([create_catalog(tmp_path, a_yml=text)])
    assert catalog["a"] == {"url": "u", "version": "24.10", "defaults": {"firmware": "efi", "vcpus": 2}}
    assert catalog["b"]["version"] == "24.04"


def test_later_definitions_replace_earlier_ones(tmp_path: Path) -> None:
    first = create_catalog(
        tmp_path / "first",
        b_yml={"debian": {"url": f"{URL}b"}, "only": {"url": f"{URL}only"}},
        a_yaml={"debian": {"url": f"{URL}a", "os": "debian12"}},
        c_txt="not: [read",
    )
    (first / ".d.yml").write_text("not: [read")
    second = create_catalog(tmp_path / "second", a_yml={"debian": {"src": "/mine.qcow2"}})
    assert read_catalog([first]) == {"debian": {"url": f"{URL}b"}, "only": {"url": f"{URL}only"}}
    assert read_catalog([first, second])["debian"] == {"src": "/mine.qcow2"}
    assert read_catalog([second, first])["debian"] == {"url": f"{URL}b"}
    assert read_catalog([]) == {}
    assert read_catalog([create_catalog(tmp_path / "third", a_yml={"netinst": {"iso": f"{URL}a.iso"}})])["netinst"]


def test_lookup_merges_directories(tmp_path: Path) -> None:
    create_catalog(tmp_path / "images.d", a_yml={"debian": {"url": f"{URL}a"}})
    loader = DataLoader()
    loader.set_basedir(str(tmp_path))
    lookup = LookupModule(loader=loader)
    assert lookup.run(["images.d", str(tmp_path / "images.d")]) == [{"debian": {"url": f"{URL}a"}}]
    assert lookup.run([]) == [{}]
    with pytest.raises(AnsibleLookupError, match="none is not a directory on the control node; create it"):
        lookup.run(["none"])


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("a: [b", "is not valid YAML ("),
        ("\x80", "is not valid YAML ("),
        ("", "has no images; it must be a dictionary of images by name."),
        ("- a", "has no images; it must be a dictionary"),
        ({"a": None}, "Image 'a' in {}/x.yml has no options; set at least url."),
        ({"a": {}}, "Image 'a' in {}/x.yml must have exactly one source; set one of "),
        ({"a": {"url": URL, "src": "/x"}}, "must have exactly one source"),
        (
            {"a": {"url": URL, "chekcsum": "x"}},
            "Image 'a' in {}/x.yml: unknown option 'chekcsum'; did you mean 'checksum'?",
        ),
        ({"a": {"url": URL, "pool": "p"}}, "unknown option 'pool'"),
        ({"a": {"url": URL, "_source": {}}}, "unknown option '_source'"),
    ],
)
def test_invalid_catalog_file_is_rejected(tmp_path: Path, content: Any, message: str) -> None:
    create_catalog(tmp_path)
    if isinstance(content, str):
        (tmp_path / "x.yml").write_bytes(content.encode("latin-1"))
    else:
        create_catalog(tmp_path, x_yml=content)
    with pytest.raises(AnsibleLookupError) as caught:
        LookupModule(loader=DataLoader()).run([str(tmp_path)])
    assert message.format(tmp_path) in str(caught.value)


def test_unreadable_catalog_file(tmp_path: Path) -> None:
    (tmp_path / "x.yml").mkdir()
    with pytest.raises(AnsibleLookupError, match=r"x\.yml cannot be read \(Is a directory\); check its permissions"):
        LookupModule(loader=DataLoader()).run([str(tmp_path)])


CATALOG = {"debian12": {"url": f"{URL}debian12", "os": "debian12", "version": "7", "timeout": 60}}
OSINFO_IMAGES = [
    {"name": "debian12", "url": f"{URL}old", "os": "debian12", "description": "Debian 12", "format": "qcow2"},
    {"name": "rocky8", "url": f"{URL}rocky8", "os": "rocky8", "description": "Rocky Linux 8", "format": "qcow2"},
]


@pytest.mark.parametrize(
    ("template", "expected"),
    [
        ({"name": "a", "image": "debian12"}, {"name": "a", "pool": "p", **CATALOG["debian12"]}),
        (
            {"name": "a", "image": "debian12", "version": "8", "pool": "q", "os": ""},
            {"name": "a", "pool": "q", **CATALOG["debian12"], "version": "8", "os": ""},
        ),
        (
            {"name": "a", "image": "rocky8"},
            {"name": "a", "pool": "p", "url": f"{URL}rocky8", "os": "rocky8", "description": "Rocky Linux 8"},
        ),
        ({"name": "a", "src": "/x"}, {"name": "a", "pool": "p", "src": "/x"}),
        ({"name": "a", "image": "", "src": "/x"}, {"name": "a", "pool": "p", "src": "/x"}),
        ({"name": "a", "image": "gone", "state": "absent"}, {"name": "a", "pool": "p", "state": "absent"}),
    ],
)
def test_image_name_is_replaced_by_image_options(template: dict[str, Any], expected: dict[str, Any]) -> None:
    assert resolve_images([template], CATALOG, "p", OSINFO_IMAGES) == [expected]


def test_catalog_and_pool_are_optional() -> None:
    assert resolve_images([{"name": "a", "src": "/x"}]) == [{"name": "a", "pool": "default", "src": "/x"}]


@pytest.mark.parametrize(
    ("template", "message"),
    [
        (
            {"name": "a", "image": "debian"},
            (
                "Template 'a': image 'debian' is neither in an image catalog nor in the osinfo-db of the host; "
                "use a similar image (debian12), or add it to your image catalog."
            ),
        ),
        (
            {"name": "a", "image": "zzz"},
            (
                "Template 'a': image 'zzz' is neither in an image catalog nor in the osinfo-db of the host; "
                "add it to your image catalog."
            ),
        ),
        (
            {"name": "a", "image": "debian12", "url": URL},
            "Template 'a': image and url are mutually exclusive; remove one of them.",
        ),
        (
            {"name": "a", "image": "debian12", "iso": "media/a.iso"},
            "Template 'a': image and iso are mutually exclusive; remove one of them.",
        ),
        ({"name": "a", "imag": "x"}, "Template 'a': unknown option 'imag'; did you mean 'image'?"),
        ({"image": "debian12"}, "Template entry 1 has no name; set 'name'."),
        ("debian12", "Template entry 1 has no name; set 'name'."),
    ],
)
def test_invalid_template_is_rejected(template: Any, message: str) -> None:
    with pytest.raises(AnsibleFilterError) as caught:
        resolve_images([template], CATALOG, "p", OSINFO_IMAGES)
    assert str(caught.value) == message


def test_catalog_of_the_role_uses_libosinfo_names() -> None:
    shipped = read_catalog([SHIPPED])
    assert "debian12" in shipped
    assert [name for name, entry in shipped.items() if entry["os"] != name] == []
    assert [name for name, entry in shipped.items() if not entry["url"].startswith("https://")] == []


@pytest.mark.parametrize("version", ["24.10", "2026-09-01", "010", "1_0", "2026-13-45"])
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_names_and_versions_stay_as_they_are_written(tmp_path: Path, version: str, encoding: str) -> None:
    text = f"{version}:\r\n  url: {URL}\r\n  version: {version}\r\n  defaults: {{vcpus: 2}}\r\n"
    (tmp_path / "caf\udce9.yml").write_text(text, encoding)
    assert read_catalog([tmp_path]) == {version: {"url": URL, "version": version, "defaults": {"vcpus": 2}}}


LIMITS = {
    "size": ("#" * 2**20 + "\n", "more than 1 MiB"),
    "levels": ("[" * 51 + "]" * 51, "more than 50 levels"),
    "aliases": ("a0: &a0 x\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40)), "aliases expand"),
    "cycle": ("a: &a {defaults: *a}", "aliases expand"),
}


@pytest.mark.parametrize(("text", "message"), LIMITS.values(), ids=LIMITS)
def test_limits(tmp_path: Path, text: str, message: str) -> None:
    with pytest.raises(AnsibleLookupError, match=message):
        LookupModule(DataLoader()).run([str(create_catalog(tmp_path, a_yml=text))], {})
