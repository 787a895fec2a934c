# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run modules in child processes, without Ansible and without state from earlier calls."""

from __future__ import annotations

import gc
import importlib
import json
import os
import pkgutil
import subprocess
import sys
import traceback
from collections.abc import Callable
from typing import Any

from ansible.module_utils.testing import patch_module_args

PLUGINS = "ansible_collections.kvmops.datacenter.plugins"
_ALWAYS = {"_ansible_remote_tmp": "/srv", "_ansible_keep_remote_files": False}


def start_libvirtd() -> None:
    """Start the separate libvirtd."""
    subprocess.run(["libvirtd", "--daemon"], stdin=subprocess.DEVNULL, check=True)


def import_all() -> None:
    """Import the collection once, because this takes longer than a call."""
    for folder in ("module_utils", "modules"):
        package = importlib.import_module(f"{PLUGINS}.{folder}")
        for module in pkgutil.walk_packages(package.__path__, f"{package.__name__}."):
            importlib.import_module(module.name)
    # Otherwise, the garbage collector of each child process copies the memory of this one.
    gc.freeze()


def call(module: str, **options: Any) -> dict[str, Any]:
    """Run a module, and return its result."""
    return call_prepared(lambda: None, module, options)


def call_prepared(prepare: Callable[[], None], module: str, options: dict[str, Any]) -> dict[str, Any]:
    """Run a module after `prepare` has run in its process. The result of a killed module is empty."""
    read_end, write_end = os.pipe()
    child = os.fork()
    if not child:
        _run(prepare, module, options, write_end)
    os.close(write_end)
    with open(read_end, encoding="utf-8") as pipe:
        output = pipe.read()
    os.waitpid(child, 0)
    return dict(json.loads(output or "{}"))


def _run(prepare: Callable[[], None], module: str, options: dict[str, Any], output: int) -> None:
    os.dup2(output, sys.stdout.fileno())
    try:
        prepare()
        with patch_module_args({**_ALWAYS, **options}):
            importlib.import_module(f"{PLUGINS}.modules.{module}").main()
    finally:
        if not isinstance(sys.exc_info()[1], SystemExit):
            print(json.dumps({"failed": True, "msg": f"defect: {traceback.format_exc()}"}))
        sys.stdout.flush()
        os._exit(0)
