# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of a template, and their normalized form."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from .._core.deprecated import IGNORED
from .._core.errors import ValidationError
from .._core.other_hosts import deletion_options
from .._core.urls import encrypted_uri
from .._storage.image.image_ref import ImageRef, module_args_option
from .._storage.templates.library import FIRST_VERSION, check_template_name
from .disk_source import DiskSourceSpec
from .iso_source import iso_of

STATES = ("present", "absent")

# Maximum length of name and version: both are part of a file name of at most 255 bytes.
_MAX_LENGTH = 100


def template_options() -> dict[str, Any]:
    """Return the argument spec of a template. The action plugin sets `_local` for images on the control node."""
    from .._domain import argument_spec

    return {
        "name": {"type": "str", "required": True},
        "version": {"type": "str"},
        "state": {"type": "str", "choices": list(STATES), "default": "present"},
        "renamed_from": {"type": "str"},
        "src": {"type": "path"},
        "path": {"type": "path"},
        "url": {"type": "str"},
        "token": {"type": "str", "no_log": True},
        "checksum": {"type": "str"},
        # The path of a keyring is not a secret.
        "checksum_keyring": {"type": "path", "no_log": False},
        "volume": {
            "type": "dict",
            "options": {
                "pool": {"type": "str", "required": True},
                "name": {"type": "str", "required": True},
                "format": {"type": "str", "choices": ["qcow2", "raw"]},
            },
        },
        "vm": {"type": "str"},
        "iso": {"type": "str"},
        "seal": {"type": "bool"},
        **deletion_options("assume_unused"),
        "peers": {"type": "list", "elements": "str"},
        "pool": {"type": "str", "default": "default"},
        "os": {"type": "str"},
        "description": {"type": "str"},
        "defaults": {"type": "dict", "options": argument_spec.template_arguments()},
        # In seconds, for large images and slow connections.
        "timeout": {"type": "int", "default": 1800},
        "cache": {"type": "path", **IGNORED},
        "_local": module_args_option(),
    }


@dataclass(frozen=True)
class TemplateSpec:
    """The desired state of one template. Options that are None are not managed.

    `origin` and `capture` are None if the template is to be deleted. `timeout` in seconds; `workdir` is the directory
    for temporary files.
    """

    name: str
    version: str | None = None
    state: str = "present"
    pool: str = "default"
    renamed_from: str | None = None
    # The earlier names of the template on its peer. Its copy gets volumes with the same names.
    former: tuple[str, ...] = ()
    # All versions of the template in the list of this task.
    listed: tuple[str | None, ...] = ()
    origin: ImageRef | None = None
    capture: DiskSourceSpec | None = None
    # URIs of hypervisors that may have the template.
    peers: tuple[str, ...] = ()
    os: str | None = None
    description: str | None = None
    defaults: Mapping[str, Any] | None = None
    # The user has confirmed that nothing uses the template, if this cannot be determined.
    assume_unused: bool = False
    timeout: int = 1800
    workdir: str = field(default="/var/tmp", compare=False)

    @property
    def label(self) -> str:
        """Return the name of the template for messages."""
        return f"{self.name}:{self.version}" if self.version else self.name

    @classmethod
    def from_params(cls, params: Mapping[str, Any], workdir: str) -> TemplateSpec:
        """Return the spec for module options.

        Raise ValidationError with the name of the template if they are invalid.
        """
        name, version = params["name"], params.get("version")
        if params["state"] == "present" and version is None:
            version = FIRST_VERSION
        check_template_name(name, FIRST_VERSION if version is None else version)
        former = params.get("renamed_from") or None
        if former and ":" in former:
            raise ValidationError(f"Template '{name}': all versions are renamed; remove the version from renamed_from.")
        if max(len(name), len(version or "")) > _MAX_LENGTH:
            raise ValidationError(
                f"Template '{name[:40]}…': name and version must not exceed {_MAX_LENGTH} characters each."
            )
        try:
            return cls(
                name=name,
                version=version,
                workdir=workdir,
                renamed_from=None if former == name else former,
                **(_sources(params) if params["state"] == "present" else {}),
                peers=tuple(encrypted_uri("peers", uri) for uri in params.get("peers") or ()),
                defaults=_defaults(params.get("defaults")),
                assume_unused=bool(params.get("assume_unused")),
                **{key: params[key] for key in ("state", "pool", "os", "description", "timeout")},
            )
        except ValidationError as error:
            raise ValidationError(f"Template '{name}': {error}") from error


def _sources(params: Mapping[str, Any]) -> dict[str, Any]:
    """Return the source of the image as fields of the spec."""
    capture = DiskSourceSpec.from_params(params) or iso_of(params)
    return {"capture": capture} if capture else {"origin": ImageRef.from_params(params)}


def _defaults(options: Mapping[str, Any] | None) -> dict[str, Any] | None:
    """Return the default options for VMs. Raise ValidationError if they are invalid for any VM."""
    if not options:
        return None if options is None else {}
    from .._vm.options import template_defaults

    defaults: dict[str, Any] = template_defaults.drop_unset(options)
    template_defaults.read_defaults(defaults)
    return defaults
