# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Act on a host for the test. Each input line has the name of a method of `Host`, and its arguments."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import traceback
import uuid
from pathlib import Path

import libvirt
import libvirt_qemu

from tests.integration.support.module_server import kill_after_call
from tests.property.on_host.modules import call_prepared, import_all, start_libvirtd
from tests.sequences.on_host import images
from tests.sequences.on_host.observe import POOLS, TRASH, observe

SOCKETS = "/dev/shm/kvmops-sequences"
SECRET_UUID = "5e9e0ce5-0000-4000-8000-000000000001"
_RECORDS = "/var/lib/kvmops-datacenter"
_POOL_SIZE = 1 << 30
_QEMU_CONF = """
namespaces = []
cgroup_controllers = []
stdio_handler = "file"
seccomp_sandbox = 0
security_driver = "none"
# Otherwise, libvirt asks for each CPU feature with a command of its own when a VM starts.
capability_filters = ["cpu-unavailable-features"]
migration_port_min = 49300
migration_port_max = 49363
"""
# By default, each opening of an encrypted image takes two seconds. On a fast CPU, the creation can fail with
# "Unable to get accurate CPU usage".
_QEMU_IMG = """#!/bin/sh
for argument; do
    shift
    case $argument in *encrypt.format=luks*) argument=$argument,encrypt.iter-time=1 ;; esac
    set -- "$@" "$argument"
done
case $* in create*luks*) for _ in 1 2 3 4; do /usr/bin/qemu-img "$@" && exit; done ;; esac
exec /usr/bin/qemu-img "$@"
"""
# Calls of libvirt that change something.
_CHANGES = (
    r".*\.(create|define|undefine|delete|destroy|setMetadata|snapshotCreate|revertTo|restore|managedSave(Remove)?$"
    r"|block(Commit|Copy|JobAbort|Resize)|resize|(at|de)tachDevice|updateDevice|upload|migrate(ToURI)?3"
    r"|rename|backupBegin|abortJob).*"
)


def _prepare(is_pair):
    """Configure and start libvirtd. The other host of a pair reaches its socket with SSH."""
    Path("/etc/libvirt/qemu.conf").write_text(_QEMU_CONF)
    Path("/etc/libvirt/libvirtd.conf").write_text(f'host_uuid = "{uuid.uuid4()}"')
    if is_pair:
        shutil.rmtree(SOCKETS, ignore_errors=True)
        os.mkdir(SOCKETS)
        subprocess.run(["mount", "--mkdir", "--bind", SOCKETS, "/run/libvirt"], check=True)
    # This firmware only halts the CPU, so VMs need no CPU time.
    Path("/run/firmware").write_bytes(b"\xf4\xeb\xfd\x90" * 16384)
    subprocess.run(["mount", "--bind", "/run/firmware", "/usr/share/seabios/bios-256k.bin"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "log", "/var/log/libvirt"], check=True)
    subprocess.run(["mount", "--mkdir", "-t", "tmpfs", "records", _RECORDS], check=True)
    # There is no systemd for the timer that thaws a guest.
    Path("/srv/bin").mkdir()
    Path("/srv/bin/systemd-run").symlink_to("/bin/true")
    Path("/srv/bin/systemctl").symlink_to("/bin/false")
    Path("/srv/bin/qemu-img").write_text(_QEMU_IMG)
    Path("/srv/bin/qemu-img").chmod(0o755)
    os.environ["PATH"] = f"/srv/bin:{os.environ['PATH']}"
    for pool in ("first", "second"):
        Path(POOLS[pool]).mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={_POOL_SIZE},mode=755", pool, POOLS[pool]], check=True)
    Path("/srv/link").symlink_to(POOLS["first"])
    Path("/srv/media").mkdir()
    start_libvirtd()


def _monitor(domain, line):
    return libvirt_qemu.qemuMonitorCommand(domain, line, libvirt_qemu.VIR_DOMAIN_QEMU_MONITOR_COMMAND_HMP)


class Host:
    """The requests. Errors of libvirt and of commands are returned to the test."""

    def __init__(self, pools):
        self.pools = pools
        self._target = f"{POOLS['shared']}-backups" if "shared" in pools else "/srv/backups"
        os.makedirs(self._target, exist_ok=True)
        self.connection = libvirt.open("qemu:///system")
        secret = self.connection.secretDefineXML(f"<secret><uuid>{SECRET_UUID}</uuid></secret>")
        secret.setValue(images.PASSPHRASE.encode())
        for pool in pools:
            os.makedirs(POOLS[pool], exist_ok=True)
            xml = f"<pool type='dir'><name>{pool}</name><target><path>{POOLS[pool]}</path></target></pool>"
            self.connection.storagePoolDefineXML(xml).create()

    def delete_vms(self):
        for domain in self.connection.listAllDomains():
            persistent = domain.isPersistent()
            if domain.isActive():
                domain.destroy()
            if persistent:
                flags = libvirt.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | libvirt.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA
                domain.undefineFlags(flags)

    def delete_files(self):
        for folder in ("/srv/media", _RECORDS, self._target, *(POOLS[pool] for pool in self.pools)):
            for entry in os.scandir(folder):
                (shutil.rmtree if entry.is_dir() else os.unlink)(entry.path)
        self.refresh()

    def refresh(self):
        for pool in self.connection.listAllStoragePools():
            pool.refresh()

    def observe(self, detached):
        return observe(self.connection, self.pools, detached)

    def module(self, name, options, killed_after=0):
        """Run a module. It is killed after a number of calls that change something."""
        return call_prepared(lambda: killed_after and kill_after_call(_CHANGES, killed_after), name, options)

    def limit_space(self, free):
        """Leave `free` bytes in the local pools, or all space for None."""
        for pool in ("first", "second"):
            size = _POOL_SIZE if free is None else shutil.disk_usage(POOLS[pool]).used + free
            subprocess.run(["mount", "-o", f"remount,size={max(size, 4096)}", POOLS[pool]], check=True)
        self.refresh()

    def write(self, vm, writes):
        """Write marks through the devices of a VM, as its guest does. `writes` has aliases, slots, and marks."""
        domain = self.connection.lookupByName(vm)
        for alias, slot, mark in writes:
            for command in (f"write -q -P {mark} {slot * images.CLUSTER} 512", "flush"):
                output = _monitor(domain, f'qemu-io -d {alias} "{command}"')
                assert not output, output

    def register(self, vm, value=None):
        """Write and return a byte that only a reset clears: the cache line size of the PCI host bridge."""
        domain = self.connection.lookupByName(vm)
        _monitor(domain, "o /w 0xcf8 0x8000000c")
        if value is not None:
            _monitor(domain, f"o /b 0xcfc {value}")
        return int(_monitor(domain, "i /b 0xcfc").split()[-1], 16)

    def domain(self, vm, method, *arguments):
        """Call a method of a virDomain, and return its result if that is text."""
        result = getattr(self.connection.lookupByName(vm), method)(*arguments)
        return result if isinstance(result, str) else None

    def define(self, xml, transient=False):
        (self.connection.createXML if transient else self.connection.defineXML)(xml)

    def virsh(self, *arguments):
        process = subprocess.run(["virsh", *arguments], capture_output=True, text=True, check=False)
        assert not process.returncode, process.stderr

    def create_image(self, *arguments):
        images.create_image(*arguments)

    def create_proxmox_vm(self, name, image_format, marks):
        """Write a VM as Proxmox stores it, and return the path of its configuration."""
        folder, volume = Path("/srv/media", name), f"vm-100-disk-0.{image_format}"
        folder.mkdir()
        images.create_image(str(folder / volume), image_format, marks, 2**20)
        (folder / "100.conf").write_text(f"memory: 8\nscsihw: virtio-scsi-pci\nscsi0: local:100/{volume},size=1M\n")
        return str(folder / "100.conf")

    def backup_target(self):
        return self._target

    def read_image(self, path):
        return images.read_disk([(path, "qcow2")])

    def in_trash(self, name):
        return [str(path) for pool in self.pools for path in Path(POOLS[pool], TRASH).rglob("*") if path.name == name]

    def remove(self, path):
        os.unlink(path)

    def cpu_seconds(self):
        """Return the CPU time of all processes of the namespace, including those that have ended."""
        ticks = 0
        for status in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                ticks += sum(map(int, status.read_text().rpartition(")")[2].split()[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")


def main(is_pair):
    """Answer requests until the input ends. A pair of hosts also has a pool on shared storage."""
    _prepare(is_pair)
    import_all()
    libvirt.registerErrorHandler(lambda _context, _error: None, None)  # errors are raised as exceptions
    # The guests have no operating system. For the modules, they shut down at once.
    libvirt.virDomain.shutdown = libvirt.virDomain.destroy
    host = Host(list(POOLS) if is_pair else ["first", "second"])
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        try:
            answer = {"result": getattr(host, method)(*arguments)}
        except (AssertionError, OSError, subprocess.CalledProcessError, libvirt.libvirtError) as error:
            answer = {"error": "".join(traceback.format_exception_only(error)).strip()}
        print(json.dumps(answer), flush=True)
    host.delete_vms()
    if is_pair:
        shutil.rmtree(SOCKETS, ignore_errors=True)
        shutil.rmtree(POOLS["shared"], ignore_errors=True)
        shutil.rmtree(host.backup_target(), ignore_errors=True)


if __name__ == "__main__":
    main("pair" in sys.argv)
