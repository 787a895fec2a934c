# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VMs with a target for their backups. Contents are compared with qemu-img, without the modules."""

from __future__ import annotations

import json
import time
from contextlib import contextmanager
from dataclasses import dataclass, fields

import pytest

from tests.integration.support.cleaning import remove_all
from tests.integration.support.fixtures import assert_success
from tests.integration.support.marks import MarkedVm
from tests.integration.support.records import cleaned

MARKERS = "/var/lib/kvmops-datacenter/backups"
SHARED = "t-backup-shared"
MOUNTS = "/var/lib/kvmops-datacenter/backup-targets"
SMALL = {"memory": "32MiB", "nics": [], "disks": [{"name": "root", "size": "4MiB"}, {"name": "data", "size": "4MiB"}]}


@dataclass(frozen=True)
class SavedVm(MarkedVm):
    """A VM with a directory for its backups."""

    target: str = ""

    def create(self, state="paused", **options):
        self.ensure(**{**SMALL, "pool": self.pool, "state": state, **options})

    def task(self, check=False, **options):
        """Run kvm_backup, and return its result."""
        result = self.modules(self.host, "kvm_backup", check=check, **{**self.options, **options})
        assert "exception" not in result, result
        return result

    @property
    def options(self):
        return {"names": [self.name], "target": self.target}

    def do(self, **options):
        """Run kvm_backup successfully, and with the plan of check mode."""
        return assert_success(self.run("kvm_backup", **{**self.options, **options}))

    def error(self, **options):
        result = self.task(**options)
        assert result["failed"], result
        return result["msg"]

    def back_up(self, **options):
        """Create a backup, and return it."""
        return assert_success(self.task(**options))["vms"][0]["backup"]

    def reasons(self, **options):
        """Create a backup, compare it with the disks, and return why each is a full one, or None."""
        (found,) = assert_success(self.task(**options))["vms"]
        backup = found["backup"]
        for disk in backup["disks"]:
            image = f"{found['directory']}/{backup['id']}/{disk['target']}.qcow2"
            self.compare(image, "json:" + json.dumps(self._options(self.disk(disk["target"]))))
        return [disk["reason"] for disk in backup["disks"]]

    def compare(self, backup, image):
        self.sh("qemu-img", "compare", "-U", backup, image)

    def history(self, target=None):
        result = self.modules(self.host, "kvm_backup_info", target=target or self.target, names=[self.name])
        (found,) = assert_success(result)["vms"]
        return found

    def ids(self):
        return [backup["id"] for backup in self.history()["backups"]]

    def image_in(self, backup, disk="vda"):
        return f"{self.history()['directory']}/{backup}/{disk}.qcow2"

    def io(self, *commands, target="vda"):
        """Run commands of qemu-io on a disk, in the VM if that runs."""
        if not self.domain.isActive():
            image_format = self.disk(target).find("driver").get("type")
            self.sh("qemu-io", "-f", image_format, *(f"-c{command}" for command in commands), self.path(target))
            return
        device = f"/machine/peripheral/{self.disk(target).find('alias').get('name')}/virtio-backend"
        for command in (*commands, "flush"):
            assert not self.virsh("qemu-monitor-command", "--hmp", f'qemu-io -d {device} "{command}"').strip()

    def monitor(self, command):
        return json.loads(self.virsh("qemu-monitor-command", json.dumps({"execute": command})))["return"]

    def bitmaps(self):
        """Return the names of the bitmaps in all images of the VM."""
        if self.domain.isActive():
            nodes = self.monitor("query-named-block-nodes")
            return sorted(bitmap.get("name", "") for node in nodes for bitmap in node.get("dirty-bitmaps", ()))
        paths = self.live.xpath("devices/disk[driver/@type='qcow2']/source/@file")
        chains = (json.loads(self.sh("qemu-img", "info", "--backing-chain", "--output=json", path)) for path in paths)
        details = (image.get("format-specific", {}).get("data", {}) for chain in chains for image in chain)
        return sorted(bitmap["name"] for data in details for bitmap in data.get("bitmaps", ()))

    def leftovers(self):
        """Return what only a running backup may have."""
        own = f"/var/lib/libvirt/qemu/domain-*-{self.name[:20]}/kvmops-backup*"
        script = f"find {self.target} -name 'kvmops-backup*' -o -name '*.partial'; ls -d {own}; true"
        found = self.sh("sh", "-c", script).split()
        found += [checkpoint.getName() for checkpoint in self.domain.listAllCheckpoints()]
        if self.domain.isActive():
            found += [node["file"] for node in self.monitor("query-named-block-nodes") if "kvmops-b" in node["file"]]
            found += [*self.monitor("query-jobs"), *self.monitor("query-block-exports")]
            found += ["job"] * bool(self.domain.jobInfo()[0])
        return found

    def kill_qemu(self):
        """Kill the QEMU process, if there is one, and wait until libvirt has noticed."""
        process = f"$(cat /run/libvirt/qemu/{self.name}.pid) || exit 0"
        self.sh(
            "sh",
            "-c",
            f'p={process}; kill -9 $p; while [ "$(cat /run/libvirt/qemu/{self.name}.pid)" = $p ]; do sleep 0.1; done',
        )

    def wait_for_guard(self):
        """Wait until the child process of a backup that has ended has cleaned up."""
        self.sh("flock", f"{MARKERS}/{self.domain.UUIDString()}", "true")

    def start_slow_backup(self, bandwidth="64KiB", **options):
        """Begin a backup that is still running when the test acts. Return a function that waits for its result."""
        wait = self.modules.start_async(self.host, "kvm_backup", **self.options, bandwidth=bandwidth, **options)
        deadline = time.monotonic() + 120
        while not self.sh("find", self.target, "-path", "*.partial/vda.qcow2", "-size", "+0"):
            assert time.monotonic() < deadline
            time.sleep(0.1)
        return wait

    @contextmanager
    def timer(self, schedule="*:*:*"):
        """Install a policy. Provide a function that runs its program, and returns the exit code and the output."""

        def run():
            script = "sleep 1; python3 /usr/local/lib/kvmops-backup.pyz own 2>&1; echo $?"
            *lines, code = self.sh("sh", "-c", script).splitlines()
            return int(code), "\n".join(lines)

        policy = {"name": "own", "select": [self.name], "target": self.target, "schedule": schedule}
        # Only the test starts the program.
        extra = "/run/systemd/system/kvmops-backup@own.service.d"
        self.sh("sh", "-ec", f"mkdir -p {extra}; printf '[Unit]\\nConditionPathExists=/none\\n' > {extra}/off.conf")
        try:
            assert_success(self.modules(self.host, "_backup_timers", name=self.host, policies=[policy]))
            yield run
        finally:
            assert_success(self.modules(self.host, "_backup_timers", name=self.host, policies=[]))
            self.sh("rm", "-r", extra)

    def flip(self, path, offset):
        """Change one bit of a file. A negative offset counts from its end."""
        script = (
            "import sys; file = open(sys.argv[1], 'r+b'); offset = int(sys.argv[2]); "
            "position = file.seek(offset, 2 * (offset < 0)); byte = file.read(1)[0]; "
            "file.seek(position); file.write(bytes([byte ^ 1])); file.close()"
        )
        self.sh("python3", "-c", script, path, str(offset))


@pytest.fixture
def saved(marked):
    """A VM that does not exist yet, an empty pool, and an empty target of 256 MiB."""
    target = f"/srv/{marked.name}-backups"
    marked.sh("sh", "-c", f"umount -l {target}; mkdir -p {target}; mount -t tmpfs -o size=256M t {target}")
    yield SavedVm(*(getattr(marked, field.name) for field in fields(marked)), target)
    marked.sh("sh", "-c", f"umount -l {target}; rm -rf {target} {MOUNTS}")


@pytest.fixture
def shared(lab, run_module, prepared_host):
    """A VM that does not exist yet, with a pool and a target that two hosts share."""
    directory, target = f"/srv/shared/{SHARED}", f"/srv/shared/{SHARED}-target"
    with cleaned(lab, SHARED, directory):
        lab.exec("h1", "sh", "-c", f"rm -rf {target}; mkdir {target}")
        for host in ("h1", "h2"):
            assert_success(run_module(host, "kvm_pool", name="default", target="/var/lib/libvirt/images"))
            assert_success(
                run_module(host, "kvm_pool", name=SHARED, target=directory, _records={"host": host, "pools": [SHARED]})
            )
        yield SavedVm(lab, run_module, prepared_host, f"{SHARED}-a", SHARED, directory, target)
        for host in ("h1", "h2"):
            remove_all(lab.libvirt(host), SHARED)
            lab.exec(host, "sh", "-c", f"rm -f /var/lib/kvmops-datacenter/migrated/{SHARED}*")
        lab.exec("h1", "rm", "-r", target)
