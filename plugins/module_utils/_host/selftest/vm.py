# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM of the self-test. It is managed by the code of the modules, with their options and defaults."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor, Run, connect
from ..._core.libs import libvirt
from ..._core.module import timeout_option
from ..._core.other_hosts import deletion_options
from ..._core.plan import Outcome
from ..._domain.argument_spec import vm_arguments
from ..._storage.gate.new_volumes import fill_volume
from ..._vm.backup.resource import converge_backups
from ..._vm.backup.spec import backup_options, read_spec
from ..._vm.current.state import require_domain
from ..._vm.disk_move.spec import disk_move_options
from ..._vm.lifecycle.resource import converge_vms
from ..._vm.migration.resource import converge_migrations
from ..._vm.migration.spec import MigrationSpec, check_options, migration_options, migration_specs
from ..._vm.options.spec import VmSpec
from ..._vm.snapshot.resource import converge_snapshots
from ..._vm.snapshot.spec import snapshot_options, snapshot_specs
from ..._xml.xml import parse_xml
from .guest import BOOT_SECTOR
from .leftovers import BACKUPS, DIRECTORY, new_name, uuid_of

_DISK_BYTES = 1024 * 1024


def _with_defaults(spec: dict[str, Any], options: Mapping[str, Any]) -> dict[str, Any]:
    result = ArgumentSpecValidator(spec).validate(dict(options))
    if result.error_messages:
        raise ValidationError(" ".join(result.error_messages))
    return dict(result.validated_parameters)


def live_migration(options: Mapping[str, Any], vm: str) -> MigrationSpec:
    """Return the migration for options of kvm_migrate. Raise ValidationError if they are invalid."""
    arguments = {**disk_move_options(), **migration_options(), **deletion_options("trash_days")}
    params = _with_defaults(arguments, {**options, "name": vm, "live": True})
    check_options(params)
    return migration_specs(params, [vm])[0]


def _require_success(outcomes: Sequence[Outcome]) -> None:
    for outcome in outcomes:
        if outcome.error:
            raise outcome.error


def _ignore(_progress: str) -> None:
    return


class Vm:
    """A VM with a new name. `params` are the options of the module _selftest."""

    def __init__(self, params: Mapping[str, Any], run: Run) -> None:
        self.name = new_name()
        self._params, self._run, self._uri = params, run, params["uri"]

    @contextmanager
    def _host(self) -> Iterator[Hypervisor]:
        """Each operation has its own connection, because that caches the state of the host."""
        with connect(self._uri, self._run) as host:
            host.trash_days, host.cluster_cpu = 0, self._params["cluster_cpu"]
            yield host

    @contextmanager
    def domain(self) -> Iterator[Any]:
        """Provide the virDomain, on the host where the VM is now."""
        with self._host() as host:
            yield require_domain(host, self.name)

    def _converge(self, host: Hypervisor, **options: Any) -> None:
        spec = VmSpec.from_params(_with_defaults(vm_arguments(), {"name": self.name, **options}))
        _require_success(converge_vms(host, [spec], dry_run=False))

    def start(self, pool: str = "", network: str = "", with_guest: bool = False) -> None:
        """Create and start the VM, with a disk in a pool and a NIC in a network."""
        disks = [{"size": f"{_DISK_BYTES}B", "pool": pool}] if pool else []
        # With a link, the boot ROM would ask for an address, and could boot an installer.
        nics = [{"network": network, "link": False}] if network else []
        options = {**self._params["defaults"], "uuid": uuid_of(self.name), "memory": "32MiB"}
        with self._host() as host:
            self._converge(host, **options, disks=disks, nics=nics)
            if with_guest:
                self._install(host)
        with self._host() as host:
            self._converge(host, state="running")

    def _install(self, host: Hypervisor) -> None:
        disk = parse_xml(require_domain(host, self.name).XMLDesc(0)).find("devices/disk")
        image, content = Path(DIRECTORY, self.name), BOOT_SECTOR
        if disk.find("driver").get("type") == "qcow2":
            image.write_bytes(BOOT_SECTOR.ljust(_DISK_BYTES, b"\0"))
            host.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", str(image), f"{image}.qcow2"])
            content = image.with_suffix(".qcow2").read_bytes()
        fill_volume(host, host.volume_at(disk.xpath("string(source/@file | source/@dev)")), content)

    def snapshot(self, **options: Any) -> None:
        """Do what kvm_snapshot does."""
        now = datetime.now(timezone.utc)
        params = _with_defaults(snapshot_options(), {"vm": self.name, "name": "selftest", **options})
        with self._host() as host:
            _require_success(converge_snapshots(host, snapshot_specs(params, now), now, False, 1, False))

    def backup(self, **options: Any) -> None:
        """Do what kvm_backup does, with a directory of the self-test as the target."""
        Path(BACKUPS).mkdir(mode=0o700, exist_ok=True)
        spec = {**backup_options(), **timeout_option()}
        params = _with_defaults(spec, {"names": [self.name], "target": BACKUPS, **options})
        with self._host() as host:
            _require_success(converge_backups(host, read_spec(host, params), False, _ignore))

    def migrate(self) -> None:
        """Do what kvm_migrate does. Afterwards, the VM is reached over the connection to its destination."""
        spec = live_migration(self._params["migration"], self.name)
        with self._host() as host:
            _require_success(converge_migrations(host, [spec], False, 1, _ignore))
        self._uri = spec.uri

    def power_off(self) -> None:
        """Free the memory of the VM, if it runs. It is removed at the end of the self-test."""
        with suppress(KvmError, libvirt.libvirtError), self.domain() as domain:
            domain.destroy()
