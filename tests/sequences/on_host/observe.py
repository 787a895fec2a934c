# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the VMs and files of a host, without the collection."""

import hashlib
import os

import libvirt
from lxml import etree

from tests.sequences.on_host.images import Layer, read_disk, stamp

POOLS = {"first": "/srv/first", "second": "/srv/second", "shared": "/mnt/shared/sequences"}
TRASH, RECORDS = ".kvmops-trash", ".kvmops-records"
_POWER = {libvirt.VIR_DOMAIN_RUNNING: "running", libvirt.VIR_DOMAIN_PAUSED: "paused"}


def observe(connection, pools, detached):
    """Return the VMs, the files in the pools, and the content of the `detached` images (path and format)."""
    paths = [entry.path for pool in pools for entry in os.scandir(POOLS[pool]) if entry.name not in (TRASH, RECORDS)]
    return {
        "vms": {domain.name(): _vm(domain) for domain in connection.listAllDomains()},
        # GlusterFS reports sizes and times with a delay.
        "files": {path: None if path.startswith(POOLS["shared"]) else stamp(path) for path in paths},
        "backing": {path: _backing(path) for path in paths if path.endswith(".qcow2")},
        "trash": sorted(name for pool in pools for _, _, names in os.walk(f"{POOLS[pool]}/{TRASH}") for name in names),
        "detached": {source[0]: read_disk([source]) for source in detached},
    }


def _backing(path):
    try:
        backing = Layer(path, "qcow2").backing
    except OSError:
        return None
    return backing and os.path.realpath(backing[0])


def _vm(domain):
    power = _POWER.get(domain.state()[0]) or ("saved" if domain.hasManagedSaveImage() else "stopped")
    config = domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE) if domain.isPersistent() else None
    live = None if power == "stopped" else domain.managedSaveGetXMLDesc() if power == "saved" else domain.XMLDesc()
    snapshots = {snapshot.getName(): snapshot.getXMLDesc() for snapshot in domain.listAllSnapshots()}
    return {
        "uuid": domain.UUIDString(),
        "id": domain.ID(),
        "power": power,
        "config": config and _definition(etree.fromstring(config)),
        "live": live and _definition(etree.fromstring(live)),
        "snapshots": {name: _snapshot(etree.fromstring(xml)) for name, xml in snapshots.items()},
        "digest": hashlib.sha256(repr((config, sorted(snapshots.items()))).encode()).hexdigest(),
    }


def _snapshot(tree):
    """Return the disks at the time of a snapshot, and all files that it refers to."""
    definition = _definition(tree.find("domain"))
    next_boot = _definition(tree.find("inactiveDomain"))["files"] if tree.find("inactiveDomain") is not None else []
    named = map(os.path.realpath, tree.xpath("memory/@file | disks/disk/source/@file"))
    return {"disks": definition["disks"], "files": [*definition["files"], *next_boot, *named]}


def _definition(tree):
    nodes = tree.xpath("devices/disk[@device='disk'][not(readonly)]")
    disks = {node.find("target").get("dev"): _disk(node) for node in nodes}
    sources = [*map(_path, tree.xpath("devices/disk[readonly]/source")), *tree.xpath("os/kernel/text()")]
    sources += tree.xpath("sysinfo/entry/@file")
    others = [os.path.realpath(path) for path in sources if path]
    return {
        "disks": disks,
        "media": others,
        "protected": bool(tree.xpath("metadata/*/*[local-name()='protected']")),
        "owner": tree.xpath("string(metadata/*/*[local-name()='owner'])"),
        "macs": tree.xpath("devices/interface/mac/@address"),
        "files": [*others, *(path for disk in disks.values() for path in disk["files"])],
    }


def _disk(node):
    sources, store = [(_path(node.find("source")), node.find("driver").get("type"))], node.find("backingStore")
    while store is not None and len(store):
        sources.append((_path(store.find("source")), store.find("format").get("type")))
        store = store.find("backingStore")
    return {
        **read_disk(sources, complete=store is not None),
        "type": node.get("type"),
        "transient": node.find("transient") is not None,
        "alias": "".join(node.xpath("alias/@name")),
    }


def _path(source):
    return f"{POOLS[source.get('pool')]}/{source.get('volume')}" if source.get("pool") else source.get("file")
