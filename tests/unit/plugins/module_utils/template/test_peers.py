# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates from other hypervisors.

The templates of peers are fakes, because libvirt's test driver does not store the content of volumes. Integration tests
use real peers.
"""

from __future__ import annotations

import hashlib
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.urls import encrypted_uri
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import peers, resource
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.changes import ImportTemplate
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.peers import FromPeer
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.spec import TemplateSpec

CONTENT = b"image"
DIGEST = hashlib.sha256(CONTENT).hexdigest()
SOURCE = {"sha256": "1" * 64, "url": "https://web/a.qcow2"}
DEFAULTS = {"vcpus": 2}
PEER_TEMPLATE = Template(
    "web", "1", "p", "/p/i", 8, len(CONTENT), DIGEST, os="debian12", defaults=DEFAULTS, source=SOURCE
)
FIRST, SECOND = "qemu+ssh://root@one/system?no_tty=1", "qemu+tls://two/system"


@pytest.mark.parametrize(
    ("uri", "expected"),
    [
        ("qemu+ssh://root@one/system", FIRST),
        ("qemu+ssh://one/system?command=/bin/s", "qemu+ssh://one/system?command=/bin/s&no_tty=1"),
        ("qemu+libssh2://one/system", "qemu+libssh2://one/system?no_tty=1"),
        ("qemu://one/system", "qemu://one/system"),
        (SECOND, SECOND),
        ("test:///default", "test:///default"),
    ],
)
def test_connection_uri_of_a_peer(uri: str, expected: str) -> None:
    assert encrypted_uri("peers", uri) == expected


@pytest.mark.parametrize(
    ("uri", "message"),
    [
        ("one", "'one' is not a libvirt URI"),
        ("qemu:one", "is not a libvirt URI"),
        ("qemu+tcp://u:secret@one/system", "'qemu+tcp://one/system' is not encrypted"),
        ("qemu+ext://one/system", "is not encrypted"),
    ],
)
def test_invalid_peer_uri_is_rejected(uri: str, message: str) -> None:
    with pytest.raises(ValidationError) as caught:
        encrypted_uri("peers", uri)
    assert message in str(caught.value)


def peers_with(monkeypatch: pytest.MonkeyPatch, **templates: Template | KvmError | None) -> list[str]:
    """Replace the query of peers by these templates or errors, by host name. Return the list of queried hosts."""
    queried = []

    def find(uri: str, label: str) -> Template | None:
        assert label == "web:1"
        name = next(name for name in templates if f"{name}/" in uri)
        queried.append(name)
        template = templates[name]
        if isinstance(template, KvmError):
            raise template
        return template

    monkeypatch.setattr(peers, "_find", find)
    return queried


@pytest.mark.parametrize(
    ("templates", "selected", "reasons", "queried"),
    [
        ({"one": PEER_TEMPLATE, "two": PEER_TEMPLATE}, FIRST, [], ["one"]),
        ({"one": None, "two": PEER_TEMPLATE}, SECOND, ["it does not have template web:1."], ["one", "two"]),
        ({"one": KvmError("It is off."), "two": PEER_TEMPLATE}, SECOND, ["It is off."], ["one", "two"]),
        (
            {"one": Template("web", "1", "p", "/p/i", 8, 5, "0" * 64), "two": PEER_TEMPLATE},
            SECOND,
            ["it has a different image for template web:1."],
            ["one", "two"],
        ),
        ({"one": None, "two": None}, None, ["it does not have template web:1."] * 2, ["one", "two"]),
    ],
)
def test_first_suitable_peer_is_used(
    monkeypatch: pytest.MonkeyPatch,
    templates: dict[str, Any],
    selected: str | None,
    reasons: list[str],
    queried: list[str],
) -> None:
    calls = peers_with(monkeypatch, **templates)
    source, warnings = peers.find_peer_template("web:1", [FIRST, SECOND], lambda template: template.sha256 == DIGEST)
    assert (source.uri if source else None) == selected
    display_urls = ["qemu+ssh://one/system", "qemu+tls://two/system"]
    assert warnings == [f"peer {url} skipped: {reason}" for url, reason in zip(display_urls, reasons)]
    assert calls == queried
    if source:
        assert (source.template, source.required_space, source.capacity, source.digests) == (
            PEER_TEMPLATE,
            len(CONTENT),
            8,
            SOURCE,
        )


def test_unresponsive_peer_is_skipped(monkeypatch: pytest.MonkeyPatch) -> None:
    error = WaitTimeoutError("no response within 30 s.")
    peers_with(monkeypatch, one=error, two=PEER_TEMPLATE)
    assert peers.find_peer_template("web:1", [FIRST], lambda _template: True) == (
        None,
        ["peer qemu+ssh://one/system skipped: no response within 30 s."],
    )


def plan_import(**options: Any) -> tuple[ImportTemplate, list[str]]:
    """Return the import of a template that a peer may have, and the warnings. It uses libvirt's test driver."""
    spec = TemplateSpec("web", "1", pool="default-pool", peers=(FIRST,), **options)
    with connect("test:///default") as host:
        (outcome,) = resource.converge_templates(host, [spec], dry_run=True)
    if outcome.error:
        raise outcome.error
    (change,) = outcome.plan.changes
    assert isinstance(change, ImportTemplate)
    return change, outcome.plan.warnings


@pytest.mark.parametrize("origin", [None, ImageRef("url", "https://web/a.qcow2")])
def test_unset_options_come_from_the_peer(monkeypatch: pytest.MonkeyPatch, origin: ImageRef | None) -> None:
    peers_with(monkeypatch, one=PEER_TEMPLATE)
    change, warnings = plan_import(origin=origin, description="mine", os="")
    assert change.summary == "import qemu+ssh://one/system as template web:1 into pool default-pool"
    assert (change.description, change.os, change.defaults) == ("mine", None, DEFAULTS)
    assert isinstance(change.source, FromPeer)
    assert warnings == []


def test_source_is_used_if_no_peer_has_the_image(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """The peer has a template with another image."""
    image = tmp_path / "disk.raw"
    image.write_bytes(bytes(510) + b"\x55\xaa" + bytes(512))
    url = f"file://{image}"
    peers_with(monkeypatch, one=PEER_TEMPLATE)
    change, warnings = plan_import(origin=ImageRef("url", url), workdir=str(tmp_path))
    assert change.summary == f"import {url} as template web:1 into pool default-pool"
    assert (change.os, change.defaults, isinstance(change.source, FromPeer)) == (None, {}, False)
    prefix = "peer qemu+ssh://one/system skipped"
    assert warnings == [f"{prefix}: it has a different image for template web:1."]


@pytest.mark.parametrize(
    "template", [None, replace(PEER_TEMPLATE, source={"iso": "p/a.iso"}), replace(PEER_TEMPLATE, form=99)]
)
def test_missing_template_without_another_source(monkeypatch: pytest.MonkeyPatch, template: Template | None) -> None:
    peers_with(monkeypatch, one=template)
    with pytest.raises(KvmError, match=r"is not available from its peers and has no other source: peer .* skipped"):
        plan_import()


@pytest.mark.parametrize(("content", "error"), [(CONTENT, ""), (b"other", "does not match its descriptor")])
def test_downloaded_image_is_compared_with_the_descriptor(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, content: bytes, error: str
) -> None:
    def download(uri: str, template: Template, target: str) -> str:
        assert (uri, template) == (FIRST, PEER_TEMPLATE)
        Path(target).write_bytes(content)
        return hashlib.sha256(content).hexdigest()

    monkeypatch.setattr(peers, "_download", download)
    source = FromPeer(ImageRef("peer", "one"), uri=FIRST, template=PEER_TEMPLATE)
    if error:
        with pytest.raises(KvmError, match=error), peers.download_from_peer(source, str(tmp_path), 5):
            pytest.fail("a wrong image was used")
    else:
        with peers.download_from_peer(source, str(tmp_path), 5) as prepared:
            assert Path(prepared.path).read_bytes() == CONTENT
            assert (prepared.size, prepared.capacity, prepared.sha256, prepared.source) == (
                len(CONTENT),
                8,
                DIGEST,
                SOURCE,
            )
    assert list(tmp_path.iterdir()) == []
