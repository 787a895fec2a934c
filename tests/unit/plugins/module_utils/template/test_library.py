# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The template library: descriptors, versions, and lookup."""

from __future__ import annotations

import itertools
import json
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import NotFoundError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates import library
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import (
    SCHEMA_VERSION,
    Template,
    check_schema_version,
    check_template_name,
    find_template,
    read_descriptor,
    version_key,
)

TEMPLATE = Template("web", "1", "images", "/images/web+1.template.qcow2", 4096, 512, "a" * 64, os="debian12")


def descriptor_with(**changed: Any) -> bytes:
    """Return the descriptor of the template with other values."""
    return json.dumps({**json.loads(TEMPLATE.to_json()), **changed}).encode()


def test_descriptor_round_trip() -> None:
    assert read_descriptor("images", TEMPLATE.path, TEMPLATE.to_json()) == TEMPLATE
    assert b"/images" not in TEMPLATE.to_json()


@pytest.mark.parametrize(
    "content",
    [
        b"",
        bytes(40),
        b"[]",
        b"{}",
        b"3",
        b"\xff\xfe",
        TEMPLATE.to_json()[:-3],
        b'{"name": "web", "colour": "red"}',
        descriptor_with(size="512"),
        descriptor_with(defaults=[]),
        descriptor_with(form="2"),
        descriptor_with(form=99, name=None),
    ],
)
def test_invalid_descriptor_is_not_a_template(content: bytes) -> None:
    assert read_descriptor("images", "/x", content) is None


def test_unknown_keys_are_preserved() -> None:
    newer = descriptor_with(colour="red", form=SCHEMA_VERSION)
    template = read_descriptor("images", TEMPLATE.path, newer)
    assert template == replace(TEMPLATE, unknown_keys={"colour": "red"})
    assert json.loads(template.to_json()) == json.loads(newer)


def test_descriptor_of_version_1() -> None:
    """Its memory is in bytes; the option counts plain numbers in MiB."""
    old = {**json.loads(TEMPLATE.to_json()), "defaults": {"vcpus": 2, "memory": 1024**3}}
    del old["form"]
    expected = replace(TEMPLATE, defaults={"vcpus": 2, "memory": "1GiB"})
    assert read_descriptor("images", TEMPLATE.path, json.dumps(old).encode()) == expected


@pytest.mark.parametrize("changed", [{}, {"capacity": "many"}, {"defaults": [], "os": 3}])
def test_descriptor_of_a_newer_version_is_listed_and_rejected(changed: dict[str, Any]) -> None:
    template = read_descriptor("images", TEMPLATE.path, descriptor_with(form=SCHEMA_VERSION + 1, **changed))
    assert template is not None
    assert (template.label, template.form) == ("web:1", SCHEMA_VERSION + 1)
    with pytest.raises(ValidationError, match="'web:1' in pool 'images' requires a newer version"):
        check_schema_version(template)


def test_order_of_versions() -> None:
    ordered = ["1", "2", "2.1", "2.9", "2.10", "9", "10", "2026.1"]
    shuffled = (
        sorted(versions, key=version_key)
        for versions in itertools.islice(itertools.permutations(ordered), 0, None, 997)
    )
    assert all(versions == ordered for versions in shuffled)


@pytest.mark.parametrize(("name", "version"), [("a:b", "1"), ("a+b", "1"), ("", "1"), ("-a", "1"), ("a", "1 2")])
def test_invalid_names_are_rejected(name: str, version: str) -> None:
    with pytest.raises(ValidationError, match="letters"):
        check_template_name(name, version)


def test_version_latest_is_reserved() -> None:
    with pytest.raises(ValidationError, match="version 'latest' is reserved"):
        check_template_name("web", "latest")


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch) -> Hypervisor:
    """Return a host with three templates and without pools to refresh."""

    class Connection:
        def listAllStoragePools(self, _flags: int = 0) -> list[Any]:
            return []

    versions = [replace(TEMPLATE, version=version) for version in ("9", "10")]
    monkeypatch.setattr(library, "_read_all", lambda _host: [replace(TEMPLATE, name="db"), *versions])
    return Hypervisor(Connection(), "fake:///")


@pytest.mark.parametrize(
    ("reference", "label"), [("web", "web:10"), ("web:latest", "web:10"), ("web:9", "web:9"), ("db", "db:1")]
)
def test_name_without_version_selects_the_newest(host: Hypervisor, reference: str, label: str) -> None:
    assert find_template(host, reference).label == label


def test_newest_version_is_selected_even_if_unsupported(monkeypatch: pytest.MonkeyPatch, host: Hypervisor) -> None:
    """A VM must not be created from an older version without notice; the template is rejected later
    (test_health.py).
    """
    versions = [TEMPLATE, replace(TEMPLATE, version="2", form=SCHEMA_VERSION + 1)]
    monkeypatch.setattr(library, "_read_all", lambda _host: versions)
    assert find_template(host, "web").label == "web:2"


@pytest.mark.parametrize(
    ("reference", "alternatives"), [("nix", "db, web"), ("nix:1", "db, web"), ("web:11", "web:9, web:10")]
)
def test_error_lists_existing_templates(host: Hypervisor, reference: str, alternatives: str) -> None:
    with pytest.raises(NotFoundError, match=rf"use one of: {alternatives}\.$"):
        find_template(host, reference)
