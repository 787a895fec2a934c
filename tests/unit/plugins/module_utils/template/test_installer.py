# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates from installation media.

Pools are fakes, because libvirt's test driver does not return the content of volumes. libosinfo is also a fake;
qemu-img is the real program.
"""

from __future__ import annotations

import json
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.check_mode import AssumedObjects
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    NotFoundError,
    ValidationError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media import listing, readers
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.media import OsMedium
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.requirements import OsRequirements
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import (
    Template,
    find_template,
    image_name,
    read_descriptor,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.medium import medium_problem
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import installer
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.changes import ImportTemplate
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.installer import (
    create_empty_image,
    inspect_iso,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.iso_source import IsoSource, IsoSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.plan import plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.resource import with_detected_values
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.spec import TemplateSpec, template_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.state import TemplateState, template_facts

from tests.unit.plugins.module_utils.media.discs import (
    boot_entry,
    boot_record,
    create_iso,
    descriptor,
    primary,
    validation_entry,
)
from tests.unit.plugins.module_utils.media.fake_pools import Pool, Volume, host_with

EFI = create_iso(catalog=validation_entry(0xEF) + boot_entry())
PLAIN = create_iso(primary(volume="Plain"), boot_record(), descriptor(255))
HOST = host_with(
    Pool("one", Volume("w.iso", create_iso()), Volume("efi.iso", EFI), Volume("twice.iso", create_iso())),
    Pool(
        "two",
        Volume("twice.iso", create_iso()),
        Volume("plain.iso", PLAIN),
        Volume("cut.iso", create_iso(), size=40_000),
    ),
    Pool("off", Volume("o.iso", create_iso()), active=False),
)
SIZES = {"vcpus": 2, "memory": "4GiB"}


def spec(**params: Any) -> TemplateSpec:
    defaults = {name: option.get("default") for name, option in template_options().items()}
    return TemplateSpec.from_params({**defaults, "name": "inst", "timeout": 30, **params}, "/work")


@pytest.fixture(autouse=True)
def _libosinfo(monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace libosinfo by a fake that knows one operating system."""
    os_medium = OsMedium("wonder1", "x86_64", False, True, "", "", ())
    requirements = OsRequirements("Wonder", 2, 4 * GIB, 9 * GIB, True, True, False)

    def identify_medium(ids: Any, _size: int) -> OsMedium | None:
        return os_medium if ids["volume-id"].startswith("Wonder") else None

    def os_requirements(os_id: str) -> OsRequirements:
        if os_id != "wonder1":
            raise NotFoundError(f"The OS '{os_id}' is not known.")
        return requirements

    monkeypatch.setattr(listing, "identify_medium", identify_medium)
    monkeypatch.setattr(installer, "os_requirements", os_requirements)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"iso": "a.iso", "vm": "web01"}, "vm and iso are mutually exclusive"),
        ({"iso": "a.iso", "path": "/a"}, "path and iso are mutually exclusive"),
        ({"iso": "a.iso", "checksum": f"sha256:{'0' * 64}"}, "checksum is not supported with iso"),
        ({"iso": "a.iso", "seal": True}, "seal requires vm or volume"),
        ({"iso": "ftp://h/a.iso"}, "iso 'ftp://h/a.iso' is not supported"),
        ({"iso": "https://u:secret@h/a.iso?k=1"}, "iso 'https://h/a.iso' is not supported"),
    ],
)
def test_invalid_options_are_rejected(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=rf"^Template 'inst': {message}.*\.$") as caught:
        spec(**params)
    assert "secret" not in str(caught.value)


def test_medium_is_ignored_for_state_absent() -> None:
    assert spec(iso="a.iso").capture == IsoSpec("a.iso")
    assert spec(iso="a.iso", state="absent").capture is None
    assert spec().capture is None


@pytest.mark.parametrize(
    ("iso", "os_id", "location", "detected_os", "capacity", "defaults"),
    [
        ("w.iso", None, "one/w.iso", "wonder1", 9 * GIB, SIZES),
        ("one/w.iso", None, "one/w.iso", "wonder1", 9 * GIB, SIZES),
        ("/iso/w.iso", None, "one/w.iso", "wonder1", 9 * GIB, SIZES),
        ("two/twice.iso", None, "two/twice.iso", "wonder1", 9 * GIB, SIZES),
        ("efi.iso", None, "one/efi.iso", "wonder1", 9 * GIB, {**SIZES, "firmware": "efi"}),
        ("plain.iso", None, "two/plain.iso", "", 20 * GIB, {}),
        ("plain.iso", "wonder1", "two/plain.iso", "wonder1", 9 * GIB, SIZES),
        ("w.iso", "mine", "one/w.iso", "mine", 20 * GIB, {}),
        ("w.iso", "", "one/w.iso", "", 20 * GIB, {}),
    ],
)
def test_inspect_a_medium(
    iso: str, os_id: str | None, location: str, detected_os: str, capacity: int, defaults: dict[str, Any]
) -> None:
    source = inspect_iso(HOST, IsoSpec(iso), os_id, None, 30)
    assert (source.location, source.os, source.capacity, source.defaults) == (location, detected_os, capacity, defaults)


def test_inspect_a_medium_without_libosinfo(monkeypatch: pytest.MonkeyPatch) -> None:
    def missing(_ids: Any, _size: int) -> None:
        raise KvmError("libosinfo is missing.")

    monkeypatch.setattr(listing, "identify_medium", missing)
    assert inspect_iso(HOST, IsoSpec("w.iso"), None, None, 30).os == ""


@pytest.mark.parametrize(
    ("iso", "message"),
    [
        ("none.iso", "iso: volume 'none.iso' does not exist in any active pool on fake:///; check the name."),
        ("one/none.iso", "iso: volume 'none.iso' does not exist in pool 'one'"),
        ("o.iso", "does not exist in any active pool"),
        ("off/o.iso", "Pool 'off' is not active"),
        ("missing/o.iso", "Pool 'missing' does not exist"),
        ("twice.iso", "exists in several pools; use one of one/twice.iso, two/twice.iso."),
        ("cut.iso", "Volume 'cut.iso' of pool 'two' is truncated"),
        ("/etc/hostname", "The file /etc/hostname is not an ISO 9660 image"),
        ("/none.iso", "The file /none.iso cannot be read"),
        ("http://127.0.0.1:9/a.iso", "The URL http://127.0.0.1:9/a.iso cannot be read"),
    ],
)
def test_invalid_or_missing_medium_is_rejected(iso: str, message: str) -> None:
    Path("/etc/hostname").write_text("host\n")
    with pytest.raises(ValidationError) as caught:
        inspect_iso(HOST, IsoSpec(iso), None, None, 30)
    assert message in str(caught.value)


TEMPLATE = Template(
    "inst", "1", "one", "/iso/x", 9 * GIB, 1, "0" * 64, os="wonder1", defaults=SIZES, source={"iso": "one/w.iso"}
)
EXISTING = TemplateState(template=TEMPLATE)


@pytest.mark.parametrize("iso", ["w.iso", "one/w.iso"])
def test_existing_template_of_the_same_medium(iso: str) -> None:
    source = inspect_iso(host_with(), IsoSpec(iso), None, TEMPLATE.source, 30)
    assert plan(spec(iso=iso), EXISTING, source).changes == []


@pytest.mark.parametrize("iso", ["other.iso", "two/w.iso", "/w.iso", "http://h/w.iso"])
def test_existing_template_of_another_medium(iso: str) -> None:
    source = inspect_iso(host_with(), IsoSpec(iso), None, TEMPLATE.source, 30)
    with pytest.raises(ValidationError, match=r"was not created from medium .*; set a new version"):
        plan(spec(iso=iso), EXISTING, source)


@pytest.mark.parametrize(
    ("options", "expected_os", "defaults"),
    [
        ({}, "wonder1", SIZES),
        ({"os": "mine", "defaults": {"memory": "1GiB"}}, "mine", {"memory": "1GiB"}),
        ({"os": "", "defaults": {}}, None, {}),
    ],
)
def test_import_with_detected_values(
    tmp_path: Path, options: dict[str, Any], expected_os: str | None, defaults: dict[str, Any]
) -> None:
    template_spec = spec(iso="w.iso", pool="one", **options)
    source = inspect_iso(HOST, IsoSpec("w.iso"), None, None, 30)
    (change,) = plan(with_detected_values(template_spec, source), TemplateState(free=GIB), source).changes
    assert isinstance(change, ImportTemplate)
    assert change.summary == "import medium w.iso as template inst:1 into pool one"
    expected = change.expected("/iso/x")
    assert (expected.os, expected.defaults, expected.iso, expected.capacity) == (
        *(expected_os, defaults, "one/w.iso", 9 * GIB),
    )
    host = Hypervisor(None, "fake:///", _run)
    with create_empty_image(host, source, str(tmp_path)) as image:
        info = json.loads(subprocess.check_output(["qemu-img", "info", "--output=json", image.path]))
        assert (info["format"], info["virtual-size"], image.source) == ("qcow2", 9 * GIB, {"iso": "one/w.iso"})
        assert image.size == Path(image.path).stat().st_size < 1024**2
    assert list(tmp_path.iterdir()) == []


def _run(command: list[str]) -> tuple[int, str, str]:
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    return result.returncode, result.stdout, result.stderr


def test_medium_in_the_descriptor() -> None:
    assert read_descriptor("one", "/iso/x", TEMPLATE.to_json()) == TEMPLATE
    facts = template_facts(TEMPLATE)
    assert (facts["iso"], "checksum" in facts) == ("one/w.iso", False)
    assert image_name("inst", "1") == TEMPLATE.image


@pytest.mark.parametrize(
    ("location", "medium"),
    [
        ("one/w.iso", {"pool": "one", "volume": "w.iso"}),
        ("/srv/w.iso", {"path": "/srv/w.iso"}),
        ("https://h/a/w.iso?x=1", {"url": "https://h/a/w.iso?x=1"}),
        ("", {}),
    ],
)
def test_medium_as_drive_options(location: str, medium: dict[str, str]) -> None:
    assert replace(TEMPLATE, source={"iso": location} if location else {}).medium == medium


@pytest.mark.parametrize(
    ("location", "missing"),
    [
        ("one/w.iso", False),
        ("one/none.iso", True),
        ("off/o.iso", True),
        ("missing/o.iso", True),
        ("/iso/w.iso", False),
        ("/etc/hostname", False),
        ("/none.iso", True),
        ("http://h/a.iso", False),
        ("", False),
    ],
)
def test_missing_medium(location: str, missing: bool) -> None:
    Path("/etc/hostname").touch()
    template = replace(TEMPLATE, source={"iso": location})
    message = f"Template 'inst:1': its medium {location} does not exist; restore the medium, or delete the template."
    assert medium_problem(HOST, template) == (message if missing else "")


def test_medium_of_a_template_that_check_mode_assumes() -> None:
    host = host_with()
    params = {"name": "inst", "version": "1", "pool": "one", "iso": "one/w.iso", "capacity": GIB}
    host.assumed = AssumedObjects(pools={"one": {"target": "/iso"}}, templates=(params,))
    template = find_template(host, "inst")
    assert (template.medium, template.capacity) == ({"pool": "one", "volume": "w.iso"}, GIB)


def test_secrets_of_a_url_are_only_in_the_descriptor(monkeypatch: pytest.MonkeyPatch) -> None:
    url = "https://h/w.iso?token=1"
    medium = readers.in_volume(HOST, "one", Volume("w.iso", create_iso()), "/iso/w.iso", len(create_iso()))
    monkeypatch.setattr(readers, "at_url", lambda _url, _timeout: replace(medium, location={"url": "https://h/w.iso"}))
    source = inspect_iso(HOST, IsoSpec(url), None, None, 30)
    assert isinstance(source, IsoSource)
    assert (source.location, source.origin.display_name) == (url, "medium https://h/w.iso")
