# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repair what libvirt has not recorded of the disks of a running VM, because it was killed during a change.

libvirt records the images of a running VM after QEMU has switched to them, first for the running VM, and then in its
configuration. If it is killed in between, the VM would later start with an old image.
"""

from __future__ import annotations

import json
from collections.abc import Collection
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.wait import wait_for
from ..._domain.devices.disk import target_of, written_disks
from ..._libvirt.monitor import monitor
from ..._storage.gate.gate import committing
from ..._xml.xml import to_xml
from ..current.state import config_of
from .layers import copy_image
from .state import VmWithSnapshots

_JOB = "kvmops-unrecorded"
_MERGE_SECONDS = 3600


def record_images(host: Hypervisor, vm: VmWithSnapshots) -> None:
    """Make QEMU, the running VM, and its configuration agree on the images that the journal lists."""
    if vm.state.live is None:
        return
    live = {target_of(disk): disk for disk in vm.state.live.iterfind("devices/disk")}
    unknown = (vm.listed & vm.volumes.keys()).difference(*map(vm.chain_of, live.values()))
    if unknown:
        _close(host, vm, unknown, set(map(vm.image_of, live.values())))
    config = config_of(vm.domain)
    outdated = [
        (disk, live[target_of(disk)])
        for disk in written_disks(config)
        if target_of(disk) in live and _is_outdated(vm, vm.image_of(disk), live[target_of(disk)])
    ]
    for disk, current in outdated:
        copy_image(disk, current)
    if outdated:
        host.connection.defineXML(to_xml(config))


def _is_outdated(vm: VmWithSnapshots, configured: str, live: Any) -> bool:
    """Return whether a running disk has switched to an overlay or to the backing image of the configured image."""
    current = vm.image_of(live)
    has_switched = vm.backing.get(current) == configured or vm.backing.get(configured) == current
    return has_switched and live.find("transient") is None and bool({configured, current} & vm.listed)


def _close(host: Hypervisor, vm: VmWithSnapshots, unknown: Collection[str], recorded: Collection[str]) -> None:
    """Close those of the given images that QEMU has open. If the VM writes to one, it is first merged into the image
    that libvirt has `recorded` for the disk.

    libvirt has no function for this, so it uses the QEMU monitor.
    """
    domain = vm.domain
    nodes: dict[str, list[str]] = {}
    # The node that interprets the format of an image is its first one.
    for node in sorted(monitor(domain, "query-named-block-nodes", flat=True), key=lambda node: node["drv"] == "file"):
        nodes.setdefault(vm.image_of(_path_of(node["file"])), []).append(node["node-name"])
    for image in nodes.keys() & unknown:
        tops = [(device.get("inserted") or {}).get("node-name") for device in monitor(domain, "query-block")]
        if nodes[image][0] in tops:
            base = vm.backing.get(image, "")
            if base not in recorded:
                raise KvmError(
                    f"VM '{domain.name()}' writes to {image}, which libvirt has not recorded; restart libvirtd."
                )
            with committing(host, domain.name(), image, base, is_disk=True):
                _commit(domain, nodes[image][0], nodes[base][0])
        for name in nodes[image]:
            monitor(domain, "blockdev-del", **{"node-name": name})


def _commit(domain: Any, top: str, base: str) -> None:
    """Write the content of a QEMU node to its backing node, and use that one instead."""
    monitor(domain, "block-commit", **{"job-id": _JOB, "device": top, "base-node": base})

    def status() -> str:
        return next((job["status"] for job in monitor(domain, "query-jobs") if job["id"] == _JOB), "ended")

    wait_for(lambda: status() in ("ready", "ended"), _MERGE_SECONDS, f"VM '{domain.name()}': no image was merged")
    monitor(domain, "job-complete", id=_JOB)
    wait_for(lambda: status() == "ended", _MERGE_SECONDS, f"VM '{domain.name()}' did not switch to the merged image")


def _path_of(file: str) -> str:
    """Return the path of an image. QEMU describes it in JSON if it ignores the backing image in its header."""
    if not file.startswith("json:"):
        return file
    description = json.loads(file[len("json:") :])
    return str(description.get("file", description).get("filename", ""))
