# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A package repository for the hosts, which cannot reach other networks. The apt of this machine fills it."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

from kvmlab import apt, image, network
from kvmlab.cgroups import Group
from kvmlab.errors import LabError
from kvmlab.guests import digest
from kvmlab.guests_debootstrap import package_list
from kvmlab.locks import locked
from kvmlab.run import Log, attempt, environment, run, wait_for
from kvmlab.settings import Host, Lab
from kvmlab.trees import remove_tree

PACKAGES = Path(__file__).resolve().parent.parent / "repository.txt"
PORT = "3142"


def folder(lab: Lab, release: str) -> Path:
    return lab.store(release) / "repository"


def source(host: Host) -> str:
    """Return the sources.list of a host. The apt of this machine has verified the packages."""
    path = folder(host.lab, host.release).relative_to(host.lab.cache)
    return f"deb [trusted=yes] http://{host.lab.controller_address}:{PORT}/{path}/ ./\n"


def fill(lab: Lab, release: str, log: Log) -> None:
    """Download the packages with all dependencies, unless they were downloaded for the current list and root image."""
    target = folder(lab, release)
    recipe, stamp = digest([PACKAGES], image.recipe(release)), target / "recipe"
    with locked(lab.cache / ".repository.lock", log, "another download of packages"):
        if stamp.exists() and stamp.read_text() == recipe:
            return
        log(f"downloading the packages of {apt.suite(release)} for the repository of the lab")
        remove_tree(target)
        (target / "partial").mkdir(parents=True)
        with apt.other_system(apt.suite(release)) as options:
            download = ["apt-get", *options, f"--option=Dir::Cache::archives={target}", "install", "--download-only"]
            names = apt.available(package_list(PACKAGES), options)
            run([*download, "-qy", "--no-install-recommends", *names], "download packages for the hosts")
        index = run(["env", "-C", target, "apt-ftparchive", "packages", "."], "index the packages")
        (target / "Packages").write_text(index)
        stamp.write_text(recipe)


def serve(lab: Lab) -> None:
    """Start the web server of the repository on the management network, if it is not running."""
    group, log = Group(lab, "repository"), lab.state / "log" / "repository.log"
    in_network = ["nsenter", f"--net={network.NETNS / lab.namespace}"]
    server = [sys.executable, "-m", "http.server", "--bind", lab.controller_address, "--directory", lab.cache, PORT]
    if not group.members():
        with log.open("w") as out:
            subprocess.Popen(
                group.command_in_group([*in_network, *server]), cwd="/", env=environment(),
                stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True,
            )  # fmt: skip
    if not wait_for(lambda: attempt([*in_network, "nc", "-z", lab.controller_address, PORT]).returncode == 0, 60):
        raise LabError(f"The package repository of the lab does not start. See {log}.")
