# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Types of the test cases of disks, and the XML of the disk d.

`params` are the options of the disk. `before`, `after`, and `xml` are its XML.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.device import DeviceSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.disk import Disk

# (params, xml)
NewCase = tuple[dict[str, Any], str]
# (before, params, summaries of the changes, after)
ChangedCase = tuple[str, dict[str, Any], list[str], str]
# (params, error message)
InvalidCase = tuple[dict[str, Any], str]

SECRET = "c90bd1dc-2f0b-4a2c-8d54-5e1a3f6f5a11"


def with_image(params: dict[str, Any]) -> DeviceSpec:
    """Return the specification of the disk d with the image that the planner selects."""
    (requested,) = Disk.parse([{"name": "d", **params}])
    disk_type = "network" if "source" in requested.fields else "file"
    return replace(requested, extra={"path": "/p/a", "format": "raw", "kind": disk_type})


def disk(elements: str = "", driver: str = "", target: str = "dev='vda' bus='virtio'", source: str = "") -> str:
    """Return the XML of the disk d with the image /p/a, or with another source."""
    disk_type = "network" if source else "file"
    source = source or "<source file='/p/a'/>"
    return (
        f"<disk type='{disk_type}' device='disk'><driver name='qemu' type='raw' {driver}/>{source}<target {target}/>"
        f"<alias name='ua-d'/>{elements}</disk>"
    )


def network_disk(source: str, elements: str = "") -> str:
    """Return the XML of the disk d with an image on a server."""
    return (
        "<disk type='network' device='disk'><driver name='qemu' type='raw'/><target dev='vda' bus='virtio'/>"
        f"<alias name='ua-d'/>{source}{elements}</disk>"
    )
