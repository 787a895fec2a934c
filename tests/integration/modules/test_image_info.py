# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_image_info with the osinfo-db of a lab host."""

import pytest

from tests.integration.support.fixtures import HOST, assert_success

pytestmark = pytest.mark.quick


def test_images_of_the_host(run_module):
    result = assert_success(run_module(HOST, "kvm_image_info", arch="x86_64", query="[].name"))
    assert not result["changed"]
    assert result["result"] == sorted(image["os"] for image in result["images"]) != []
    assert {image["format"] for image in result["images"]} <= {"qcow2", "raw"}
