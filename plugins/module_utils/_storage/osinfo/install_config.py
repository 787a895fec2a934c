# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Configuration of unattended installations: its options, the parameters of libosinfo, and the values that scripts
support.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from dataclasses import dataclass, field

from ..._core.errors import ValidationError


@dataclass(frozen=True)
class InstallConfig:
    """Configuration of an installation; None if not set. `target_disk` is a path in the guest, for example /dev/vda."""

    target_disk: str
    hostname: str | None = None
    admin_password: str | None = field(default=None, repr=False)
    user: str | None = None
    user_realname: str | None = None
    user_password: str | None = field(default=None, repr=False)
    language: str | None = None
    keyboard: str | None = None
    timezone: str | None = None
    product_key: str | None = field(default=None, repr=False)


@dataclass(frozen=True)
class _Rule:
    """Rule for a value: field of `InstallConfig`, parameter of libosinfo, option, pattern, and advice for messages."""

    name: str
    parameter: str
    option: str
    pattern: str
    advice: str
    secret: bool = False


# Scripts use a password between single quotes in a shell, after `echo`, and without quotes in lines of a preseed.
_PASSWORD = r"(?!-)[!#%&(-\[\]-_a-~]{1,127}"
_PASSWORD_ADVICE = "use up to 127 ASCII characters without spaces, quotes, $, ` and \\, not starting with -"
_LABEL = r"[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
HOSTNAME = rf"(?=.{{1,253}}\Z){_LABEL}(?:\.{_LABEL})*"

_RULES = (
    _Rule(
        *("target_disk", "target-disk", "The target disk", r"/dev/[A-Za-z0-9][A-Za-z0-9/_.:+-]*"),
        "use its path in the guest, such as /dev/vda",
    ),
    _Rule(
        *("hostname", "hostname", "install.hostname", HOSTNAME),
        "use letters and digits, with - only inside of a name, and dots between names",
    ),
    _Rule("admin_password", "admin-password", "install.admin_password", _PASSWORD, _PASSWORD_ADVICE, secret=True),
    _Rule(
        *("user", "user-login", "install.user.name", r"(?!(?:root|administrator)\Z)[a-z_][a-z0-9_-]{0,31}"),
        "use up to 32 lowercase letters, digits, - and _, starting with a letter; root and administrator are reserved",
    ),
    _Rule(
        *("user_realname", "user-realname", "install.user.full_name", r"[\w.@+-]+(?: [\w.@+-]+)*"),
        "use words of letters, digits and . - _ + @, separated by single spaces",
    ),
    _Rule("user_password", "user-password", "install.user.password", _PASSWORD, _PASSWORD_ADVICE, secret=True),
    _Rule(
        *("language", "l10n-language", "install.language", r"(?:C|[A-Za-z]{2,3})(?:[_.@-][A-Za-z0-9]{1,12})*"),
        "use the name of a locale, such as de_DE",
    ),
    _Rule(
        *("keyboard", "l10n-keyboard", "install.keyboard", r"[A-Za-z0-9][A-Za-z0-9_.-]*"),
        "use the name of a layout, such as de",
    ),
    _Rule(
        *(
            "timezone",
            "l10n-timezone",
            "install.timezone",
            r"[A-Za-z0-9][A-Za-z0-9+_-]*(?:/[A-Za-z0-9][A-Za-z0-9+_-]*)*",
        ),
        "use the name of a time zone, such as Europe/Berlin",
    ),
    _Rule(
        *("product_key", "reg-product-key", "install.product_key", r"[A-Za-z0-9]{5}(?:-[A-Za-z0-9]{5}){4}"),
        "use five groups of five letters and digits, separated by -",
        secret=True,
    ),
)
_OPTIONS = {rule.parameter: rule.option for rule in _RULES}


def validate_config(config: InstallConfig) -> dict[str, str]:
    """Return the parameters of libosinfo that are set. Raise ValidationError if scripts do not support a value.

    The full name of the user defaults to the user name. Messages never contain secrets.
    """
    values = {rule.parameter: _validate(rule, getattr(config, rule.name)) for rule in _RULES}
    parameters = {parameter: value for parameter, value in values.items() if value is not None}
    required = {"user-login", "user-password"}
    if parameters.keys() & {*required, "user-realname"} and not parameters.keys() >= required:
        missing = options_of(required - parameters.keys())
        raise ValidationError(f"install.user requires {' and '.join(missing)}; set it, or remove install.user.")
    if "user-login" in parameters:
        parameters.setdefault("user-realname", parameters["user-login"])
    return parameters


def _validate(rule: _Rule, value: str | None) -> str | None:
    if value is None or re.fullmatch(rule.pattern, value):
        return value
    displayed_value = "" if rule.secret else f" {value!r}"
    raise ValidationError(f"{rule.option}{displayed_value} is not supported by installers; {rule.advice}.")


def options_of(parameters: Collection[str]) -> list[str]:
    """Return the options for parameters of libosinfo, sorted. Parameters without an option keep their name.

    The full name of the user belongs to the option of the user name.
    """
    options = {**_OPTIONS, "user-realname": _OPTIONS["user-login"]}
    return sorted({options.get(parameter, f"'{parameter}' (no option available)") for parameter in parameters})
