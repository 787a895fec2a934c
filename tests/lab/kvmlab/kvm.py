# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check with a test guest whether KVM works. /dev/kvm can exist on machines where no guest boots."""

from __future__ import annotations

import os
import subprocess
import threading
from pathlib import Path

from kvmlab import guests
from kvmlab.run import Log
from kvmlab.settings import Lab

KVM_DEVICE = os.makedev(10, 232)
# Emulation is better than a KVM that needs more time.
SECONDS = 30
READY = b"TINY-READY"
# After this message, QEMU pauses the guest.
FAILED = b"KVM internal error"
# The CPU model is `host`, because others can work where it fails. QEMU then aborts, and would write a core dump.
QEMU = ("prlimit", "--core=0", "qemu-system-x86_64", "-nodefaults", "-display", "none", "-m", "128", "-accel", "kvm",
        "-cpu", "host", "-serial", "stdio")  # fmt: skip


def ensure(lab: Lab, log: Log) -> None:
    """Provide /dev/kvm to the hosts if KVM works. The result is stored until the machine reboots."""
    result_file, boot = lab.state / "kvm-boots", Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    result = result_file.read_text().split() if result_file.exists() else []
    if result[:1] != [boot]:
        works = Path("/dev/kvm").exists() and boots(lab, log)
        result = [boot, "yes" if works else "no"]
        result_file.write_text(" ".join(result))
        log("guests use KVM" if works else "guests are emulated, because KVM does not work on this machine")
    _create_node(lab.state / "dev" / "kvm", result[1] == "yes")


def _create_node(node: Path, works: bool) -> None:
    """Create a device node that the user of QEMU can open. Otherwise, libvirt needs 4 s to define a VM."""
    node.unlink(missing_ok=True)
    if works:
        node.parent.mkdir(exist_ok=True)
        os.mknod(node, 0o666 | 0o020000, KVM_DEVICE)
        node.chmod(0o666)


def boots(lab: Lab, log: Log) -> bool:
    """Return whether the tiny guest boots with KVM. Some nested hypervisors run a boot sector, but not Linux."""
    guests.ensure(lab.cache, ["tiny"], log)
    command = [*QEMU, "-drive", f"file={lab.cache}/guests/tiny.qcow2,format=qcow2,if=virtio,snapshot=on"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as qemu:
        timer = threading.Timer(SECONDS, qemu.kill)
        timer.start()
        try:
            return READY in next((line for line in qemu.stdout or () if READY in line or FAILED in line), b"")
        finally:
            timer.cancel()
            qemu.kill()
