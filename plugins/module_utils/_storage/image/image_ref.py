# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""References to images: the source that the user has set, its checksum, and facts about the image file."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote, urlsplit, urlunsplit

from ..._core.errors import ValidationError
from ..._core.urls import public_url
from .digest_lines import ALGORITHMS
from .image import capacity_of, digests_of, read_header

IMAGE_REFS = ("src", "path", "url")

# Facts that the action plugin passes to the module, in addition to the path on the host.
_MODULE_ARGS = ("size", "format", "sha256", "capacity")
DIGEST_LENGTHS = {"sha256": 64, "sha512": 128}
_CHECKSUM = re.compile(r"(?:(?P<algorithm>[a-z0-9]+): *)?(?P<digest>[0-9a-f]+)")
_LIST = re.compile(r"(?:(?P<algorithm>sha256|sha512): *)?(?P<url>(?:https?://|file:///).*)", re.IGNORECASE)
_SCHEMES = ("http://", "https://", "file:///")


def module_args_option() -> dict[str, Any]:
    """Return the option by which an action plugin passes `to_module_args()` to its module."""
    types = {"path": "path", "size": "int", "format": "str", "capacity": "int", "sha256": "str"}
    return {"type": "dict", "options": {name: {"type": option_type} for name, option_type in types.items()}}


def request_url(url: str) -> str:
    """Return a URL as a browser sends it: spaces and other characters are percent-encoded, unless they already are."""
    parts = urlsplit(url)
    path, query = (quote(re.sub("%(?![0-9A-Fa-f]{2})", "%25", part), "%/:?[]@!$&'()*+,;=") for part in parts[2:4])
    return urlunsplit((parts.scheme, parts.netloc, path, query, ""))


def checked_token(token: str | None) -> str:
    """Return a token for a header, or "". Raise ValidationError, because the error of Python would show it."""
    text = (token or "").strip()
    if not re.fullmatch("[!-~]*", text):
        raise ValidationError(
            "token has spaces or other invalid characters; set the output of 'openstack token issue'."
        )
    return text


@dataclass(frozen=True)
class Checksum:
    """A digest and its algorithm, set by the user."""

    algorithm: str
    digest: str

    def __str__(self) -> str:
        return f"{self.algorithm}:{self.digest}"

    @classmethod
    def parse(cls, text: str) -> Checksum:
        """Parse "sha256:…", "sha512:…", or such a digest alone. Raise ValidationError for any other text."""
        if "://" in text:
            raise ValidationError(
                "checksum lists are only supported with url, at http://, https:// or file:///, and for sha256: or "
                "sha512:; set checksum to such a list, or to a digest."
            )
        match = _CHECKSUM.fullmatch(text.strip().lower())
        algorithm = (match["algorithm"] or ALGORITHMS.get(len(match["digest"]))) if match else None
        if match is None or algorithm not in DIGEST_LENGTHS:
            raise ValidationError(
                f"checksum '{text}' is not valid; set sha256: or sha512: followed by the hexadecimal digest."
            )
        length = DIGEST_LENGTHS[algorithm]
        if len(match["digest"]) != length:
            raise ValidationError(f"checksum '{text}' has the wrong length; {algorithm} has {length} digits.")
        return cls(algorithm, match["digest"])


@dataclass(frozen=True)
class ChecksumList:
    """A checksum list at a URL. If `keyring` is set, the list must be signed by a key of this file on the host."""

    url: str
    keyring: str = ""
    # The algorithm that the user has selected, or "".
    algorithm: str = ""

    def __str__(self) -> str:
        return f"The checksum list {public_url(self.url)}"


@dataclass(frozen=True)
class ImageRef:
    """A reference to an image.

    `source_type` is the option that names it (src, path, url) and `location` the value of that option. `file` is the
    path on this machine, None if the image is not here. `size` and `capacity` (bytes), `format` and `sha256` are set
    once the image was inspected. `checksums` is the list that contains the checksum, and `token` is for the URL.
    """

    source_type: str
    location: str
    checksum: Checksum | None = None
    file: str | None = None
    size: int = 0
    format: str = ""
    sha256: str | None = None
    capacity: int = 0
    checksums: ChecksumList | None = None
    token: str = field(default="", repr=False)

    @property
    def display_name(self) -> str:
        """Return the location without secrets."""
        return public_url(self.location) if self.source_type == "url" else self.location

    @property
    def label(self) -> str:
        """Return the name of the image for messages."""
        return f"The image {self.display_name}"

    @property
    def on_control_node(self) -> bool:
        """Return whether the image is a file of the control node that was not transferred yet."""
        return self.source_type == "src" and self.file is None

    @property
    def algorithms(self) -> set[str]:
        """Return the digest algorithms that are required for the image."""
        return {"sha256", *([self.checksum.algorithm] if self.checksum else [])}

    def check(self, digests: Mapping[str, str]) -> None:
        """Raise ValidationError if the digests do not match the checksum."""
        checksum = self.checksum
        if checksum and digests[checksum.algorithm] != checksum.digest:
            raise ValidationError(
                f"{self.label} has the checksum {checksum.algorithm}:{digests[checksum.algorithm]}, not {checksum}; "
                "use the correct image, or change checksum."
            )

    def with_header(self, file: str, detect_format: Callable[[str, bytes, int], str]) -> ImageRef:
        """Return the reference with the facts from the first bytes of its file.

        `detect_format` returns the format or raises ValidationError (`image_format`). Raise ValidationError also if a
        qcow2 image is truncated.
        """
        header, status = read_header(self.label, file)
        format_name, size = detect_format(self.label, header, status.st_size), status.st_size
        if format_name == "qcow2":
            from . import clusters

            clusters.check_length(self.label, file, header, size)
        return replace(self, file=file, size=size, format=format_name, capacity=capacity_of(format_name, header, size))

    def digests(self) -> dict[str, str]:
        """Return the digests of the file, which is read once.

        Raise ValidationError if they do not match the checksum.
        """
        digests = digests_of(self.label, str(self.file), self.algorithms)
        self.check(digests)
        return digests

    def read(self) -> ImageRef:
        """Return the reference with the SHA-256 of its file. Raise ValidationError if the checksum does not match."""
        return replace(self, sha256=self.digests()["sha256"])

    def to_module_args(self, path: str | None = None) -> dict[str, Any]:
        """Return the facts for the module on the host; `path` is the path of the image there."""
        return {**{key: getattr(self, key) for key in _MODULE_ARGS}, "path": path}

    @classmethod
    def from_module_args(cls, location: str, checksum: Checksum | None, args: Mapping[str, Any]) -> ImageRef:
        """Return the reference that `to_module_args()` describes."""
        facts = {key: args[key] for key in _MODULE_ARGS if args.get(key) is not None}
        return cls("src", location, checksum, args.get("path"), **facts)

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> ImageRef | None:
        """Return the source that is set in the options, or None. Raise ValidationError if the options are invalid."""
        source_types = [source_type for source_type in IMAGE_REFS if params.get(source_type)]
        checksums = _checksum_list(params)
        checksum = Checksum.parse(params["checksum"]) if params.get("checksum") and not checksums else None
        if len(source_types) > 1:
            raise ValidationError(f"{' and '.join(source_types)} are mutually exclusive; set exactly one source.")
        if not source_types:
            if checksum or checksums:
                raise ValidationError("checksum requires src, path or url; set the image that it belongs to.")
            return None
        if checksums and source_types[0] != "url":
            raise ValidationError(
                f"checksum lists are only supported with url; set checksum to the digest of {source_types[0]}."
            )
        origin = cls._from_option(source_types[0], str(params[source_types[0]]), checksum, params.get("_local") or {})
        return replace(origin, checksums=checksums, token=checked_token(params.get("token")))

    @classmethod
    def _from_option(
        cls, source_type: str, location: str, checksum: Checksum | None, args: Mapping[str, Any]
    ) -> ImageRef:
        if source_type == "src":
            if not args:
                raise ValidationError(
                    "src requires the action plugin; call the module by its full name, kvmops.datacenter.…."
                )
            return cls.from_module_args(location, checksum, args)
        if source_type == "path" and not location.startswith("/"):
            raise ValidationError(f"path '{location}' must be an absolute path.")
        location = location.strip() if source_type == "url" else location
        if source_type == "url" and not location.lower().startswith(_SCHEMES):
            raise ValidationError(f"url '{public_url(location)}' is not supported; use http://, https:// or file:///.")
        return cls(source_type, location, checksum, location if source_type == "path" else None)


def _checksum_list(params: Mapping[str, Any]) -> ChecksumList | None:
    """Return the checksum list that is set, or None. Raise ValidationError if the keyring is invalid."""
    checksum, keyring = str(params.get("checksum") or ""), str(params.get("checksum_keyring") or "")
    match = _LIST.fullmatch(checksum.strip())
    if match is None:
        if keyring:
            raise ValidationError("checksum_keyring requires a checksum list; set checksum to its URL.")
        return None
    if keyring and not keyring.startswith("/"):
        raise ValidationError(f"checksum_keyring '{keyring}' must be an absolute path.")
    return ChecksumList(match["url"], keyring, (match["algorithm"] or "").lower())


def failure_reason(error: BaseException) -> str:
    """Return why a request has failed: the message of the operating system if there is one, else that of Python."""
    cause = getattr(error, "reason", None) or error
    return str(getattr(cause, "strerror", None) or cause) or type(cause).__name__
