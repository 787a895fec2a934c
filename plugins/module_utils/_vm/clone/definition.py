# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The domain XML of a clone: that of its source, without what only one VM can have. These functions only edit XML."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from copy import deepcopy
from typing import Any

from ..._domain.devices.disk import seed_disk, source_of
from ..._domain.devices.interface import Interface, mac_of
from ..._domain.ignition import edit_ignition
from ..._domain.metadata import edit_metadata, read_metadata
from ..._xml.xml import Path, remove_all, remove_element
from ..context.fixed_addresses import read_fixed
from ..current.state_files import set_variables_file, variables_file, variables_for

# The metadata that a clone inherits. Other fields tie a VM to a fleet, a user, or an operation.
_INHERITED = ("template", "template_version", "project", "tags", "extra_xml", "memory_min")
# Keys of the option `metadata` that make a VM a member of a desktop pool, or a temporary copy.
_MEMBERSHIPS = ("vm_pool", "surge_of")
_ON_HOST = "@type='file' or @type='dev' or @type='pipe' or @type='unix' or @type='tcp' or @type='udp'"
_AGENT = "@type='unix' and source/@mode='bind' or @type='unix' and not(source)"

# Devices that use something of the host that belongs to the source.
_HOST_DEVICES = {
    "host devices": "devices/hostdev | devices/disk[@device='lun' or @type='nvme' or @type='vhostuser']"
    " | devices/input[source] | devices/smartcard[@mode!='passthrough' or source]"
    " | devices/tpm[backend/@type!='emulator'] | devices/redirdev[source]",
    "NICs that are not on a network or a bridge": "devices/interface[not(@type='network' or @type='bridge'"
    " or @type='direct' or @type='user' and not(portForward))]",
    "directories of the host": "devices/filesystem[not(readonly) or source/@socket]",
    "shared memory and leases": "devices/shmem | devices/lease | devices/pstore | devices/memory[source/path]",
    "ports that are connected to the host": f"devices/parallel[{_ON_HOST}]"
    f" | devices/channel[{_ON_HOST}][not({_AGENT})]",
    "arguments of QEMU that name files": "*[local-name()='commandline'][*[contains(@value, '/')]]",
    "UEFI variables that are not in a file": "os/nvram[@type and @type!='file']",
}
# Values that libvirt generates for each VM.
_GENERATED = (
    "hwuuid | sysinfo/system/entry[@name='uuid'] | seclabel[@type='static'] | seclabel/label"
    " | seclabel/imagelabel | metadata/*[local-name()!='libosinfo'] | devices/*/log | devices/tpm/backend/source"
    " | devices/channel[@type='unix']/source | devices/interface/target | devices/interface/backend/@logFile"
    " | devices/interface/virtualport/parameters/@*[name()='interfaceid' or name()='instanceid']"
    " | devices/interface/filterref/parameter[@name='IP' or @name='MAC'] | devices/interface/mac"
    " | devices/graphics/@*[name()='port' or name()='tlsPort' or name()='socket'] | devices/graphics/listen/@socket"
    " | devices/vsock/cid/@address"
)


def clone_definition(source: Any, name: str, uuid: str) -> tuple[Any, list[str]]:
    """Return the XML of a clone, and the kinds of devices that it lacks.

    It still has the images of the source. Its NICs have no MAC addresses, and it has no seed.
    """
    domain = deepcopy(source)
    domain.attrib.pop("id", None)
    dropped = [kind for kind, xpath in _HOST_DEVICES.items() if domain.xpath(xpath)]
    for xpath in _HOST_DEVICES.values():
        remove_all(domain, xpath)
    _remove_fixed_addresses(domain)
    for node in domain.iterfind("genid"):
        node.text = None
    remove_all(domain, _GENERATED)
    _use_automatic_endpoints(domain)
    if seed_disk(domain) is not None:
        remove_element(seed_disk(domain))
    edit_ignition(domain, "")
    domain.find("name").text, domain.find("uuid").text = name, uuid
    set_variables_file(domain, variables_for(name, variables_file(source)))
    record = read_metadata(source)
    custom = {key: value for key, value in record.get("metadata", {}).items() if key not in _MEMBERSHIPS}
    inherited = {field: record[field] for field in _INHERITED if field in record}
    edit_metadata(
        domain, {**inherited, **({"metadata": custom} if custom else {}), "cloned_from": source.findtext("name")}
    )
    return domain, dropped


def _remove_fixed_addresses(domain: Any) -> None:
    """Do not allow a clone to send from the fixed addresses of its source. It keeps the security groups."""
    fixed, allowed = read_fixed(domain), Interface.fields["allowed_addresses"]
    for node in Interface.nodes(domain):
        own = {address.ip for address in fixed if address.mac == mac_of(node)}
        if own.intersection(allowed.read(node) or ()):
            allowed.write(node, [address for address in allowed.read(node) if address not in own])


def _use_automatic_endpoints(domain: Any) -> None:
    for node in domain.xpath(f"devices/serial[{_ON_HOST}] | devices/console[{_ON_HOST}]"):
        node.set("type", "pty")
        remove_all(node, "source | protocol")
    for node in domain.xpath("devices/graphics[@autoport]"):
        node.set("autoport", "yes")
    for node in domain.xpath("devices/graphics[@websocket]"):
        node.set("websocket", "-1")
    for node in domain.xpath("devices/vsock/cid"):
        node.set("auto", "yes")


def set_macs(domain: Any, new_mac: Callable[[str], str]) -> None:
    """Give each NIC the address that `new_mac` returns for its name."""
    for position, node in enumerate(Interface.nodes(domain)):
        Path("mac/@address").set(node, new_mac(f"{position} {Interface.name_at(node)}"))


def remove_own_media(domain: Any, is_seed: Callable[[Any], bool]) -> Iterator[str]:
    """Remove the media that a clone cannot share: seeds of other programs, floppies, and drives of the host.

    Yield their paths.
    """
    for node in domain.xpath("devices/disk[@device='cdrom' or @device='floppy' or readonly][source]"):
        path, is_disk = source_of(node), node.get("device", "disk") == "disk"
        is_host_drive = node.get("type") == "block" and not is_disk
        if path and (node.find("readonly") is None or is_host_drive or is_seed(node)):
            yield path
            node.set("type", "file")
            remove_all(node, "." if is_disk else "source | backingStore | auth")
