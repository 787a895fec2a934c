# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Newer packages for the hosts, in a directory of its own in the repository of the lab."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kvmlab import repository, settings
from tests.integration.support.lab import NAME

SETTINGS = settings.Lab.from_environment(os.environ)
PREFIX = "t-upgrade"
SOURCE = f"/etc/apt/sources.list.d/{PREFIX}.list"
HOOK = "/etc/libvirt/hooks/qemu.d/kvmops-maintenance"
RECORD = "/var/lib/kvmops-datacenter/upgrade.json"
# Files on a host that steer the installation of the test packages.
BLOCK, BLOCKED, FAIL, WANTS_REBOOT = (f"/var/tmp/{PREFIX}-{name}" for name in ("block", "blocked", "fail", "reboot"))
_POSTINST = f"""#!/bin/sh
while [ -e {BLOCK} ]; do echo $PPID >{BLOCKED}; sleep 0.2; done
[ ! -e {WANTS_REBOOT} ] || touch /run/reboot-required
[ ! -e {FAIL} ]
"""


def _run(*command, cwd=None):
    return subprocess.run(command, cwd=cwd, check=True, capture_output=True, text=True).stdout


class Updates:
    """A source of packages that some hosts have in addition."""

    def __init__(self, lab, hosts):
        self.lab, self.hosts, self.folder = lab, hosts, SETTINGS.cache / f"updates-{NAME}"

    def shell(self, host, script):
        return self.lab.exec(host, "sh", "-ec", script).strip()

    def has(self, host, path):
        return self.shell(host, f"test -e {path} && echo yes || true") == "yes"

    def versions(self, package=PREFIX):
        """Return the version on each host on which the package is completely installed."""
        query = f"dpkg-query --show --showformat='${{db:Status-Status}} ${{Version}}' {package}"
        return [self.shell(host, query).removeprefix("installed ") for host in self.hosts]

    def publish(self, version, name=PREFIX, control=""):
        """Add a small package with a configuration file."""
        files = {
            "DEBIAN/control": f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Tests\n{control}"
            "Description: test\n",
            "DEBIAN/conffiles": f"/etc/{name}.conf\n",
            "DEBIAN/postinst": _POSTINST,
            f"etc/{name}.conf": f"{version}\n",
        }
        with tempfile.TemporaryDirectory() as folder:
            for path, text in files.items():
                file = Path(folder, "package", path)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text)
                file.chmod(0o755)
            _run("dpkg-deb", "--root-owner-group", "--build", f"{folder}/package", self.folder)
        self._index()

    def republish(self, name):
        """Add a package of the distribution with the same files and scripts, and return its higher version."""
        (original,) = repository.folder(SETTINGS, SETTINGS.host(self.hosts[0]).release).glob(f"{name}_*.deb")
        old, provides = (_run("dpkg-deb", "--field", original, field).strip() for field in ("Version", "Provides"))
        version = f"{old}+lab{int(time.time())}"
        # Other packages depend on the exact version.
        fields = f"Version: {version}\nProvides: {', '.join(filter(None, [provides, f'{name} (= {old})']))}\n"
        copy = shutil.copy(original, self.folder / f"{name}.deb")
        with tempfile.TemporaryDirectory() as folder:
            _run("dpkg-deb", "--control", original, f"{folder}/control")
            control = Path(folder, "control/control")
            control.write_text(re.sub("(?m)^(Version|Provides): .*\n", "", control.read_text()) + fields)
            _run("tar", "-C", "control", "-cJf", "control.tar.xz", ".", cwd=folder)
            _run("ar", "r", copy, "control.tar.xz", cwd=folder)
        self._index()
        return version

    def _index(self):
        index = self.folder / "Packages"
        # The web server compares whole seconds to decide whether apt has the current file.
        changed = max(time.time(), index.stat().st_mtime + 1 if index.exists() else 0)
        index.write_text(_run("apt-ftparchive", "packages", ".", cwd=self.folder))
        os.utime(index, (changed, changed))

    def install(self, *names, hosts=None):
        """Install the newest version of packages without the collection."""
        for host in hosts or self.hosts:
            self.shell(host, f"apt-get -qq update; apt-get -qq install --no-install-recommends {' '.join(names)}")


@contextmanager
def update_source(lab, hosts) -> Iterator[Updates]:
    """Provide the source, with version 1 of the test package on the hosts."""
    updates = Updates(lab, hosts)
    updates.folder.mkdir(exist_ok=True)
    line = f"deb [trusted=yes] http://{SETTINGS.controller_address}:{repository.PORT}/{updates.folder.name}/ ./"
    try:
        updates.publish("1")
        for host in hosts:
            updates.shell(host, f"mkdir -p {Path(SOURCE).parent}; echo '{line}' >{SOURCE}")
        updates.install(PREFIX)
        yield updates
    finally:
        shutil.rmtree(updates.folder)
        for host in hosts:
            files = f"{SOURCE} {HOOK} {RECORD.removesuffix('.json')}* /var/tmp/{PREFIX}-* /run/*reboot-required"
            files += " /var/lib/apt/lists/*updates-*"
            packages = f"$(dpkg-query --show --showformat='${{Package}} ' '{PREFIX}*')"
            updates.shell(host, f"rm -f {files}; dpkg --force-hold --purge {packages}")
