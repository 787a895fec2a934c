# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates from VMs and volumes.

Images and qemu-img are real; libvirt is a fake that knows the files of one directory.
"""

from __future__ import annotations

import subprocess
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    NotFoundError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image import scratch_space
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.image.image_ref import ImageRef
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.templates.library import Template
from ansible_collections.kvmops.datacenter.plugins.module_utils._template import capture
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.capture import (
    defaults_from_vm,
    export_disk,
    inspect_disk,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.disk_source import DiskSource, DiskSourceSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.plan import plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.resource import _with_vm_defaults
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.spec import TemplateSpec, template_options
from ansible_collections.kvmops.datacenter.plugins.module_utils._template.state import TemplateState
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.current import facts as vm_facts

MIB = 1024**2
RUNNING, PAUSED, OFF = 1, 3, 5


def spec(**params: Any) -> TemplateSpec:
    defaults = {name: option.get("default") for name, option in template_options().items()}
    return TemplateSpec.from_params({**defaults, "name": "gold", "timeout": 30, **params}, "/work")


VOLUME = {"pool": "images", "name": "a.qcow2"}


@pytest.mark.parametrize(
    ("params", "capture"),
    [
        ({}, None),
        ({"seal": False}, None),
        ({"vm": "web01"}, DiskSourceSpec("web01", None, True)),
        ({"vm": "web01", "seal": False}, DiskSourceSpec("web01", None, False)),
        ({"volume": VOLUME}, DiskSourceSpec("a.qcow2", "images", False)),
        ({"volume": VOLUME, "seal": True}, DiskSourceSpec("a.qcow2", "images", True)),
        ({"vm": "web01", "state": "absent"}, None),
    ],
)
def test_default_of_seal(params: dict[str, Any], capture: Any) -> None:
    assert spec(**params).capture == capture


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"vm": "web01", "volume": VOLUME}, "volume and vm are mutually exclusive"),
        ({"vm": "web01", "path": "/a"}, "path and vm are mutually exclusive"),
        ({"vm": "web01", "checksum": f"sha256:{'0' * 64}"}, "checksum is not supported with vm"),
        ({"path": "/a", "seal": True}, "seal requires vm or volume"),
    ],
)
def test_invalid_options_are_rejected(params: dict[str, Any], message: str) -> None:
    with pytest.raises(ValidationError, match=rf"^Template 'gold': {message}.*\.$"):
        spec(**params)


class Domain:
    """A VM with one disk."""

    def __init__(self, name: str, disk: str, state: int) -> None:
        self._name, self._disk, self._state = name, disk, state

    def name(self) -> str:
        return self._name

    def state(self) -> list[int]:
        return [self._state, 0]

    def isPersistent(self) -> bool:
        return True

    def isActive(self) -> bool:
        return self._state != OFF

    def hasManagedSaveImage(self) -> bool:
        return False

    def autostart(self) -> bool:
        return False

    def XMLDesc(self, _flags: int = 0) -> str:
        return f"<domain type='qemu'><name>{self._name}</name><devices>{self._disk}</devices></domain>"


class Volume:
    def __init__(self, path: Path, format_name: str) -> None:
        self._path, self._format = path, format_name

    def path(self) -> str:
        return str(self._path)

    def name(self) -> str:
        return self._path.name

    def info(self) -> list[int]:
        return [0, 0, 0]

    def XMLDesc(self) -> str:
        name, sizes = self._path.name, "<capacity>0</capacity><allocation>0</allocation>"
        target = f"<target><path>{self._path}</path><format type='{self._format}'/></target>"
        return f"<volume><name>{name}</name>{sizes}{target}</volume>"


class Host(Hypervisor):
    """A host whose pool `images` has the files of a directory. Programs run on this machine."""

    def __init__(self, directory: Path) -> None:
        super().__init__(self, "fake:///", self._program)
        self.directory = directory
        self.domains: list[Domain] = []
        self.is_volume: Callable[[Path], bool] = lambda _path: True
        self.formats: dict[str, str] = {}

    def _program(self, command: list[str]) -> tuple[int, str, str]:
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        return result.returncode, result.stdout, result.stderr

    def getURI(self) -> str:
        return self.uri

    def listAllStoragePools(self, _flags: int = 0) -> list[Any]:
        return []

    def listAllDomains(self, flags: int = 0) -> list[Domain]:
        return [domain for domain in self.domains if not flags or domain.isActive()]

    def domain(self, name: str) -> Any:
        return next((domain for domain in self.domains if domain.name() == name), None)

    def require_active_pool(self, name: str) -> Any:
        return name

    def volume(self, _pool: Any, name: str) -> Any:
        path = self.directory / name
        return Volume(path, self.formats.get(name, "qcow2")) if path.exists() else None

    def volume_at(self, path: str) -> Any:
        exists = Path(path).parent == self.directory and self.is_volume(Path(path))
        return self.volume(None, Path(path).name) if exists else None

    def vm(self, path: str, format_name: str = "qcow2", state: int = OFF, name: str = "web01") -> None:
        source = f"<driver name='qemu' type='{format_name}'/><source file='{path}'/><target dev='vda' bus='virtio'/>"
        self.domains.append(Domain(name, f"<disk type='file' device='disk'>{source}</disk>", state))


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    monkeypatch.setattr(capture, "require_sysprep", lambda _label: None)
    directory = tmp_path / "pool"
    directory.mkdir()
    (directory / "base.raw").write_bytes(b"below" * MIB + bytes(3 * MIB))
    create_qcow2(directory / "middle.qcow2", "-b", "base.raw", "-F", "raw")
    create_qcow2(directory / "top.qcow2", "-b", "middle.qcow2", "-F", "qcow2", "16M")
    return Host(directory)


def create_qcow2(path: Path, *arguments: str) -> None:
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", str(path), *arguments], check=True, cwd=path.parent)


VM_DISK, TOP_VOLUME = DiskSourceSpec("web01"), DiskSourceSpec("top.qcow2", "images", format="qcow2")


@pytest.mark.parametrize("spec", [VM_DISK, TOP_VOLUME])
def test_disk_is_copied_with_its_backing_chain(host: Host, tmp_path: Path, spec: DiskSourceSpec) -> None:
    host.vm(str(host.directory / "top.qcow2"))
    before = {path.name: path.read_bytes() for path in host.directory.iterdir()}
    source = inspect_disk(host, spec, None)
    assert (source.capacity, 5 * MIB <= source.required_space <= 16 * MIB) == (16 * MIB, True)
    with export_disk(host, source, str(tmp_path), 30) as prepared:
        info = subprocess.run(["qemu-img", "info", prepared.path], check=True, capture_output=True, text=True).stdout
        assert ("qcow2" in info, "backing file" in info) == (True, False)
        compare = ["qemu-img", "compare", "-f", "qcow2", "-F", "qcow2"]
        subprocess.run([*compare, prepared.path, str(host.directory / "top.qcow2")], check=True)
        assert (prepared.size, prepared.capacity) == (Path(prepared.path).stat().st_size, 16 * MIB)
        assert prepared.source == {spec.source_type: spec.location}
    assert {path.name: path.read_bytes() for path in host.directory.iterdir()} == before
    assert sorted(path.name for path in tmp_path.iterdir()) == ["pool"]


def test_only_the_copy_is_sealed(host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sealed: list[str] = []

    def seal(_host: Any, label: str, path: str, _timeout: int) -> None:
        """Replace the real function, which is tested in the lab."""
        sealed.append(label)
        with open(path, "r+b") as file:
            file.write(b"SEALED")

    monkeypatch.setattr(capture, "seal", seal)
    host.vm(str(host.directory / "base.raw"), "raw")
    before = (host.directory / "base.raw").read_bytes()
    source = inspect_disk(host, DiskSourceSpec("web01", seal=True), None)
    with export_disk(host, source, str(tmp_path), 30) as prepared:
        raw = tmp_path / "copy.raw"
        subprocess.run(["qemu-img", "convert", "-f", "qcow2", "-O", "raw", prepared.path, str(raw)], check=True)
        assert raw.read_bytes() == b"SEALED" + before[6:]
    assert (host.directory / "base.raw").read_bytes() == before
    assert sealed == ["The disk of VM 'web01'"]


def test_format_of_a_raw_disk_is_not_detected(host: Host, tmp_path: Path) -> None:
    """A guest has written a qcow2 header with a backing file of the host to its raw disk."""
    secret = tmp_path / "secret"
    secret.write_bytes(b"of the host" + bytes(512 - 11))
    create_qcow2(host.directory / "disk.raw", "-b", str(secret), "-F", "raw", "1M")
    with open(host.directory / "disk.raw", "r+b") as file:
        file.truncate(MIB)
    host.vm(str(host.directory / "disk.raw"), "raw")
    for spec in (VM_DISK, DiskSourceSpec("disk.raw", "images")):
        with export_disk(host, inspect_disk(host, spec, None), str(tmp_path), 30) as prepared:
            assert b"of the host" not in Path(prepared.path).read_bytes()
            assert prepared.capacity == MIB


@pytest.mark.parametrize(
    ("state", "message"), [(RUNNING, "is running, but must be stopped"), (PAUSED, "is paused, but must be stopped")]
)
def test_vm_must_be_stopped(host: Host, state: int, message: str) -> None:
    host.vm(str(host.directory / "top.qcow2"), state=state)
    with pytest.raises(ValidationError, match=rf"^VM 'web01' {message}.*state: stopped\)\.$"):
        inspect_disk(host, VM_DISK, None)
    with pytest.raises(ValidationError, match="is in use by the running VM 'web01'"):
        inspect_disk(host, TOP_VOLUME, None)


def test_backing_file_of_a_running_vm_can_be_copied(host: Host) -> None:
    host.vm(str(host.directory / "top.qcow2"), state=RUNNING)
    assert inspect_disk(host, DiskSourceSpec("middle.qcow2", "images", format="qcow2"), None).format == "qcow2"


def test_vm_that_was_started_after_planning_is_rejected(host: Host, tmp_path: Path) -> None:
    host.vm(str(host.directory / "top.qcow2"))
    source = inspect_disk(host, VM_DISK, None)
    host.domains[0]._state = RUNNING
    with pytest.raises(ValidationError, match="is running"), export_disk(host, source, str(tmp_path), 30):
        pass
    assert sorted(path.name for path in tmp_path.iterdir()) == ["pool"]


@pytest.mark.parametrize(
    ("spec", "error", "message"),
    [
        (DiskSourceSpec("web09"), NotFoundError, "VM 'web09' does not exist"),
        (DiskSourceSpec("nix", "images"), NotFoundError, "Volume 'nix' does not exist in pool 'images'"),
    ],
)
def test_missing_source(host: Host, spec: DiskSourceSpec, error: type[KvmError], message: str) -> None:
    with pytest.raises(error, match=message):
        inspect_disk(host, spec, None)


def test_vm_without_a_local_disk_is_rejected(host: Host) -> None:
    remote = "<disk type='network' device='disk'><source protocol='rbd' name='p/i'/><target dev='vda'/></disk>"
    host.domains.append(Domain("web01", remote, OFF))
    with pytest.raises(ValidationError, match="has no local boot disk"):
        inspect_disk(host, VM_DISK, None)


def test_encrypted_disk_is_rejected(host: Host) -> None:
    secret = "<encryption format='luks'><secret type='passphrase' usage='key'/></encryption>"
    source = f"<driver type='raw'/><source file='{host.directory}/base.raw'>{secret}</source><target dev='vda'/>"
    host.domains.append(Domain("web01", f"<disk type='file' device='disk'>{source}</disk>", OFF))
    with pytest.raises(ValidationError, match="The disk of VM 'web01' is encrypted"):
        inspect_disk(host, VM_DISK, None)


def test_free_space_of_the_temporary_directory(host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source = inspect_disk(host, TOP_VOLUME, None)
    monkeypatch.setattr(scratch_space.shutil, "disk_usage", lambda _path: SimpleNamespace(free=source.required_space))
    export = export_disk(host, replace(source, spec=replace(TOP_VOLUME, seal=True)), str(tmp_path), 30)
    with pytest.raises(ValidationError, match=r"has \d+ MiB free, but \d+ MiB are required; free space"), export:
        pass
    with export_disk(host, source, str(tmp_path), 30) as prepared:
        assert prepared.size <= source.required_space


def test_backing_file_must_be_a_volume(host: Host) -> None:
    host.is_volume = lambda path: path.name != "base.raw"
    with pytest.raises(ValidationError, match=r"depends on .*base\.raw, which is not a volume of an active pool"):
        inspect_disk(host, TOP_VOLUME, None)


def test_external_data_file_is_rejected(host: Host) -> None:
    create_qcow2(host.directory / "split.qcow2", "-o", "data_file=data.raw", "1M")
    with pytest.raises(ValidationError, match="has an external data file"):
        inspect_disk(host, DiskSourceSpec("split.qcow2", "images", format="qcow2"), None)


def test_unsupported_format_is_rejected(host: Host) -> None:
    host.vm(str(host.directory / "middle.qcow2"), "vmdk")
    with pytest.raises(ValidationError, match="has the format vmdk; only raw and qcow2"):
        inspect_disk(host, DiskSourceSpec("middle.qcow2", "images"), None)


def test_volume_of_unknown_format_is_rejected(host: Host) -> None:
    """A guest could have written the header of an image with a backing file."""
    with pytest.raises(ValidationError, match=r"'images/top\.qcow2' has an unknown format.*set 'format'"):
        inspect_disk(host, DiskSourceSpec("top.qcow2", "images"), None)


def test_copy_timeout(host: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    source = inspect_disk(host, TOP_VOLUME, None)
    program = host._program

    def slow(command: list[str]) -> tuple[int, str, str]:
        return (124, "", "") if command[0] == "timeout" else program(command)

    monkeypatch.setattr(host, "_run", slow)
    with (
        pytest.raises(WaitTimeoutError, match="did not finish within 30 s"),
        export_disk(host, source, str(tmp_path), 30),
    ):
        pass


def test_disk_is_not_read_if_the_template_exists(host: Host) -> None:
    """The VM may be running or deleted by then."""
    assert inspect_disk(host, DiskSourceSpec("deleted"), {}).path == ""


TEMPLATE = Template("gold", "1", "default", "/x", MIB, MIB, "a" * 64, source={"vm": "web01"})
EXISTING = TemplateState(TEMPLATE, path="/x", free=1024 * MIB)


def disk_source(source_spec: DiskSourceSpec) -> DiskSource:
    return DiskSource(ImageRef(source_spec.source_type, source_spec.display_name), source_spec)


def test_existing_template_of_a_vm() -> None:
    assert plan(spec(vm="web01"), EXISTING, disk_source(DiskSourceSpec("web01", seal=True))).changes == []
    with pytest.raises(
        ValidationError, match="'gold:1' already exists and was not created from VM web02, sealed; set a new version"
    ):
        plan(spec(vm="web02"), EXISTING, disk_source(DiskSourceSpec("web02", seal=True)))


def test_summary_of_a_sealed_import() -> None:
    result = plan(spec(vm="web01"), TemplateState(free=MIB), disk_source(DiskSourceSpec("web01", seal=True)))
    assert [change.summary for change in result.changes] == [
        "import VM web01, sealed, as template gold:1 into pool default"
    ]


VM_FACTS = {
    "name": "web01",
    "uuid": "1",
    "vcpus": 2,
    "memory": "1GiB",
    "machine": "pc-q35-7.2",
    "firmware": "efi",
    "disks": [{"name": "root", "path": "/x"}],
    "nics": [{"name": "lan", "network": "lan", "mac": "52:54:00:00:00:01", "ip": ["192.0.2.1/24"]}],
    "graphics": [{"type": "vnc", "listen": {"type": "address", "address": "127.0.0.1"}, "password": "secret"}],
    "watchdog": {"model": "not supported"},
    "status": {},
}


def test_defaults_from_a_vm(monkeypatch: pytest.MonkeyPatch) -> None:
    """Addresses, secrets, disks, and values that are invalid for a VM are omitted."""
    monkeypatch.setattr(vm_facts, "read_current_facts", lambda _host, _name: VM_FACTS)
    defaults = defaults_from_vm(Hypervisor(None, "fake:///"), "web01")
    assert defaults == {
        "vcpus": 2,
        "memory": "1GiB",
        "firmware": "efi",
        "nics": [{"name": "lan", "network": "lan"}],
        "graphics": [{"type": "vnc", "listen": {"type": "address", "address": "127.0.0.1"}}],
    }


@pytest.mark.parametrize(
    ("params", "current", "reads_vm"),
    [
        ({"vm": "web01"}, TemplateState(), True),
        ({"vm": "web01", "defaults": {}}, TemplateState(), False),
        ({"vm": "web01"}, EXISTING, False),
        ({"volume": VOLUME}, TemplateState(), False),
    ],
)
def test_vm_is_only_read_for_unset_defaults_of_a_new_template(
    monkeypatch: pytest.MonkeyPatch, params: dict[str, Any], current: TemplateState, reads_vm: bool
) -> None:
    monkeypatch.setattr(capture, "defaults_from_vm", lambda _host, _vm: {"vcpus": 7})
    result = _with_vm_defaults(Hypervisor(None, "fake:///"), spec(**params), current)
    assert (result.defaults == {"vcpus": 7}) == reads_vm
