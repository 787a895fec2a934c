# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validation of installation parameters, and its messages."""

from __future__ import annotations

import re
from dataclasses import fields
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.install_config import (
    InstallConfig,
    validate_config,
)

DISK = "/dev/vda"
USER = {"user": "me", "user_password": "pw"}
OPTIONS = {
    "target_disk": "The target disk",
    "user": "install.user.name",
    "user_realname": "install.user.full_name",
    "user_password": "install.user.password",
}
SECRETS = ("admin_password", "user_password", "product_key")
KEY = "AB1CD-23456-34567-45678-56789"

VALID_VALUES = {
    "target_disk": ["/dev/sda", "/dev/disk/by-id/virtio-1.2_3:4"],
    "hostname": ["web1", "Web-1.example.org", "a", "x" * 63],
    "admin_password": ["a", "S3cret&<#!%;|~", "a-b", "x" * 127],
    "user_password": ["p", "*?()[]{}^"],
    "user": ["me", "_a", "web-1_x", "rooty"],
    "user_realname": ["Me", "Mé B. Myself-Else", "a@b"],
    "language": ["C", "de", "de_DE", "de-DE", "de_DE.UTF-8", "ca_ES@valencia"],
    "keyboard": ["de", "de-latin1", "de_DE"],
    "timezone": ["UTC", "Europe/Berlin", "Etc/GMT+1", "America/Argentina/Buenos_Aires"],
    "product_key": [KEY],
}

# Characters that end a value in some script, or start another syntax.
SHELL_CHARACTERS = ["a'b", 'a"b', "a\\b", "a$b", "a`b"]
SPECIAL_CHARACTERS = [
    *SHELL_CHARACTERS,
    "",
    " ",
    "a\nb",
    "a\n",
    "a\tb",
    "a  b",
    " a",
    "a ",
    "a\x00b",
    "a\x1bb",
    "a\u202eb",
]
INVALID_VALUES = {
    "target_disk": ["vda", "/dev/", "/dev/vda vdb", "C"],
    "hostname": ["-a", "a-", "a_b", "a..b", "x" * 64, "a b", ".".join(["x" * 60] * 5)],
    "admin_password": ["-n", "a b", "é", "x" * 128],
    "user_password": ["-n", "a b", "é", "x" * 128],
    "user": ["root", "administrator", "Me", "1a", "-a", "a b", "é", "x" * 33],
    "user_realname": ["a:b", "a,b", "a&b", "a<b", "a;b"],
    "language": ["d", "deutsch", "de DE", "de_DE;x"],
    "keyboard": ["de us", "-de", "de;x"],
    "timezone": ["/Europe", "Europe/", "../x", "Europe Berlin"],
    "product_key": ["x", KEY[:-1], KEY.replace("-", "")],
}


def _config(name: str, value: str) -> InstallConfig:
    values: dict[str, Any] = {**({} if name == "target_disk" else {"target_disk": DISK}), name: value}
    return InstallConfig(**({**USER, **values} if name.startswith("user") else values))


@pytest.mark.parametrize(
    ("name", "value"), [(name, value) for name, values in VALID_VALUES.items() for value in values]
)
def test_valid_values(name: str, value: str) -> None:
    assert value in validate_config(_config(name, value)).values()


@pytest.mark.parametrize(
    ("name", "value"),
    [(name, value) for name, values in INVALID_VALUES.items() for value in [*values, *SPECIAL_CHARACTERS]],
)
def test_invalid_value_is_rejected_with_the_name_of_its_option(name: str, value: str) -> None:
    with pytest.raises(ValidationError) as caught:
        validate_config(_config(name, value))
    message = str(caught.value)
    displayed_value = "" if name in SECRETS else f" {value!r}"
    option = OPTIONS.get(name, f"install.{name}")
    assert re.fullmatch(rf"{re.escape(option + displayed_value)} is not supported by installers; use [^\n]+\.", message)
    assert message.isprintable()


def test_all_fields_have_test_values() -> None:
    assert VALID_VALUES.keys() == INVALID_VALUES.keys() == {config_field.name for config_field in fields(InstallConfig)}


def test_secrets_are_not_in_the_representation() -> None:
    text = repr(InstallConfig(DISK, **dict.fromkeys(SECRETS, "geheim")))
    assert "geheim" not in text
    assert "/dev/vda" in text


@pytest.mark.parametrize(
    ("values", "missing"),
    [
        ({"user": "me"}, "install.user.password"),
        ({"user_password": "pw"}, "install.user.name"),
        ({"user_realname": "Me"}, "install.user.name and install.user.password"),
    ],
)
def test_incomplete_user_is_rejected(values: dict[str, str], missing: str) -> None:
    with pytest.raises(ValidationError, match=rf"install\.user requires {missing}; set it, or remove install\.user"):
        validate_config(InstallConfig(DISK, **values))


def test_parameters_of_libosinfo() -> None:
    assert validate_config(InstallConfig(DISK)) == {"target-disk": DISK}
    assert validate_config(InstallConfig(DISK, hostname="web1", **USER)) == {
        "target-disk": DISK,
        "hostname": "web1",
        "user-login": "me",
        "user-realname": "me",
        "user-password": "pw",
    }
