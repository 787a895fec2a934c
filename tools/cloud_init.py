# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unpack cloud-init into .cache, so that tests can read seeds with its code.

It is not on PyPI, and must not be installed: it would configure this machine at its next boot.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from tools import oslib

DIRECTORY = Path(__file__).resolve().parents[1] / ".cache" / "cloud-init"
# With the libraries that .venv does not have.
PACKAGES = ("cloud-init", "python3-configobj", "python3-json-pointer", "python3-jsonpatch", "python3-six")


def is_missing() -> bool:
    """Return whether cloud-init must and can be unpacked."""
    return not DIRECTORY.exists() and bool(shutil.which("apt-get"))


def unpack(log: Callable[[str], None]) -> None:
    """Download the packages of the distribution, and keep their Python modules. Raises CannotInstall."""
    log("Unpacking cloud-init into .cache")
    if os.geteuid() == 0:
        oslib.apt_get(["update"])
    DIRECTORY.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=DIRECTORY.parent) as scratch:
        if subprocess.run(["apt-get", "download", "--quiet", *PACKAGES], cwd=scratch, check=False).returncode:
            raise oslib.CannotInstall("apt-get download failed; see the output above, and run apt-get update as root.")
        for package in Path(scratch).glob("*.deb"):
            subprocess.run(["dpkg-deb", "--extract", str(package), scratch], check=True)
        Path(scratch, "usr/lib/python3/dist-packages").rename(DIRECTORY)
