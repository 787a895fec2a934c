# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each setting of a source is kept, or listed in `dropped`, or refused.

An unknown setting is inserted at each place of a descriptor, and each value is changed, one at a time.
"""

from __future__ import annotations

import re
import tempfile
from copy import deepcopy
from pathlib import Path

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from hypothesis import given, settings
from hypothesis import strategies as st
from lxml import etree

from tests.unit.plugins.module_utils.importer.sources import SOURCES, read, write

NAMES = st.from_regex("zz[a-z]{1,8}", fullmatch=True)
VALUES = st.one_of(st.sampled_from(["0", "1", "-1", "false", "TRUE", "none", "disabled"]), NAMES)
OPPOSITES = {"true": "false", "false": "true", "0": "1", "1": "0", "on": "ignore"}
# The places at which a change may be silent, as expressions for the ends of their paths, by the reason.
SILENT = {
    "texts for people": "Info Caption ElementName Description description Item/Name interface/Name",
    "bookkeeping": (
        "required version Disk/format VirtualSystem/id VirtualSystemType ExportDate meta/.* parent(/.*)? agent "
        "max_num_of_vcpus (disk|interface)/(Type|Device) Network/name HostOnlyInterface/name"
    ),
    "IDs and positions that lead to the same order": "InstanceI[Dd] Parent AddressOnParent Address slot",
    "hints about the guest, which is no Windows": "OperatingSystemSection/id osType OSType guestOS",
    "values that another place has too": (
        "CPU/count RAMSize Item/AllocationUnits Disk/capacity(AllocationUnits)? size addressType File/(href|id)"
    ),
    "devices that are absent, or that each VM has": (
        "floppy0/.* (pciBridge|sata|scsi)0.present memballoon/balloon/.* Adapter/(MACAddress|type|UNKNOWN) "
        "memoryHotAddEnabled/UNKNOWN"
    ),
    "parts of something that is listed under another name": "Forwarding/.* scsi0.virtualDev Snapshot/.*",
}
# A snapshot has an item, a disk, and a file of its own, and is listed once.
OF_SNAPSHOTS = "Item/UNKNOWN File/UNKNOWN Disk/(UNKNOWN|boot|disk-interface|fileRef|volume-format)"


def other_value(value, word):
    if value.lower() in OPPOSITES:
        return OPPOSITES[value.lower()]
    return str(int(value) * 2) if value.isdigit() else word


def local(name):
    return etree.QName(name).localname


def path_of(node):
    """Return the names from the root to an element, with the titles by which `dropped` lists them."""
    names = []
    for each in [*reversed(list(node.iterancestors())), node]:
        kinds = [value for key, value in each.attrib.items() if local(key) == "key" or key.endswith("instance}type")]
        names.append(re.sub("^ovf:|_Type$", "", kinds[0]) if kinds else local(each))
        names += [each.findtext(f"{{*}}{title}") for title in ("ElementName", "Caption", "Device", "Type")]
    return [name for name in names if name]


def xml_variants(text, name, value):
    """Yield the place and the text of each variant."""
    root = etree.fromstring(text.encode())
    for index, original in enumerate(root.iter()):
        path = path_of(original)
        edits = []
        if (original.text or "").strip():
            edits.append((path, lambda node: setattr(node, "text", other_value(node.text, name))))
        else:
            edits.append(([*path, name], lambda node: node.set(name, value)))
            edits.append(([*path, name], lambda node: setattr(etree.SubElement(node, name), "text", value)))
        for key, old in original.attrib.items():
            new = other_value(old, name)
            edits.append(([*path, local(key)], lambda node, key=key, new=new: node.set(key, new)))
        for place, edit in edits:
            copy = deepcopy(root)
            edit(list(copy.iter())[index])
            yield place, etree.tostring(copy, encoding="unicode")


def vmx_variants(text, name, value):
    yield [name], f'{text}{name} = "{value}"\n'
    for line in text.splitlines():
        key, old = re.fullmatch('(.*) = "(.*)"', line).groups()
        group = key.partition(".")[0]
        yield [group, f"{group}.{name}"], f'{text}{group}.{name} = "{value}"\n'
        yield [group, key], text.replace(line, f'{key} = "{other_value(old, name)}"')


def proxmox_variants(text, name, value):
    current = text.partition("[")[0]
    yield [name], f"{name}: {value}\n{text}"
    for key, old in re.findall("^([a-z0-9]+): (.*)$", current, re.MULTILINE):
        items = old.split(",")
        variants = [([key, name], [*items, f"{name}={value}"])]
        for index, item in enumerate(items):
            option, equals, word = item.rpartition("=")
            changed = [*items[:index], option + equals + other_value(word, name), *items[index + 1 :]]
            variants.append(([key, option] if option else [key], changed))
        for place, changed in variants:
            yield place, text.replace(f"\n{key}: {old}\n", f"\n{key}: {','.join(changed)}\n", 1)


def outcome(folder):
    try:
        vm = read(folder)
    except ValidationError:
        return None
    disks = [
        (disk.name, disk.format, disk.capacity, disk.options, disk.parts[:1] and disk.parts[0].path)
        for disk in vm.disks
    ]
    return vm.name, vm.options, disks, vm.nics, vm.convert, vm.dropped


def silent_places(source, name, value):
    """Return the places at which a change has no effect, and that are not listed as dropped."""
    file, text, _disks = SOURCES[source]
    variants = {"vmx": vmx_variants, "proxmox": proxmox_variants}.get(source, xml_variants)
    with tempfile.TemporaryDirectory() as directory:
        folder = write(Path(directory), source)
        unchanged, silent = outcome(folder), set()
        listed = {re.split(r" \(| of ", entry)[0].lower() for entry in unchanged[-1]}
        for place, variant in variants(text, name, value):
            (folder / file).write_text(variant)
            if outcome(folder) == unchanged and listed.isdisjoint(word.lower() for word in place):
                silent.add("/".join(place).replace(name, "UNKNOWN"))
    return silent


@pytest.mark.parametrize("source", SOURCES)
@settings(deadline=None)
@given(name=NAMES, value=VALUES)
def test_no_setting_is_lost_without_a_word(source, name, value):
    words = " ".join([*SILENT.values(), OF_SNAPSHOTS if source == "export_domain" else ""]).split()
    allowed = re.compile(f"(^|[/.])({'|'.join(words)})$")
    assert {place for place in silent_places(source, name, value) if not allowed.search(place)} == set()
