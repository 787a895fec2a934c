# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete directories that contain mount points, without deleting files of the mounted file systems."""

from __future__ import annotations

import shutil
from pathlib import Path

from kvmlab.run import run

# Runs a program in its own mount namespace, so that its mounts are removed when it ends.
OWN_MOUNTS = ("unshare", "--mount", "--propagation", "private", "--")


def mounts_below(folder: Path, mounts: str) -> list[Path]:
    """Return the mount points in a directory, deepest first, from the content of /proc/self/mounts."""
    points = [Path(line.split()[1].replace("\\040", " ")) for line in mounts.splitlines()]
    return sorted({point for point in points if point.is_relative_to(folder)}, reverse=True)


def remove_tree(folder: Path) -> None:
    """Unmount all file systems in a directory, and delete it if it exists."""
    for point in mounts_below(folder, Path("/proc/self/mounts").read_text()):
        run(["umount", "--recursive", "--lazy", point], f"unmount {point}")
    if folder.exists():
        shutil.rmtree(folder)


def empty(folder: Path) -> None:
    """Delete the content of a directory. The directory stays, because tests mount it at another path."""
    for entry in folder.glob("*"):
        if entry.is_dir() and not entry.is_symlink():
            remove_tree(entry)
        else:
            entry.unlink(missing_ok=True)
