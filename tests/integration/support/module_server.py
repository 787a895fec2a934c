# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs modules on a lab host, each in a process of its own, without loading the libraries again for each of them.

Reads requests from standard input, one JSON object per line, and writes a line with the result of each. The modules are
in the directory of this file.
"""

from __future__ import annotations

import gc
import importlib
import json
import os
import runpy
import signal
import sys
import tempfile
from pathlib import Path
from typing import IO, Any

PACKAGE = "ansible_collections.kvmops.datacenter.plugins.modules"


def main() -> None:
    """Answer requests until standard input is closed."""
    # Python has added this directory to its path.
    from ansible.module_utils import testing

    # Loaded once for all modules.
    for library in ("libvirt", "lxml.etree", "ansible.module_utils.basic", *module_utils()):
        importlib.import_module(library)
    # Otherwise, the garbage collector of each new process copies the memory of this one.
    gc.freeze()
    for line in sys.stdin:
        request = json.loads(line)
        with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
            process = os.fork()
            if process == 0:
                redirect(output, errors)
                # SIGALRM ends the process without any clean-up. 0 means never.
                signal.setitimer(signal.ITIMER_REAL, request["killed_after"])
                with testing.patch_module_args(request["arguments"]):
                    # Ends this process.
                    runpy.run_module(f"{PACKAGE}.{request['module']}", run_name="__main__", alter_sys=True)
            os.waitpid(process, 0)
            print(json.dumps([read(output), read(errors)]), flush=True)


def module_utils() -> list[str]:
    """Return the names of the Python modules of the library."""
    root = Path(__file__).parent
    files = sorted(root.glob("ansible_collections/*/*/plugins/module_utils/**/[a-z]*.py"))
    return [".".join(file.relative_to(root).with_suffix("").parts) for file in files]


def redirect(output: IO[str], errors: IO[str]) -> None:
    """Connect the standard streams of this process to an empty input and these files."""
    with open(os.devnull) as empty:
        for number, file in enumerate((empty, output, errors)):
            os.dup2(file.fileno(), number)


def read(file: IO[Any]) -> str:
    """Return the content of a temporary file."""
    file.seek(0)
    return str(file.read())


if __name__ == "__main__":
    main()
