# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a separate libvirtd on a lab host, and a program that runs random cases with it."""

from __future__ import annotations

import io
import json
import subprocess
import tarfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import ansible

from tests.integration.support.lab import Lab

ROOT = Path(__file__).parents[2]
_START = Path(__file__).parent / "on_host" / "start.sh"
_TEST_CODE = ("tests/property/on_host", "tests/sequences/on_host", "tests/integration/support/module_server.py")
_NAMESPACES = ("unshare", "--mount", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc")


class PrivateHost:
    """The running program. `close` ends it.

    `program` is a Python module with its arguments. It uses the plugins of `checkout`. With `network`, it can reach
    the other lab hosts.
    """

    def __init__(
        self, lab: Lab, program: Sequence[str], host: str = "h3", checkout: Path = ROOT, network: bool = False
    ) -> None:
        self.name = host
        code = _archive(checkout)
        script = ("sh", "-c", _START.read_text(encoding="utf-8"), "start", str(len(code)), *program)
        command = lab.ssh(host, *_NAMESPACES, *(() if network else ("--net",)), *script)
        self._program = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._send(code)

    def _send(self, data: bytes) -> None:
        assert self._program.stdin
        self._program.stdin.write(data)
        self._program.stdin.flush()

    def request(self, *request: Any) -> Any:
        """Send a request to the program, and return its answer. Both are a line of JSON."""
        assert self._program.stdout
        self._send(f"{json.dumps(request)}\n".encode())
        answer = self._program.stdout.readline()
        assert answer, f"The program on {self.name} has ended; see its error output above."
        return json.loads(answer)

    def close(self) -> None:
        """End the program and libvirtd."""
        self._program.communicate(timeout=60)


def _archive(checkout: Path) -> bytes:
    """Return a tar archive with the Python code for the host."""
    collection = Path("ansible_collections/kvmops/datacenter")
    with io.BytesIO() as file:
        with tarfile.open(fileobj=file, mode="w") as archive:
            # module_utils read the path of the package ansible, so it must be a regular package.
            archive.addfile(tarfile.TarInfo("ansible/__init__.py"))
            archive.add(Path(ansible.__file__).parent / "module_utils", "ansible/module_utils", filter=_source)
            archive.add(checkout / "plugins", str(collection / "plugins"), filter=_source)
            for path in _TEST_CODE:
                archive.add(ROOT / path, path, filter=_source)
        return file.getvalue()


def _source(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    return None if entry.name.endswith("__pycache__") else entry
