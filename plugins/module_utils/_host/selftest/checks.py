# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of one host. Each raises KvmError if it fails, and is skipped if a check that it needs has failed."""

from __future__ import annotations

import socket
from collections.abc import Mapping
from functools import partial
from typing import Any, Callable

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor, Run, connect, libvirt_errors
from ..._core.timeout import call_with_timeout
from ..._core.units import MIB, format_size
from ..._core.wait import wait_for
from ..._libvirt.pool_types import POOL_TYPES
from ..._storage.contents.state import all_volumes, try_refresh
from ..._storage.contents.trash import MIN_FREE_PERCENT, directory_of, space_of
from ..._storage.contents.volume_names import name_of
from ..._vm.console.state import displays_of, take_screenshot
from ..._vm.migration.spec import destination_uri
from ..._xml.xml import parse_xml
from . import guest
from .leftovers import NAME, uuid_of
from .results import CURES, FAILED, PASSED, SKIPPED, Result
from .vm import Vm

# A pool on a server that does not answer blocks the calls of libvirt.
_CHECK_SECONDS = 600
# With default settings, NFS shows the files of other hosts after up to one minute.
_SHARED_SECONDS = 70
_SCREEN_SECONDS = 60
# A VM would take a device of the host from these networks.
_DEVICE_MODES = ("hostdev", "passthrough")


class _Skipped(KvmError):
    """A check does not apply to this host."""


class Checks:
    """Runs the checks in the options of the module _selftest."""

    def __init__(self, host: Hypervisor, params: Mapping[str, Any], run: Run) -> None:
        self._host, self._params, self._run = host, params, run
        self._peer = params["migration"].get("destination_name", "")
        self._results: list[Result] = []

    def run(self) -> list[Result]:
        """Return the results of the checks that all hosts can run at the same time."""
        vm = self._new_vm()
        if not self._check("start", "", vm.start):
            return self._results
        self._check("kvm", "", partial(self._kvm, vm))
        self._check("console", "", partial(self._console, vm))
        migrates = self._check("migration", "", partial(self._migrate, vm), self._peer)
        vm.power_off()
        for network in self._params["networks"]:
            self._check("network", network, partial(self._network, network))
        for pool in self._params["pools"]:
            self._check_pool(pool, migrates)
        return self._results

    def run_data_checks(self) -> list[Result]:
        """Return the results of the checks that delete images.

        In a shared pool, only one host may run them at a time. The record of a VM names an image for a moment after its
        deletion, and the gate of another host would then refuse all deletions.
        """
        working = [it["subject"] for it in self._params["earlier"] if (it["check"], it["result"]) == ("pool", PASSED)]
        with_files = [name for name in working if directory_of(self._host, self._host.require_active_pool(name))]
        for name, check in (("snapshot", self._snapshot), ("backup", self._backup)):
            self._check(name, "", partial(self._with_guest, with_files, check))
        return self._results

    def _new_vm(self) -> Vm:
        return Vm(self._params, self._run)

    def _check(self, name: str, subject: str, check: Callable[[], None], peer: str = "") -> bool:
        """Record the result of a check, and return whether it has passed."""

        def attempt() -> None:
            try:
                with libvirt_errors(f"{name} {subject}".strip()):
                    check()
            except OSError as error:
                raise KvmError(f"{error}.") from error

        result, problem, cure = PASSED, "", ""
        try:
            call_with_timeout(_CHECK_SECONDS, attempt, f"The check has not ended within {_CHECK_SECONDS} s.")
        except KvmError as error:
            result = SKIPPED if isinstance(error, _Skipped) else FAILED
            # Equal problems of several hosts then have the same text.
            problem = NAME.sub("selftest", str(error))
            # Our refusals end with their own cure.
            has_cure = isinstance(error, ValidationError) and "(libvirt: " not in problem
            cure = "" if has_cure or result == SKIPPED else CURES[name]
        self._results.append(Result(check=name, subject=subject, peer=peer, result=result, problem=problem, cure=cure))
        return result == PASSED

    def _kvm(self, vm: Vm) -> None:
        with vm.domain() as domain:
            if parse_xml(domain.XMLDesc(0)).get("type") == "kvm":
                guest.require_running(domain)
            elif self._params["allow_emulation"]:
                raise _Skipped("VMs are emulated, which kvm_allow_emulation allows.")
            else:
                raise KvmError(
                    "VMs are emulated: libvirt does not offer KVM, or kvm_vm_defaults has another domain_type."
                )

    def _console(self, vm: Vm) -> None:
        with vm.domain() as domain:
            (display,) = displays_of(parse_xml(domain.XMLDesc(0)))
        with _connected(display) as connection:
            if not connection.recv(12).startswith(b"RFB "):
                raise KvmError("The screen of the VM has not answered as a VNC server.")
        take_screenshot(self._host.uri, uuid_of(vm.name), _SCREEN_SECONDS)

    def _network(self, name: str) -> None:
        network = self._host.require_network(name)
        if not network.isActive():
            raise KvmError(f"Network '{name}' is not active.")
        if parse_xml(network.XMLDesc(0)).xpath("string(forward/@mode)") in _DEVICE_MODES:
            raise _Skipped("The network is active. A VM would take one of its devices.")
        vm = self._new_vm()
        vm.start(network=name)
        vm.power_off()

    def _check_pool(self, pool: Mapping[str, Any], migrates: bool) -> None:
        name, vm = pool["name"], self._new_vm()
        works = self._check("pool", name, partial(self._pool, pool, vm))
        if works and pool["on_peer"] and migrates:
            is_ready = not pool["shared"] or self._check("shared", name, partial(self._shared, name, vm), self._peer)
            if is_ready:
                self._check("migration", name, partial(self._migrate, vm, self._has_guest(name)), self._peer)
        vm.power_off()

    def _pool(self, options: Mapping[str, Any], vm: Vm) -> None:
        name = options["name"]
        pool = self._host.require_active_pool(name)
        try_refresh(pool)
        if not options["for_disks"] or POOL_TYPES[self._type_of(name)].create_hint:
            raise _Skipped("The pool is active. It does not get new disks, so nothing was written.")
        directory = directory_of(self._host, pool)
        free, reserve = space_of(directory) if directory else (pool.info()[3], 0)
        # Below the reserve, each new volume removes entries from the trash. A snapshot also has the memory.
        if free < reserve + 256 * MIB:
            limit = f"; it should keep {MIN_FREE_PERCENT} % and 256 MiB" if reserve else ""
            raise KvmError(f"Pool '{name}' has only {format_size(free // MIB * MIB)} free{limit}.")
        self._boot(vm, name)

    def _type_of(self, pool: str) -> str:
        return str(parse_xml(self._host.require_active_pool(pool).XMLDesc(0)).get("type"))

    def _has_guest(self, pool: str) -> bool:
        """libvirt cannot upload to Ceph, so the disk stays empty there."""
        return self._type_of(pool) != "rbd"

    def _boot(self, vm: Vm, pool: str) -> None:
        vm.start(pool, with_guest=self._has_guest(pool))
        if self._has_guest(pool):
            with vm.domain() as domain:
                guest.store(domain, guest.FIRST)

    def _shared(self, name: str, vm: Vm) -> None:
        def is_visible(pool: Any) -> bool:
            return try_refresh(pool) and any(name_of(volume).startswith(vm.name) for volume in all_volumes(pool))

        with connect(destination_uri(self._params["migration"]["destination"])) as peer:
            try:
                wait_for(partial(is_visible, peer.require_active_pool(name)), _SHARED_SECONDS, "", interval=2)
            except WaitTimeoutError as error:
                raise ValidationError(
                    f"A new disk in pool '{name}' has not appeared on the other host; mount the same storage on all "
                    "hosts, or remove the option shared from the pool."
                ) from error

    def _migrate(self, vm: Vm, has_guest: bool = False) -> None:
        if not self._peer:
            raise _Skipped("No other host of the cluster takes part.")
        vm.migrate()
        with vm.domain() as domain:
            guest.require_running(domain)
            if has_guest:
                guest.require_mark(domain, guest.FIRST)
                guest.store(domain, guest.SECOND)

    def _with_guest(self, pools: list[str], check: Callable[[Vm], None]) -> None:
        if not pools:
            raise _Skipped("No pool of files has passed its check.")
        vm = self._new_vm()
        try:
            self._boot(vm, pools[0])
            check(vm)
        finally:
            vm.power_off()

    def _snapshot(self, vm: Vm) -> None:
        vm.snapshot(memory=True)
        with vm.domain() as domain:
            guest.store(domain, guest.SECOND)
        vm.snapshot(state="reverted")
        vm.snapshot(state="absent")
        with vm.domain() as domain:
            guest.require_mark(domain, guest.FIRST)

    def _backup(self, vm: Vm) -> None:
        vm.backup()
        with vm.domain() as domain:
            guest.store(domain, guest.SECOND)
        vm.backup(state="restored", overwrite=True)
        with vm.domain() as domain:
            guest.require_mark(domain, guest.FIRST, has_booted=True)


def _connected(display: Mapping[str, Any]) -> socket.socket:
    if "socket" not in display:
        return socket.create_connection((display["address"], display["port"]), _SCREEN_SECONDS)
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(_SCREEN_SECONDS)
    connection.connect(display["socket"])
    return connection
