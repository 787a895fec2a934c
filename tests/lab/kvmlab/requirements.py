# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check whether the machine can run the lab, and install missing programs."""

from __future__ import annotations

import os
import shutil
import stat
from pathlib import Path

from kvmlab import apt
from kvmlab.errors import LabError
from kvmlab.run import Log, attempt, installed, run
from kvmlab.settings import Lab

PROGRAMS = {
    "mmdebstrap": "mmdebstrap", "systemd-nspawn": "systemd-container", "ipmi_sim": "openipmi",
    "nc": "netcat-openbsd", "ip": "iproute2", "ssh": "openssh-client", "ssh-keygen": "openssh-client",
    "nsenter": "util-linux", "unshare": "util-linux", "qemu-img": "qemu-utils",
    "qemu-system-x86_64": "qemu-system-x86", "apt-ftparchive": "apt-utils",
}  # fmt: skip
MODULES = ("overlay", "veth", "bridge", "tun", "fuse", "loop")
DEVICES = {"/dev/net/tun": "TUN/TAP", "/dev/fuse": "FUSE"}
# Required disk space in GiB.
IMAGE_SPACE = 4
RUN_SPACE = 1
GIB = 1 << 30


def check(lab: Lab, log: Log, image_missing: bool) -> None:
    """Check all requirements, and install missing programs. Raises LabError if a requirement is not met."""
    apt.machine_release()
    if installed("modprobe"):
        attempt(["modprobe", "-a", *MODULES])  # fails for modules that are built into the kernel
    check_kernel()
    for folder in (lab.cache, lab.state, lab.run):
        folder.mkdir(parents=True, exist_ok=True)
    check_file_system(lab.state)
    check_space(lab.cache, IMAGE_SPACE if image_missing else RUN_SPACE)
    check_space(lab.state, RUN_SPACE)
    install_missing(log)


def check_kernel() -> None:
    """Check that the kernel supports overlayfs, TUN/TAP, and FUSE."""
    if "\toverlay\n" not in Path("/proc/filesystems").read_text():
        raise LabError("The kernel has no overlayfs, which the disks of the hosts use. Load the module 'overlay'.")
    for device, name in DEVICES.items():
        if not (os.path.exists(device) and stat.S_ISCHR(os.stat(device).st_mode)):
            raise LabError(f"{device} is missing. Load the {name} module of the kernel, or pass the device in.")


def check_file_system(directory: Path) -> None:
    """Check that a directory is not on overlayfs, as in many containers. It cannot contain another overlay."""
    fs_type = run(["stat", "--file-system", "--format=%T", directory], f"read the file system of {directory}").strip()
    if fs_type == "overlayfs":
        raise LabError(f"{directory} is on overlayfs, which cannot hold the disks of the hosts. Mount a volume there.")


def check_space(directory: Path, required: int) -> None:
    """Check that a file system has enough free space, in GiB."""
    free = shutil.disk_usage(directory).free / GIB
    if free < required:
        raise LabError(f"{directory} has {free:.1f} GiB free, and the lab needs {required} GiB. Free disk space.")


def install_missing(log: Log) -> None:
    """Install the packages of missing programs."""
    missing = {package for program, package in PROGRAMS.items() if not installed(program)}
    if missing:
        log(f"installing {', '.join(sorted(missing))}")
    apt.install(missing)
