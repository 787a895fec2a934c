# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of a VM on shared storage: its host, and a copy of everything that libvirt stores there.

Another host defines the VM from the record, and marks the old definition as obsolete. The resource agent uses a copy of
this file, so it imports nothing of the collection.
"""

from __future__ import annotations

import base64
import fcntl
import json
import os
import tempfile
import zlib
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

# Modules report a missing library when they connect.
with suppress(ImportError):
    import libvirt

RUN = Path("/run/kvmops-ha")
NVRAM, TPM = "/var/lib/libvirt/qemu/nvram", "/var/lib/libvirt/swtpm"
# Records of the resource agent have no number, which means 1. Format 2 adds what Pacemaker knows about its VMs.
FORMAT = 2


def write_file(path: Path, content: bytes) -> None:
    """Replace a file atomically. Only root can read it."""
    descriptor, temporary = tempfile.mkstemp(dir=path.parent, prefix=".")
    with open(descriptor, "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(descriptor)
    os.replace(temporary, path)


def read_file(path: Path) -> dict[str, Any]:
    """Return the JSON in a file. The user of QEMU often owns the pool, and must not be able to forge a definition."""
    with path.open("rb") as file:
        owner = os.fstat(file.fileno()).st_uid
        if owner:
            # NFS may map root to another user.
            with tempfile.NamedTemporaryFile(dir=path.parent, prefix=".") as own:
                if os.fstat(own.fileno()).st_uid != owner:
                    raise PermissionError(f"{path} was not written by root")
        content: dict[str, Any] = json.load(file)
    if content.get("format", 1) > FORMAT:
        raise ValueError(f"{path} was written by a later version of the collection")
    return content


class Record:
    """The record of a VM, as the host `node` uses it."""

    def __init__(self, directory: str, node: str, uuid: str) -> None:
        self.uuid, self.node, self.file = uuid, node, Path(directory, f"{uuid}.json")

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Exclude other actions of this host for the VM."""
        RUN.mkdir(mode=0o700, exist_ok=True)
        with open(RUN / f"{self.uuid}.lock", "wb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def marker(self, node: str) -> Path:
        """Return the file that tells a host to remove its definition, unless the record names this host."""
        return self.file.parent / f"obsolete.{node}" / self.uuid

    def read(self) -> dict[str, Any]:
        return read_file(self.file)

    def write(self, record: dict[str, Any], former_host: str) -> None:
        write_file(self.file, json.dumps(record).encode())
        if former_host != record["host"]:
            self.mark(former_host)

    def mark(self, node: str) -> None:
        self.marker(node).parent.mkdir(mode=0o700, exist_ok=True)
        os.close(os.open(self.marker(node), os.O_CREAT | os.O_WRONLY | os.O_NOFOLLOW, 0o600))

    def define(self, connection: Any, record: dict[str, Any]) -> Any:
        """Define the VM on this host, and return its domain. It is obsolete until the record names this host."""
        prepare_host(connection, record)
        for name, content in record["files"].items():
            Path(name).parent.mkdir(mode=0o711, parents=True, exist_ok=True)
            write_file(Path(name), zlib.decompress(base64.b64decode(content)))
        self.mark(self.node)
        domain = connection.defineXML(record["xml"])
        define_snapshots(domain, record)
        return domain


def variables_of(tree: ElementTree.Element) -> Path:
    """Return the file with the firmware variables in a domain XML. Before version 9.2, libvirt omits the default."""
    source = tree.find("os/nvram/source")
    if source is not None:
        return Path(source.get("file", ""))
    return Path((tree.findtext("os/nvram") or "").strip() or f"{NVRAM}/{tree.findtext('name')}_VARS.fd")


def describe(domain: Any) -> dict[str, Any]:
    """Return everything that libvirt stores on the host for a VM."""
    xml = domain.XMLDesc(libvirt.VIR_DOMAIN_XML_SECURE | libvirt.VIR_DOMAIN_XML_INACTIVE)
    trees = [ElementTree.fromstring(text) for text in (xml, domain.XMLDesc(0))]
    snapshots = domain.listAllSnapshots(libvirt.VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL)
    filters = {node.attrib["filter"] for tree in trees for node in tree.iterfind("devices/interface/filterref")}
    files = [variables_of(trees[0]), *Path(TPM, domain.UUIDString()).glob("tpm*/*.permall")]
    return {
        "name": domain.name(),
        "xml": xml,
        "snapshots": [
            [item.getXMLDesc(libvirt.VIR_DOMAIN_SNAPSHOT_XML_SECURE), item.isCurrent()] for item in snapshots
        ],
        # These combine the security groups of a NIC, and only exist on hosts that have needed them.
        "filters": {
            name: domain.connect().nwfilterLookupByName(name).XMLDesc(0)
            for name in filters
            if name.startswith("kvmops-nic.")
        },
        "files": packed(file for file in files if file.is_file()),
    }


def packed(files: Iterable[Path]) -> dict[str, str]:
    """Return the content of files as text, by path."""
    return {str(file): base64.b64encode(zlib.compress(file.read_bytes())).decode() for file in files}


def prepare_host(connection: Any, record: dict[str, Any]) -> None:
    """Define the filters of a VM, and let the pools find its volumes."""
    for name, xml in record["filters"].items():
        if name not in connection.listNWFilters():
            connection.nwfilterDefineXML(xml)
    sources = ElementTree.fromstring(record["xml"]).iterfind("devices/disk/source[@pool]")
    for pool in {source.attrib["pool"] for source in sources}:
        connection.storagePoolLookupByName(pool).refresh()


def define_snapshots(domain: Any, record: dict[str, Any]) -> None:
    for xml, is_current in record["snapshots"]:
        is_disk_only = ElementTree.fromstring(xml).findtext("state") == "disk-snapshot"
        flags = libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE
        flags |= libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT if is_current else 0
        flags |= libvirt.VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY if is_disk_only else 0
        domain.snapshotCreateXML(xml, flags)


def has_local_files(domain: Any) -> bool:
    """Return whether no other host or VM can use the firmware variables and the TPM state of a domain."""
    variables = variables_of(ElementTree.fromstring(domain.XMLDesc(0)))
    # The suffix depends on the firmware: .fd, .raw, or .qcow2.
    is_default = variables.parent / variables.stem == Path(NVRAM, f"{domain.name()}_VARS")
    return is_default and len({os.stat(path).st_dev for path in ("/var/lib", NVRAM, TPM) if os.path.exists(path)}) == 1
