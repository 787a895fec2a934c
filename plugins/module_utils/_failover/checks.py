# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reasons why the cluster cannot run a VM as requested. Each is the end of a sentence that begins with the VM."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from graphlib import CycleError, TopologicalSorter
from typing import Any, Callable

from .._core.errors import ValidationError
from .._core.hypervisor import Hypervisor
from .._storage.contents.image_links import Link, links_of
from .._storage.usage.identity import path_of
from .._storage.usage.image_names import read_mounts, shared_name
from .._storage.usage.named_images import named_images
from .._xml.xml import parse_xml, to_xml
from .definition import NODE_LISTS, ClusterVm, related
from .state import Status

_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*")
_UNSUPPORTED = {
    "devices/hostdev | devices/interface[@type='hostdev']": "has a device of its host; detach it",
    "devices/filesystem": "has a directory of its host (filesystems); remove it",
    "devices/disk/transient": "has a transient disk, whose overlay would prevent a restart; set 'stateless: false'",
}


def refuse(vm: str, problems: Iterable[str]) -> None:
    """Raise ValidationError if there are problems."""
    text = "; it ".join(dict.fromkeys(problems))
    if text:
        raise ValidationError(f"VM '{vm}' with high availability: it {text}.")


def option_problems(vm: ClusterVm, vms: Mapping[str, ClusterVm], name_of: Callable[[str], str] = str) -> Iterator[str]:
    """Check the options of a VM against each other, and against those of the other VMs."""
    for name in (vm.name, *vm.start_after, *vm.keep_with, *vm.keep_apart):
        if not _NAME.fullmatch(name):
            yield f"uses the name '{name}', which Pacemaker does not support; use letters, digits, '_', '.', and '-'"
    for node in sorted({*vm.prefer} & {*vm.avoid}):
        yield f"both prefers and avoids {name_of(node)}; remove it from one list"
    together, apart = ({*getattr(vm, name), *related(vm, vms, name)} for name in ("keep_with", "keep_apart"))
    for other in sorted(together & apart - {vm.name}):
        yield f"is kept both with and apart from '{other}'; correct keep_with or keep_apart of these VMs"
    try:
        TopologicalSorter({name: other.start_after for name, other in {**vms, vm.name: vm}.items()}).prepare()
    except CycleError as error:
        yield f"would wait for itself ({' -> '.join(error.args[1])}); correct start_after"


def node_problems(options: Mapping[str, Any], status: Status) -> Iterator[str]:
    """Check that the options name only hosts of the cluster."""
    for option in NODE_LISTS:
        for node in options.get(option, ()):
            if node not in status.nodes:
                names = ", ".join(map(status.name_of, status.nodes))
                yield f"has the unknown host '{node}' in {option}; choose from {names}, or run the playbook ha first"


def move_problems(
    vm: ClusterVm, node: str, companions: Collection[str], vms: Mapping[str, ClusterVm], status: Status
) -> Iterator[str]:
    """Check that the cluster would leave a running VM on another node. `companions` move with it."""
    source, name = status.hosts_of(vm.name), status.name_of(node)
    taken = {host: other for other in related(vm, vms, "keep_apart") for host in status.hosts_of(other)}
    # If no host is free, the VM must still be able to leave for a maintenance.
    has_choice = any(status.takes_vms(host) for host in status.nodes.keys() - {*taken, *source, *vm.avoid})
    reasons = {
        "has the option 'migrate: false'; stop it first": not vm.migrate,
        f"avoids {name}; choose another host": node in vm.avoid,
        f"cannot move to {name}, which is offline or in standby; choose another host": not status.takes_vms(node),
        f"is kept apart from '{taken.get(node)}' on {name}; choose another host": node in taken and has_choice,
    }
    yield from filter(reasons.get, reasons)
    for other in related(vm, vms, "keep_with"):
        if other not in companions and status.hosts_of(other) == source:
            yield f"is kept with '{other}'; migrate both in one task"


def device_problems(host: Hypervisor, xml: Any) -> Iterator[str]:
    """Check that a domain needs nothing that only this host has."""
    yield from (problem for xpath, problem in _UNSUPPORTED.items() if xml.xpath(xpath))
    images = {Link(path_of(host, disk.image) or str(disk.image), disk.format) for disk in named_images(xml).disks}
    pending = list(images)
    while pending:
        image = pending.pop()
        with suppress(OSError):  # the image is on a server, or will be created
            backing = set(links_of(host, image.path, image.format)) - images
            images, pending = images | backing, [*pending, *backing]
    files = xml.xpath("os/kernel/text() | os/initrd/text() | os/dtb/text() | sysinfo/entry/@file")
    paths = sorted([*files, *(image.path for image in images)])
    yield from storage_problems(host, paths, xml.xpath("devices/disk/source/@pool"))


def live_problems(host: Hypervisor, domain: Any) -> Iterator[str]:
    """Check a running domain, which may have devices that are no longer in its configuration."""
    if domain is not None and domain.isActive():
        yield from device_problems(host, parse_xml(domain.XMLDesc(0)))


def storage_problems(host: Hypervisor, paths: Iterable[str], pools: Iterable[str]) -> Iterator[str]:
    """Check that images, and pools for new ones, are on shared storage."""
    mounts, places = host.cached("mounts", read_mounts), {path: path for path in paths}
    for pool in filter(None, map(host.pool, pools)):
        xml = parse_xml(pool.XMLDesc(0))
        if xml.get("type") in ("dir", "fs", "logical", "disk", "zfs"):
            places[f"pool '{pool.name()}'"] = os.path.join(xml.findtext("target/path"), "volume")
    for label, path in places.items():
        if not shared_name(path, mounts):
            yield f"needs {label}, which is not on shared storage; use a shared pool (kvm_migrate can move disks)"


def simulate(host: Hypervisor, cib: Any) -> Status:
    """Return the status that the scheduler of Pacemaker would bring about with a CIB."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(to_xml(cib))
        file.flush()
        output = host.run(["crm_simulate", "--simulate", "--xml-file", file.name, "--output-as=xml"])
    return Status(parse_xml(output).find("revised_cluster_status"))
