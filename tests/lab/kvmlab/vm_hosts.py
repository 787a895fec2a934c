# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VM hosts of the lab, with their own kernel that supports VLANs, bonding, LVM, NFS, and a watchdog."""

from __future__ import annotations

import io
import os
import shutil
import tarfile
import time
import uuid
from pathlib import Path

from kvmlab import qmp, vm_hosts_image, vm_hosts_machine
from kvmlab.cgroups import Group
from kvmlab.errors import LabError
from kvmlab.guests import SOURCES
from kvmlab.keys import HOST_KEY
from kvmlab.run import Log
from kvmlab.settings import MANAGEMENT, STORAGE, VM_HOSTS, Host, Lab
from kvmlab.vm_hosts_machine import Machine

TIMEOUT = 900.0  # seconds; takes about 2 s on an idle machine
BRIDGES = {"mgmt": "br-mgmt", "stor": "br-stor", "sto2": "br-stor"}


def up(count: int, log: Log) -> None:
    """Start the hosts v1 … vCOUNT from the saved state. Running hosts are not changed. Raises LabError."""
    lab = _lab()
    if not 1 <= count <= len(VM_HOSTS):
        raise LabError(f"The lab can have 1 to {len(VM_HOSTS)} VM hosts, not {count}.")
    if not Path("/run/netns", lab.namespace).exists() or not lab.key.exists():
        raise LabError("The lab is not running. Start it with 'lab up'.")
    for number in range(1, count + 1):
        cpu = _machine(lab, VM_HOSTS[number - 1]).cpu
        _up(lab, number, vm_hosts_image.ensure(lab, Host(number, lab).release, log, cpu), log)


def _lab() -> Lab:
    return Lab.from_environment(os.environ)


def _machine(lab: Lab, name: str) -> Machine:
    return Machine(name, lab.run / "vm" / name, lab.state / "vm" / name, lab.namespace)


def _up(lab: Lab, number: int, image: vm_hosts_image.Image, log: Log) -> None:
    machine = _machine(lab, VM_HOSTS[number - 1])
    if machine.is_ready():
        log(f"{machine.name} is already running")
        return
    started = time.monotonic()
    vm_hosts_machine.stop(machine)  # left by an interrupted "up"
    _clear(machine)
    machine.disks.mkdir(parents=True)
    vm_hosts_image.make_overlay(image.root, machine.disks / "root.qcow2")
    vm_hosts_image.make_spare_disks(machine.disks)
    vm_hosts_machine.make_taps(machine, BRIDGES)
    vm_hosts_machine.start(machine, image.loader, image.state, Group(lab, "vm").command_in_group)
    _identify(lab, machine, number)
    machine.ready.touch()
    log(f"{machine.name} is running at {address(number)} ({time.monotonic() - started:.1f} s)")


def address(number: int) -> str:
    """Return the management address of a VM host."""
    return f"{MANAGEMENT}.2{number}"


def _identify(lab: Lab, machine: Machine, number: int) -> None:
    """Set time, keys, name, addresses, and UUID of a host that was restored from the saved state."""
    host_uuid = str(uuid.uuid5(uuid.NAMESPACE_DNS, f"{machine.name}.{lab.name}.lab"))
    arguments = [f"{address(number)}/24", f"{STORAGE}.2{number}/24", lab.controller_address, str(number), host_uuid]
    with qmp.agent(machine.agent, TIMEOUT) as agent:
        agent.execute("guest-set-time")
        qmp.run_in_guest(agent, ["tar", "-C", "/", "-x"], TIMEOUT, _archive(_host_files(lab, machine.name)))
        qmp.run_in_guest(agent, ["lab-identity", machine.name, *arguments], TIMEOUT)


def _host_files(lab: Lab, name: str) -> dict[str, bytes]:
    """Return the keys and names of a host by path."""
    public = lab.key.with_name(f"{lab.key.name}.pub").read_bytes()
    keys = lab.state / "keys" / name
    return {
        f"etc/ssh/{HOST_KEY}": (keys / HOST_KEY).read_bytes(),
        f"etc/ssh/{HOST_KEY}.pub": (keys / f"{HOST_KEY}.pub").read_bytes(),
        "etc/ssh/ssh_known_hosts": lab.known_hosts.read_bytes(),
        "root/.ssh/id_ed25519": lab.key.read_bytes(),
        "root/.ssh/authorized_keys": public,
        "etc/hosts": lab.etc_hosts().encode(),
        "usr/local/sbin/lab-identity": (SOURCES / "vm_hosts/lab-identity").read_bytes(),
    }


def _archive(files: dict[str, bytes]) -> bytes:
    """Return a tar archive with files of root. Keys are only readable by root, and programs are executable."""
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            private = name.startswith("root/") or name.endswith("_key")
            entry.mode = 0o600 if private else 0o755 if "/sbin/" in name else 0o644
            archive.addfile(entry, io.BytesIO(content))
    return output.getvalue()


def down(log: Log) -> None:
    """Stop all VM hosts, and delete their network interfaces and disks."""
    lab = _lab()
    for name in sorted(_names(lab.run) | _names(lab.state)):
        machine = _machine(lab, name)
        vm_hosts_machine.stop(machine)
        _clear(machine)
        log(f"{name} is stopped")


def _names(root: Path) -> set[str]:
    return {folder.name for folder in (root / "vm").iterdir()} if (root / "vm").exists() else set()


def _clear(machine: Machine) -> None:
    if Path("/run/netns", machine.namespace).exists():
        vm_hosts_machine.remove_taps(machine)
    for folder in (machine.run, machine.disks):
        if folder.exists():
            shutil.rmtree(folder)


def status() -> dict[str, str]:
    """Return the state of each VM host: 'running' or 'stopped'."""
    lab = _lab()
    return {name: "running" if _machine(lab, name).is_ready() else "stopped" for name in sorted(_names(lab.run))}
