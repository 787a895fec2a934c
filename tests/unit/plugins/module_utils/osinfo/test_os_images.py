# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selection of the most suitable published image of an OS."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.images import OsImage, os_images

from tests.unit.plugins.module_utils.osinfo.library import FakeObject, Host, items


def os_image(url: str, format_name: str = "qcow2", cloud_init: bool = True, arch: str = "x86_64") -> FakeObject:
    return FakeObject(get_url=url, get_format=format_name, get_cloud_init=cloud_init, get_architecture=arch)


def os_with_images(short_id: str, *images: FakeObject) -> FakeObject:
    names = {"get_name": f"Wonder OS ({short_id})", "get_id": f"http://wonder.example/{short_id}"}
    lists = {"get_param_value_list": [short_id, f"{short_id}-codename"], "get_image_list": items(*images)}
    return FakeObject(get_short_id=short_id, **names, **lists)


@pytest.mark.parametrize(
    ("images", "expected_url"),
    [
        ((), None),
        ((os_image("u"),), "u"),
        ((os_image("b"), os_image("a")), "a"),
        ((os_image("a", cloud_init=False), os_image("b")), "b"),
        ((os_image("a", "raw"), os_image("b")), "b"),
        ((os_image("a", cloud_init=False), os_image("b", "raw")), "b"),
        ((os_image("a", "vmdk"), os_image("b", "containerdisk")), None),
        ((os_image("a", arch="aarch64"),), None),
        ((os_image(""),), None),
    ],
)
def test_preferred_image_of_an_os(host: Host, images: tuple[FakeObject, ...], expected_url: str | None) -> None:
    host.systems = items(
        os_with_images("wonder2", *images), os_with_images("wonder1", os_image("other", "raw", cloud_init=False))
    )
    result = os_images("x86_64")
    assert result[0] == OsImage("wonder1", "Wonder OS (wonder1)", "other", "raw", cloud_init=False)
    assert [(image.os, image.url) for image in result[1:]] == ([("wonder2", expected_url)] if expected_url else [])
