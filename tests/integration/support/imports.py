# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sources for imports on a host of the lab."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.integration.support import foreign
from tests.integration.support.fixtures import assert_success
from tests.integration.support.vms import Vm

NETWORKS = {"*": "default"}


class Importer(Vm):
    """A VM that does not exist yet, and a directory with the raw disks `root` and `data` for its sources."""

    @property
    def directory(self):
        return f"/var/tmp/{self.name}"

    @property
    def disks(self):
        return [f"{self.directory}/{name}" for name in ("root", "data")]

    def sh(self, script, *arguments, **more):
        return self.lab.exec(self.host, "sh", "-ec", f"cd {self.directory}; {script}", "sh", *arguments, **more)

    def pack(self, source_format, memory=64):
        """Write the source, and return its path."""
        arguments = (source_format, f"{self.directory}/{source_format}", self.name, str(memory), *self.disks)
        return self.sh('python3 - "$@"', *arguments, stdin=Path(foreign.__file__).read_text(encoding="utf-8"))

    def unpacked(self, source_format):
        """Write an OVA as single files without a manifest, and return the path of its descriptor."""
        ova = self.pack(source_format)
        return self.sh(f'cd {source_format}; tar xf "$1"; rm -f "$1" *.mf; realpath *.ovf', ova).strip()

    def edit(self, path, *pairs, encoding="UTF-8"):
        """Replace pairs of texts in a descriptor."""
        text = self.sh('cat "$1"', path)
        for old, new in zip(pairs[::2], pairs[1::2], strict=True):
            assert old in text
            text = text.replace(old, new)
        self.sh('iconv -f UTF-8 -t "$2" > "$1"', path, encoding, stdin=text + "\n")

    def started(self, src, **options):
        """Import a VM without virt-v2v, and start it. Return the result of the import."""
        result = self.run(src, convert=False, **options)
        self.ensure(state="running")
        return result

    def attempt(self, src, **options):
        return self.modules(self.host, "kvm_import", src=src, **{"networks": NETWORKS, **options})

    def run(self, src, **options):
        return assert_success(self.attempt(src, **options))

    def refused(self, src, **options):
        """Return the error of an import, which must leave no VM and no volume."""
        before = self.lab.names(self.host)
        result = self.attempt(src, **options)
        assert result["failed"], result
        assert "Internal error" not in result["msg"]
        assert self.lab.names(self.host) == before
        return result["msg"]

    def check_content(self, result):
        """Fail unless the disks of an imported VM have the content of the raw disks, in their order."""
        for original, copy in zip(self.disks, result["status"]["disks"].values(), strict=True):
            self.sh('qemu-img compare -f raw -F qcow2 "$@"', original, copy)

    def listing(self):
        """Return what changes if a file of the source is written, or gets another owner or mode."""
        return self.sh("find . -printf '%p %s %T@ %C@\\n' | sort")

    def install(self, program, script):
        """Put a stand-in for a program in front of the real one, until the end of the test."""
        self.sh('cat > "$1"; chmod +x "$1"; ln -s "$PWD/$1" /usr/local/bin/', program, stdin=script)


@pytest.fixture
def importer(lab, run_module, prepared_host, name_prefix):
    vm = Importer(lab, run_module, prepared_host, f"{name_prefix}vm")
    remove = f"find /usr/local/bin -lname '{vm.directory}/*' -delete; rm -rf {vm.directory}"
    lab.exec(prepared_host, "sh", "-ec", f"{remove}; mkdir {vm.directory}")
    vm.sh("for disk in root data; do head -c 300K /dev/urandom > $disk; done; truncate -s 4M root; truncate -s 3M data")
    yield vm
    lab.exec(prepared_host, "sh", "-ec", remove)
