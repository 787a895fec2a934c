# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hypervisors of an inventory: names, URIs, and redaction of passwords in URIs."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import SplitResult, parse_qsl, quote, unquote, urlsplit

from ...module_utils._core.errors import ValidationError

_SECRET = re.compile(r"pass|secret|token|pwd", re.IGNORECASE)


@dataclass(frozen=True)
class Target:
    """A hypervisor with its name in the inventory and its libvirt URI on the control node."""

    name: str
    uri: str
    # Set if the user of `uri` needs sudo: the same URI for root.
    root_uri: str = ""

    @property
    def parts(self) -> SplitResult:
        return urlsplit(self.uri)

    @property
    def parameters(self) -> dict[str, str]:
        """Return the parameters of the URI (https://libvirt.org/uri.html)."""
        return dict(parse_qsl(self.parts.query, keep_blank_values=True))

    @property
    def non_interactive_uri(self) -> str:
        """Return the URI with no_tty set, so that ssh does not prompt for passwords."""
        return self._uri_with_ssh_default("no_tty", "1")

    def with_key(self, file: str | None) -> Target:
        """Return the hypervisor with a private SSH key, unless its URI already has one."""
        return Target(self.name, self._uri_with_ssh_default("keyfile", file)) if file else self

    def _uri_with_ssh_default(self, name: str, value: str) -> str:
        if not self.parts.scheme.endswith("+ssh") or name in self.parameters:
            return self.uri
        return f"{self.uri}{'&' if self.parts.query else '?'}{name}={quote(value)}"

    def redacted(self, text: str) -> str:
        """Return a text with the passwords of the URI masked."""
        pairs = (pair.partition("=") for pair in self.parts.query.split("&"))
        quoted = [self.parts.password or "", *(value for key, _equals, value in pairs if _SECRET.search(key))]
        for secret in filter(None, [*quoted, *map(unquote, quoted)]):
            text = text.replace(secret, "********")
        return text


def parse_targets(entries: Sequence[Any], template: str) -> list[Target]:
    """Return the hypervisors in an option. An entry is a dictionary with name and uri, a URI, or a hostname.

    `template` converts hostnames to URIs. Raises ValidationError if an entry is invalid or a name is used twice.
    """
    return unique_targets(_parse_target(entry, template) for entry in entries)


def unique_targets(targets: Iterable[Target]) -> list[Target]:
    """Return the hypervisors without duplicates; raise ValidationError if two of them have the same name."""
    unique: dict[str, Target] = {}
    for target in targets:
        if unique.setdefault(target.name, target) != target:
            raise ValidationError(f"Two hypervisors have the name '{target.name}'; set a different 'name' for each.")
    return list(unique.values())


def from_template(template: str, name: str, address: str, user: str = "root") -> Target:
    """Return a hypervisor with the URI from a template with {name}, {host}, and {user}. Without a user, ssh chooses it.

    Raises ValidationError if the name or the address contains characters that have a special meaning in a URI or shell.
    """
    for text in (name, address):
        if not re.fullmatch(r"[A-Za-z0-9_.:\[\]%-]+", text) or text.startswith("-"):
            raise ValidationError(f"'{text}' is not a valid hostname; use a URI, or set 'name' and 'uri'.")
    host = f"[{address}]" if ":" in address and not address.startswith("[") else address
    uri = template.replace("{name}", name).replace("{host}", host)
    as_root, as_user = (
        uri.replace("{user}@", f"{quote(login, safe='')}@" if login else "") for login in ("root", user)
    )
    needs_sudo = as_user != as_root and urlsplit(as_root).scheme.endswith("+ssh")
    return Target(name, as_user, as_root) if needs_sudo else Target(name, as_root)


def _parse_target(entry: Any, template: str) -> Target:
    if isinstance(entry, Mapping):
        return _from_mapping(entry)
    text = str(entry)
    if "://" in text:
        return Target(urlsplit(text).hostname or "localhost", text)
    return from_template(template, text, text)


def _from_mapping(entry: Mapping[str, Any]) -> Target:
    unknown = sorted(set(entry) - {"name", "uri"})
    if unknown or not entry.get("uri"):
        problem = f"unknown option '{unknown[0]}'" if unknown else "'uri' is required"
        raise ValidationError(f"Hypervisor '{entry.get('name', '?')}': {problem}; set 'name' and 'uri'.")
    uri = str(entry["uri"])
    return Target(str(entry.get("name") or urlsplit(uri).hostname or "localhost"), uri)
