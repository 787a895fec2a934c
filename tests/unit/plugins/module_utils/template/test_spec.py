# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of templates, and messages for invalid ones."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.spec import TemplateSpec, template_options

DIGEST = "0123456789abcdef" * 4
MODULE_ARGS = {"path": None, "size": 7, "format": "raw", "sha256": DIGEST, "capacity": 7}


def spec(**params: Any) -> TemplateSpec:
    """Return the spec for options; the others have their default values."""
    defaults = {name: option.get("default") for name, option in template_options().items()}
    return TemplateSpec.from_params({**defaults, "name": "web", "timeout": 9, **params}, "/work")


@pytest.mark.parametrize(("params", "version"), [({}, "1"), ({"version": "2.0"}, "2.0"), ({"state": "absent"}, None)])
def test_default_version(params: dict[str, Any], version: str | None) -> None:
    assert spec(**params).version == version


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (None, None),
        ({}, {}),
        ({"vcpus": None, "memory": None}, {}),
        ({"vcpus": 2, "memory": "2GiB"}, {"vcpus": 2, "memory": "2GiB"}),
        ({"disks": [{"name": None, "size": "9GiB"}], "nics": []}, {"disks": [{"size": "9GiB"}], "nics": []}),
        ({"cloud_init": {"users": [{"name": "ann", "sudo": None}]}}, {"cloud_init": {"users": [{"name": "ann"}]}}),
    ],
)
def test_unset_defaults_are_dropped(options: dict[str, Any] | None, expected: dict[str, Any] | None) -> None:
    assert spec(defaults=options).defaults == expected


@pytest.mark.parametrize(
    ("params", "source_type", "file", "on_control_node"),
    [
        ({"path": "/images/a.raw"}, "path", "/images/a.raw", False),
        ({"url": "https://example.org/a"}, "url", None, False),
        ({"src": "a.qcow2", "_local": MODULE_ARGS}, "src", None, True),
        ({"src": "a.qcow2", "_local": {**MODULE_ARGS, "path": "/tmp/a"}}, "src", "/tmp/a", False),
    ],
)
def test_source_of_the_image(params: dict[str, Any], source_type: str, file: str | None, on_control_node: bool) -> None:
    template_spec = spec(**params)
    assert template_spec.origin is not None
    assert (template_spec.origin.source_type, template_spec.origin.file, template_spec.origin.on_control_node) == (
        source_type,
        file,
        on_control_node,
    )


def test_source_is_ignored_for_state_absent() -> None:
    assert spec(state="absent", src="a.qcow2").origin is None


def test_secrets_of_a_url_are_not_in_messages() -> None:
    origin = spec(url="https://me:secret@example.org/a.qcow2?token=secret").origin
    assert origin is not None
    assert origin.display_name == "https://example.org/a.qcow2"
    assert "secret" not in origin.label


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"name": "a:b"}, "'a:b'"),
        ({"name": "a+b"}, "'a+b'"),
        ({"name": ".a"}, "'.a'"),
        ({"name": "a" * 101}, "100 characters"),
        ({"version": ""}, "version"),
        ({"version": "1/2"}, "'1/2'"),
        ({"src": "a", "path": "/b"}, "are mutually exclusive"),
        ({"path": "/b", "url": "http://c/"}, "are mutually exclusive"),
        ({"path": "images/a"}, "must be an absolute path"),
        ({"url": "ftp://example.org/a"}, "http://"),
        ({"url": "/srv/a"}, "http://"),
        ({"src": "a"}, "full name, kvmops.datacenter."),
        ({"checksum": f"sha256:{DIGEST}"}, "src, path or url"),
        ({"path": "/a", "checksum": DIGEST[:40]}, "sha256:"),
        ({"path": "/a", "checksum": f"md5:{DIGEST[:32]}"}, "sha256:"),
        ({"path": "/a", "checksum": f"sha256:{DIGEST[1:]}"}, "64 digits"),
        ({"path": "/a", "checksum": f"sha512:{DIGEST}"}, "128 digits"),
        ({"path": "/a", "checksum": "https://b/SUMS"}, "set checksum to the digest of path"),
        ({"checksum": "https://b/SUMS"}, "src, path or url"),
        ({"url": "https://a/b", "checksum": "ftp://b/SUMS"}, "sha256:"),
        ({"url": "https://a/b", "checksum_keyring": "/keys"}, "set checksum to its URL"),
        (
            {"url": "https://a/b", "checksum": f"sha256:{DIGEST}", "checksum_keyring": "/keys"},
            "set checksum to its URL",
        ),
        ({"url": "https://a/b", "checksum": "https://b/SUMS", "checksum_keyring": "keys"}, "must be an absolute path"),
        ({"defaults": {"vcpus": 0}}, "defaults: vcpus"),
        ({"defaults": {"memory": "4GB"}}, "GiB"),
        ({"defaults": {"memory": "four"}}, "defaults: memory"),
        ({"defaults": {"nics": [{"mac": "52:54:00:00:00:01"}]}}, "defaults are invalid"),
        ({"defaults": {"disks": [{"size": "much"}]}}, "'much'"),
        ({"defaults": {"colour": "red"}}, "colour"),
    ],
)
def test_invalid_options_are_rejected_in_one_sentence(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError) as caught:
        spec(**params)
    sentence = str(caught.value)
    assert message in sentence
    assert "emplate" in sentence
    assert sentence.endswith(".")
    assert "\n" not in sentence
