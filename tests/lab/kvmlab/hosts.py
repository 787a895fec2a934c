# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the disks of hosts, start and stop hosts, and run commands on them."""

from __future__ import annotations

import fcntl
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from kvmlab import keys, network, repository
from kvmlab.cgroups import Group, send
from kvmlab.errors import LabError
from kvmlab.run import PATH, attempt, environment, last_line, run, wait_for
from kvmlab.settings import Host
from kvmlab.trees import remove_tree

HALT = signal.SIGRTMIN + 3  # systemd shuts down on this signal
BOOT_SECONDS = 90
HALT_SECONDS = 30
PACKAGE = Path(__file__).resolve().parent.parent


@contextmanager
def switching(host: Host) -> Iterator[None]:
    """Lock the host while it is started or stopped."""
    with (host.lab.run / f"{host.name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def ensure_disk(host: Host, image: Path) -> None:
    """Create the disk of the host if it does not exist: an overlay over the image, with the identity of the host."""
    if (host.disk / "image").exists():
        return
    hosts = host.disk.parent
    hosts.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=f".making-{host.name}-", dir=hosts) as directory:
        disk = Path(directory, "disk")
        for name in ("upper", "work", "root"):
            (disk / name).mkdir(parents=True)
        _write_identity(host, image, disk / "upper")
        (disk / "image").write_text(f"{image}\n")
        disk.chmod(0o755)
        remove_tree(host.disk)
        os.rename(disk, host.disk)


def _write_identity(host: Host, image: Path, upper: Path) -> None:
    """Write host name, package source, UUID, and keys of the host."""
    (upper / "etc/apt/apt.conf.d").mkdir(parents=True)
    (upper / "etc/apt/apt.conf.d/99zz-lab").write_text('Acquire::http::Proxy "DIRECT";\n')
    (upper / "etc/apt/sources.list").write_text(repository.source(host))
    (upper / "etc/hostname").write_text(f"{host.name}\n")
    (upper / "etc/hosts").write_text(host.lab.etc_hosts())
    (upper / "etc/resolv.conf").write_text(f"nameserver {host.lab.controller_address}\n")  # dnsmasq needs it
    keys.install(host, upper)
    if (image / "etc/libvirt").exists():
        (upper / "etc/libvirt").mkdir((image / "etc/libvirt").stat().st_mode & 0o7777)
        settings = (image / "etc/libvirt/libvirtd.conf").read_text()
        (upper / "etc/libvirt/libvirtd.conf").write_text(f'{settings}\nhost_uuid = "{host.uuid}"\n')
        keys.install_peer_access(host.lab, upper)


def discard_disk(host: Host) -> None:
    """Delete the disk of a host. The host must be off."""
    remove_tree(host.disk)


def leader(host: Host) -> int | None:
    """Return the process ID of the host's init on this machine, or None if the host is off."""
    depth = len(_namespaced_pids("self")) + 1
    for pid in sorted(Group(host.lab, host.name).members()):
        pids = _namespaced_pids(str(pid))
        if len(pids) == depth and pids[-1] == "1":
            return pid
    return None


def _namespaced_pids(pid: str) -> list[str]:
    try:
        lines = Path("/proc", pid, "status").read_text().splitlines()
    except OSError:  # the process has ended
        return []
    return next((line.split()[1:] for line in lines if line.startswith("NSpid:")), [])


def power_group(host: Host) -> Group:
    """Return the group of the supervisor, which has processes while the host is on."""
    return Group(host.lab, f"{host.name}-power")


def is_on(host: Host) -> bool:
    """Return whether the host is running or starting."""
    return bool(power_group(host).members())


def switch_on(host: Host) -> None:
    """Start the host if it is off. Does not wait until it has booted."""
    with switching(host):
        if is_on(host):
            return
        if not (host.disk / "image").exists():
            raise LabError(f"The host {host.name} does not exist. Create it with 'lab up -n {host.number}'.")
        _end(host)
        host.console.parent.mkdir(parents=True, exist_ok=True)
        with host.console.open("a") as console:
            subprocess.Popen(
                [sys.executable, "-m", "kvmlab.supervisor", host.name], env=program_environment(),
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True,
            )  # fmt: skip
        if not wait_for(lambda: is_on(host), 10, poll=0.02):
            raise LabError(f"The host {host.name} does not start. See {host.console}.")


def program_environment() -> dict[str, str]:
    """Return the environment for a separate process of this package."""
    return {**environment(), "PYTHONPATH": str(PACKAGE)}


def wait_until_booted(host: Host) -> str:
    """Wait until systemd has started all units of the host, and return the names of failed units."""
    state = ""

    def booted() -> bool:
        nonlocal state
        if not is_on(host):
            raise LabError(f"The host {host.name} stopped while it booted. See {host.console}.")
        state = last_line(execute(host, ["systemctl", "is-system-running"]).stdout) if leader(host) else ""
        return state in {"running", "degraded"}

    if not wait_for(booted, BOOT_SECONDS):
        raise LabError(f"The host {host.name} has not booted within {BOOT_SECONDS} s (state '{state or 'no init'}'). "
                       f"See {host.console} and 'lab exec {host.name} systemctl list-jobs'.")  # fmt: skip
    if state == "running":
        return ""
    failed = execute(host, ["systemctl", "list-units", "--failed", "--plain", "--no-legend"]).stdout
    return ", ".join(line.split()[0] for line in failed.splitlines() if line.strip())


def switch_off(host: Host) -> None:
    """Shut down the host, or power it off after a timeout."""
    with switching(host):
        pid = leader(host)
        if pid is not None:
            send(pid, HALT)
            wait_for(lambda: not is_on(host), HALT_SECONDS)
        _end(host)


def cut_power(host: Host) -> None:
    """Simulate a power failure. The network is disconnected first, so that no connection is closed."""
    with switching(host):
        for end in host.links:
            attempt(["ip", "-n", host.lab.namespace, "link", "delete", end])
        _end(host)


def _end(host: Host) -> None:
    """Stop the supervisor of the host, then all its other processes."""
    for name in (f"{host.name}-power", host.name):
        group = Group(host.lab, name)
        group.kill()
        group.remove()
    if (network.NETNS / host.namespace).exists():
        network.disconnect(host)


def inside(host: Host, argv: Sequence[str]) -> list[str]:
    """Return a command that runs `argv` on the host, without using its network. Raises LabError if the host is off."""
    pid = leader(host)
    if pid is None:
        raise LabError(f"The host {host.name} is off. Start it with 'lab start {host.name}'.")
    variables = ["env", "-i", f"PATH={PATH}", "HOME=/root", "USER=root", "LANG=C.UTF-8",
                 f"TERM={os.environ.get('TERM', 'dumb')}"]  # fmt: skip
    return ["nsenter", f"--target={pid}", "--mount", "--uts", "--ipc", "--net", "--pid", "--", *variables, *argv]


def execute(host: Host, argv: Sequence[str], timeout: float = 120) -> subprocess.CompletedProcess[str]:
    """Run a command on the host, and return its result."""
    return attempt(inside(host, argv), timeout=timeout)


def command(host: Host, argv: Sequence[str], action: str, timeout: float = 120) -> str:
    """Run a command on the host, and return its output. Raises LabError("Cannot <action> on <host>: …") on failure."""
    return run(inside(host, argv), f"{action} on {host.name}", timeout=timeout)
