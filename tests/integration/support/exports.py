# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs with a directory for their exports. The files are read with qemu-img and tar, without the modules."""

from __future__ import annotations

import json
from dataclasses import dataclass, fields

import pytest

from tests.integration.support.backups import SavedVm
from tests.integration.support.fixtures import assert_success

FORMATS = ("qcow2", "ovirt", "vmware")


@dataclass(frozen=True)
class ExportedVm(SavedVm):
    """A VM whose `target` gets its exports."""

    def export_task(self, **options):
        """Run kvm_export in check mode and for real, and return its result."""
        names = {} if options.keys() & {"names", "templates"} else {"name": self.name}
        return self.run("kvm_export", **{**names, "dest": self.target, **options})

    def export(self, **options):
        """Return the only export of a successful task."""
        (found,) = assert_success(self.export_task(**options))["exports"]
        return found

    def refusal(self, **options):
        result = self.export_task(**options)
        assert (result["failed"], result["changed"]) == (True, False), result
        return result["msg"]

    def listing(self):
        return self.sh("ls", "-A", self.target).split()

    def images(self, export):
        """Check the checksums of an export, and return its images. An OVA is unpacked next to the pool's volumes."""
        directory = export["directory"]
        self.sh("sh", "-c", 'cd "$0" && sha256sum -c SHA256SUMS', directory)
        disks = json.loads(self.sh("cat", f"{directory}/export.json"))["disks"]
        if export["format"] != "qcow2":
            directory = f"{self.directory}/unpacked"
            self.sh("sh", "-c", 'rm -rf "$0"; mkdir "$0"; tar -C "$0" -xf "$1"', directory, export["path"])
        return [f"{directory}/{disk['file']}" for disk in disks]

    def compare_with(self, images, targets=("vda", "vdb")):
        """Fail unless images stand alone, and have the content of disks."""
        for image, target in zip(images, targets, strict=True):
            assert "backing-filename" not in json.loads(self.sh("qemu-img", "info", "-U", "--output=json", image))
            self.compare(image, "json:" + json.dumps(self._options(self.disk(target))))


@pytest.fixture
def exported(saved):
    """A VM that does not exist yet, an empty pool, and an empty destination of 256 MiB."""
    return ExportedVm(*(getattr(saved, field.name) for field in fields(saved)))
