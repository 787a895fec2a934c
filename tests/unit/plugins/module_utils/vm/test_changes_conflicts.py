# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that fail because another process changed the VM, or because libvirt or the guest rejects them."""

from __future__ import annotations

from contextlib import AbstractContextManager, nullcontext
from typing import Any

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import (
    KvmError,
    WaitTimeoutError,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._libvirt.domain_status import has_stopped
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.config import DeleteIncompleteVm, Undefine
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.live import live_aliases
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.changes.power import (
    PowerTransition,
    Shutdown,
    Start,
    StartPaused,
)

from tests.unit.default_host import URI, default_host
from tests.unit.plugins.module_utils.domain_xml.corpus.driver import connection
from tests.unit.plugins.module_utils.vm.fake_context import incomplete_metadata

VM = "<domain type='test'><name>web01</name><memory>{}</memory><os><type>hvm</type></os></domain>"


def raises(error: type[Exception], message: str) -> AbstractContextManager[Any]:
    """Expect an error, or none if the message is empty."""
    return pytest.raises(error, match=message) if message else nullcontext()


def test_vm_is_started_during_its_deletion() -> None:
    """libvirt also undefines running VMs, which become transient."""
    domain = connection().defineXML(VM.format(65536))
    domain.create()
    try:
        with pytest.raises(KvmError, match="VM 'web01' was started by another process during its deletion"):
            Undefine("web01").apply(Hypervisor(connection(), "test:///"))
    finally:
        domain.destroy()


INCOMPLETE = VM.format(65536).replace("<memory>", incomplete_metadata("nowhere/web01-root.qcow2") + "<memory>")


def test_incomplete_vm_is_kept_until_its_volumes_are_deleted() -> None:
    """The pool of a volume does not exist. The definition lists the volume for later runs."""
    domain = connection().defineXML(INCOMPLETE)
    try:
        with pytest.raises(KvmError, match="Pool 'nowhere'"):
            DeleteIncompleteVm("web01", ("nowhere/web01-root.qcow2",)).apply(Hypervisor(connection(), "test:///"))
        assert connection().lookupByName("web01").UUID() == domain.UUID()
    finally:
        domain.undefine()


@pytest.mark.parametrize("xml", [VM.format(65536), INCOMPLETE.replace("web01-root", "web01-data")])
def test_volumes_are_kept_if_the_vm_was_changed(xml: str) -> None:
    change = DeleteIncompleteVm("web01", ("default-pool/web01-root.qcow2",))
    with default_host() as driver:
        driver.defineXML(xml)
        pool = driver.storagePoolLookupByName("default-pool")
        pool.createXML("<volume><name>web01-root.qcow2</name><capacity>512</capacity></volume>", 0)
        with pytest.raises(
            KvmError, match="VM 'web01' was changed by another process during this run; run the play again"
        ):
            change.apply(Hypervisor(driver, URI))
        assert pool.listVolumes() == ["web01-root.qcow2"]
        assert driver.lookupByName("web01").name() == "web01"


class RefusingDomain:
    """A connection with one VM, which libvirt refuses to shut down. The test driver supports no such error."""

    def __init__(self, active: bool) -> None:
        self.active = active

    def lookupByName(self, _name: str) -> RefusingDomain:
        return self

    def shutdown(self) -> None:
        raise libvirt.libvirtError("refused")

    def isActive(self) -> bool:
        return self.active


@pytest.mark.parametrize(("active", "message"), [(True, "refused"), (False, "")])
def test_shutdown_is_refused(active: bool, message: str) -> None:
    with raises(libvirt.libvirtError, message):
        Shutdown("web01", 0, False).apply(Hypervisor(RefusingDomain(active), "fake:///"))


class UnresponsiveGuest(RefusingDomain):
    """A connection with one VM, whose guest ignores shutdown requests."""

    def __init__(self) -> None:
        super().__init__(active=True)

    def shutdown(self) -> None:
        """Ignore the request."""

    def destroy(self) -> None:
        self.active = False


@pytest.mark.parametrize(("force", "message"), [(False, "set 'force: true' to power it off"), (True, "")])
def test_unresponsive_guest_is_powered_off_only_with_force(force: bool, message: str) -> None:
    guest = UnresponsiveGuest()
    with raises(WaitTimeoutError, message):
        Shutdown("web01", 0, force).apply(Hypervisor(guest, "fake:///"))
    assert guest.active is not force


@pytest.mark.parametrize("change", [Start, StartPaused])
def test_start_a_vm_that_is_already_running(change: type[PowerTransition]) -> None:
    domain = connection().defineXML(VM.format(65536))
    domain.create()
    try:
        change("web01").apply(Hypervisor(connection(), "test:///"))
        assert domain.isActive()
    finally:
        domain.destroy()
        domain.undefine()


def test_shut_down_a_transient_vm() -> None:
    domain = connection().createXML(VM.format(65536), 0)
    assert not has_stopped(domain)
    Shutdown("web01", 5, False).apply(Hypervisor(connection(), "test:///"))
    assert has_stopped(domain)
    assert live_aliases(domain) == set()
    assert "web01" not in [vm.name() for vm in connection().listAllDomains()]
