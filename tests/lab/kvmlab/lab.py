# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start, stop, and reset the lab, and show its state."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from pathlib import Path

from kvmlab import bmc, gluster, guests, hosts, image, keys, kvm, network, repository, requirements
from kvmlab.cgroups import WORK, Group
from kvmlab.errors import LabError
from kvmlab.locks import locked
from kvmlab.run import Log, each, together
from kvmlab.settings import CODENAMES, MAX_HOSTS, Host, Lab
from kvmlab.trees import empty, remove_tree

DEFAULT_HOSTS = 3
GUESTS = ("tiny", "hello", "watchdog", "dirty")


@dataclass(frozen=True)
class Status:
    """The state of a host."""

    name: str
    power: str
    address: str
    libvirt: bool
    shared: bool
    bmc: bool
    partition: list[str]
    bare: bool = False
    release: str = ""

    @property
    def ready(self) -> bool:
        return self.power == "on" and (self.libvirt or self.bare) and self.shared and self.bmc and not self.partition


@contextmanager
def changing(lab: Lab, log: Log) -> Iterator[None]:
    """Lock the lab while it is changed, and stop the processes of a killed command."""
    for folder in (lab.state, lab.run):
        folder.mkdir(parents=True, exist_ok=True)
    with locked(lab.state / "lock", log, "another lab command"):
        work = Group(lab, WORK)
        work.enter()
        work.kill()
        try:
            yield
        finally:
            work.leave()
            work.kill()
            work.remove()
            if not Group(lab).members():
                Group(lab).remove()


def members(lab: Lab) -> list[Host]:
    """Return all hosts of the lab, including those that are off."""
    return lab.hosts(json.loads(lab.record.read_text())["hosts"]) if lab.record.exists() else []


def is_bare(lab: Lab) -> bool:
    """Return whether the hosts of the lab were created without libvirt and QEMU."""
    return lab.record.exists() and bool(json.loads(lab.record.read_text()).get("bare"))


def up(lab: Lab, count: int | None, log: Log, bare: bool = False) -> None:
    """Start the lab with `count` hosts. Running hosts are not changed."""
    existing = members(lab)
    count = count or len(existing) or DEFAULT_HOSTS
    if not len(existing) <= count <= MAX_HOSTS:
        raise LabError(f"The lab has {len(existing)} hosts, and cannot have {count}. The maximum is {MAX_HOSTS}. "
                       "To reduce the number, run 'lab down' first.")  # fmt: skip
    if existing and bare != is_bare(lab):
        raise LabError(f"The lab was started {'without' if bare else 'with'} --bare. Run 'lab down' first.")
    if existing and lab.releases != lab.recorded_releases():
        raise LabError("The lab was started with another KVMOPS_LAB_RELEASE. Run 'lab down' first.")
    releases = sorted(set(lab.releases))
    if len(existing) == count and all(status.ready for status in states(lab)):
        keys.ensure(lab)
        guests.ensure(lab.cache, GUESTS, log)
        each(releases, lambda release: repository.fill(lab, release, log))
        log(f"the lab is running: {names(existing)}")
        return
    requirements.check(lab, log, image_missing=not all(image.path(lab, name, bare).exists() for name in releases))
    keys.ensure(lab)
    each(releases, lambda release: repository.fill(lab, release, log))
    together(
        lambda: each(releases, lambda release: image.ensure(lab, release, log, bare)),
        lambda: guests.ensure(lab.cache, GUESTS, log),
    )
    kvm.ensure(lab, log)
    keys.replace(lab.record, json.dumps({"hosts": count, "bare": bare, "releases": lab.releases}))
    _bring_up(lab.hosts(count), bare, log)


def names(group: list[Host]) -> str:
    return ", ".join(host.name for host in group)


def _bring_up(group: list[Host], bare: bool, log: Log) -> None:
    lab = group[0].lab
    network.ensure_control(lab)
    for incomplete in (lab.state / "hosts").glob(".making-*"):
        remove_tree(incomplete)
    each(group, lambda host: _boot(host, image.path(lab, host.release, bare)))
    for host, failed in zip(group, each(group, hosts.wait_until_booted), strict=True):
        log(f"{host.name} is running at {host.address}" + (f"; failed units: {failed}" if failed else ""))
    repository.serve(lab)
    bmc.password(lab)  # create the password before the BMCs start in parallel
    each(group, bmc.ensure)
    log("the power controllers are running")
    gluster.ensure(group)
    log(f"the shared storage is mounted at {gluster.MOUNT}")
    log(f"the lab is running: {names(group)}. To log in: {lab.ssh} h1")


def _boot(host: Host, root: Path) -> None:
    """Start a host. If the image of its disk has been deleted, it gets a new disk."""
    if hosts.is_on(host):
        if network.partition_of(host):
            heal(host)
        return
    lower = host.disk / "image"
    if lower.exists() and not Path(lower.read_text().strip()).is_dir():
        hosts.discard_disk(host)
    hosts.ensure_disk(host, root)
    host.partition_mark.unlink(missing_ok=True)
    hosts.switch_on(host)


def down(lab: Lab, keep: bool, log: Log) -> None:
    """Stop all hosts and processes of the lab, even after a crash."""
    group = lab.hosts(MAX_HOSTS)
    each(group, bmc.stop)
    each(group, hosts.switch_off)
    Group(lab).kill()
    network.remove_all(lab)
    empty(lab.run)
    if not keep:
        discard(lab)
    log("the lab is stopped" + ("; the disks of the hosts are kept" if keep else ""))


def discard(lab: Lab) -> None:
    """Delete the disks of the hosts, and the record of their number."""
    lab.record.unlink(missing_ok=True)
    remove_tree(lab.state / "hosts")


def clean(lab: Lab, log: Log) -> None:
    """Delete the keys and logs of the lab, and all images that no other lab uses."""
    if members(lab):
        raise LabError("The lab is running, or its disks were kept. Run 'lab down' first.")
    log(f"deleting the images in {lab.cache}")
    image.clear_interrupted(lab)
    image.remove_unused(lab, current=False)
    for release in CODENAMES:
        remove_tree(repository.folder(lab, release))
        remove_tree(lab.store(release) / "vm_hosts")
    for folder in (lab.cache / "guests", lab.state / "keys", lab.state / "log"):
        remove_tree(folder)
    for file in (lab.key, lab.key.with_suffix(".pub"), lab.known_hosts, lab.bmc_password, lab.state / "kvm"):
        file.unlink(missing_ok=True)
    log("deleted the images, and the keys and logs of the lab")


def reset(lab: Lab, log: Log) -> None:
    """Restart all hosts with empty disks."""
    group, bare = members(lab), is_bare(lab)
    if group:
        log(f"deleting the disks of {names(group)}")
    each(group, hosts.cut_power)
    # Ansible would wait for the connections to the previous hosts. Without their sockets, they end by themselves.
    remove_tree(lab.ansible_sockets)
    discard(lab)
    up(lab, len(group) or None, log, bare)


def partition(host: Host, networks: list[str]) -> None:
    """Disconnect a running host from networks. It stays disconnected after a reboot."""
    with hosts.switching(host):
        disconnected = sorted({*network.partition_of(host), *networks})
        host.partition_mark.write_text(" ".join(disconnected))
        if hosts.is_on(host):
            network.unplug(host, disconnected)


def heal(host: Host) -> None:
    """Connect a host to its networks again."""
    with hosts.switching(host):
        host.partition_mark.unlink(missing_ok=True)
        if hosts.is_on(host):
            network.plug(host)


def states(lab: Lab) -> list[Status]:
    """Return the state of all hosts."""
    return each(members(lab), _state)


def _state(host: Host) -> Status:
    on = hosts.is_on(host) and hosts.leader(host) is not None
    libvirt = on and hosts.execute(host, ["systemctl", "is-active", "libvirtd.socket"], timeout=10).returncode == 0
    return Status(
        name=host.name, power="on" if on else "off", address=host.address, libvirt=libvirt,
        shared=on and gluster.is_mounted(host), bmc=bmc.is_running(host), partition=network.partition_of(host),
        bare=is_bare(host.lab), release=host.release,
    )  # fmt: skip


def as_json(lab: Lab, statuses: list[Status], vm_hosts: dict[str, str]) -> str:
    """Return the output of `status --json`."""
    fields = {"name": lab.name, "ssh_config": str(lab.ssh_config), "hosts": [asdict(status) for status in statuses],
              "vm_hosts": vm_hosts}  # fmt: skip
    return json.dumps(fields, indent=2)


def member(lab: Lab, name: str) -> Host:
    """Return a host by name. Raises LabError if the lab is not running or has no such host."""
    group = members(lab)
    if not group or not lab.ssh.exists():
        raise LabError("The lab is not running. Start it with 'lab up'.")
    host = lab.host(name)
    if host not in group:
        raise LabError(f"The lab has no host '{name}'. Its hosts are {names(group)}.")
    return host
