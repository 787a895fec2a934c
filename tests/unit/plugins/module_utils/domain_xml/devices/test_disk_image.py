# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of disks."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.options import argument, to_documentation
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import Disk

from tests.unit.plugins.module_utils.domain_xml.cases.disk.case_types import with_image
from tests.unit.plugins.module_utils.domain_xml.libvirt_helpers import converge, minimal_domain

SOURCES: list[tuple[str, dict[str, Any]]] = [
    ("<disk type='file'><source file='/p/a'/>", {"path": "/p/a"}),
    ("<disk type='block'><source dev='/dev/b'/>", {"path": "/dev/b"}),
    ("<disk type='volume'><source pool='p' volume='v'/>", {"pool": "p", "volume": "v"}),
    ("<disk type='network'><source protocol='ssh' name='x'/>", {}),
    (
        "<disk type='network'><source protocol='nbd' name='x'><host name='h' port='10809'/></source>",
        {"source": {"protocol": "nbd", "name": "x", "hosts": [{"name": "h", "port": 10809}]}},
    ),
]


@pytest.mark.parametrize(("xml", "image"), SOURCES, ids=["file", "block", "volume", "unsupported server", "server"])
def test_facts_of_images(xml: str, image: dict[str, Any]) -> None:
    (facts,) = Disk.device_facts(minimal_domain(f"{xml}<target dev='vda' bus='virtio'/></disk>"))
    flags = {"readonly": False, "shareable": False, "transient": False}
    assert facts == {"name": "vda", "target": "vda", "bus": "virtio", **flags, **image}


def test_https_image_requires_readonly() -> None:
    requested = with_image({"source": {"protocol": "https", "name": "x", "hosts": [{"name": "h"}]}})
    with pytest.raises(ValidationError, match="Disk d: protocol https is read-only; set 'readonly: true'"):
        converge("disks", minimal_domain(), [requested])


def test_name_of_a_secret_is_not_hidden_in_logs() -> None:
    for element in (Disk.fields["source"], Disk.fields["encryption"]):
        assert argument(element.declaration())["options"]["secret"]["no_log"] is False
        assert "no_log" not in to_documentation(element.declaration())["suboptions"]["secret"]
