# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The definition of a VM and its small files, on their way into a backup and out of it.

Whoever can write to a target can change a definition. So a restore chooses all paths that it writes to, and only keeps
devices that reach into the host if the present VM has them too, or if the user allows them.
"""

from __future__ import annotations

import os
import re
import secrets
import uuid
from collections.abc import Iterator, Mapping
from copy import deepcopy
from typing import Any

from ..._core.errors import DamagedError, KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree
from ..._domain.devices.disk import seed_disk
from ..._domain.ignition import edit_ignition, ignition_path
from ..._domain.metadata import VmMetadata, edit_metadata, read_metadata
from ..._domain.properties.boot import Boot
from ..._storage.image.image import QCOW2_MAGIC
from ..._storage.usage.identity import path_of
from ..._xml.xml import parse_xml, remove_all, remove_element, to_xml
from ..current.state_files import TPM_STATE, read_state_files, variables_file, variables_for
from ..devices.volume_names import generated_for
from .manifest import DOMAIN, IGNITION, MAX_FILE, SEED, TPM_FILES, VARIABLES
from .store import is_plain_image

# Operations and files of the VM at the time of the backup. The journal would delete volumes.
_OBSOLETE = ("journal", "previous", "installation", "migration", "rename", "snapshots", "ballooned_from", "waiting")
_DOMAIN = "/domain[count(name)=1][count(uuid)=1][not(name/* | uuid/*)][count(os)=1][count(devices)=1]"
_REPLACED = "emulator | tpm/backend/source | channel[@type='unix']/source[@mode='bind'][contains(@path, '/qemu/')]"
# Parts that a restored VM can do without. Those in the first line are removed from their device.
_PARTS = (
    "devices/*[not(self::disk)]/log | devices/*/rom[@file] | devices/interface/script | devices/interface/downscript"
    " | devices/*[not(self::disk)] | os/*[not(self::nvram or self::cmdline or self::type)] | sysinfo/entry[@file]"
    " | seclabel | *[namespace-uri()]"
)
_ON_HOST = (
    "self::hostdev or self::filesystem or self::shmem or self::lease or self::smartcard or namespace-uri()"
    " or self::interface[@type='hostdev' or @type='vhostuser' or @type='ethernet']"
    " or self::tpm[backend/@type!='emulator']"
    " or self::seclabel[@type='static' or @type='none' or baselabel] or self::*[source/@service] or self::rom"
    " or self::log or self::script or self::downscript or self::entry or self::input[source]"
)
_VALUES = "descendant-or-self::*[not(ancestor-or-self::filterref or self::log or self::rom or self::script)]"
# Conditions for a part that is left out, and the other parts that do not work without it.
_GROUPS = {
    "self::loader[@type='pflash']": "os/nvram",
    "self::kernel or self::initrd or self::dtb or self::shim": "os/kernel | os/initrd | os/cmdline | os/dtb | os/shim",
    "self::graphics[@type='spice']": "devices/*[@type='spicevmc' or @type='spiceport'] | devices/audio[@type='spice']",
    "self::graphics[@type='dbus']": "devices/*[@type='dbus']",
    "self::graphics[@type='egl-headless' or gl/@enable='yes']": "devices/video/model/acceleration",
}
_HARMLESS = re.compile(r"[^/]*|/dev/u?random|/usr/share(/\w[\w.+-]*)+")


def saved_definition(config: Any) -> dict[str, bytes]:
    """Return the file with a domain XML. Its passwords are random, so that a restore by hand opens no console."""
    domain = deepcopy(config)
    for node in domain.xpath("devices/graphics[@passwd]"):
        node.set("passwd", secrets.token_urlsafe(6))
    remove_all(domain, "devices/disk//cookies")
    return {DOMAIN: to_xml(domain).encode()}


def saved_state(domain: Any) -> dict[str, bytes]:
    """Return the firmware variables and the TPM state of a VM, by their names in a backup."""
    files = read_state_files(domain).items()
    named = {VARIABLES if path == variables_file(domain) else os.path.basename(path): data for path, data in files}
    return {name: data for name, data in named.items() if name in (VARIABLES, *TPM_FILES)}


def saved_payloads(host: Hypervisor, config: Any) -> dict[str, bytes]:
    """Return the cloud-init seed and the Ignition configuration of a VM, by their names in a backup."""
    seed = seed_disk(config)
    paths = {SEED: "" if seed is None else path_of(host, seed), IGNITION: ignition_path(config)}
    contents = {name: _read_payload(host, config.findtext("name"), path) for name, path in paths.items() if path}
    return {name: content for name, content in contents.items() if content}


def _read_payload(host: Hypervisor, vm: str, path: str) -> bytes:
    try:
        with open(path, "rb") as file:
            size = file.seek(0, os.SEEK_END)
            content = os.pread(file.fileno(), size, 0) if size <= MAX_FILE else b""
        problem = "" if content else "it is empty or too large"
    except OSError as error:
        content, problem = b"", str(error.strerror)
    if problem:
        host.warnings.append(f"{vm}: {path} is not backed up ({problem}).")
    return content


def read_definition(content: bytes) -> Any:
    """Return the domain XML in a backup, without what belongs to its former host. Raise DamagedError."""
    try:
        domain = parse_xml(content)
        if domain.getroottree().docinfo.doctype or not domain.xpath(_DOMAIN):
            raise ValueError("it is not a domain")
        etree.strip_tags(domain, etree.Comment, etree.ProcessingInstruction)
        remove_all(domain, f"metadata/*[local-name()='{etree.QName(VmMetadata.tag).localname}'][position()>1]")
        edit_metadata(domain, dict.fromkeys(_OBSOLETE))
        read_metadata(domain)
    except (SyntaxError, ValueError, KeyError, KvmError) as error:
        raise DamagedError(f"{DOMAIN} is invalid") from error
    domain.attrib.pop("id", None)
    remove_all(domain.find("devices"), _REPLACED)
    edit_ignition(domain, "")
    for node in domain.iterfind("genid"):
        # The guest learns that it has gone back in time.
        node.text = str(uuid.uuid4())
    return domain


def _canonical(node: Any) -> str:
    return str(etree.canonicalize(etree.tostring(node, encoding="unicode", with_tail=False), strip_text=True))


def _is_on_host(node: Any) -> bool:
    values = node.xpath(f"{_VALUES}/@* | {_VALUES}/text()")
    return node.xpath(f"boolean({_ON_HOST})") or not all(_HARMLESS.fullmatch(text.strip()) for text in values)


def _remove_variables_template(domain: Any, present: Any | None) -> Iterator[str]:
    """Remove the file of the host from which new firmware variables are copied. Restored variables do not need it."""
    known = [] if present is None else present.xpath("os/nvram/@template")
    for node in domain.xpath("os/nvram[@template]"):
        if not _HARMLESS.fullmatch(node.get("template")) and node.get("template") not in known:
            yield "template of nvram"
            remove_all(node, "@template | @templateFormat")


def remove_host_devices(domain: Any, present: Any | None) -> Iterator[str]:
    """Remove the parts of a definition that use files or devices of the host, unless `present` has them.

    The parts that depend on them are removed, too. Yield the names of all.
    """
    known = set() if present is None else set(map(_canonical, present.xpath(_PARTS)))
    has_serial = domain.find("devices/serial") is not None
    firmware = Boot.read(domain)
    removed = []
    for node in domain.xpath(_PARTS):
        if _is_on_host(node) and _canonical(node) not in known:
            removed.append(node)
            remove_element(node)
    for condition, others in _GROUPS.items():
        if any(node.xpath(f"boolean({condition})") for node in removed):
            removed += domain.xpath(others)
            remove_all(domain, others)
    yield from (etree.QName(node).localname for node in removed)
    yield from _remove_variables_template(domain, present)
    remove_all(domain, "devices/*/audio[not(@id = ../../audio/@id)]")
    if firmware.get("firmware") == "efi" and any(node.tag == "loader" for node in removed):
        # The guest would not boot with a BIOS, so libvirt selects a UEFI firmware of this host.
        Boot.edit(domain, {name: firmware[name] for name in ("firmware", "secure_boot") if name in firmware})
    if has_serial and domain.find("devices/serial") is None:
        # Some cloud images do not boot without the port of their console.
        etree.SubElement(domain.find("devices"), "serial", type="pty")


def eject_media(host: Hypervisor, domain: Any, present: Any | None) -> Iterator[str]:
    """Empty the drives, except for ISO images in pools and the media that `present` has. Yield the paths."""
    drives = "devices/disk[@device='cdrom' or @device='floppy'][source]"
    known = set() if present is None else set(map(_canonical, present.xpath(drives)))
    for drive in (drive for drive in domain.xpath(drives) if _canonical(drive) not in known):
        path = path_of(host, drive)
        is_iso = path.endswith(".iso") and not generated_for(path) and host.volume_at(path) is not None
        is_plain = drive.xpath("readonly and not(source/* or source[2] or backingStore/* or driver/@type!='raw')")
        if not (is_iso and is_plain and len(drive.xpath("source/@file | source/@volume | source/@dev")) == 1):
            yield path
            drive.set("type", "file")
            remove_all(drive, "source | backingStore | auth")


def adopt_from_present(domain: Any, present: Any | None) -> Iterator[str]:
    """Give a definition the emulator and the passwords of the present VM, or random passwords. Yield warnings."""
    for emulator in () if present is None else present.xpath("devices/emulator"):
        domain.find("devices").insert(0, deepcopy(emulator))
    for node in domain.xpath("devices/graphics[@passwd]"):
        found = (
            [] if present is None else present.xpath("devices/graphics[@type=$type]/@passwd", type=node.get("type", ""))
        )
        node.set("passwd", found[0] if found else secrets.token_urlsafe(6))
        if not found:
            yield "its console has a random password, because backups have none; set it again with kvm_vm."


def set_variables(domain: Any, present: Any | None) -> None:
    """Give a definition its file for the firmware variables: that of the present VM, or the default of libvirt."""
    for node in domain.xpath("os/nvram"):
        kept = ("format", "templateFormat", "template")
        attributes = {name: node.get(name) for name in kept if name in node.attrib}
        node.clear()
        node.attrib.update(attributes)
        default = variables_for(domain.findtext("name"), "x.qcow2" if node.get("format") == "qcow2" else "x.fd")
        node.text = (present is not None and variables_file(present)) or default


def state_paths(domain: Any, files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the firmware variables and the TPM state in a backup by their paths for a domain. Raise DamagedError."""
    variables = files.get(VARIABLES, b"")
    if variables.startswith(QCOW2_MAGIC) and not is_plain_image(variables):
        raise DamagedError(f"{VARIABLES} refers to another file")
    paths = {name: f"{TPM_STATE}/{domain.findtext('uuid')}/{folder}/{name}" for name, folder in TPM_FILES.items()}
    paths = {**(paths if domain.find("devices/tpm") is not None else {}), VARIABLES: variables_file(domain)}
    return {paths[name]: content for name, content in files.items() if paths.get(name)}
