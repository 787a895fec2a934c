# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab with VM hosts. They get the bytecode of all modules, because compiling is slow under emulation."""

from __future__ import annotations

import subprocess
from functools import cache

from tests.integration.support.lab import SSH, Lab, run_lab
from tests.integration.support.modules import module_archive
from tests.integration.support.saved_modules import FOLDER, USERCUSTOMIZE

# The image links the directory of usercustomize.py to this one.
_BYTECODE = "/var/cache/kvmops-bytecode"
# The container has the same version of Python as the VM hosts. The names of the files are those of usercustomize.py.
_COMPILE = """
import importlib.util, io, marshal, sys, tarfile
with tarfile.open(fileobj=sys.stdin.buffer, mode="r|") as sources:
    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as output:
        for file in sources:
            if file.isfile() and file.name.endswith(".py"):
                source = sources.extractfile(file).read()
                code = marshal.dumps(compile(source, file.name, "exec"))
                entry = tarfile.TarInfo(importlib.util.source_hash(source).hex())
                entry.size = len(code)
                output.addfile(entry, io.BytesIO(code))
"""
# usercustomize.py is for the archives of Ansible. The module server imports the same sources from files.
_FOR_FILES = """
import importlib.machinery
importlib.machinery.SourceFileLoader.source_to_code = lambda _self, source, path, **_: load_or_compile(path, source)
"""


class EmulatedLab(Lab):
    """The container h1, which serves storage, and the VM hosts that have been started."""

    def start(self, *hosts: str) -> None:
        """Start VM hosts. Those with lower numbers must be running."""
        run_lab("up", "--hosts=1", f"--vm={max(hosts).removeprefix('v')}")
        customization = USERCUSTOMIZE.read_text(encoding="utf-8") + _FOR_FILES
        for host in hosts:
            subprocess.run(self.ssh(host, "tar", "-xmC", _BYTECODE), input=_bytecode(), check=True)
            self.exec(host, "sh", "-ec", f"d={FOLDER}; mkdir -p $d; cat > $d/{USERCUSTOMIZE.name}", stdin=customization)

    def reboot(self, host: str, *command: str, timeout: float = 1800) -> None:
        super().reboot(host, *command, timeout=timeout)

    def _boot_id(self, host: str) -> str:
        """A login can take a minute while the host boots."""
        options = ("-oControlPath=none", "-oConnectTimeout=120", "-oServerAliveInterval=15")
        command = [SSH, *options, host, "--", "cat /proc/sys/kernel/random/boot_id"]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False).stdout


@cache
def _bytecode() -> bytes:
    """Return an archive with the bytecode of the modules, and of all that they import."""
    command = Lab().ssh("h1", "python3", "-c", _COMPILE)
    return subprocess.run(command, input=module_archive(), capture_output=True, check=True).stdout
