# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Guest images are built if they are missing or outdated."""

from __future__ import annotations

import io
import os
import struct
import sys
import tarfile
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "lab"))

from kvmlab import guests, guests_debootstrap, guests_disk, guests_tiny, vm_hosts, vm_hosts_image, vm_hosts_machine
from kvmlab.errors import LabError


@dataclass
class FakeGuest:
    """A guest whose image is a copy of its source file."""

    cache: Path
    sources: Path
    messages: list[str] = field(default_factory=list)
    fails: bool = False

    def build(self, sources: Path, _scratch: Path, into: Path) -> list[Path]:
        (into / "fake.img").write_text((sources / "recipe").read_text())
        if self.fails:
            raise LabError("The build failed.")
        return [into / "fake.img"]

    def ensure(self) -> int:
        """Ensure that the image exists, and return the number of builds."""
        self.messages.clear()
        guests.ensure(self.cache, ["fake"], self.messages.append)
        return sum("building" in message for message in self.messages)

    @property
    def image(self) -> Path:
        return self.cache / "guests" / "fake.img"


@pytest.fixture
def guest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> FakeGuest:
    fake = FakeGuest(tmp_path / "cache", tmp_path / "sources")
    fake.sources.mkdir()
    (fake.sources / "recipe").write_text("version 1")
    code = tmp_path / "builder.py"
    code.write_text("# code")
    module = ModuleType("builder")
    module.__file__ = str(code)
    entry = guests.Guest(fake.build, fake.sources, ("fake.img",), "1 s", (module,))
    monkeypatch.setattr(guests, "GUESTS", {"fake": entry})
    return fake


def test_image_is_built_once(guest: FakeGuest) -> None:
    assert [guest.ensure(), guest.ensure()] == [1, 0]
    assert guest.image.read_text() == "version 1"


@pytest.mark.parametrize("changed", ["sources/recipe", "sources/new-file", "builder.py"])
def test_image_is_rebuilt_after_a_change_of_its_sources(guest: FakeGuest, changed: str) -> None:
    guest.ensure()
    (guest.sources.parent / changed).write_text("version 2")
    assert [guest.ensure(), guest.ensure()] == [1, 0]


def test_missing_image_is_rebuilt(guest: FakeGuest) -> None:
    guest.ensure()
    guest.image.unlink()
    assert guest.ensure() == 1


def test_failed_build_keeps_the_existing_image(guest: FakeGuest) -> None:
    guest.ensure()
    (guest.sources / "recipe").write_text("version 2")
    guest.fails = True
    with pytest.raises(LabError, match="The build failed"):
        guest.ensure()
    assert guest.image.read_text() == "version 1"
    assert not list((guest.cache / "guests").glob(".building-*"))
    guest.fails = False
    assert guest.ensure() == 1
    assert guest.image.read_text() == "version 2"


def test_files_of_an_interrupted_build_are_deleted(guest: FakeGuest) -> None:
    directory = guest.cache / "guests" / ".building-fake-x"
    directory.mkdir(parents=True)
    (directory / "file").write_text("")
    guest.ensure()
    assert not directory.exists()


def test_unknown_guest(guest: FakeGuest) -> None:
    with pytest.raises(LabError, match=r"Unknown guest 'faek'\. Available guests: fake"):
        guests.ensure(guest.cache, ["faek"], guest.messages.append)


@pytest.mark.parametrize("name", guests.GUESTS)
def test_sources_of_all_guests_exist(name: str) -> None:
    assert len(guests.GUESTS[name].recipe()) == 64
    assert guests.GUESTS[name].sources.is_dir()


def test_partition_table(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    code = tmp_path / "mbr.bin"
    code.write_bytes(b"\xfa" * 440)
    monkeypatch.setattr(guests_disk, "MBR_CODE", code)
    image, layout = tmp_path / "disk.raw", guests_disk.Layout(boot=40, root=55)
    guests_disk.write_partition_table(image, layout)
    sector = image.read_bytes()[:512]
    entries = [struct.unpack("<B3xB3xII", sector[at : at + 16]) for at in (446, 462)]
    assert entries == [(0x80, 0xEF, 2048, 40 * 2048), (0, 0x83, 41 * 2048, 55 * 2048)]
    assert (sector[:440], sector[510:], image.stat().st_size) == (b"\xfa" * 440, b"\x55\xaa", 96 * 2**20)


def modules(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> guests_tiny.Modules:
    base = tmp_path / "lib/modules/6.1"
    base.mkdir(parents=True)
    (base / "modules.dep").write_text("a/virtio_net.ko: b/failover.ko b/virtio.ko\nb/failover.ko:\nb/virtio.ko:\n")
    for name in ("a/virtio_net.ko", "b/failover.ko", "b/virtio.ko"):
        (base / name).parent.mkdir(exist_ok=True)
        (base / name).write_text(name)
    monkeypatch.setattr(guests_tiny, "run", lambda *_arguments: "")
    return guests_tiny.Modules(tmp_path)


def test_modules_are_loaded_after_their_dependencies(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    order = modules(tmp_path, monkeypatch).copy(("virtio", "virtio-net", "not_in_this_kernel"), tmp_path / "into")
    assert order == ["virtio.ko", "failover.ko", "virtio_net.ko"]
    assert sorted(path.name for path in (tmp_path / "into").iterdir()) == sorted(order)


def test_package_list_with_comments(tmp_path: Path) -> None:
    (tmp_path / "packages").write_text("# system\nudev dbus # both\n\nsudo\n")
    assert guests_debootstrap.package_list(tmp_path / "packages") == ["udev", "dbus", "sudo"]


def test_modes_of_host_files() -> None:
    files = {"etc/ssh/ssh_host_ed25519_key": b"k", "etc/hosts": b"h", "root/.ssh/id": b"i", "usr/local/sbin/x": b"x"}
    with tarfile.open(fileobj=io.BytesIO(vm_hosts._archive(files))) as archive:
        modes = {entry.name: (entry.mode, entry.uid) for entry in archive}
    assert modes == {
        "etc/ssh/ssh_host_ed25519_key": (0o600, 0),
        "etc/hosts": (0o644, 0),
        "root/.ssh/id": (0o600, 0),
        "usr/local/sbin/x": (0o755, 0),
    }


@pytest.mark.parametrize("pid", [None, "", "x", pytest.param(str(os.getpid()), id="this process"), "999999999"])
def test_pid_file_of_another_process_is_ignored(tmp_path: Path, pid: str | None) -> None:
    machine = vm_hosts_machine.Machine("v1", tmp_path, tmp_path, "kvmops-ctl")
    if pid is not None:
        (tmp_path / "pid").write_text(pid)
    assert machine.pid() is None


def test_vm_hosts_have_the_hardware_of_the_saved_state(tmp_path: Path) -> None:
    def hardware(name: str) -> list[str]:
        machine = vm_hosts_machine.Machine(name, tmp_path / name, tmp_path / name, "kvmops-ctl")
        return [argument.replace(name, "X") for argument in vm_hosts_machine.command_line(machine, Path("loader"))]

    assert hardware("v1") == hardware("build")


def test_maximum_number_of_vm_hosts(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(LabError, match="1 to 3 VM hosts, not 4"):
        vm_hosts.up(4, print)


def test_recipe_of_the_vm_host_image_depends_on_qemu(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(vm_hosts_image, "run", lambda *_arguments: "QEMU emulator version 7.2.22")
    before = vm_hosts_image.recipe("trixie")
    monkeypatch.setattr(vm_hosts_image, "run", lambda *_arguments: "QEMU emulator version 7.2.23")
    assert vm_hosts_image.recipe("trixie") != before
