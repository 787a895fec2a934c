# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The operating system of the machine that runs a module. libvirt may not be installed yet."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import contextmanager

from ansible.module_utils.basic import AnsibleModule

from .._core.errors import KvmError, ValidationError
from .._core.hypervisor import Hypervisor
from .._core.locks import lock_objects
from .._core.plan import Outcome, Plan
from .._core.units import KIB
from .files import read_text

SYSTEM_URI = "qemu:///system"


@contextmanager
def local_machine(module: AnsibleModule) -> Iterator[Hypervisor]:
    """Provide a host without a connection to libvirt. Missing programs have the exit code 127."""

    def run(command: list[str]) -> tuple[int, str, str]:
        program = module.get_bin_path(command[0])
        if not program:
            return 127, "", "the program is not installed"
        return module.run_command([program, *command[1:]], environ_update={"LC_ALL": "C"})

    # QEMU must be able to enter new directories.
    umask = os.umask(0o022)
    try:
        yield Hypervisor(None, module.params["uri"], run)
    except OSError as error:
        raise KvmError(f"{error.filename or 'A file'} cannot be accessed: {error.strerror}.") from error
    finally:
        os.umask(umask)


def require_system(host: Hypervisor) -> None:
    """Raise ValidationError unless the module runs as root, for the system instance of libvirt on this machine."""
    if host.uri != SYSTEM_URI:
        raise ValidationError(
            f"uri {host.uri} is not the hypervisor of this host; run the task on the host itself with {SYSTEM_URI}, or "
            "set kvm_manage_hosts to false."
        )
    if os.geteuid() != 0:
        raise ValidationError("The configuration of a host can only be managed as root; set ansible_become to true.")


@contextmanager
def locked_system() -> Iterator[None]:
    """Wait for other runs that configure this machine. A module may still be running after Ansible was killed."""
    with lock_objects("system", ["host configuration"]):
        yield


def apply_plan(host: Hypervisor, plan: Plan, dry_run: bool) -> Outcome:
    """Apply a plan, except in check mode. Unlike Plan.apply, this does not need libvirt-python."""
    try:
        for change in () if dry_run else plan.changes:
            change.apply(host)
            plan.done += 1
    except (KvmError, OSError) as error:
        failed = plan.changes[plan.done].summary
        return Outcome(plan.object_name, plan, error=KvmError(f"{plan.object_name}: {failed}: {error}"))
    return Outcome(plan.object_name, plan)


def memory(field: str) -> int:
    """Return a field of /proc/meminfo in bytes."""
    return int(re.findall(rf"^{field}: +(\d+) kB", read_text("/proc/meminfo"), re.MULTILINE)[0]) * KIB


def is_container() -> bool:
    """Return True if the kernel and the clock belong to another system."""
    return os.path.exists("/run/systemd/container")
