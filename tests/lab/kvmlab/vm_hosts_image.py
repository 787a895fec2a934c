# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the image of the VM hosts: a Debian system, with the saved memory of its first boot."""

from __future__ import annotations

import os
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from kvmlab import apt, qmp, vm_hosts_machine
from kvmlab.guests import SOURCES, digest, locked
from kvmlab.guests_debootstrap import add_files, in_system, install_system, package_list, remove_identity
from kvmlab.guests_disk import copy_file
from kvmlab.guests_packages import install_tools
from kvmlab.run import Log, run
from kvmlab.settings import Lab
from kvmlab.vm_hosts_machine import CPU, OLDER_HOST, Machine

REVISION = 2  # increase it if a change of the code below changes the image
ENABLED_UNITS = ("systemd-networkd", "libvirtd", "ssh")
# Each first login of root would start user@0.
MASKED_UNITS = ("systemd-networkd-wait-online", "systemd-timesyncd", "user@0.service")
IDLE_UNITS = (
    *("pacemaker", "corosync", "pcsd", "pcsd-ruby", "sbd", "iscsid", "open-iscsi", "libvirt-guests"),
    *("ksm", "ksmtuned", "tuned"),
    *("apt-daily.timer", "apt-daily-upgrade.timer", "e2scrub_all.timer", "e2scrub_reap", "man-db.timer"),
    *("fstrim.timer", "logrotate.timer", "dpkg-db-backup.timer"),
)
TOOLS = {
    "qemu-system-x86_64": "qemu-system-x86",
    "qemu-img": "qemu-utils",
    "mke2fs": "e2fsprogs",
    "nsenter": "util-linux",
}
ROOT_GIB = 8
SPARE_GIB = 2
BOOT_SECONDS = 3600.0  # takes about 40 s on an idle machine, and more than 600 s on a busy one


@dataclass(frozen=True)
class Image:
    """The files of an image."""

    folder: Path

    @property
    def root(self) -> Path:
        return self.folder / "root.qcow2"

    @property
    def loader(self) -> Path:
        """Return GRUB, which QEMU starts like a kernel. It reads its configuration from the root disk."""
        return self.folder / "grub.img"

    @property
    def state(self) -> Path:
        return self.folder / "state"


def recipe(suite: str) -> str:
    """Return a hash of all sources and settings of the image. The saved state needs the same hardware and QEMU."""
    qemu = run(["qemu-system-x86_64", "--version"], "read the version of QEMU")
    hardware = vm_hosts_machine.command_line(Machine("v0", Path("run"), Path("disks"), "none"), Path("loader"))
    folders = (SOURCES / "vm_hosts/files", SOURCES / "debian/early")
    files = sorted(path for folder in folders for path in folder.rglob("*") if path.is_file())
    parameters = repr((REVISION, suite, qemu, hardware, ROOT_GIB, SPARE_GIB, ENABLED_UNITS, MASKED_UNITS, IDLE_UNITS))
    return digest([SOURCES / "vm_hosts/packages", *files], parameters)[:16]


def ensure(lab: Lab, release: str, log: Log, cpu: str = CPU) -> Image:
    """Build the current image for a CPU if it does not exist (3 minutes), and return it."""
    install_tools(TOOLS)
    store, suite = lab.store(release) / "vm_hosts", apt.suite(release)
    store.mkdir(parents=True, exist_ok=True)
    with locked(store, "host"):
        image = Image(store / recipe(suite))
        if not image.folder.exists():
            _build(store, image.folder, suite, f"{lab.name}-vmbuild", log)
            _remove_outdated(store, image.folder)
        if cpu == CPU:
            return image
        older = Image(image.folder / cpu)
        if not older.folder.exists():
            log(f"booting a VM host with the CPU {cpu}, and saving its state (about 1 minute)")
            _derive(image, older.folder, f"{lab.name}-vmbuild")
    return older


def _derive(base: Image, folder: Path, namespace: str) -> None:
    """Boot an overlay of an image with the older CPU. A saved kernel cannot continue with another CPU."""
    with tempfile.TemporaryDirectory(prefix=".building-host-", dir=base.folder.parent) as work, _namespace(namespace):
        image, scratch = Image(Path(work, "done")), Path(work, "run")
        image.folder.mkdir()
        copy_file(base.loader, image.loader)
        make_overlay(base.root, image.root)
        _boot_and_save(Machine(OLDER_HOST, scratch, scratch, namespace), image)
        os.replace(image.folder, folder)


def make_overlay(base: Path, overlay: Path) -> None:
    run(["qemu-img", "create", "-q", "-f", "qcow2", "-F", "qcow2", "-b", base, overlay], f"create {overlay}")


def _remove_outdated(store: Path, current: Path) -> None:
    for folder in store.iterdir():
        if folder.is_dir() and folder != current:
            run(["rm", "-rf", folder], f"delete the outdated image {folder}")


def _build(store: Path, folder: Path, suite: str, namespace: str, log: Log) -> None:
    started = time.monotonic()
    with tempfile.TemporaryDirectory(prefix=".building-host-", dir=store) as work:
        scratch, output = Path(work), Path(work, "done")
        output.mkdir()
        log("installing the system of the VM hosts (about 2 minutes)")
        image = _install(scratch, Image(output), suite)
        log("booting the VM host, and saving its state (about 40 s)")
        with _namespace(namespace):
            _boot_and_save(Machine("build", scratch / "run", scratch / "run", namespace), image)
        os.replace(output, folder)
    log(f"built the image of the VM hosts in {time.monotonic() - started:.0f} s")


def _install(scratch: Path, image: Image, suite: str) -> Image:
    tree, raw = scratch / "system", scratch / "root.raw"
    install_system(tree, package_list(SOURCES / "vm_hosts/packages"), SOURCES / "debian/early", suite)
    set_up(tree)
    in_system(tree, "cp", "-r", "/usr/lib/grub/i386-pc", "/boot/grub")
    in_system(
        tree, "grub-mkimage", "-O", "i386-pc", "-p", "(hd0)/boot/grub", "-o", "/boot/grub.img", "biosdisk", "ext2"
    )
    copy_file(tree / "boot/grub.img", image.loader)
    run(
        ["mke2fs", "-q", "-F", "-t", "ext4", "-L", "root", "-d", tree, raw, f"{ROOT_GIB}G"],
        "create the disk of the VM host",
    )
    run(["qemu-img", "convert", "-O", "qcow2", raw, image.root], "convert the disk of the VM host")
    raw.unlink()
    return image


def set_up(tree: Path) -> None:
    """Configure the system as a lab host. networkd, libvirtd, and sshd are enabled, cluster software is disabled."""
    add_files(tree, SOURCES / "vm_hosts/files")
    in_system(tree, "systemctl", "mask", "-q", *MASKED_UNITS)
    in_system(tree, "systemctl", "disable", "-q", *IDLE_UNITS)
    in_system(tree, "systemctl", "enable", "-q", *ENABLED_UNITS)
    remove_identity(tree)
    in_system(tree, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/etc/ssh/ssh_host_ed25519_key")


def _boot_and_save(machine: Machine, image: Image) -> None:
    """Boot the image, and save its state."""
    machine.run.mkdir()
    make_spare_disks(machine.disks)
    (machine.disks / "root.qcow2").symlink_to(image.root)
    vm_hosts_machine.make_taps(machine, {})
    vm_hosts_machine.start(machine, image.loader)
    try:
        _wait_until_booted(machine)
        vm_hosts_machine.save(machine, image.state)
    finally:
        vm_hosts_machine.stop(machine)


def _wait_until_booted(machine: Machine) -> None:
    """Wait until the system has booted, and libvirt has cached the capabilities of QEMU."""
    with qmp.agent(machine.agent, BOOT_SECONDS) as agent:
        qmp.run_in_guest(
            agent, ["/bin/sh", "-c", "systemctl is-system-running --wait || systemctl --failed"], BOOT_SECONDS
        )
        qmp.run_in_guest(agent, ["/bin/sh", "-ec", "virsh capabilities; virsh domcapabilities; sync"], BOOT_SECONDS)


def make_spare_disks(folder: Path) -> None:
    """Create two empty disks, for example for LVM and sbd."""
    for name in ("a", "b"):
        run(
            ["qemu-img", "create", "-q", "-f", "qcow2", folder / f"{name}.qcow2", f"{SPARE_GIB}G"],
            "create an empty disk",
        )


@contextmanager
def _namespace(name: str) -> Iterator[None]:
    """Create a temporary network namespace. That of an interrupted build is replaced."""
    if Path("/run/netns", name).exists():
        run(["ip", "netns", "delete", name], f"delete the network namespace {name}")
    run(["ip", "netns", "add", name], f"create the network namespace {name}")
    try:
        yield
    finally:
        run(["ip", "netns", "delete", name], f"delete the network namespace {name}")
