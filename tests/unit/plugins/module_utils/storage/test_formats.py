# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Image formats come from VMs and records, never from the image. qemu-img is always called with a format."""

from __future__ import annotations

import ast
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.units import GIB, MIB
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.contents.state import (
    Backing,
    VolumeState,
    parse_volume,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.usage.formats import (
    confirmed_format,
    known_format,
    opened_as,
    read_as,
    record_format,
    record_formats,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.changes import ResizeVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.volume.cloning import CloneVolume
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml

from tests.unit.plugins.module_utils.fake_libvirt import FakeLibvirtObject
from tools.link import ROOT

# XML from libvirt after a guest has written a qcow2 header to its raw disk.
MISDETECTED = """
<volume><name>v</name><capacity>5368709120</capacity><physical>1048576</physical>
<target><path>{path}</path><format type='{detected}'/></target>
<backingStore><path>/etc/shadow</path><format type='raw'/></backingStore></volume>
"""
SHADOW = Backing("/etc/shadow", "raw")


def domain(disks: str) -> FakeLibvirtObject:
    return FakeLibvirtObject(name="vm", XMLDesc=f"<domain><name>vm</name><devices>{disks}</devices></domain>")


def disk(path: str, image_format: str, inside: str = "", device: str = "disk") -> str:
    driver = f"<driver name='qemu' type='{image_format}'/>" if image_format else ""
    return f"<disk type='file' device='{device}'>{driver}<source file='{path}'/>{inside}</disk>"


def host_with(*disks: str, uri: str = "qemu:///system", **answers: Any) -> Hypervisor:
    return Hypervisor(
        FakeLibvirtObject(listAllDomains=[domain(disk_xml) for disk_xml in disks], getURI=uri, **answers), uri
    )


def image_xml(path: str, image_format: str, tag: str = "backingStore") -> str:
    return f"<{tag} type='file'><format type='{image_format}'/><source file='{path}'/></{tag}>"


@pytest.fixture(autouse=True)
def _attributes(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep extended attributes in memory, because not all file systems support them."""
    attributes: dict[int, bytes] = {}

    def read(path: str, _name: str) -> bytes:
        if os.stat(path).st_ino not in attributes:
            raise OSError
        return attributes[os.stat(path).st_ino]

    def write(path: str, _name: str, value: bytes) -> None:
        if not os.path.isfile(path):
            raise OSError
        attributes[os.stat(path).st_ino] = value

    monkeypatch.setattr(os, "getxattr", read)
    monkeypatch.setattr(os, "setxattr", write)


@pytest.fixture
def image(tmp_path: Path) -> str:
    path = tmp_path / "image"
    path.write_bytes(b"QFI\xfb")
    (tmp_path / "link").symlink_to(path)
    os.link(path, tmp_path / "twin")
    return str(path)


KNOWN: list[tuple[list[str], str | None, str | None]] = [
    ([], None, None),
    ([], "raw", "raw"),
    ([disk("{image}", "raw")], None, "raw"),
    ([disk("{image}", "")], None, "raw"),
    ([disk("{image}", "raw")], "qcow2", "raw"),
    ([disk("{folder}/link", "qcow2")], None, "qcow2"),
    ([disk("{folder}/twin", "qcow2")], "raw", "qcow2"),
    ([disk("/other", "raw")], "qcow2", "qcow2"),
    ([disk("/top", "qcow2", image_xml("{image}", "raw"))], None, "raw"),
    ([disk("/old", "raw", image_xml("{image}", "qcow2", "mirror"))], None, "qcow2"),
    ([disk("{image}", "raw"), disk("{image}", "qcow2")], "raw", None),
]


@pytest.mark.parametrize(("disks", "record", "expected"), KNOWN)
def test_known_format(image: str, disks: list[str], record: str | None, expected: str | None) -> None:
    host = host_with(*(text.format(image=image, folder=os.path.dirname(image)) for text in disks))
    if record:
        record_format(host, image, record)
    assert known_format(host, image) == expected


def test_records_of_remote_hosts_are_ignored(image: str) -> None:
    remote, local = host_with(uri="qemu+ssh://root@kvm1/system"), host_with()
    record_format(remote, image, "raw")
    assert known_format(local, image) is None
    record_format(local, image, "raw")
    assert (known_format(local, image), known_format(remote, image)) == ("raw", None)


def test_record_format_ignores_devices_and_missing_files() -> None:
    record_format(host_with(), "/dev/null", "raw")
    record_format(host_with(), "/none", "raw")
    assert known_format(host_with(), "/dev/null") is None


def test_record_formats_of_vm(image: str) -> None:
    folder = os.path.dirname(image)
    Path(folder, "disc").write_bytes(b"")
    host = host_with()
    disks = disk(image, "raw") + disk(f"{folder}/disc", "qcow2", device="cdrom") + "<disk type='file' device='disk'/>"
    record_formats(host, parse_xml(f"<domain><devices>{disks}</devices></domain>"))
    assert [known_format(host, f"{folder}/{name}") for name in ("link", "disc")] == ["raw", None]


def test_known_format_of_template_image() -> None:
    assert known_format(host_with(), "/p/t+1.template.qcow2") == "qcow2"


def volume(detected: str, path: str = "/p/v") -> VolumeState:
    return parse_volume("p", parse_xml(MISDETECTED.format(path=path, detected=detected)))


ACCEPTED: list[tuple[VolumeState | None, str | None, str | None, str]] = [
    (volume("raw"), None, None, "raw"),
    (volume("iso"), None, None, "raw"),
    (volume("qcow2"), "raw", None, "raw"),
    (volume("qcow2"), "raw", "raw", "raw"),
    (volume("qcow2"), None, "raw", "raw"),
    (volume("raw"), None, "qcow2", "qcow2"),
    (read_as(volume("qcow2"), "qcow2"), None, None, "qcow2"),
    (None, "qcow2", None, "qcow2"),
    (None, None, "qcow2", "qcow2"),
]
REJECTED: list[tuple[VolumeState | None, str | None, str | None, str]] = [
    (None, None, None, "has an unknown format (it is not in an active pool); set 'format'"),
    (
        volume("vmdk"),
        None,
        None,
        "has an unknown format (the content looks like vmdk, but a guest can write that); set 'format'",
    ),
    (
        volume("qcow2"),
        "raw",
        "qcow2",
        "has the format raw according to the VMs or records of this host, not qcow2; correct 'format'",
    ),
]


@pytest.mark.parametrize(("state", "known", "requested", "expected"), ACCEPTED)
def test_opened_as(state: VolumeState | None, known: str | None, requested: str | None, expected: str) -> None:
    assert opened_as("Volume 'p/v'", state, known, requested) == expected


@pytest.mark.parametrize(("state", "known", "requested", "message"), REJECTED)
def test_opened_as_rejects_unknown_format(
    state: VolumeState | None, known: str | None, requested: str | None, message: str
) -> None:
    with pytest.raises(ValidationError, match=re.escape(f"Volume 'p/v' {message}")):
        opened_as("Volume 'p/v'", state, known, requested)


def test_read_as_raw_ignores_header() -> None:
    guessed = volume("qcow2")
    assert (guessed.capacity, guessed.backing, guessed.guessed) == (5 * GIB, SHADOW, True)
    raw = read_as(guessed, "raw")
    assert (raw.format, raw.capacity, raw.backing, raw.guessed) == ("raw", MIB, None, False)
    qcow2 = read_as(guessed, "qcow2")
    assert (qcow2.capacity, qcow2.backing, qcow2.guessed) == (5 * GIB, SHADOW, False)


def test_confirmed_format_prefers_vms(image: str) -> None:
    state = volume("qcow2", image)
    assert confirmed_format(host_with(disk(image, "raw")), state, "qcow2").format == "raw"
    assert confirmed_format(host_with(), state, "raw").format == "raw"
    assert confirmed_format(host_with(), state) == state


@pytest.mark.parametrize("change", [ResizeVolume("p", "v", 1, 2, "raw"), CloneVolume("p", "c", "p", "v", 1)])
def test_changes_reject_misdetected_volume(change: Any) -> None:
    """The volume is on another machine, so qemu-img cannot be used either."""
    detected = "qcow2" if isinstance(change, ResizeVolume) else "raw"
    volume = FakeLibvirtObject(XMLDesc=MISDETECTED.format(path="/none", detected=detected), path="/none")
    pool = FakeLibvirtObject(isActive=1, XMLDesc="<pool type='dir'/>", storageVolLookupByName=volume)
    with pytest.raises(KvmError, match="libvirt detects another one and would misread it"):
        change.apply(host_with(storagePoolLookupByName=pool))
    assert volume.calls == pool.calls == []


COMMANDS = {"info", "check", "map", "measure", "compare", "convert", "resize", "create", "rebase", "commit", "amend"}


def commands(tree: ast.AST) -> Iterator[tuple[int, list[Any]]]:
    """Yield the argument lists of qemu-img in a module, with their line numbers.

    Arguments that are not constant are None.
    """
    for node in ast.walk(tree):
        if isinstance(node, ast.List):
            arguments = [getattr(part, "value", None) if isinstance(part, ast.Constant) else None for part in node.elts]
            is_command = "qemu-img" in arguments and not isinstance(
                node.elts[arguments.index("qemu-img") + 1], ast.Starred
            )
            if is_command or (arguments and arguments[0] in COMMANDS):
                yield node.lineno, arguments


def detects_format(arguments: list[Any]) -> bool:
    """Return whether qemu-img would detect a format."""
    both = {"compare", "-b", "-B"} & set(arguments)
    return "-f" not in arguments or bool(both and "-F" not in arguments)


def test_qemu_img_calls_have_formats() -> None:
    count, violations = 0, []
    for file in sorted((ROOT / "plugins").rglob("*.py")):
        for line, arguments in commands(ast.parse(file.read_text(encoding="utf-8"))):
            count += 1
            violations += [f"{file.relative_to(ROOT)}:{line}"] if detects_format(arguments) else []
    assert violations == []
    assert count > 8


CALLS = [
    ('["qemu-img", "info", path]', True),
    ('["qemu-img", "info", "-f", kind, path]', False),
    ('["qemu-img", command, path]', True),
    ('["check", "--output=json", path]', True),
    ('["qemu-img", "compare", "-f", kind, a, b]', True),
    ('["qemu-img", "create", "-f", "qcow2", "-b", a, b]', True),
    ('["qemu-img", "create", "-f", "qcow2", "-b", a, "-F", "raw", b]', False),
]


@pytest.mark.parametrize(("call", "expected"), CALLS)
def test_detects_format(call: str, expected: bool) -> None:
    ((_line, arguments),) = commands(ast.parse(call))
    assert detects_format(arguments) == expected
