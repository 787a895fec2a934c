# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sealing of disk copies: removes machine ID, SSH host keys, leases, and other data that must be unique.

libguestfs opens the file systems in a small VM, so what a guest has written cannot harm the host.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence

from .._core.errors import ValidationError, WaitTimeoutError
from .._core.hypervisor import Hypervisor

_OPERATIONS = "machine-id,ssh-hostkeys,dhcp-client-state,dhcp-server-state,udev-persistent-net,customize"
# Files and directories that these operations do not delete.
_DELETED = (
    "/etc/dropbear/dropbear_*_host_key",
    "/var/lib/dhcpcd/*.lease*",
    *(f"/var/lib/NetworkManager/{name}" for name in ("*.lease", "secret_key", "seen-bssids", "timestamps")),
    *(f"/var/lib/systemd/{name}" for name in ("random-seed", "credential.secret")),
    "/var/lib/dbus/machine-id",
    *(f"/var/lib/cloud/{name}" for name in ("instance", "instances", "data", "sem")),
    # These files contain the MAC address of the VM; cloud-init creates them again.
    "/etc/netplan/50-cloud-init.yaml",
    "/etc/network/interfaces.d/50-cloud-init*",
)
_MACHINE_ID = "/etc/machine-id"
_TIMED_OUT = 124


def require_sysprep(label: str) -> None:
    """Raise ValidationError if the host cannot seal disks."""
    if not shutil.which("virt-sysprep"):
        raise ValidationError(
            f"{label} cannot be sealed because virt-sysprep is not installed on the host; add guestfs-tools to "
            "kvm_extra_packages, or set seal: false."
        )


def seal(host: Hypervisor, label: str, path: str, timeout: int) -> None:
    """Seal the raw disk at `path`, a private copy; `timeout` in seconds for each program.

    Raise ValidationError if it has no operating system that libguestfs supports.
    """
    deletions = [argument for deleted in _DELETED for argument in ("--delete", deleted)]
    # The operation customize writes a new machine ID, which all clones would share.
    reset_id = ["--touch", _MACHINE_ID, "--truncate", _MACHINE_ID]
    _run(host, label, timeout, "virt-sysprep", ["--operations", _OPERATIONS, *deletions, *reset_id, "--add", path])
    # The deleted keys would remain readable in free blocks.
    _run(host, label, timeout, "virt-sparsify", ["--in-place", path])


def _run(host: Hypervisor, label: str, timeout: int, program: str, arguments: Sequence[str]) -> None:
    """Run a program of libguestfs. It starts its VM without libvirt, whose user could not read the disk."""
    command = ["env", "LIBGUESTFS_BACKEND=direct", program, "--quiet", "--format", "raw", *arguments]
    code, output, errors = host.run_unchecked(["timeout", str(timeout), *command])
    if code == _TIMED_OUT:
        raise WaitTimeoutError(f"{label} was not sealed within {timeout} s; raise 'timeout', or set seal: false.")
    if code:
        reason = " ".join((errors or output).partition("If reporting bugs")[0].split()) or f"{program} has failed"
        raise ValidationError(f"{label} cannot be sealed ({reason}); set seal: false to use it unsealed.")
