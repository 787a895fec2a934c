# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The QEMU process of a VM host."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from kvmlab import qmp
from kvmlab.errors import LabError
from kvmlab.run import Argv, run

MEMORY_MIB = 2048
# With several emulated CPUs, one can run a breakpoint that another has already removed while the kernel patches its
# code ("Oops: int3"). They also use CPU time while they wait for locks of a CPU whose thread is not running.
VCPUS = 1
# QEMU emulates the virtualization of AMD, so the hosts have a working /dev/kvm. A model must not have 5-level paging
# (la57), with which Linux 6.1.195 replaces the paths in /proc/self/mountinfo with "xxx". smap is slow under emulation.
CPU, OLDER_CPU = "EPYC-Rome", "EPYC"
OLDER_HOST = "v3"
_FEATURES = "smap=off,check=off"
NICS = ("mgmt", "stor", "sto2")


@dataclass(frozen=True)
class Machine:
    """A VM host, with the directories for its sockets (`run`) and disks, and its network namespace."""

    name: str
    run: Path
    disks: Path
    namespace: str

    @property
    def cpu(self) -> str:
        return OLDER_CPU if self.name == OLDER_HOST else CPU

    @property
    def monitor(self) -> Path:
        return self.run / "qmp"

    @property
    def agent(self) -> Path:
        return self.run / "agent"

    @property
    def ready(self) -> Path:
        """Return the file that exists if the identity of the host has been set."""
        return self.run / "ready"

    @property
    def console(self) -> Path:
        return self.disks / "console.log"

    def taps(self) -> list[str]:
        """Return the names of its tap devices, for eth0, eth1, and eth2 of the guest."""
        return [f"{self.name}-{nic}" for nic in NICS]

    def is_ready(self) -> bool:
        """Return whether it is running and its identity has been set."""
        return self.pid() is not None and self.ready.exists()

    def pid(self) -> int | None:
        """Return the process ID of QEMU, or None if it is not running."""
        try:
            pid = int((self.run / "pid").read_text())
            command = Path(f"/proc/{pid}/cmdline").read_bytes()
        except (FileNotFoundError, ProcessLookupError, ValueError):
            return None
        return pid if f"{self.run}/".encode() in command else None


def command_line(machine: Machine, loader: Path) -> list[str]:
    """Return the arguments of QEMU. A saved state can only be restored with the same hardware."""
    argv = ["-name", machine.name, "-machine", "q35", "-accel", "tcg,thread=single,tb-size=512"]
    argv += ["-cpu", f"{machine.cpu},{_FEATURES}"]
    argv += ["-smp", str(VCPUS), "-m", str(MEMORY_MIB), "-display", "none", "-nodefaults", "-rtc", "base=utc"]
    argv += ["-kernel", str(loader), "-device", "intel-iommu,intremap=off"]
    for disk in ("root", "a", "b"):
        argv += ["-drive", f"file={machine.disks}/{disk}.qcow2,if=virtio,cache=unsafe,discard=unmap"]
    for number, tap in enumerate(machine.taps()):
        argv += ["-netdev", f"tap,id=n{number},ifname={tap},script=no,downscript=no"]
        argv += ["-device", f"virtio-net-pci,netdev=n{number},mac=52:54:00:77:{number:02x}:00"]
    argv += [
        "-device",
        "i6300esb",
        "-watchdog-action",
        "reset",
        "-device",
        "virtio-rng-pci",
        "-device",
        "virtio-serial-pci",
    ]
    argv += ["-chardev", f"socket,id=agent,path={machine.agent},server=on,wait=off"]
    argv += ["-device", "virtserialport,chardev=agent,name=org.qemu.guest_agent.0"]
    argv += ["-serial", f"file:{machine.console}", "-qmp", f"unix:{machine.monitor},server=on,wait=off"]
    return [*argv, "-pidfile", str(machine.run / "pid"), "-daemonize"]


def start(machine: Machine, loader: Path, state: Path | None = None, wrap: Callable[[Argv], Argv] = list) -> None:
    """Boot the VM, or restore it from a saved state. `wrap` changes the command, for example Group.command_in_group."""
    machine.run.mkdir(parents=True, exist_ok=True)
    argv = ["nsenter", f"--net=/run/netns/{machine.namespace}", "qemu-system-x86_64"]
    argv += [*command_line(machine, loader), *(["-incoming", "defer"] if state else [])]
    run(wrap(argv), f"start the VM host {machine.name}")
    if state:
        _restore(machine, state)


def _restore(machine: Machine, state: Path) -> None:
    with qmp.monitor(machine.monitor) as monitor, state.open("rb") as file:
        monitor.execute("getfd", {"fdname": "state"}, fds=(file.fileno(),))
        monitor.execute("migrate-incoming", {"uri": "fd:state"})
        _wait_for_status(monitor, {"paused", "running"}, 600.0)
        monitor.execute("cont")


def save(machine: Machine, state: Path) -> None:
    """Save the memory and device state of the VM to a file, and stop it."""
    with qmp.monitor(machine.monitor) as monitor, state.open("wb") as file:
        monitor.execute("stop")
        monitor.execute("migrate-set-parameters", {"max-bandwidth": 8 << 30})
        monitor.execute("getfd", {"fdname": "state"}, fds=(file.fileno(),))
        monitor.execute("migrate", {"uri": "fd:state"})
        _wait_for_status(monitor, {"postmigrate"}, 600.0)
    stop(machine)


def _wait_for_status(monitor: qmp.Channel, expected: set[str], within: float) -> None:
    deadline = time.monotonic() + within
    while (status := monitor.execute("query-status")["status"]) not in expected:
        if time.monotonic() > deadline:
            raise LabError(f"The VM still has the status '{status}' after {within:.0f} s.")
        time.sleep(0.05)


def stop(machine: Machine) -> None:
    """Stop the VM through its monitor, or kill it if the monitor does not respond."""
    pid = machine.pid()
    if pid is None:
        return
    try:
        with qmp.monitor(machine.monitor, timeout=5.0) as monitor:
            monitor.execute("quit")
    except (OSError, LabError):
        os.kill(pid, signal.SIGKILL)
    deadline = time.monotonic() + 10.0
    while machine.pid() is not None:
        if time.monotonic() > deadline:
            os.kill(pid, signal.SIGKILL)
        time.sleep(0.05)


def make_taps(machine: Machine, bridges: dict[str, str]) -> None:
    """Create the tap devices of the VM in its namespace, and add them to the bridges of their NICs."""
    for nic, tap in zip(NICS, machine.taps(), strict=True):
        action = f"create the tap device {tap} in {machine.namespace}"
        run(["ip", "-n", machine.namespace, "tuntap", "add", tap, "mode", "tap"], action)
        if nic in bridges:
            run(["ip", "-n", machine.namespace, "link", "set", tap, "master", bridges[nic]], action)
        run(["ip", "-n", machine.namespace, "link", "set", tap, "up"], action)


def remove_taps(machine: Machine) -> None:
    """Delete the existing tap devices of the VM."""
    listing = run(["ip", "-n", machine.namespace, "-o", "link", "show"], f"list the links of {machine.namespace}")
    existing = {line.split(": ")[1].split("@")[0] for line in listing.splitlines()}
    for tap in set(machine.taps()) & existing:
        run(["ip", "-n", machine.namespace, "link", "delete", tap], f"delete the tap device {tap}")
