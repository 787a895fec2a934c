# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connections, lookups, and errors of libvirt's test driver."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core import hypervisor as hypervisor_module
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    NotFoundError,
    ValidationError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import (
    NO_DOMAIN,
    Hypervisor,
    connect,
    from_libvirt_error,
    libvirt_errors,
    lookup_or_none,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.libs import MissingLibrary, import_or_stub

POOL = "<pool type='dir'><name>{}</name><target><path>/tmp/{}</path></target></pool>"


@pytest.fixture
def host() -> Iterator[Hypervisor]:
    with connect("test:///default") as connected:
        yield connected


class FakeError:
    """The methods of libvirtError that are used for messages."""

    def __init__(self, code: int, message: str) -> None:
        self.code = code
        self.message = message

    def get_error_code(self) -> int:
        return self.code

    def get_error_message(self) -> str:
        return self.message


@pytest.mark.parametrize(
    ("code", "error_type", "problem"),
    [
        (42, NotFoundError, "the VM does not exist or was deleted"),
        (43, NotFoundError, "the network does not exist"),
        (49, NotFoundError, "the pool does not exist"),
        (50, NotFoundError, "the volume does not exist"),
        (27, ValidationError, "libvirt rejected the XML"),
        (55, KvmError, "the operation is not possible in the current state"),
        (68, WaitTimeoutError, "another operation on the object did not finish in time; run the task again"),
        (86, KvmError, "the guest agent does not respond; check that qemu-guest-agent is running in the guest"),
        (9999, KvmError, "it failed"),
    ],
)
def test_messages_for_error_codes(code: int, error_type: type[KvmError], problem: str) -> None:
    error = from_libvirt_error(FakeError(code, "message\n  of   libvirt"), "web01: start")
    assert error.__class__ is error_type
    assert str(error) == f"web01: start: {problem} (libvirt: message of libvirt)."


def test_control_characters_in_messages_are_escaped() -> None:
    error = from_libvirt_error(FakeError(86, "the agent returned \x1b[2J\x9b2J"), "web01: freeze")
    assert str(error).endswith("(libvirt: the agent returned \\x1b[2J\\x9b2J).")


@pytest.mark.parametrize(
    ("code", "message", "problem"),
    [
        (67, "cannot find logical volume group name 'vg'", "the volume group does not exist; create it, or correct"),
        (38, "Unable to read from monitor: Connection reset by peer", "the VM's QEMU process has ended; see its log"),
        (1, "qemu unexpectedly closed the monitor: ram 'pc.ram': Cannot allocate memory", "does not have enough free"),
        (1, "qemu unexpectedly closed the monitor: error: failed to set MSR 0x10a to 0x69", "set domain_type to qemu"),
    ],
)
def test_messages_that_identify_the_cause_better_than_the_code(code: int, message: str, problem: str) -> None:
    assert problem in str(from_libvirt_error(FakeError(code, message), "web01: start"))


def test_libvirt_errors_in_a_block_are_converted(host: Hypervisor) -> None:
    with (
        pytest.raises(NotFoundError, match=r"^web01: read: the VM does not exist or was deleted \(libvirt: .*\)\.$"),
        libvirt_errors("web01: read"),
    ):
        host.connection.lookupByName("web01")


@pytest.mark.parametrize("lookup", ["domain", "pool", "network"])
def test_lookup_of_a_missing_object_returns_none(host: Hypervisor, lookup: str) -> None:
    assert getattr(host, lookup)("missing") is None


@pytest.mark.parametrize("lookup", ["domain", "pool", "network", "volume_at"])
def test_lookup_raises_other_errors(lookup: str) -> None:
    with connect("test:///default") as host:
        pass
    with pytest.raises(hypervisor_module.libvirt.libvirtError, match="invalid connection pointer"):
        getattr(host, lookup)("test")


class LookupWithoutErrorCode:
    """A lookup whose first calls fail without an error code. With real lookups, this depends on timing."""

    def __init__(self, host: Hypervisor, failures: int) -> None:
        self.host = host
        self.failures = failures

    def __call__(self, name: str) -> Any:
        if self.failures:
            self.failures -= 1
            hypervisor_module.libvirt.virResetLastError()
            raise hypervisor_module.libvirt.libvirtError("it failed")
        return self.host.connection.lookupByName(name)


@pytest.mark.parametrize("name", ["test", "none"])
def test_lookup_is_retried_after_an_error_without_a_code(host: Hypervisor, name: str) -> None:
    for failures in range(3):
        domain = lookup_or_none(LookupWithoutErrorCode(host, failures), name, NO_DOMAIN)
        assert (domain.name() if domain else None) == (name if name == "test" else None)
    with pytest.raises(hypervisor_module.libvirt.libvirtError, match="it failed"):
        lookup_or_none(LookupWithoutErrorCode(host, 3), name, NO_DOMAIN)


def test_lookup_of_existing_objects(host: Hypervisor) -> None:
    domain, pool, network = host.domain("test"), host.pool("default-pool"), host.network("default")
    assert domain is not None
    assert pool is not None
    assert network is not None
    assert [domain.name(), pool.name(), network.name()] == ["test", "default-pool", "default"]
    assert host.volume(pool, "nothing") is None
    assert host.volume_at("/nothing/at/all") is None


def test_message_for_a_missing_object_lists_the_existing_ones(host: Hypervisor) -> None:
    with pytest.raises(NotFoundError) as error:
        host.require_active_pool("fast")
    assert str(error.value) == (
        "Pool 'fast' does not exist on test:///default; create it, or choose one of: default-pool."
    )
    with pytest.raises(
        NotFoundError, match=r"^Network 'lan' does not exist on .*; create it, or choose one of: default\.$"
    ):
        host.require_network("lan")


def test_message_for_an_inactive_pool(host: Hypervisor) -> None:
    host.connection.storagePoolDefineXML(POOL.format("cold", "cold"), 0)
    with pytest.raises(ValidationError, match=r"^Pool 'cold' is not active on .*; set its state to active first\.$"):
        host.require_active_pool("cold")
    assert host.require_active_pool("default-pool").name() == "default-pool"
    assert host.pool_names() == ["cold", "default-pool"]


def test_message_for_a_missing_network_if_none_exist(host: Hypervisor) -> None:
    host.connection.networkLookupByName("default").destroy()
    host.connection.networkLookupByName("default").undefine()
    with pytest.raises(NotFoundError, match=r"; create it first \(none exist yet\)\.$"):
        host.require_network("lan")


@pytest.mark.parametrize("uri", ["nonsense", "qemu+unix:///system?socket=/nowhere/sock", "test+nothing:///"])
def test_message_for_an_unreachable_hypervisor(uri: str, capfd: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(KvmError) as error, connect(uri):
        pass
    text = str(error.value)
    assert text.startswith(f"The hypervisor '{uri}' is unreachable; check the URI")
    assert text.endswith(").")
    assert "\n" not in text
    assert "".join(capfd.readouterr()) == ""


def test_the_connection_is_closed_after_an_error() -> None:
    with pytest.raises(ZeroDivisionError), connect("test:///default") as host:
        raise ZeroDivisionError
    with pytest.raises(hypervisor_module.libvirt.libvirtError):
        host.connection.getHostname()


def test_values_are_cached_until_they_are_invalidated() -> None:
    calls: list[int] = []
    host = Hypervisor(None, "x")

    def read() -> int:
        calls.append(1)
        return len(calls)

    assert [host.cached("a", read), host.cached("a", read), host.cached("b", read)] == [1, 1, 2]
    host.invalidate("a")
    host.invalidate("not cached")
    assert host.cached("a", read) == 3


@pytest.mark.parametrize(
    ("result", "message_end"),
    [
        ((1, "", "no\n  space"), "failed with code 1: no space."),
        ((2, "some output", ""), "failed with code 2: some output."),
        ((3, "", ""), "failed with code 3: it printed nothing."),
    ],
)
def test_message_for_a_failed_program(result: tuple[int, str, str], message_end: str) -> None:
    with pytest.raises(KvmError) as error:
        Hypervisor(None, "x", lambda _command: result).run(["qemu-img", "info"])
    assert str(error.value) == f"qemu-img {message_end}"


def test_output_of_a_successful_program() -> None:
    assert Hypervisor(None, "x", lambda command: (0, " ".join(command), "warning")).run(["a", "b"]) == "a b"


def test_a_missing_library_raises_an_error_on_use() -> None:
    missing = import_or_stub("no_such_library_here", "python3-nothing")
    assert isinstance(missing, MissingLibrary)
    with pytest.raises(KvmError, match=r"no_such_library_here is missing .*install the package python3-nothing"):
        missing.open("x")
    assert not hasattr(missing, "__wrapped__")


def test_message_for_a_host_without_libvirt_python(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hypervisor_module, "libvirt", MissingLibrary("libvirt", "python3-libvirt"))
    with pytest.raises(KvmError, match="install the package python3-libvirt"), connect("qemu:///system"):
        pass
