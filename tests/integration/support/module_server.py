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
import pydoc
import re
import runpy
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import IO, Any

PACKAGE = "ansible_collections.kvmops.datacenter.plugins.modules"
_FUNCTIONS = (
    *(f"os.{name}" for name in ("mkdir", "rename", "fsync", "rmdir", "truncate", "unlink")),
    *("subprocess.Popen.wait", "libvirt_qemu.qemuMonitorCommand"),
)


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

    `last_call` is a regular expression. It can also name functions in `_FUNCTIONS` with their module. If it matches
    "with children", the child processes are killed first.
    Threads call libvirt one at a time. Otherwise, libvirt could still work on their calls when the next run starts.
    """
    lock, process = threading.RLock(), os.getpid()

    def wrap(name: str, method: Callable[..., Any]) -> Callable[..., Any]:
        def call(*args: Any, **keywords: Any) -> Any:
            nonlocal count
            if os.getpid() != process:
                return method(*args, **keywords)
            # A thread can wait for a server that needs the other threads to end.
            is_wait = name == "subprocess.Popen.wait"
            result = method(*args, **keywords) if is_wait else None
            with lock:
                result = result if is_wait else method(*args, **keywords)
                count -= bool(re.fullmatch(last_call, name))
                if count == 0:
                    kill(re.fullmatch(last_call, "with children") is not None)
                return result

        return call

    for name, owner, function in functions_for(last_call):
        setattr(owner, function, wrap(name, getattr(owner, function)))


def functions_for(last_call: str) -> Iterator[tuple[str, Any, str]]:
    """Yield the full name, the owner, and the name of all methods of libvirt, and of the functions of a pattern."""
    for class_name in ("virConnect", "virDomain", "virDomainSnapshot", "virStoragePool", "virStorageVol"):
        libvirt_class = getattr(sys.modules["libvirt"], class_name)
        for name, _method in inspect.getmembers(libvirt_class, inspect.isfunction):
            if not name.startswith("_"):
                yield f"{class_name}.{name}", libvirt_class, name
    for name in _FUNCTIONS:
        owner, _dot, function = name.rpartition(".")
        if re.escape(owner) in last_call and re.fullmatch(last_call, name):
            yield name, pydoc.locate(owner), function


def kill(with_children: bool) -> None:
    """Kill this process."""
    processes = (
        subprocess.run(["pgrep", "-P", str(os.getpid())], capture_output=True, check=False).stdout
        if with_children
        else b""
    )
    for process in (*map(int, processes.split()), os.getpid()):
        os.kill(process, signal.SIGKILL)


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
