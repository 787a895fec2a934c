# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disk images of an OpenStack Glance service.

Source: https://docs.openstack.org/api-ref/image/v2/. Of the addresses in its answers, none is used. So the token only
goes to the endpoint that the user has set.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any
from urllib.parse import parse_qs, quote, urlencode, urlsplit

from ..._core.errors import ValidationError
from ..._core.units import MIB
from ..._core.urls import public_url
from .fetch import read_url_header
from .image_ref import DIGEST_LENGTHS, checked_token

PREFIX = "glance:"
_PAGE, _MAX_PAGES, _MAX_PAGE_SIZE = 200, 500, 16 * MIB
_DISK_FORMATS = ("qcow2", "raw", "vmdk", "vdi", "vhd", "vhdx")


def glance_images(url: str, token: str | None) -> list[dict[str, Any]]:
    """Return the active disk images as entries of a catalog, sorted by name. Raise KvmError.

    A name selects the newest image that has it, unless several projects use it. The others are named by their ID.
    """
    if not url.strip().lower().startswith(("http://", "https://")):
        raise ValidationError("The URL of Glance is invalid; set its endpoint, such as https://cloud.example.org:9292.")
    images_url = re.sub(r"(/v2(\.\d+)?(/images)?)?/*$", "", public_url(url.strip()), count=1) + "/v2/images"
    images = {image["id"]: image for image in _listed(images_url, checked_token(token)) if _is_disk(image)}
    by_name: dict[str, list[Mapping[str, str]]] = {}
    for image in sorted(images.values(), key=lambda image: (image.get("created_at", ""), image["id"])):
        by_name.setdefault(image.get("name", ""), []).append(image)
    named = {
        same[-1]["id"]: name
        for name, same in by_name.items()
        if name and name not in images and len({image.get("owner") for image in same}) == 1
    }
    entries = (_entry(images_url, image, named.get(key, key)) for key, image in images.items())
    return sorted(entries, key=lambda entry: str(entry["name"]))


def _listed(images_url: str, token: str) -> Iterator[dict[str, str]]:
    """Yield the text properties of the images on all pages."""
    markers: list[str] = []
    while len(markers) < _MAX_PAGES and len(markers) == len(set(markers)):
        query = urlencode({"status": "active", "limit": _PAGE, **({"marker": markers[-1]} if markers else {})})
        content = read_url_header(f"{images_url}?{query}", _MAX_PAGE_SIZE, token)[0]
        try:
            page = json.loads(content)
            yield from ({k: v for k, v in image.items() if isinstance(v, str)} for image in page["images"])
            if not page.get("next"):
                return
            markers.append(parse_qs(urlsplit(page["next"]).query)["marker"][0])
        except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
            raise ValidationError(
                f"{images_url} is not a list of images of at most {_MAX_PAGE_SIZE // MIB} MiB; set the endpoint of the "
                "image service, which 'openstack catalog show image' prints."
            ) from error
    raise ValidationError(f"{images_url} repeats its pages, or has more than {_MAX_PAGES}; check the service.")


def _is_disk(image: Mapping[str, str]) -> bool:
    has_id = re.fullmatch(r"[0-9A-Za-z-]{1,64}", image.get("id", "")) is not None
    return has_id and image.get("status") == "active" and image.get("disk_format") in _DISK_FORMATS


def _entry(images_url: str, image: Mapping[str, str], name: str) -> dict[str, Any]:
    algorithm, digest = image.get("os_hash_algo"), image.get("os_hash_value")
    firmware = {"firmware": "efi", "secure_boot": image.get("os_secure_boot") == "required"}
    entry = {
        "name": PREFIX + name,
        "id": image["id"],
        "description": image.get("name"),
        "url": f"{images_url}/{quote(image['id'])}/file",
        "format": image["disk_format"],
        # A new image with the same name becomes a new version of the template.
        "version": re.sub(r"[^0-9T]", "", image.get("created_at", "")[:19]).replace("T", ".").strip("."),
        "checksum": f"{algorithm}:{digest}" if digest and algorithm in DIGEST_LENGTHS else None,
        "defaults": firmware if image.get("hw_firmware_type") == "uefi" else None,
    }
    return {key: value for key, value in entry.items() if value}
