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
import inspect
import json
import os
import re
import runpy
import signal
import sys
import tempfile
import threading
from collections.abc import Callable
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
                if request["last_call"]:
                    kill_after_call(*request["last_call"])
                with testing.patch_module_args(request["arguments"]):
                    # Ends this process.
                    runpy.run_module(f"{PACKAGE}.{request['module']}", run_name="__main__", alter_sys=True)
            exit_code = os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])
            print(json.dumps([read(output), read(errors), exit_code]), flush=True)


def kill_after_call(last_call: str, count: int) -> None:
    """Kill this process when a method of libvirt ("class.method") has returned `count` times.

    `last_call` is a regular expression.
    Threads call libvirt one at a time. Otherwise, libvirt could still work on their calls when the next run starts.
    """
    lock = threading.RLock()

    def wrap(name: str, method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*args: Any, **keywords: Any) -> Any:
            nonlocal count
            with lock:
                result = method(*args, **keywords)
                count -= bool(re.fullmatch(last_call, name))
                if count == 0:
                    os.kill(os.getpid(), signal.SIGKILL)
                return result

        return call

    for class_name in ("virConnect", "virDomain", "virDomainSnapshot", "virStoragePool", "virStorageVol"):
        libvirt_class = getattr(sys.modules["libvirt"], class_name)
        for name, method in inspect.getmembers(libvirt_class, inspect.isfunction):
            if not name.startswith("_"):
                setattr(libvirt_class, name, wrap(f"{class_name}.{name}", method))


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
