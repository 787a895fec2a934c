# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The template library of a host: format of templates, and lookup.

A template consists of two volumes in a pool: a read-only image, and a descriptor (JSON). The descriptor is written
last, so an image without one is not a template. There is no other record: all hosts that share a pool see its
templates.
"""

from __future__ import annotations

import errno
import json
import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import NotFoundError, ValidationError
from ..._core.hypervisor import NO_STORAGE_VOL, Hypervisor, assume_created
from ..._core.libs import libvirt
from ..._core.units import format_size
from ..._libvirt.streams import download_bytes
from ..contents.state import active_pools, pool_path, refresh_active_pools
from ..contents.volume_names import listed_names

DESCRIPTOR = ".template.json"
IMAGE = ".template.qcow2"

# Version of the descriptor format, in the key "form". Descriptors without it have version 1, with memory in bytes. New
# keys do not require a new version, because older versions of the collection preserve unknown keys. A higher version
# means that known keys have changed.
SCHEMA_VERSION = 2

_SYSTEM_ERROR = 38  # VIR_ERR_SYSTEM_ERROR
# Selects the newest version of a template. It is not a valid version itself.
LATEST = "latest"
FIRST_VERSION = "1"
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")


@dataclass(frozen=True)
class Template:
    """One version of a template, as in its descriptor. Sizes in bytes."""

    name: str
    version: str
    pool: str
    path: str
    capacity: int
    size: int
    sha256: str
    format: str = "qcow2"
    os: str | None = None
    description: str | None = None
    # Default options of kvm_vm for VMs with this template.
    defaults: Mapping[str, Any] = field(default_factory=dict)
    # Source of the image: digests by algorithm ("sha256", "sha512"), and "url" without secrets; "iso" for an
    # installation medium; "firmware" for an appliance that needs UEFI.
    source: Mapping[str, str] = field(default_factory=dict)
    form: int = SCHEMA_VERSION
    # Earlier names, the oldest first. The volumes keep the oldest one, because linked clones refer to the image.
    former: tuple[str, ...] = ()
    # Keys of newer versions of the collection, which are preserved.
    unknown_keys: Mapping[str, Any] = field(default_factory=dict)

    @property
    def label(self) -> str:
        """Return "name:version", the name by which VMs refer to the template."""
        return f"{self.name}:{self.version}"

    @property
    def stem(self) -> str:
        """Return the name in the volumes of the template."""
        return self.former[0] if self.former else self.name

    @property
    def iso(self) -> str:
        """Return the location of the installation medium (pool/volume, path, or URL), or "" for a disk image."""
        return self.source.get("iso", "")

    @property
    def medium(self) -> Mapping[str, str]:
        """Return the installation medium as options of a CD-ROM drive, or nothing for a disk image."""
        if not self.iso:
            return {}
        if is_url(self.iso):
            return {"url": self.iso}
        pool, _slash, volume = self.iso.rpartition("/")
        return {"path": self.iso} if self.iso.startswith("/") else {"pool": pool, "volume": volume}

    @property
    def image(self) -> str:
        """Return the volume name of the image."""
        return image_name(self.stem, self.version)

    @property
    def descriptor(self) -> str:
        """Return the volume name of the descriptor."""
        return descriptor_name(self.stem, self.version)

    def to_json(self) -> bytes:
        """Return the content of the descriptor."""
        content = {**self.unknown_keys, **{key: getattr(self, key) for key in _KEYS}}
        # Releases that cannot rename templates find this one under its first name.
        content.update({"name": self.stem, _RENAMED: [*self.former[1:], self.name]} if self.former else {})
        return (json.dumps(content, indent=2, sort_keys=True) + "\n").encode()


# The key of a descriptor with the names that follow its key "name".
_RENAMED = "renamed_to"
# Keys of a descriptor and their types.
_REQUIRED_KEYS: Mapping[str, Any] = {"name": str, "version": str, "capacity": int, "size": int, "sha256": str}
_KEYS: Mapping[str, Any] = {
    **_REQUIRED_KEYS,
    "format": str,
    "os": (str, type(None)),
    "description": (str, type(None)),
    "defaults": dict,
    "source": dict,
    "form": int,
}


def is_url(location: str) -> bool:
    return "://" in location


def check_template_name(name: str, version: str) -> None:
    """Raise ValidationError if a name or version is not valid in the name of a volume."""
    for field_name, value in (("name", name), ("version", version)):
        if not _NAME.fullmatch(value):
            raise ValidationError(
                f"Template {field_name} '{value}' is not valid; use letters, digits, dots, hyphens and underscores."
            )
    if version == LATEST:
        raise ValidationError(
            f"Template '{name}': version '{LATEST}' is reserved for the newest version; use another version."
        )


def image_name(name: str, version: str) -> str:
    """Return the volume name of a template's image."""
    return f"{name}+{version}{IMAGE}"


def descriptor_name(name: str, version: str) -> str:
    """Return the volume name of a template's descriptor."""
    return f"{name}+{version}{DESCRIPTOR}"


def read_descriptor(pool: str, path: str, content: bytes) -> Template | None:
    """Return the template of a descriptor, or None if the content is not a complete descriptor.

    Unknown keys are preserved. Descriptors of a newer format only need a name and a version, so that the template is
    still listed; `check_schema_version` rejects it.
    """
    try:
        document = json.loads(content)
    except ValueError:
        return None
    if not isinstance(document, dict):
        return None
    values = {
        key: document[key]
        for key, value_type in _KEYS.items()
        if isinstance(document.get(key), value_type) and key in document
    }
    if values.get("form", 1) > SCHEMA_VERSION:
        values = {
            **{key: value_type() for key, value_type in _REQUIRED_KEYS.items() if key not in ("name", "version")},
            **values,
        }
    elif any(key in document and key not in values for key in _KEYS):
        return None
    if not values.keys() >= _REQUIRED_KEYS.keys():
        return None
    values = values if values.get("form", 1) > 1 else _upgraded(values)
    later = document.pop(_RENAMED, None)
    if isinstance(later, list) and later and all(isinstance(name, str) and _NAME.fullmatch(name) for name in later):
        values.update(name=later[-1], former=(values["name"], *later[:-1]))
    return Template(
        pool=pool, path=path, unknown_keys={key: document[key] for key in document if key not in _KEYS}, **values
    )


def _upgraded(values: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a descriptor of version 1 to the current format."""
    defaults = dict(values.get("defaults", {}))
    if isinstance(defaults.get("memory"), int):
        defaults["memory"] = format_size(defaults["memory"])
    return {**values, "defaults": defaults, "form": SCHEMA_VERSION}


def check_schema_version(template: Template) -> None:
    """Raise ValidationError if the descriptor has a newer format than this version of the collection supports."""
    if template.form > SCHEMA_VERSION:
        raise ValidationError(
            f"Template '{template.label}' in pool '{template.pool}' requires a newer version of this collection; "
            "upgrade the collection, or delete the template and import it again."
        )


def templates_of(host: Hypervisor, pool: Any) -> Iterator[Template]:
    """Yield the templates of an active pool. Images without a complete descriptor are not templates.

    A descriptor without an image is a template that has lost its image, because the descriptor is created last and
    deleted first.
    """
    for name in sorted(name for name in listed_names(host, pool) if name.endswith(DESCRIPTOR)):
        volume = host.volume(pool, name)
        if volume is not None:
            image = f"{os.path.dirname(volume.path())}/{name[: -len(DESCRIPTOR)]}{IMAGE}"
            template = read_descriptor(pool.name(), image, _content(host, volume))
            if template and template.descriptor == name:
                yield template


def _content(host: Hypervisor, volume: Any) -> bytes:
    """Return the content of a descriptor; empty if another host has deleted it from a shared pool."""
    try:
        return download_bytes(host, volume)
    except libvirt.libvirtError as error:
        missing = error.get_error_code() == _SYSTEM_ERROR and error.get_int1() in (errno.ENOENT, errno.ESTALE)
        if missing or error.get_error_code() == NO_STORAGE_VOL:
            return b""
        raise


def all_templates(host: Hypervisor) -> list[Template]:
    """Return the templates of all active pools, sorted by name and version. The result is cached."""
    return host.cached("templates", lambda: _read_all(host))


def _read_all(host: Hypervisor) -> list[Template]:
    templates = [template for pool in active_pools(host) for template in templates_of(host, pool)]
    labels = {template.label for template in templates}
    templates += [template for template in _assumed_templates(host) if template.label not in labels]
    return sorted(templates, key=lambda template: (template.name, version_key(template.version)))


def _assumed_templates(host: Hypervisor) -> Iterator[Template]:
    """Yield the templates that check mode assumes to exist. Facts of their images are empty."""
    for params in host.assumed.templates:
        name, version, pool = params["name"], params["version"], params["pool"]
        defaults = params.get("defaults") or {}
        path = f"{pool_path(host, pool)}/{image_name(name, version)}"
        source = {"iso": params["iso"]} if params.get("iso") else {}
        capacity, former = params.get("capacity") or 0, tuple(params.get("former_names") or ())
        yield Template(name, version, pool, path, capacity, 0, "", defaults=defaults, source=source, former=former)


def version_key(version: str) -> tuple[tuple[int, Any], ...]:
    """Return the sort key of a version. Numbers are compared as numbers: 10 is after 9."""
    parts = re.findall(r"\d+|[A-Za-z]+", version)
    return tuple((1, int(part)) if part.isdigit() else (0, part) for part in parts)


def find_template(host: Hypervisor, reference: str) -> Template:
    """Return the template "name:version"; "name" and "name:latest" select the newest version.

    If it is missing or may have a newer version, pools are refreshed first, because libvirt does not detect files of
    other hosts. Raise NotFoundError with the existing templates.
    """
    template = _select(all_templates(host), reference)
    name, _colon, version = reference.partition(":")
    if template is None or (version in ("", LATEST) and _has_new_version(host, name)):
        refresh_active_pools(host)
        host.invalidate("templates")
        template = _select(all_templates(host), reference)
    if template is None:
        alternatives = ", ".join(_alternatives(all_templates(host), reference.partition(":")[0]))
        advice = f"use one of: {alternatives}" if alternatives else "create it with kvm_template (the library is empty)"
        raise NotFoundError(f"Template '{reference}' does not exist on {host.uri}; {advice}.")
    return template


def _has_new_version(host: Hypervisor, name: str) -> bool:
    """Return whether a directory of an active pool contains a version of a template that libvirt does not list."""
    for pool in active_pools(host):
        folder = pool_path(host, pool.name()) if host.is_local else ""
        files = os.listdir(folder) if os.path.isdir(folder) else ()
        versions = {file for file in files if file.startswith(f"{name}+") and file.endswith(DESCRIPTOR)}
        if not versions <= {*listed_names(host, pool)}:
            return True
    return False


def expected_template(host: Hypervisor, reference: str) -> Template:
    """Return a template like `find_template`.

    In check mode, a template that an earlier task creates has only its name.
    """
    try:
        return find_template(host, reference)
    except NotFoundError as error:
        assume_created(host, error, "template", reference.removesuffix(f":{LATEST}"))
    name, _colon, version = reference.partition(":")
    version = FIRST_VERSION if version in ("", LATEST) else version
    return Template(name, version, "default", f"/{image_name(name, version)}", 0, 0, "")


def is_renamed(host: Hypervisor, before: str, after: str) -> bool:
    """Return whether a template has had the name `before`, and has the name `after` now."""
    return any(template.name == after and before in template.former for template in all_templates(host))


def _alternatives(templates: list[Template], name: str) -> list[str]:
    """Return the versions of the template, or the names of all templates if it does not exist."""
    versions = sorted((template.version for template in templates if template.name == name), key=version_key)
    return [f"{name}:{version}" for version in versions] or sorted({template.name for template in templates})


def _select(templates: list[Template], reference: str) -> Template | None:
    name, _colon, version = reference.partition(":")
    matches = [
        template for template in templates if template.name == name and version in ("", LATEST, template.version)
    ]
    return matches[-1] if matches else None
