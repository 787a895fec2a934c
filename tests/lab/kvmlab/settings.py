# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Names, addresses, and paths of the lab and its hosts."""

from __future__ import annotations

import json
import uuid
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from kvmlab.errors import LabError

MAX_HOSTS = 9
MANAGEMENT = "10.77.0"
STORAGE = "10.78.0"
VM_HOSTS = ("v1", "v2", "v3")
BMC_PORT = 6230
# The releases of Debian that hosts can have.
CODENAMES = {"12": "bookworm", "13": "trixie"}
DEFAULT_RELEASE = "13"


@dataclass(frozen=True)
class Host:
    """One of the hosts h1 … h9."""

    number: int
    lab: Lab = field(repr=False)

    @property
    def name(self) -> str:
        return f"h{self.number}"

    @property
    def release(self) -> str:
        """Return the release of Debian. The last one of the lab applies to all further hosts."""
        return self.lab.releases[: self.number][-1]

    @property
    def address(self) -> str:
        """Return the address on the management network (eth0)."""
        return f"{MANAGEMENT}.1{self.number}"

    @property
    def storage_address(self) -> str:
        """Return the address on the network for storage and migration (eth1)."""
        return f"{STORAGE}.1{self.number}"

    @property
    def namespace(self) -> str:
        return f"{self.lab.name}-{self.name}"

    @property
    def links(self) -> dict[str, str]:
        """Return the names of the host's links in the control namespace, and their bridges."""
        return {f"mgmt{self.number}": "br-mgmt", f"stor{self.number}": "br-stor"}

    @property
    def uuid(self) -> str:
        """Return the host UUID of libvirt, which is also the machine ID. Live migration requires different UUIDs."""
        return str(uuid.uuid5(uuid.NAMESPACE_DNS, f"{self.name}.{self.lab.name}.lab"))

    @property
    def bmc_port(self) -> int:
        return BMC_PORT + self.number

    @property
    def disk(self) -> Path:
        """Return the directory of the host's overlay."""
        return self.lab.state / "hosts" / self.name

    @property
    def console(self) -> Path:
        return self.lab.state / "log" / f"{self.name}.console"

    @property
    def partition_mark(self) -> Path:
        """Return the file that lists disconnected networks. It does not exist if all are connected."""
        return self.lab.run / f"{self.name}.partition"


@dataclass(frozen=True)
class Lab:
    """A lab. Labs with different names have separate namespaces."""

    name: str
    cache: Path
    state: Path
    run: Path
    releases: tuple[str, ...] = (DEFAULT_RELEASE,)

    @classmethod
    def from_environment(cls, environment: Mapping[str, str]) -> Lab:
        """Return the lab that the variables KVMOPS_LAB_* select. Raises LabError if they are invalid."""
        name = environment.get("KVMOPS_LAB_NAME") or "kvmops"
        if not (name.isascii() and name.isalnum() and len(name) <= 20):
            raise LabError(f"KVMOPS_LAB_NAME: '{name}' is invalid. Use up to 20 letters and digits.")
        cache = Path(environment.get("KVMOPS_LAB_CACHE") or "/var/cache/kvmops-lab")
        if not cache.is_absolute() or set(str(cache)) & set(",:\\ "):
            raise LabError(f"KVMOPS_LAB_CACHE: '{cache}' is invalid. Use an absolute path without , : \\ and spaces.")
        lab = cls(name, cache, Path(f"/var/lib/{name}-lab"), Path(f"/run/{name}-lab"))
        text = environment.get("KVMOPS_LAB_RELEASE", "")
        releases = tuple(text.replace(",", " ").split()) or lab.recorded_releases() or lab.releases
        if not set(releases) <= set(CODENAMES):
            raise LabError(f"KVMOPS_LAB_RELEASE: '{text}' is invalid. Use {' or '.join(CODENAMES)}, or a list: 12,13.")
        return replace(lab, releases=releases)

    @property
    def record(self) -> Path:
        """The file that says how the existing hosts were created."""
        return self.state / "lab.json"

    def recorded_releases(self) -> tuple[str, ...]:
        return tuple(json.loads(self.record.read_text()).get("releases", ())) if self.record.exists() else ()

    def store(self, release: str) -> Path:
        """Return the directory for the images and packages of a release."""
        return self.cache / f"debian{release}"

    def host(self, name: str) -> Host:
        """Return the host h1 … h9. Raises LabError for other names."""
        number = name[1:]
        if name[:1] != "h" or number not in "123456789" or len(number) != 1:
            raise LabError(f"Unknown host '{name}'. Hosts are named h1 to h{MAX_HOSTS}.")
        return Host(int(number), self)

    def hosts(self, count: int) -> list[Host]:
        return [Host(number, self) for number in range(1, count + 1)]

    @property
    def namespace(self) -> str:
        """Return the name of the control namespace, which contains the bridges and the power controllers."""
        return f"{self.name}-ctl"

    @property
    def controller_address(self) -> str:
        return f"{MANAGEMENT}.1"

    @property
    def bridges(self) -> dict[str, str]:
        return {"br-mgmt": f"{MANAGEMENT}.1/24", "br-stor": f"{STORAGE}.1/24"}

    @property
    def key(self) -> Path:
        return self.state / "id_ed25519"

    @property
    def known_hosts(self) -> Path:
        return self.state / "known_hosts"

    @property
    def ssh_config(self) -> Path:
        return self.run / "ssh_config"

    @property
    def ssh(self) -> Path:
        return self.run / "ssh"

    @property
    def ansible_sockets(self) -> Path:
        """The directory in which the inventories of the lab let Ansible keep its SSH connections."""
        return self.run / "ansible"

    @property
    def bmc_password(self) -> Path:
        return self.state / "bmc-password"

    def etc_hosts(self) -> str:
        """Return the content of /etc/hosts with all possible hosts."""
        hosts = [(host.address, host.name) for host in self.hosts(MAX_HOSTS)]
        vm_hosts = [(f"{MANAGEMENT}.2{number}", name) for number, name in enumerate(VM_HOSTS, 1)]
        storage = [(host.storage_address, f"{host.name}-storage") for host in self.hosts(MAX_HOSTS)]
        lines = [f"{address}\t{name}.lab {name}" for address, name in [*hosts, *vm_hosts, *storage]]
        return "\n".join(["127.0.0.1\tlocalhost", "::1\tlocalhost ip6-localhost", *lines, ""])
