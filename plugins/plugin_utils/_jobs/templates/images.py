# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Image catalogs: YAML files that map image names to template options, and templates that refer to these names."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from pathlib import Path
from typing import Any

from ....module_utils._core.arguments import argument_errors
from ....module_utils._core.as_typed import as_typed
from ....module_utils._core.errors import ValidationError
from ....module_utils._storage.image.glance import PREFIX as GLANCE
from ..._variables.entries import check_entries, template_options
from .catalog import read_document

Entry = Mapping[str, Any]
Catalog = Mapping[str, Entry]

# Options that set the source of a template.
_SOURCES = ("src", "path", "url", "iso", "volume", "vm")
_SUFFIXES = (".yml", ".yaml")
# Options of a template that an image cannot set.
_TEMPLATE_ONLY = ("name", "state", "pool")
_KNOWN_OPTIONS = ("url", "iso", "os", "description", "version", "checksum", "defaults")


def read_catalog(directories: Sequence[str | Path]) -> dict[str, Entry]:
    """Return the images in all files of the directories, by name. Later definitions replace earlier ones.

    The files of a directory are read in alphabetical order. Raises ValidationError if a directory does not exist or a
    file is invalid, and KvmError if a file cannot be read.
    """
    images: dict[str, Entry] = {}
    for directory in directories:
        for file in _catalog_files(Path(directory)):
            images.update(_read(file))
    return images


def _catalog_files(directory: Path) -> list[Path]:
    if not directory.is_dir():
        raise ValidationError(
            f"Image catalog {directory} is not a directory on the control node; create it, or correct the path."
        )
    return sorted(file for file in directory.iterdir() if file.suffix in _SUFFIXES and not file.name.startswith("."))


def _read(file: Path) -> Catalog:
    content = read_document(file)
    if not isinstance(content, Mapping):
        raise ValidationError(f"Image catalog {file} has no images; it must be a dictionary of images by name.")
    return {str(name): _read_entry(f"Image '{name}' in {file}", entry) for name, entry in content.items()}


def _read_entry(label: str, entry: Any) -> Entry:
    if not isinstance(entry, Mapping):
        raise ValidationError(f"{label} has no options; set at least url.")
    options = {name: option for name, option in template_options().items() if name not in _TEMPLATE_ONLY}
    entry, errors = as_typed(options, entry)
    for error in errors or argument_errors(options, entry):
        raise ValidationError(f"{label}: {error}")
    if len(_sources(entry)) != 1:
        raise ValidationError(f"{label} must have exactly one source; set one of {', '.join(_SOURCES)}.")
    return dict(entry)


def _sources(entry: Entry) -> list[str]:
    return [option for option in _SOURCES if entry.get(option)]


def with_osinfo(catalog: Catalog, images: Sequence[Entry], token: str = "") -> Catalog:
    """Return a catalog that also has the images of kvm_image_info. Its own entries take precedence.

    Only the images of Glance get the token.
    """
    known = {}
    for image in images:
        entry = {key: image[key] for key in _KNOWN_OPTIONS if key in image}
        known.update(dict.fromkeys(names_of(image), {**entry, "token": token} if token and "id" in image else entry))
    return {**known, **catalog}


def names_of(image: Entry) -> set[str]:
    """Return the names that select an image of kvm_image_info."""
    return {image["name"], *([GLANCE + image["id"]] if "id" in image else [])}


def resolve_images(templates: Sequence[Entry], catalog: Catalog, pool: str) -> list[dict[str, Any]]:
    """Return the templates in the format of kvm_template, with the options of their images.

    Options of a template take precedence over those of its image. `pool` is the default pool. Raises ValidationError if
    an image does not exist, if a template has an image and another source, or if it has an unknown option.
    """
    check_entries("template", templates)
    return [_resolve_image(entry, catalog, pool) for entry in templates]


def _resolve_image(entry: Entry, catalog: Catalog, pool: str) -> dict[str, Any]:
    label = f"Template '{entry['name']}'"
    options = {"pool": pool, **{option: value for option, value in entry.items() if option != "image"}}
    image = entry.get("image")
    if not image or entry.get("state") == "absent":
        return options
    for source in _sources(entry):
        raise ValidationError(f"{label}: image and {source} are mutually exclusive; remove one of them.")
    if image not in catalog:
        raise ValidationError(f"{label}: {_not_found(str(image), catalog)}")
    return {**catalog[image], **options}


def _not_found(image: str, catalog: Catalog) -> str:
    if image.startswith(GLANCE):
        return (
            f"image '{image}' is not an active disk image in Glance, or several projects use this name; set "
            f"kvm_glance_url, and use {GLANCE}NAME or {GLANCE}ID."
        )
    matches = get_close_matches(image, list(catalog), n=3)
    advice = f"use a similar image ({', '.join(matches)}), or " if matches else ""
    return (
        f"image '{image}' is neither in an image catalog nor in the osinfo-db of the host; {advice}add it to your "
        "image catalog."
    )
