# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The connection to a hypervisor: lookups by name, and conversion of libvirt errors."""

from __future__ import annotations

import errno
import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, Callable
from urllib.parse import urlsplit

from .check_mode import AssumedObjects, Kind
from .errors import KvmError, NotFoundError, ValidationError, WaitTimeoutError
from .libs import libvirt
from .other_hosts import TRASH_DAYS, OtherHosts
from .text import escape_surrogates, printable

# virErrorNumber, https://libvirt.org/html/libvirt-virterror.html. These are numbers because this module is also
# imported on hosts without libvirt-python.
NO_SUPPORT = 3
SYSTEM_ERROR = 38
NO_DOMAIN = 42
NO_NETWORK = 43
NO_STORAGE_POOL = 49
NO_STORAGE_VOL = 50
OPERATION_INVALID = 55
NO_INTERFACE = 57
NO_NWFILTER = 62
NO_SECRET = 66
NO_DOMAIN_SNAPSHOT = 72

# Authentication failed, was canceled, or is unavailable (polkit without an agent); access is denied.
_NOT_AUTHORIZED = (45, 79, 94, 88)
_BECOME = "set 'become: true'"

_ERRORS: dict[int, tuple[type[KvmError], str]] = {
    8: (ValidationError, "libvirt rejected a value"),
    27: (ValidationError, "libvirt rejected the XML"),
    SYSTEM_ERROR: (KvmError, "the host returned a system error"),
    NO_DOMAIN: (NotFoundError, "the VM does not exist or was deleted"),
    NO_NETWORK: (NotFoundError, "the network does not exist"),
    45: (KvmError, "authentication failed; check the user and the keys"),
    NO_STORAGE_POOL: (NotFoundError, "the pool does not exist"),
    NO_STORAGE_VOL: (NotFoundError, "the volume does not exist"),
    OPERATION_INVALID: (KvmError, "the operation is not possible in the current state"),
    67: (ValidationError, "the operation is not supported by this version of libvirt or QEMU"),
    68: (WaitTimeoutError, "another operation on the object did not finish in time; run the task again"),
    84: (ValidationError, "the operation is not supported by this hypervisor"),
    86: (KvmError, "the guest agent does not respond; check that qemu-guest-agent is running in the guest"),
    88: (KvmError, f"access is denied; {_BECOME}, or check the user's permissions on this hypervisor"),
}

_QEMU_ENDED = "the VM's QEMU process has ended; see its log in /var/log/libvirt/qemu"
_NO_MODEL = "QEMU on this host lacks a device model; use virtio, e1000, or SATA"
_NO_SPICE = "QEMU has no SPICE; install the package qemu-system-modules-spice (Debian, Ubuntu), or use VNC and virtio"

# Parts of libvirt's message that identify the cause better than the error code.
_CAUSES: tuple[tuple[str, type[KvmError], str], ...] = (
    (
        "cannot find logical volume group name",
        ValidationError,
        "the volume group does not exist; create it, or correct its name",
    ),
    ("spice graphics are not supported", ValidationError, _NO_SPICE),
    ("does not support video model 'qxl'", ValidationError, _NO_SPICE),
    ("is not a valid device model name", ValidationError, _NO_MODEL),
    ("This QEMU doesn't support the LSI", ValidationError, _NO_MODEL),
    ("This QEMU doesn't support the pvscsi", ValidationError, _NO_MODEL),
    ("satisfying virtiofsd", ValidationError, "the host has no virtiofsd; install the package virtiofsd"),
    ("annot allocate memory", KvmError, "the host does not have enough free memory"),
    ("failed to set MSR", KvmError, "the guest cannot run with KVM on this host; set domain_type to qemu"),
    (
        "Postcopy is not supported",
        KvmError,
        "the destination does not allow post-copy; set the sysctl vm.unprivileged_userfaultfd to 1 there",
    ),
    ("read from monitor", KvmError, _QEMU_ENDED),
    ("write to monitor", KvmError, _QEMU_ENDED),
    ("End of file from qemu monitor", KvmError, _QEMU_ENDED),
)


def from_libvirt_error(error: Any, operation: str) -> KvmError:
    """Convert a libvirt error. `operation` names the object and the step, such as "web01: start"."""
    error_type, problem = _ERRORS.get(error.get_error_code(), (KvmError, "it failed"))
    message = printable(" ".join(str(error.get_error_message() or error).split()))
    error_type, problem = next((cause[1:] for cause in _CAUSES if cause[0] in message), (error_type, problem))
    return error_type(f"{operation}: {problem} (libvirt: {message}).")


@contextmanager
def libvirt_errors(operation: str) -> Iterator[None]:
    """Convert libvirt errors in the block to KvmError. `operation` begins the message."""
    try:
        yield
    except libvirt.libvirtError as error:
        raise from_libvirt_error(error, operation) from error
    except SystemError as error:
        # libvirt-python cannot decode a message that has a file name which is not UTF-8.
        if not isinstance(error.__cause__, UnicodeDecodeError):
            raise
        message = printable(" ".join(error.__cause__.object.decode("utf-8", "surrogateescape").split()))
        raise KvmError(f"{operation}: the name of a file is not UTF-8; rename it (libvirt: {message}).") from error


def lookup_or_none(lookup: Callable[[str], Any], name: str, not_found: int, attempts: int = 3) -> Any | None:
    """Return the result of `lookup(name)`, or None if libvirt returns the error code `not_found`.

    An error without a code is retried. If Python's garbage collector frees a libvirt object before libvirt-python reads
    the last error, libvirt has already reset that error. A file name that is not UTF-8 cannot be looked up.
    """
    if escape_surrogates(name) != name:
        return None
    try:
        return lookup(name)
    except libvirt.libvirtError as error:
        code = error.get_error_code()
        if code == not_found:
            return None
        if code is not None or attempts == 1:
            raise
    return lookup_or_none(lookup, name, not_found, attempts - 1)


# KvmModule.run_command or a replacement: takes a command as a list, returns the exit code, stdout, and stderr.
Run = Callable[[list[str]], tuple[int, str, str]]


class Hypervisor:
    """An open libvirt connection with the cached state of a run. It is as thread-safe as the libvirt connection."""

    def __init__(self, connection: Any, uri: str, run: Run | None = None) -> None:
        self.connection = connection
        self.uri = uri
        self._run = run
        # Objects that check mode assumes to exist, because earlier tasks would create them.
        self.assumed = AssumedObjects()
        # Warnings about missing objects that plans in check mode assume to exist.
        self.assumptions: list[str] = []
        # Images on shared storage that are in use by other hosts.
        self.other_hosts = OtherHosts({}, is_set=False)
        # Days that deleted guest data stays in the trash, and a function that adds its effects to each plan.
        self.trash_days = TRASH_DAYS
        self.review: Callable[[Any], None] = lambda _plan: None
        # Warnings of this run that belong to no plan.
        self.warnings: list[str] = []
        # For each image path, the VMs of this run whose plans use it.
        self.claims: dict[str, set[str]] = {}
        # VMs of other hosts and of this run by MAC address, and the part of a range that this host uses.
        self.mac_owners: dict[str, str] = {}
        self.mac_share = (0, 1)
        # The option cluster_cpu of kvm_fleet.
        self.cluster_cpu: dict[str, Any] = {}
        # Paths of the volumes that this run has created.
        self.created: set[str] = set()
        # Names of the pools that were refreshed in this run.
        self.refreshed: set[str] = set()
        self._cache: dict[str, Any] = {}

    @property
    def is_local(self) -> bool:
        """Return True if the hypervisor runs on this machine, so that its files can be accessed directly."""
        uri: Any = urlsplit(self.connection.getURI())
        return not uri.netloc and uri.scheme != "test"

    def run(self, command: list[str]) -> str:
        """Run a program on this machine and return its output. Raise KvmError if it fails or does not exist."""
        code, out, err = self.run_unchecked(command)
        if code:
            raise KvmError(
                f"{command[0]} failed with code {code}: {' '.join((err or out).split()) or 'it printed nothing'}."
            )
        return out

    def run_unchecked(self, command: list[str]) -> tuple[int, str, str]:
        """Run a program on this machine and return its exit code, stdout, and stderr."""
        if self._run is None:
            raise AssertionError("the connection was opened without a function to run programs")
        return self._run(command)

    def cached(self, key: str, read: Callable[[], Any]) -> Any:
        """Return the cached value of `key`. It is read on first use."""
        if key not in self._cache:
            self._cache[key] = read()
        return self._cache[key]

    def invalidate(self, key: str) -> None:
        """Remove a value from the cache."""
        self._cache.pop(key, None)

    def assume(self, missing: KvmError) -> None:
        """Raise the error for a missing object. In check mode, add a warning instead: an earlier task may create it."""
        if not self.assumed.assume_missing:
            raise missing
        warning = f"{missing} Check mode continues, because an earlier task may provide it."
        if warning not in self.assumptions:
            self.assumptions.append(warning)

    def domain(self, name: str) -> Any | None:
        """Return the virDomain with this name, or None."""
        return lookup_or_none(self.connection.lookupByName, name, NO_DOMAIN)

    def pool(self, name: str) -> Any | None:
        """Return the virStoragePool with this name, or None."""
        return lookup_or_none(self.connection.storagePoolLookupByName, name, NO_STORAGE_POOL)

    def network(self, name: str) -> Any | None:
        """Return the virNetwork with this name, or None."""
        return lookup_or_none(self.connection.networkLookupByName, name, NO_NETWORK)

    def volume(self, pool: Any, name: str) -> Any | None:
        """Return the virStorageVol with this name in an active pool, or None."""
        return lookup_or_none(pool.storageVolLookupByName, name, NO_STORAGE_VOL)

    def volume_at(self, path: str) -> Any | None:
        """Return the virStorageVol at a path, or None if it is not in an active pool."""
        return lookup_or_none(self.connection.storageVolLookupByPath, path, NO_STORAGE_VOL)

    def require_active_pool(self, name: str) -> Any:
        """Return an active pool. Raise NotFoundError if it does not exist, or ValidationError if it is inactive."""
        pool = self.pool(name)
        if pool is None:
            raise NotFoundError(f"Pool '{name}' does not exist on {self.uri}; {self._choose(self.pool_names())}.")
        if not pool.isActive():
            raise ValidationError(f"Pool '{name}' is not active on {self.uri}; set its state to active first.")
        return pool

    def require_network(self, name: str) -> Any:
        """Return a network. Raise NotFoundError, which lists the existing ones, if it does not exist."""
        network = self.network(name)
        if network is None:
            raise NotFoundError(f"Network '{name}' does not exist on {self.uri}; {self._choose(self.network_names())}.")
        return network

    def pool_names(self) -> list[str]:
        """Return the names of all pools, sorted."""
        return sorted(pool.name() for pool in self.connection.listAllStoragePools())

    def network_names(self) -> list[str]:
        """Return the names of all networks, sorted."""
        return sorted(network.name() for network in self.connection.listAllNetworks())

    @staticmethod
    def _choose(names: list[str]) -> str:
        return f"create it, or choose one of: {', '.join(names)}" if names else "create it first (none exist yet)"


@contextmanager
def connect(uri: str, run: Run | None = None) -> Iterator[Hypervisor]:
    """Open a connection for the block and close it afterwards. Raise KvmError if the hypervisor is unreachable."""
    # By default, libvirt prints errors to stderr, which would corrupt the JSON output of a module.
    libvirt.registerErrorHandler(lambda _context, _error: None, None)
    try:
        connection = libvirt.open(uri)
    except libvirt.libvirtError as error:
        message = " ".join(str(error).split())
        if _is_denied(uri, error):
            raise KvmError(
                f"This user has no permission for the hypervisor '{uri}'; {_BECOME}, or add the user to the group "
                f"libvirt (libvirt: {message})."
            ) from error
        raise KvmError(
            f"The hypervisor '{uri}' is unreachable; check the URI, that libvirtd (or virtqemud) is running, and your "
            f"permissions (libvirt: {message})."
        ) from error
    try:
        yield Hypervisor(connection, uri, run)
    except PermissionError as error:
        name = printable(str(error.filename or "a file"))
        raise KvmError(
            f"This user has no permission for {name} ({error.strerror}); {_BECOME}, or correct the permissions."
        ) from error
    finally:
        connection.close()


def _is_denied(uri: str, error: Any) -> bool:
    """Return whether the system daemon of this machine rejects a user other than root."""
    code = error.get_error_code()
    is_denied = code in _NOT_AUTHORIZED or (code == SYSTEM_ERROR and error.get_int1() == errno.EACCES)
    return is_denied and ":///system" in uri and os.geteuid() != 0


def host_of(uri: str) -> str:
    """Return the host of a libvirt URI."""
    return urlsplit(uri).hostname or uri


def assume_created(host: Hypervisor, missing: KvmError, kind: Kind, name: str | None = None) -> None:
    """Raise the error for a missing object. If an earlier task in check mode may provide it, add a warning instead."""
    if not host.assumed.expects(kind, name):
        raise missing
    host.assume(missing)
