# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install a Debian system into a directory, from the package sources of this machine."""

from __future__ import annotations

import shutil
from pathlib import Path

from kvmlab import apt
from kvmlab.errors import LabError
from kvmlab.guests_packages import install_tools
from kvmlab.run import run
from kvmlab.trees import OWN_MOUNTS

_EXCLUDED_FILES = (
    "/usr/share/doc/*",
    "/usr/share/man/*",
    "/usr/share/locale/*",
    "/usr/share/info/*",
    "/usr/share/lintian/*",
)


def package_list(path: Path) -> list[str]:
    """Return the packages in a file. Comments start with #."""
    return [word for line in path.read_text().splitlines() for word in line.split("#")[0].split()]


def install_system(tree: Path, packages: list[str], early: Path, suite: str) -> None:
    """Install a minimal system of the release `suite` with these packages into a new directory.

    The files in the directory `early` are copied before the packages are configured.
    """
    install_tools({"mmdebstrap": "mmdebstrap"})
    sources = apt.sources(suite)
    with apt.other_system(suite) as other:
        packages = apt.available(packages, other)
    settings = apt.settings(run(["apt-config", "dump", "Acquire"], "read apt's settings"))
    argv = ["mmdebstrap", "--mode=root", "--variant=minbase", "--format=directory", f"--include={','.join(packages)}"]
    options = [f"--aptopt={line}" for line in settings]
    options += [f"--dpkgopt=path-exclude={path}" for path in _EXCLUDED_FILES]
    options += [f"--essential-hook=copy-in {path} /" for path in sorted(early.iterdir())]
    run([*OWN_MOUNTS, *argv, *options, suite, tree, *sources], f"install Debian into {tree.name}")


def in_system(tree: Path, *argv: str) -> None:
    """Run a command in the system."""
    run(["chroot", tree, *argv], f"configure the Debian system ({' '.join(argv[:2])})")


def add_files(tree: Path, files: Path) -> None:
    """Copy files into the system. Files in bin and sbin directories become executable."""
    for source in sorted(path for path in files.rglob("*") if path.is_file()):
        target = tree / source.relative_to(files)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)
        target.chmod(0o755 if source.parent.name in {"bin", "sbin"} else 0o644)


def remove_identity(tree: Path) -> None:
    """Delete host keys and machine IDs, which are created at the first boot."""
    for key in tree.glob("etc/ssh/ssh_host_*"):
        key.unlink()
    (tree / "etc/machine-id").write_text("")
    (tree / "var/lib/dbus/machine-id").unlink(missing_ok=True)


def kernel_files(tree: Path) -> tuple[Path, Path]:
    """Return the newest kernel of the system, and its initramfs."""
    kernels = sorted(tree.glob("boot/vmlinuz-*"))
    if not kernels:
        raise LabError("The Debian system has no kernel in /boot.")
    return kernels[-1], kernels[-1].with_name(kernels[-1].name.replace("vmlinuz-", "initrd.img-"))
