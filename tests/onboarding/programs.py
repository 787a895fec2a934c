# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put programs on a lab host that the repository of the lab does not have."""

from __future__ import annotations

import subprocess
import tempfile
from pathlib import Path

from kvmlab import apt
from tests.integration.support.lab import Lab
from tests.onboarding.support import shell


def copy(lab: Lab, host: str, source: Path, names: list[str], target: str) -> None:
    """Copy files and directories of this machine into a directory of a host."""
    archive = subprocess.run(
        ["tar", "-c", "--exclude=__pycache__", "-C", source, *names], capture_output=True, check=True
    )
    subprocess.run(
        lab.ssh(host, "sh", "-ec", 'mkdir -p "$0"; tar -x -C "$0"', target), input=archive.stdout, check=True
    )


def install(lab: Lab, host: str, package: str) -> None:
    """Install a package of the host's release. The apt of this machine downloads it, and what the host lacks for it."""
    codename = shell(lab, host, ". /etc/os-release; echo $VERSION_CODENAME")
    with tempfile.TemporaryDirectory() as directory, apt.other_system(codename) as options:
        folder = Path(directory)
        folder.chmod(0o755)
        (folder / "partial").mkdir()
        (folder / "status").write_text(lab.exec(host, "cat", "/var/lib/dpkg/status"))
        options += [f"--option=Dir::State::status={folder}/status", f"--option=Dir::Cache::archives={folder}"]
        download = ["apt-get", *options, "install", "-qy", "--download-only", "--no-install-recommends", package]
        subprocess.run(download, check=True, stdin=subprocess.DEVNULL)
        copy(lab, host, folder, [file.name for file in folder.glob("*.deb")], "/var/tmp/packages")
    shell(
        lab, host, "DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends /var/tmp/packages/*.deb"
    )
