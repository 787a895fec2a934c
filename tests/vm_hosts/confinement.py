# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the kernel of a host how AppArmor confines a running VM."""

from __future__ import annotations

import shlex

from tests.vm_hosts.resets import on

# Root owns the files or overrides their mode, so only the profile can prevent opening them.
# Some rules only apply to the owner of a file, such as that for UEFI variables in Debian 12.
_WRITABLE = """
import os, sys
os.write(os.open("/proc/self/attr/apparmor/current", os.O_WRONLY), f"changeprofile {sys.argv[1]}".encode())
for path in sys.argv[2:]:
    for user in (0, os.stat(path).st_uid):
        os.seteuid(user)
        try:
            os.open(path, os.O_WRONLY)
        except PermissionError:
            continue
        finally:
            os.seteuid(0)
        print(path)
        break
"""


def enforced_profile(host: str, vm: str) -> str:
    """Return the profile of the QEMU process of a VM. Fail unless it is that of the VM, and is enforced."""
    label = on(host, f"cat /proc/$(cat /run/libvirt/qemu/{vm}.pid)/attr/apparmor/current")
    profile = f"libvirt-{on(host, f'virsh domuuid {vm}')}"
    assert label == f"{profile} (enforce)"
    return profile


def writable(host: str, vm: str, *paths: str) -> list[str]:
    """Return those of the files that the profile of a VM allows writing to."""
    return on(host, shlex.join(["python3", "-c", _WRITABLE, enforced_profile(host, vm), *paths])).splitlines()
