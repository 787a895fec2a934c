# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Transitions between the power states of a VM."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Callable

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import NO_DOMAIN, OPERATION_INVALID, Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.wait import wait_for
from ..._domain.properties.boot import boot_first
from ..._libvirt.backup_runs import interrupt_backup
from ..._libvirt.domain_status import has_stopped
from ..._storage.usage.backing_chains import complete_chains, has_apparmor
from ..._xml.xml import parse_xml, to_xml
from ..current.state import config_of, require_domain

_START_PAUSED = 1  # VIR_DOMAIN_START_PAUSED
_RUNNING, _PAUSED = 1, 3  # virDomainState


@contextmanager
def _unless_reached(is_reached: Callable[[], Any]) -> Iterator[None]:
    """Ignore an error of a transition if another process has made it since planning.

    libvirt completes a start after its client was killed, so the next run can overlap with it.
    """
    try:
        yield
    except libvirt.libvirtError:
        if not is_reached():
            raise


@dataclass(frozen=True)
class PowerTransition(Change):
    """A transition to another power state, `after`."""

    vm: str

    after = ""
    # True if the change creates the QEMU process of the VM.
    creates_process = False

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("state", None, self.after)


def _complete_saved_state(host: Hypervisor, domain: Any) -> None:
    if has_apparmor(host):
        saved = parse_xml(domain.managedSaveGetXMLDesc(libvirt.VIR_DOMAIN_SAVE_IMAGE_XML_SECURE))
        if complete_chains(host, saved):
            domain.managedSaveDefineXML(to_xml(saved), 0)


class Start(PowerTransition):
    """Start the VM, or resume it from its saved state."""

    summary, after, creates_process = "start", "running", True

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        was_saved = domain.hasManagedSaveImage()
        if was_saved:
            _complete_saved_state(host, domain)
        with _unless_reached(domain.isActive):
            domain.create()
        # A VM that was paused when it was saved is paused again.
        if was_saved and domain.state()[0] == _PAUSED:
            domain.resume()


class StartPaused(PowerTransition):
    """Start the VM with its CPUs stopped."""

    summary, after, creates_process = "start paused", "paused", True

    def apply(self, host: Hypervisor) -> None:
        # If another process has started it since planning, the next run pauses it.
        domain = require_domain(host, self.vm)
        with _unless_reached(domain.isActive):
            domain.createWithFlags(_START_PAUSED)


@dataclass(frozen=True)
class StartOnce(PowerTransition):
    """Start the VM once from another boot device than the configured one."""

    device: str
    paused: bool = False

    after, creates_process = "running", True

    @property
    def summary(self) -> str:
        return f"start {'paused ' if self.paused else ''}once from {self.device}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("state", None, "paused" if self.paused else "running")

    def apply(self, host: Hypervisor) -> None:
        """Start the VM with a modified XML (virDomainCreateXML).

        This changes neither the persistent configuration nor, if the start fails, the VM.
        """
        domain = require_domain(host, self.vm)
        if domain.isActive():
            return
        if domain.hasManagedSaveImage():
            raise KvmError(f"VM '{self.vm}' was saved by another process during this run; run the play again.")
        domain_xml = config_of(domain)
        boot_first(domain_xml, self.device)
        host.connection.createXML(to_xml(domain_xml), _START_PAUSED if self.paused else 0)


def is_start(change: Change) -> bool:
    """Return whether a change starts a VM, so that its guest boots or resumes."""
    return isinstance(change, (Start, Reset)) or (isinstance(change, StartOnce) and not change.paused)


@dataclass(frozen=True)
class Shutdown(PowerTransition):
    """Ask the guest to shut down and wait for it. If it does not, power off the VM if `force` is set."""

    timeout: int
    force: bool

    summary, after = "shut down", "stopped"

    def apply(self, host: Hypervisor) -> None:
        """Shut down the VM; raise WaitTimeoutError if the guest does not respond."""
        domain = require_domain(host, self.vm)
        try:
            domain.shutdown()
            wait_for(lambda: has_stopped(domain), self.timeout, f"VM '{self.vm}' did not shut down")
        except WaitTimeoutError as error:
            if not self.force:
                raise WaitTimeoutError(
                    f"VM '{self.vm}' did not shut down within {self.timeout} s; the guest may not support ACPI. "
                    "Increase 'timeout', or set 'force: true' to power it off (kvm_shutdown_timeout and "
                    "kvm_force_shutdown for the playbook power)."
                ) from error
            power_off(domain)
        except libvirt.libvirtError:
            if not has_stopped(domain):
                raise


class PowerOff(PowerTransition):
    """Power off the VM immediately, without a shutdown of the guest."""

    summary, after = "power off", "stopped"

    def apply(self, host: Hypervisor) -> None:
        domain = host.domain(self.vm)
        if domain is not None:
            power_off(domain)


class Suspend(PowerTransition):
    """Pause the CPUs of the VM."""

    summary, after = "pause", "paused"

    def apply(self, host: Hypervisor) -> None:
        require_domain(host, self.vm).suspend()


class Resume(PowerTransition):
    """Resume a paused VM."""

    summary, after = "resume", "running"

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        with _unless_reached(lambda: domain.state()[0] == _RUNNING):
            domain.resume()


class Reset(PowerTransition):
    """Reset the machine without a shutdown of the guest. The QEMU process stays."""

    summary, after = "reset", "running"

    def apply(self, host: Hypervisor) -> None:
        require_domain(host, self.vm).reset()


class Save(PowerTransition):
    """Save the memory of the VM to disk and stop the VM (virDomainManagedSave). The next start resumes it."""

    summary, after = "save", "saved"

    def apply(self, host: Hypervisor) -> None:
        domain = require_domain(host, self.vm)
        interrupt_backup(host, domain)
        domain.managedSave(0)
        _complete_saved_state(host, domain)


@dataclass(frozen=True)
class DefineTransient(Change):
    """Make a transient VM persistent, with its current definition."""

    vm: str

    summary = "define VM (it is transient, and would be lost when it stops)"
    difference = ("persistent", False, True)

    def apply(self, host: Hypervisor) -> None:
        config = config_of(require_domain(host, self.vm))
        # A transient disk runs on an overlay, which libvirt deletes when the VM stops.
        for disk in config.xpath("devices/disk[transient][contains(source/@file, '.TRANSIENT')][backingStore/source]"):
            disk.find("driver").set("type", disk.find("backingStore/format").get("type"))
            disk.replace(disk.find("source"), disk.find("backingStore/source"))
            disk.remove(disk.find("backingStore"))
        host.connection.defineXML(to_xml(config))


def power_off(domain: Any) -> None:
    """Destroy a domain, unless it is already off or, if it was transient, no longer exists."""
    try:
        domain.destroy()
    except libvirt.libvirtError as error:
        if error.get_error_code() not in (OPERATION_INVALID, NO_DOMAIN):
            raise


def _stop(vm: str, current: str, timeout: int, force: bool) -> list[Change]:
    """Return the steps to stop a VM. A paused guest is resumed first, so that it can shut down."""
    if current == "paused":
        return [PowerOff(vm)] if force else [Resume(vm), Shutdown(vm, timeout, force)]
    return [Shutdown(vm, timeout, force)]


def plan_power(vm: str, current: str, desired: str, timeout: int, force: bool) -> list[Change]:
    """Return the steps from one power state to another, or [] if there is nothing to do.

    A saved VM counts as stopped, and its memory is kept until it is started. Raise ValidationError if the VM is stopped
    and has no memory to save.
    """
    stop = _stop(vm, current, timeout, force)
    if (current, desired) == ("stopped", "saved"):
        raise ValidationError(
            f"VM '{vm}' is stopped and has no memory to save; start it first, or set state to stopped."
        )
    steps: dict[tuple[str, str], list[Change]] = {
        ("stopped", "running"): [Start(vm)],
        ("stopped", "paused"): [StartPaused(vm)],
        ("stopped", "restarted"): [Start(vm)],
        ("saved", "running"): [Start(vm)],
        ("saved", "paused"): [StartPaused(vm)],
        ("saved", "restarted"): [Start(vm)],
        ("running", "stopped"): stop,
        ("running", "paused"): [Suspend(vm)],
        ("running", "saved"): [Save(vm)],
        ("running", "restarted"): [*stop, Start(vm)],
        ("paused", "running"): [Resume(vm)],
        ("paused", "stopped"): stop,
        ("paused", "saved"): [Save(vm)],
        ("paused", "restarted"): [*stop, Start(vm)],
        ("stopped", "reset"): [Start(vm)],
        ("saved", "reset"): [Start(vm), Reset(vm)],
        ("running", "reset"): [Reset(vm)],
        ("paused", "reset"): [Reset(vm), Resume(vm)],
    }
    return steps.get((current, desired), [])


def plan_restart(vm: str, desired: str, timeout: int, force: bool) -> list[Change]:
    """Return the steps to restart an active VM. `desired` is its power state before and after: running or paused."""
    start: Change = StartPaused(vm) if desired == "paused" else Start(vm)
    return [*_stop(vm, desired, timeout, force), start]


def with_boot_override(steps: list[Change], current: str, device: str | None) -> list[Change]:
    """Return the steps with a start from the given boot device, if they start the VM.

    Raise ValidationError if the VM is saved, because it would resume instead of booting.
    """
    starts = [step for step in steps if isinstance(step, (Start, StartPaused))]
    if not device or not starts:
        return steps
    if current == "saved":
        raise ValidationError(
            f"VM '{starts[0].vm}' has a saved memory state and would resume instead of booting; remove boot_once, or "
            "shut down the VM first."
        )
    return [
        StartOnce(step.vm, device, isinstance(step, StartPaused)) if isinstance(step, (Start, StartPaused)) else step
        for step in steps
    ]
