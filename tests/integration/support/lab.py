# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The running lab: hosts, commands, libvirt connections, and the state of all libvirt objects."""

from __future__ import annotations

import os
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import libvirt
from lxml import etree

from tools.link import ROOT

NAME = os.environ.get("KVMOPS_LAB_NAME", "kvmops")
SSH = f"/run/{NAME}-lab/ssh"
PROGRAM = ROOT / "tests/lab/lab"
HOSTS = ("h1", "h2", "h3")
TRASH, RECORDS = ".kvmops-trash", ".kvmops-records"
_BOOT_ID = "/proc/sys/kernel/random/boot_id"

_CONFIG = libvirt.VIR_DOMAIN_XML_INACTIVE | libvirt.VIR_DOMAIN_XML_SECURE
_NOT_FOUND = (
    libvirt.VIR_ERR_NO_DOMAIN,
    libvirt.VIR_ERR_NO_NETWORK,
    libvirt.VIR_ERR_NO_STORAGE_POOL,
    libvirt.VIR_ERR_NO_STORAGE_VOL,
)
_SSH_OPTIONS = ("-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-o", f"ControlPath=/run/{NAME}-lab/test-%C")


class Lab:
    """The running lab."""

    hosts = HOSTS

    def __init__(self) -> None:
        self._connections: dict[str, Any] = {}

    def ssh(self, host: str, *command: str) -> list[str]:
        """Return the local command that runs a command on a host."""
        return [SSH, *_SSH_OPTIONS, host, "--", shlex.join(command)]

    def exec(self, host: str, *command: str, check: bool = True, stdin: str | None = None) -> str:
        """Run a command on a host, and return its output. If `check` is set, a nonzero exit code raises an error with
        the error output.
        """
        ssh = self.ssh(host, *command)
        process = subprocess.run(ssh, capture_output=True, text=True, errors="replace", check=False, input=stdin)
        if check and process.returncode:
            raise AssertionError(f"{host}: {shlex.join(command)} ended with {process.returncode}: {process.stderr}")
        return process.stdout

    def files(self, host: str, *directories: str) -> list[str]:
        """Return the paths of the files in directories of a host, without the trash and the records of VMs."""
        hidden = ("(", "-name", TRASH, "-o", "-name", RECORDS, ")", "-prune", "-o")
        return sorted(self.exec(host, "find", *directories, *hidden, "-type", "f", "-print").split())

    def libvirt(self, host: str) -> Any:
        """Return the libvirt connection to a host. The session uses one connection per host, until a fault ends it."""
        try:
            self._connections[host].getHostname()
        except (KeyError, libvirt.libvirtError):
            self._connections[host] = libvirt.open(f"qemu+ssh://root@{host}/system?command={SSH}")
        return self._connections[host]

    def disconnect(self, host: str) -> None:
        """Forget the libvirt connection to a host, because libvirt is restarted there."""
        self._connections.pop(host, None)

    def reboot(self, host: str, *command: str, timeout: float = 120) -> None:
        """Reboot a host with a command, and wait up to `timeout` seconds until it has started."""
        before = self.exec(host, "cat", _BOOT_ID)
        self.disconnect(host)
        self.exec(host, *(command or ("systemctl", "reboot")), check=False)
        subprocess.run(
            [SSH, *_SSH_OPTIONS, "-O", "exit", host], stdin=subprocess.DEVNULL, capture_output=True, check=False
        )
        deadline = time.monotonic() + timeout
        while self._boot_id(host) in ("", before):
            if time.monotonic() > deadline:
                raise AssertionError(f"{host} did not restart within {timeout:g} s.")
            time.sleep(0.5)
        self.exec(host, "systemctl", "is-system-running", "--wait", check=False)

    def _boot_id(self, host: str) -> str:
        # The shared SSH connection may still refer to the previous boot, and hang.
        command = [SSH, "-o", "ControlPath=none", "-o", "ConnectTimeout=2", host, "--", "cat", _BOOT_ID]
        process = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=30
        )
        return process.stdout

    def domain(self, host: str, name: str) -> Any:
        """Return the virDomain of a VM."""
        return self.libvirt(host).lookupByName(name)

    def domain_xml(self, host: str, name: str) -> str:
        """Return the XML of a VM's configuration."""
        return str(self.domain(host, name).XMLDesc(_CONFIG))

    def names(self, host: str) -> dict[str, list[str]]:
        """Return the names of all domains and volumes of a host."""
        connection = self.libvirt(host)
        volumes = read_all(volume_names, connection.listAllStoragePools())
        return {
            "domains": sorted(domain.name() for domain in connection.listAllDomains()),
            "volumes": sorted(name for names in volumes.values() for name in names),
        }

    def dump(self, host: str) -> dict[str, Any]:
        """Return the state of all domains, networks, and pools of a host, without values that change by themselves."""
        connection = self.libvirt(host)
        return {
            "domains": read_all(domain_dump, connection.listAllDomains()),
            "networks": read_all(network_dump, connection.listAllNetworks()),
            "pools": read_all(pool_dump, connection.listAllStoragePools()),
        }


def read_all(read: Callable[[Any], Any], objects: list[Any]) -> dict[str, Any]:
    """Return the result of `read` for each object, by name. Objects that were removed in the meantime are skipped."""
    return dict(pair for obj in objects for pair in _read_existing(read, obj))


def _read_existing(read: Callable[[Any], Any], obj: Any) -> list[tuple[str, Any]]:
    try:
        return [(obj.name(), read(obj))]
    except libvirt.libvirtError as error:
        if error.get_error_code() in _NOT_FOUND:
            return []
        raise


def volumes_of(pool: Any) -> list[str]:
    """Return the names of the volumes that libvirt lists for a pool, without the trash."""
    return sorted(name for name in pool.listVolumes() if name not in (TRASH, RECORDS))


def volume_names(pool: Any) -> list[str]:
    """Refresh a pool, and return its volumes as pool/name. Inactive pools have no volumes."""
    if not pool.isActive():
        return []
    pool.refresh()
    return [f"{pool.name()}/{name}" for name in volumes_of(pool)]


def domain_dump(domain: Any) -> tuple[Any, ...]:
    """Return the configuration, state, and autostart flag of a domain."""
    persistent = domain.isPersistent()
    return (domain.XMLDesc(_CONFIG if persistent else 0), domain.state()[0], persistent and domain.autostart())


def network_dump(network: Any) -> tuple[Any, ...]:
    """Return the configuration, state, and autostart flag of a network."""
    return (network.XMLDesc(libvirt.VIR_NETWORK_XML_INACTIVE), network.isActive(), network.autostart())


def pool_dump(pool: Any) -> tuple[Any, ...]:
    """Return the configuration, state, autostart flag, and volumes of a pool."""
    volumes = [volume_dump(volume) for volume in pool.listAllVolumes()] if pool.isActive() else []
    volumes = [volume for volume in volumes if volume[0] not in (TRASH, RECORDS)]
    config = etree.fromstring(pool.XMLDesc(libvirt.VIR_STORAGE_XML_INACTIVE))
    for element in ("capacity", "allocation", "available"):
        config.remove(config.find(element))
    return (etree.tostring(config), pool.isActive(), pool.autostart(), sorted(volumes))


def volume_dump(volume: Any) -> tuple[Any, ...]:
    """Return the name and capacity of a volume. The allocation changes while a guest runs."""
    return (volume.name(), volume.info()[1])


def run_lab(*arguments: str) -> None:
    subprocess.run([PROGRAM, *arguments], check=True, stdin=subprocess.DEVNULL)


def running_lab() -> Lab:
    """Return the lab, which is started if a host is not reachable."""
    if not all(map(_is_reachable, HOSTS)):
        run_lab("up")
    return Lab()


def _is_reachable(host: str) -> bool:
    command = [SSH, host, "--", "true"]
    return Path(SSH).exists() and subprocess.call(command, stdin=subprocess.DEVNULL) == 0
