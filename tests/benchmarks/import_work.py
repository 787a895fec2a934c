# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Import an OVA, and convert its large disk with qemu-img, on a host.

Input: JSON with the name of the VM, the OVA, and the number of turns. Output: JSON with lists of durations in seconds,
and the peak memory in KiB of the module and of its programs.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tarfile
import time

MODULE = "ansible_collections.kvmops.datacenter.plugins.modules."
COPY = "/var/lib/libvirt/images/bench-import-copy"


def measure(command, stdin=""):
    """Return the duration and the peak memory of a command."""
    os.sync()
    start = time.monotonic()
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    process.stdin.write(stdin)
    process.stdin.close()
    output = process.stdout.read()
    _pid, status, usage = os.wait4(process.pid, 0)
    assert not status, output
    return time.monotonic() - start, usage.ru_maxrss


def module(name, /, **options):
    """Run a module in a new Python process, as Ansible does."""
    return measure([sys.executable, "-m", MODULE + name], json.dumps({"ANSIBLE_MODULE_ARGS": options}))


def main():
    params = json.load(sys.stdin)
    with tarfile.open(params["src"]) as archive:
        disk = max(archive, key=lambda member: member.size)
    file = {"driver": "file", "filename": params["src"]}
    image = {"driver": "qcow2", "file": {"driver": "raw", "offset": disk.offset_data, "size": disk.size, "file": file}}
    results = {"alone": [], "import": [], "memory": []}
    for turn in range(params["turns"]):
        for method in ("alone", "import") if turn % 2 else ("import", "alone"):
            if method == "alone":
                command = ["qemu-img", "convert", "-t", "none", "-O", "qcow2", f"json:{json.dumps(image)}", COPY]
                seconds, _memory = measure(command)
                os.unlink(COPY)
            else:
                seconds, memory = module("kvm_import", src=params["src"], networks={"*": "default"}, identity="new")
                results["memory"].append(memory)
                module("kvm_vm", name=params["name"], state="absent", remove_disks=True, trash_days=0)
            results[method].append(seconds)
    json.dump(results, sys.stdout)


if __name__ == "__main__":
    main()
