# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the root image that all hosts share, from the packages of the distribution."""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from kvmlab import apt
from kvmlab.errors import LabError
from kvmlab.guests_debootstrap import package_list
from kvmlab.locks import locked
from kvmlab.run import Argv, Log, environment, last_line, run
from kvmlab.settings import CODENAMES, Lab
from kvmlab.trees import OWN_MOUNTS, remove_tree

TREE = Path(__file__).resolve().parent.parent / "root"
BARE_PACKAGES, PACKAGES = TREE / "packages-bare.txt", TREE / "packages.txt"
VERSION = 3  # increase it if a change of the code below changes the image
APT_OPTIONS = ('APT::Install-Recommends "false"', 'Acquire::Languages "none"')
DPKG_OPTIONS = ("force-unsafe-io", "path-exclude=/usr/share/man/*", "path-exclude=/usr/share/doc/*",
                "path-exclude=/usr/share/locale/*", "path-include=/usr/share/doc/*/copyright")  # fmt: skip
# Containers have no udev and no consoles, and use the clock and the kernel of the machine.
MASKED = (
    "systemd-udevd.service", "systemd-udevd-kernel.socket", "systemd-udevd-control.socket",
    "systemd-udev-trigger.service", "systemd-modules-load.service", "systemd-networkd-wait-online.service",
    "systemd-resolved.service", "systemd-timesyncd.service", "console-getty.service", "dev-hugepages.mount",
    "sys-kernel-debug.mount", "sys-kernel-tracing.mount",
)  # fmt: skip


def recipe(release: str) -> str:
    """Return a hash of all settings and files that determine the image, except the versions of packages."""
    settings = (VERSION, apt.suite(release), APT_OPTIONS, DPKG_OPTIONS, MASKED)
    digest = hashlib.sha256(repr(settings).encode())
    for path in sorted(path for path in TREE.rglob("*") if path.is_file() and path.suffix != ".pyc"):
        digest.update(path.name.encode() + b"\0" + path.read_bytes() + b"\0")
    return digest.hexdigest()[:12]


def path(lab: Lab, release: str, bare: bool = False) -> Path:
    """Return the path of the current image, which may not exist. The bare image has neither libvirt nor QEMU."""
    return lab.store(release) / f"root-{'bare-' if bare else ''}{recipe(release)}"


def ensure(lab: Lab, release: str, log: Log, bare: bool = False) -> Path:
    """Build the current image if it does not exist, and return its path. An incomplete image has a temporary name."""
    image = path(lab, release, bare)
    image.parent.mkdir(parents=True, exist_ok=True)
    with locked(lab.cache / ".root.lock", log, "another build of the root image") as lock:
        clear_interrupted(lab)
        if not image.exists():
            log(f"building the root image of the hosts with {apt.suite(release)} (once, 1 to 2 minutes)")
            started = time.monotonic()
            folder = Path(tempfile.mkdtemp(prefix=".building-root-", dir=lab.cache))
            _build(folder, Build(lock, lab.state / "log" / "image.log", log), apt.suite(release), bare)
            os.rename(folder / "root", image)
            log(f"built the root image in {time.monotonic() - started:.0f} s")
            clear_interrupted(lab)
            remove_unused(lab)
    return image


@dataclass(frozen=True)
class Build:
    """Settings of a build. Its programs inherit the lock, so that it is held until all of them have ended."""

    lock: int
    log_file: Path
    log: Log


def remove_unused(lab: Lab, current: bool = True) -> None:
    """Delete images that no host of any lab on this machine uses. With `current`, keep the current images."""
    used = {Path(file.read_text().strip()) for file in Path("/var/lib").glob("*-lab/hosts/h*/image")}
    kept = {path(lab, release, bare) for release in CODENAMES for bare in (False, True) if current}
    for unused in set(lab.cache.glob("debian*/root-*")) - used - kept:
        remove_tree(unused)


def clear_interrupted(lab: Lab) -> None:
    """Delete the files of interrupted builds."""
    for folder in lab.cache.glob(".building-root-*"):
        remove_tree(folder)


def _build(folder: Path, build: Build, codename: str, bare: bool) -> None:
    root, listing = folder / "root", folder / "sources.list"
    listing.write_text("\n".join([*apt.sources(codename), ""]))
    watched([*OWN_MOUNTS, *bootstrap_command(root, listing, codename, bare)], "build the root image", build)
    build.log("configuring the root image")
    shutil.copytree(TREE, root, dirs_exist_ok=True, ignore=shutil.ignore_patterns("packages*.txt", "__pycache__"))
    run(["systemctl", f"--root={root}", "preset-all", "-q"], "enable the services of the root image")
    run(["systemctl", f"--root={root}", "mask", "-q", *MASKED], "mask services of the root image")
    if bare:  # packages enable their services when they are installed
        (root / "etc/systemd/system-preset/00-lab.preset").unlink()
    # By default, bricks can get one of the ports that libvirt uses for migrations.
    glusterd = root / "etc/glusterfs/glusterd.vol"
    glusterd.write_text(glusterd.read_text().replace("end-volume", "    option base-port 50000\nend-volume"))
    # The lab does not use geo-replication. glusterd would run this Python program many times at each start.
    for program in root.glob("usr/lib*/**/glusterfs/gsyncd"):
        program.unlink()
    _remove_identity(root)


def bootstrap_command(root: Path, listing: Path, codename: str, bare: bool) -> list[str]:
    """Return the command that installs all packages into a new directory."""
    with apt.other_system(codename) as other:
        names = apt.available(package_list(BARE_PACKAGES) + ([] if bare else package_list(PACKAGES)), other)
    dump = run(["apt-config", "dump", "Acquire"], "read the settings of apt")
    options = [f"--aptopt={line}" for line in (*APT_OPTIONS, *apt.settings(dump))]
    options += [f"--dpkgopt={line}" for line in DPKG_OPTIONS]
    return ["mmdebstrap", "--mode=root", "--variant=minbase", "--format=directory", *options,
            f"--include={','.join(names)}", codename, str(root), str(listing)]  # fmt: skip


def _remove_identity(root: Path) -> None:
    """Delete keys, names, and IDs. Each host gets its own."""
    for key in root.glob("etc/ssh/ssh_host_*"):
        key.unlink()
    for file in ("etc/hostname", "var/lib/dbus/machine-id", "var/lib/glusterd/glusterd.info", "etc/resolv.conf"):
        (root / file).unlink(missing_ok=True)
    (root / "etc/machine-id").write_text("")
    for network in root.glob("etc/libvirt/qemu/networks/autostart/*"):
        network.unlink()
    (root / "etc/libvirt/qemu/networks/default.xml").unlink(missing_ok=True)
    remove_tree(root / "etc/apt/sources.list.d")
    (root / "srv/shared").mkdir(exist_ok=True)


def watched(argv: Argv, action: str, build: Build) -> None:
    """Run a program that writes to the log file of the build, and report its progress every ten seconds."""
    build.log_file.parent.mkdir(parents=True, exist_ok=True)
    command = [str(argument) for argument in argv]
    with (
        build.log_file.open("w") as out,
        subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=environment(), pass_fds=(build.lock,)
        ) as process,
    ):
        while True:
            try:
                process.wait(timeout=10)
                break
            except subprocess.TimeoutExpired:
                build.log(
                    f"  {last_line(build.log_file.read_text(errors='replace')).removeprefix('I: ') or 'starting'}"
                )
    if process.returncode != 0:
        message = last_line(build.log_file.read_text(errors="replace"))
        raise LabError(f"Cannot {action}: {message}. See {build.log_file}.")
