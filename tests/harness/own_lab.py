# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A separate lab for each pytest-xdist worker. All labs use the same host names and addresses, in isolated networks."""

from __future__ import annotations

import ctypes
import fcntl
import os
import subprocess
from functools import cache
from pathlib import Path

from kvmlab.network import NETNS
from kvmlab.settings import Lab
from tools.testing.parts import worker_lab

_CLONE_NEWNS = 0x00020000


def pytest_load_initial_conftests() -> None:
    """Name the lab of this process, before the tests import its settings."""
    number = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    if number:
        os.environ["KVMOPS_LAB_NAME"] = worker_lab(Lab.from_environment(os.environ).name, number)


@cache
def enter() -> None:
    """Mount the files of the lab at the paths in inventories/lab, for this process and its child processes."""
    lab, default = Lab.from_environment(os.environ), Lab.from_environment({})
    if lab.name == default.name:
        return
    _share_network_namespaces()
    if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWNS):
        raise OSError(ctypes.get_errno(), "This process cannot have mounts of its own; run the tests as root.")
    for source, target in ((lab.run, default.run), (lab.state, default.state)):
        source.mkdir(exist_ok=True)
        target.mkdir(exist_ok=True)
        _mount("--make-slave", next(parent for parent in target.parents if parent.is_mount()))
        _mount("--bind", source, target)
    # Otherwise, Ansible would reuse SSH connections to hosts with the same names in other labs.
    os.environ["ANSIBLE_SSH_CONTROL_PATH_DIR"] = str(lab.ansible_sockets)


def _share_network_namespaces() -> None:
    """Prepare the directory as `ip netns add` does, so that other processes can reach a lab that this one starts."""
    NETNS.mkdir(exist_ok=True)
    directory = os.open(NETNS, os.O_RDONLY)
    fcntl.flock(directory, fcntl.LOCK_EX)
    if subprocess.call(["mountpoint", "--quiet", NETNS]):
        _mount("--rbind", NETNS, NETNS)
    _mount("--make-rshared", NETNS)
    os.close(directory)


def _mount(*arguments: str | Path) -> None:
    subprocess.run(["mount", *arguments], check=True)
