# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Advice for existing VMs: the recommended settings that they lack. Nothing here changes a VM."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ..._core.hypervisor import Hypervisor
from ..._domain.devices.disk import Disk, format_of, written_disks
from ..._storage.usage.identity import is_shared_file, path_of
from ..options.recommended import HYPERV, disk_settings, is_windows

_REASONS = {
    "cache": "so that the page cache of the host holds no data of shared or block storage",
    "io": "which is faster on block devices",
    "discard": "so that the pool gets back the space that the guest frees",
}
# Conditions in XPath, and their advice.
_ANY_SYSTEM = {
    "devices/disk[@device='disk']/target[@bus='ide']": "A disk has the slow bus ide; with drivers, set 'bus: virtio'.",
    "devices/interface/model[@type='rtl8139']": "A NIC has the slow model rtl8139; with drivers, set 'model: virtio'.",
    "not(devices/channel/target[@name='org.qemu.guest_agent.0'])": (
        "Add the channel org.qemu.guest_agent.0 to 'channels', so that snapshots and clones can freeze the guest."
    ),
}
_WINDOWS = {
    "not(features/hyperv)": f"Enable {', '.join(HYPERV)} in 'features.hyperv', so that Windows tolerates a busy host.",
    "not(clock/timer[@name='hypervclock'][@present='yes'])": "Add the fast timer hypervclock to 'clock.timers'.",
}


def advice_for(host: Hypervisor, config: Any) -> list[str]:
    """Return the advice for a domain XML. An option that is set to another value on purpose gets none."""
    conditions = {**_ANY_SYSTEM, **(_WINDOWS if is_windows(config) else {})}
    return [*_disk_advice(host, config), *(text for xpath, text in conditions.items() if config.xpath(xpath))]


def _disk_advice(host: Hypervisor, config: Any) -> Iterator[str]:
    for node in written_disks(config):
        path = path_of(host, node)
        if path.startswith("/"):
            is_block = path.startswith("/dev/")
            is_thin = is_block or format_of(node) == "qcow2"
            for name, value in disk_settings(Disk.read(node), is_block, is_shared_file(host, path), is_thin).items():
                yield f"Set '{name}: {value}' for disk {Disk.name_at(node)}, {_REASONS[name]}."
