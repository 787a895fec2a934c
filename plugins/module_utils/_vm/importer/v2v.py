# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run virt-v2v. It adapts a guest to KVM in a small VM, so what the guest has written cannot harm the host.

It never gets a file of the source. For files, it adapts the volumes that this run has filled. For a URL, it fills them.
"""

from __future__ import annotations

import os
import re
import shutil
import time
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError, ValidationError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import etree
from ..._core.progress import Report
from ..._core.text import printable
from ..._core.units import format_size
from ..._domain.devices.disk import source_of
from ..._storage.image.scratch_space import scratch_directory
from ..._xml.xml import to_xml
from ..backup.background import in_background
from .images import in_memory
from .model import MAX_MEBIBYTES, MAX_VCPUS, ForeignDisk, ForeignNic, ForeignVm, check_count, mac_option, number
from .spec import ImportSpec

IN_PLACE, FETCH = "virt-v2v-in-place", "virt-v2v"
# The kernel ends all processes of a PID namespace with the first one. qemu-nbd would outlive a killed virt-v2v.
_ISOLATED = ("unshare", "--pid", "--fork", "--kill-child", "--mount")
# With its own /tmp, a killed virt-v2v leaves no sockets and directories there.
_PRIVATE_TMP = ("sh", "-c", 'mount -t tmpfs tmpfs /tmp && exec "$@"', "sh")
# virt-v2v does not wait until qemu-nbd has closed the images. Signal 0 only asks if the namespace has other processes.
_AWAITED = ("sh", "-c", '"$@" || exit; for _ in $(seq 600); do kill -0 -1 2>/dev/null || exit 0; sleep 0.2; done', "sh")
# With the backend libvirt, the small VM would run outside of the namespace.
_ENVIRONMENT = ("env", "-u", "TMPDIR", "LC_ALL=C", "LIBGUESTFS_BACKEND=direct")
_STEP = re.compile(r"^\[ *[0-9.]+\] (.+)\n", re.MULTILINE)
_MESSAGE = re.compile(r"^virt-v2v[\w-]*: (warning|error): (.+(?:\n(?!virt-v2v|\[).+)*)", re.MULTILINE)
_NIC = re.compile(r'(?:Network|Bridge) "(.*)"(?: mac: (\S+))?.*')


def require_program(name: str) -> str:
    """Return the path of a program of virt-v2v. Raise ValidationError if it is not installed."""
    path = shutil.which(name) or shutil.which(name, path="/usr/libexec")
    if not (path and shutil.which("nbdkit")):
        raise ValidationError(
            f"{'nbdkit' if path else name} is not installed on this host; add virt-v2v and nbdkit to kvm_extra_packages"
            f"{', or set convert to false to copy the guest as it is' if name == IN_PLACE else ''}."
        )
    return path


def _run(host: Hypervisor, command: Sequence[str], paths: Sequence[str], timeout: int, report: Report) -> str:
    """Return the output of a program that needs `paths`. Report its steps, and pass on its warnings."""
    needs_tmp = any(os.path.realpath(path).startswith("/tmp/") for path in (*paths, os.getenv("SSH_AUTH_SOCK", "/")))
    deadline, shown = time.monotonic() + timeout, 0
    launcher = [*_ISOLATED, *(() if needs_tmp else _PRIVATE_TMP), *_AWAITED, *_ENVIRONMENT]
    with in_background(host, [*launcher, *command]) as program:
        while not program.has_ended(1):
            if time.monotonic() > deadline:
                raise WaitTimeoutError(f"virt-v2v did not finish within {timeout} s; raise 'timeout'.")
            for step in _STEP.findall(program.output())[shown:]:
                report(f"virt-v2v: {printable(step[:200])}")
                shown += 1
        code, output = program.code(), program.output()
    messages = [(kind, printable(" ".join(text.split())[:600])) for kind, text in _MESSAGE.findall(output)]
    if code:
        reason = next((text for kind, text in messages if kind == "error"), printable(" ".join(output.split())[-400:]))
        raise KvmError(f"virt-v2v has failed ({reason}); remove the cause, and run the task again.")
    host.warnings += [f"virt-v2v: {text}" for _kind, text in messages]
    return output


def _finish(paths: Sequence[str], output: str) -> bool:
    """Flush the volumes, and return whether the guest has drivers for virtio. Old versions only say so in words."""
    for path in paths:
        with open(path, "rb") as volume:
            os.fsync(volume.fileno())
    return "does not have virtio drivers" not in " ".join(output.split())


def _paths(host: Hypervisor, domain: Any) -> list[str]:
    paths = [source_of(node) for node in domain.iterfind("devices/disk[@device='disk']")]
    if not host.created.issuperset(paths):
        raise AssertionError(f"not all of {paths} were created by this run")
    return paths


def adapt(host: Hypervisor, domain: Any, timeout: int, report: Report) -> bool:
    """Adapt the guest on the new volumes in a domain XML. Return whether it has drivers for virtio."""
    paths, described = _paths(host, domain), etree.fromstring(to_xml(domain))
    # For any other type, virt-v2v assumes that the guest has already run on KVM.
    described.set("type", "vmware")
    with ExitStack() as stack:
        command = [
            require_program(IN_PLACE),
            "--root",
            "first",
            "-i",
            "libvirtxml",
            in_memory(to_xml(described), stack),
        ]
        return _finish(paths, _run(host, command, paths, timeout, report))


def _input(spec: ImportSpec, stack: ExitStack) -> list[str]:
    """Return the last arguments, which name the source. The password is in a file."""
    arguments = ["-ip", in_memory(spec.password, stack)] if spec.password else []
    arguments += [word for key, value in spec.input_options.items() for word in ("-io", f"{key}={value}")]
    if spec.scheme == "ssh":
        return [*arguments, "-i", "vmx", "-it", "ssh", "--", spec.src]
    transport = ["-it", "vddk"] if any(key.startswith("vddk-") for key in spec.input_options) else []
    return [*arguments, "-i", "libvirt", "-ic", spec.src, *transport, "--", spec.guest]


def fetch(host: Hypervisor, spec: ImportSpec, domain: Any, workdir: str, report: Report) -> bool:
    """Copy a VM of VMware to the new qcow2 volumes in a domain XML. Return whether it has drivers for virtio.

    The files in the output directory are links to these volumes, so the disks are written once, and are in the journal.
    """
    paths = _paths(host, domain)
    with ExitStack() as stack:
        directory = stack.enter_context(scratch_directory(workdir))
        links = [Path(directory, f"vm-sd{_letters(index)}") for index in range(len(paths))]
        for link, path in zip(links, paths):
            link.symlink_to(path)
        output = ["-o", "local", "-os", directory, "-of", "qcow2", "-on", "vm"]
        command = [require_program(FETCH), "--root", "first", *output, *_input(spec, stack)]
        text = _run(host, command, [*paths, directory], spec.timeout, report)
        written = Path(directory, "vm.xml").read_text("utf-8", "replace")
        if sorted(re.findall(r"/(vm-sd[a-z]+)['\"]", written)) != sorted(
            link.name for link in links if link.is_symlink()
        ):
            raise KvmError("virt-v2v has written other disks than it has announced; run the task again.")
    return _finish(paths, text)


def _letters(index: int) -> str:
    return (_letters(index // 26 - 1) if index >= 26 else "") + chr(ord("a") + index % 26)


def read_remote(host: Hypervisor, spec: ImportSpec) -> ForeignVm:
    """Return the VM at a URL. The sizes of its disks are unknown."""
    with ExitStack() as stack:
        command = [require_program(FETCH), "--print-source", "-o", "null", *_input(spec, stack)]
        return parse_source(spec.src, _run(host, command, (), spec.timeout, lambda _text: None))


def parse_source(label: str, text: str) -> ForeignVm:
    """Return the VM in the output of virt-v2v --print-source. Devices are indented with a tab below their heading."""
    values: dict[str, str] = {}
    devices: dict[str, list[str]] = {}
    key = ""
    for line in text.splitlines():
        if line.startswith("\t"):
            devices.setdefault(key, []).append(line.strip())
        elif ":" in line:
            key, _colon, value = map(str.strip, line.partition(":"))
            values[key] = value
    vm = ForeignVm(values.get("source name", ""), convert=True)
    memory = number(label, "the memory", values.get("memory", "").partition(" ")[0], MAX_MEBIBYTES * 2**20)
    vm.options["memory"] = format_size(memory)
    topology = map(int, re.findall("[1-9][0-9]{0,3}", values.get("CPU topology", ""))[1:3])
    vm.set_cpus(number(label, "the number of CPUs", values.get("nr vCPUs", ""), MAX_VCPUS), *topology)
    vm.set_firmware(values.get("firmware") == "uefi", values.get("uefi secureboot") == "true")
    check_count(label, "disks", len(devices.get("disks", ())))
    vm.disks = [ForeignDisk(f"disk{index}", []) for index, _line in enumerate(devices.get("disks", ()), 1)]
    nics = filter(None, map(_NIC.fullmatch, devices.get("NICs", ())))
    vm.nics = [ForeignNic(nic[1], mac_option(label, nic[2] or "")) for nic in nics]
    for setting in (*devices.get("removable media", ()), *filter(values.get, ("CPU model", "display", "sound"))):
        vm.drop(setting)
    vm.drop("settings that virt-v2v does not report", "such as UUID, TPM, and limits")
    if "firmware" in vm.options:
        vm.drop_variables()
    return vm
