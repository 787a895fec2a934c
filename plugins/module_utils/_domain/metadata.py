# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Metadata of a VM, stored in the `<metadata>` element of its domain XML in the namespace of this collection.

It is part of every migration, backup, and `virsh dumpxml`, so that the VM can be managed from any control node.
Source: https://libvirt.org/formatdomain.html#general-metadata.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from copy import deepcopy
from datetime import datetime, timezone
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._core.units import format_size, parse_size
from .._xml.composite_fields import ElementList, KeyValueMap, ReplacedGroup
from .._xml.field_types import Boolean, Integer, Presence, Text, TextList
from .._xml.fields import Element, PropertyChange
from .._xml.xml import remove_element

NAMESPACE = "urn:kvmops:datacenter:1"
BALLOONED_FROM = "ballooned_from"


def _q(tag: str) -> str:
    return f"{{{NAMESPACE}}}{tag}"


# Lists of volumes of earlier releases, which had no journal, and their operations in _vm/current/journal.py.
_EARLIER_JOURNAL = {_q("unfinished"): "create", _q("pending"): "update", _q("moving"): "move"}


class ExtraXmlEntry(Element):
    """An element that extra_xml added, and the XPath expression of its parents."""

    tag = _q("part")
    xpath = Text("./@xpath")
    xml = Text(".")
    # Only set if the element was added more than once.
    count = Integer("./@count")


class JournalEntry(Element):
    """A volume ("pool/name") that an operation in progress creates or deletes. See _vm/current/journal.py."""

    tag = _q("volume")
    operation = Text("./@operation")
    volume = Text("./@name")
    # Only for disk moves and migrations: the volume that the disk is copied from, and whether to keep it. For
    # snapshots, `keep` is false if the volume is not an image of a disk. For clones, `source` is the VM that is copied.
    source = Text("./@source")
    keep = Boolean("./@keep")
    # Only for linked clones: the snapshot of the source that the volume is based on.
    snapshot = Text("./@snapshot")
    # Only for deletions: the ID of the entry in the trash.
    trash = Text("./@trash")
    # Only while the VM is reverted to a snapshot: whether it is started afterwards.
    running = Boolean("./@running")


# Fields of Installation that refer to volumes.
INSTALLED_FROM = ("kernel", "initrd", "medium")


class Installation(Element):
    """An unfinished installation, with its temporary volumes ("pool/name").

    `command_line` is the kernel command line of the installer. `begun` is set when the installer is started.
    """

    kernel = Text("./@kernel")
    initrd = Text("./@initrd")
    medium = Text("./@medium")
    command_line = Text("./@command_line")
    begun = Boolean("./@begun")


class Migration(Element):
    """A migration to another host in progress. It is part of the metadata on both hosts.

    `source` is the name of the host that the VM leaves, and `destination` the libvirt URI of the other one.
    """

    source = Text("./@source")
    destination = Text("./@destination")
    # As in MigrationSpec.
    encryption = Text("./@encryption")
    autostart = Boolean("./@autostart")
    # Whether a stateless VM has to be started on the destination.
    running = Boolean("./@running")
    # Name of the current snapshot. The snapshots are in the field `snapshots` as long as the migration is in progress.
    snapshot = Text("./@snapshot")


class Rename(Element):
    """A rename in progress. `name` is the new name, until only the power state remains to be restored."""

    name = Text("./@name")
    power = Text("./@power")
    # The file with the firmware variables that was named after the VM.
    variables = Text("./@variables")
    # Name of the current snapshot, while the snapshots are in the field `snapshots`.
    snapshot = Text("./@snapshot")


class PreviousDisk(Element):
    """The root disk that a rebuild has replaced, and the template ("name:version") that it was created from."""

    template = Text("./@template")
    volume = Text("./@volume")
    # Only after a migration has copied the volume.
    format = Text("./@format")


class ImportSource(Element):
    """The file or URL that a VM was imported from, and a digest of what it had then. See _vm/importer."""

    location = Text("./@location")
    fingerprint = Text("./@fingerprint")


class SnapshotDefinition(Element):
    """A snapshot of a VM that is being migrated or renamed."""

    tag = _q("snapshot")
    name = Text("./@name")
    xml = Text(".")


class PendingChange(Element):
    """A change that requires a restart, as shown in plans.

    `before` and `after` are equal if only the content of a file changed.
    """

    tag = _q("change")
    property = Text("./@property")
    before = Text("./@before")
    after = Text("./@after")


class FixedAddress(Element):
    """A static IP address of the guest, and the MAC address of its NIC."""

    tag = _q("address")
    mac = Text("./@mac")
    ip = Text("./@ip")


class OriginalImage(Element):
    """The file name of an image that a restored volume stands for. See _vm/current/original_images.py."""

    tag = _q("image")
    volume = Text("./@volume")
    name = Text("./@name")


class Flag(Presence):
    """A flag that is left out of the metadata unless it is set."""

    def read(self, node: Any) -> Any:
        return super().read(node) or None

    def normalize(self, value: Any) -> Any:
        return bool(value) or None


class SizeText(Text):
    """A size with its unit, as plans show it. An empty string removes it."""

    def normalize(self, value: Any) -> Any:
        return None if value == "" else format_size(parse_size(value, self.name))

    def parse(self, text: str, _node: Any) -> Any:
        with suppress(ValidationError):
            return self.normalize(text)
        return None


class VmMetadata(Element):
    """All metadata of a VM."""

    tag = _q("vm")
    template = Text(f"{_q('template')}/@name")
    template_version = Text(f"{_q('template')}/@version")
    fleet = Text(_q("fleet"))
    # UUID of the VM that joined the fleet. Programs such as virt-clone copy the metadata to a VM with another UUID.
    member = Text(f"{_q('member')}/@uuid")
    project = Text(_q("project"))
    owner = Text(_q("owner"))
    protected = Flag(_q("protected"))
    memory_min = SizeText(_q("memory_min"))
    # Only in the live XML: the memory of the guest before its balloon was shrunk. See _vm/balloon.
    ballooned_from = SizeText(_q("ballooned_from"))
    # See _vm/lifecycle/rebuild.py.
    previous = ReplacedGroup(_q("previous"), PreviousDisk, "")
    # Values of the option `metadata`.
    metadata = KeyValueMap(_q("metadata"), tag=_q("entry"), key="name", value="value", form="(?s).+")
    tags = TextList(_q("tags"), _q("tag"))
    # Obsolete fingerprints of the cloud-init seed and the Ignition configuration. They are only removed, because they
    # allow guessing of passwords by anyone with access to the domain XML.
    seed = Text(f"{_q('seed')}/@fingerprint")
    ignition = Text(f"{_q('ignition')}/@fingerprint")
    # cloud-init defaults of the template when the VM was created, as JSON, if the VM had no cloud_init option.
    cloud_init = Text(_q("cloud_init"))
    # See _vm/devices/nics.py.
    fixed_addresses = ElementList(_q("fixed_addresses"), FixedAddress, "", key=("mac", "ip"))
    # Number of the configuration, and the changes that a VM started with another number has not applied: see
    # _vm/lifecycle/live_update.py.
    start = Integer(f"{_q('start')}/@number")
    waiting = ElementList(_q("waiting"), PendingChange, "", key=("property",))
    installation = ReplacedGroup(_q("installation"), Installation, "")
    migration = ReplacedGroup(_q("migration"), Migration, "")
    rename = ReplacedGroup(_q("rename"), Rename, "")
    # Earlier names of the VM, which its volumes can still have.
    former_names = TextList(_q("former_names"), _q("name"))
    # Name of the source of a clone. See _vm/devices/cloned_guest.py.
    cloned_from = Text(_q("cloned_from"))
    # The backup ("UUID/ID") that the VM was last restored from.
    restored_from = Text(_q("restored_from"))
    original_images = ElementList(_q("original_images"), OriginalImage, "", key=("volume", "name"))
    # What tells this VM from other copies with its UUID: a token for each target of its backups, and the time at which
    # it was last restored, or was created with a given UUID. See _vm/backup/descent.py.
    backup_tokens = TextList(_q("backup_tokens"), _q("token"))
    restored = Text(_q("restored"))
    created = Text(_q("created"))
    imported_from = ReplacedGroup(_q("imported_from"), ImportSource, "")
    snapshots = ElementList(_q("snapshots"), SnapshotDefinition, "", key=("name",))
    # Only in the definition of a snapshot: an image of it that another tool has overwritten.
    overwritten = Text(_q("overwritten"))
    # Elements that extra_xml added. They are removed when they are no longer listed.
    extra_xml = ElementList(_q("extra_xml"), ExtraXmlEntry, "", key=("xpath", "xml"))
    journal = ElementList(_q("journal"), JournalEntry, "", key=("operation", "volume"))


# The fields that say whose VM it is, and how it is managed. Their elements have the same names.
_ADMINISTRATION = (
    *("former_names", "fleet", "member", "project", "owner", "tags", "metadata", "protected"),
    *("backup_tokens", "restored", "created"),
)


def timestamp() -> str:
    """Return the present time for the metadata. Such texts sort by time."""
    return datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def read_metadata(domain: Any) -> dict[str, Any]:
    """Return the metadata in the domain XML. It is empty if the VM was never managed by this collection."""
    node = _current_node(domain)
    return {} if node is None else VmMetadata.read(node)


def metadata_changes(domain: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
    """Return the changes that set the given fields to the desired values, without applying them."""
    node = _current_node(domain)
    return VmMetadata.differences(etree.Element(VmMetadata.tag) if node is None else node, desired)


def edit_metadata(domain: Any, desired: Mapping[str, Any]) -> list[PropertyChange]:
    """Set the given fields of the metadata, keep all others, and return the changes."""
    node = _node(domain)
    if node is None:
        if not any(desired.values()):
            return []
        metadata = domain.find("metadata")
        if metadata is None:
            metadata = etree.SubElement(domain, "metadata")
        node = etree.SubElement(metadata, VmMetadata.tag, nsmap={"kvmops": NAMESPACE})
    _upgrade_journal(node, domain)
    return VmMetadata.edit(node, desired)


def keep_administration(earlier: Any, present: Any) -> None:
    """Give an earlier domain XML of a VM the labels, the owner, and the protection in its present one."""
    for name in _ADMINISTRATION:
        for node in earlier.findall(f"metadata/{VmMetadata.tag}/{_q(name)}"):
            remove_element(node)
    record = read_metadata(present)
    edit_metadata(earlier, {name: record[name] for name in _ADMINISTRATION if name in record})


def _node(domain: Any) -> Any | None:
    return domain.find(f"metadata/{VmMetadata.tag}")


def _current_node(domain: Any) -> Any | None:
    """Return the metadata in the current format, without changing the domain XML."""
    node = _node(domain)
    if node is not None and any(child.tag in _EARLIER_JOURNAL for child in node):
        node = deepcopy(node)
        _upgrade_journal(node, domain)
    return node


def _upgrade_journal(node: Any, domain: Any) -> None:
    """Move the lists of interrupted operations that earlier releases stored to the journal."""
    for earlier in [child for child in node if child.tag in _EARLIER_JOURNAL]:
        node.remove(earlier)
        operation = _EARLIER_JOURNAL[earlier.tag]
        # A release that ignored the list has added the disks since then, so the guest may have written to them.
        if operation == "create" and domain.find("devices/disk") is not None:
            continue
        entries = [
            {
                "operation": operation,
                "volume": item.get("to"),
                "source": item.get("from"),
                "keep": item.get("keep") == "yes",
            }
            if operation == "move"
            else {"operation": operation, "volume": item.text}
            for item in earlier
        ]
        VmMetadata.edit(node, {"journal": [*VmMetadata.read(node).get("journal", ()), *entries]})


def metadata_xml(domain: Any) -> str | None:
    """Return the metadata as XML for virDomainSetMetadata, or None if it is empty.

    That call adds the namespace to all elements, and rejects XML that declares it already.
    """
    node = _node(domain)
    if node is None or not len(node):
        return None
    copy = deepcopy(node)
    copy.tail = None
    for element in copy.iter(f"{{{NAMESPACE}}}*"):
        element.tag = etree.QName(element).localname
    etree.cleanup_namespaces(copy)
    return etree.tostring(copy, encoding="unicode")


def ballooned_from(live: Any) -> int:
    """Return the memory of a VM before the playbook balance has shrunk it in bytes, or 0."""
    size = read_metadata(live).get(BALLOONED_FROM)
    return parse_size(size, BALLOONED_FROM) if size else 0
