# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Less CPU time for Ansible runs: the archives of modules and their bytecode are created once, not for each run."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.integration.support.lab import Lab

CALLBACKS = Path(__file__).with_name("callback")
USERCUSTOMIZE = Path(__file__).with_name("usercustomize.py")
FOLDER = "$(python3 -m site --user-site)"
ADD_USER = """
id $0 || useradd --create-home $0
install -d -o $0 /home/$0/.ssh
install -o $0 -m 600 /root/.ssh/authorized_keys /home/$0/.ssh
echo "$0 ALL=(root) NOPASSWD: ALL" > /etc/sudoers.d/$0
"""


def add_user(lab: Lab, host: str) -> None:
    """Create the SSH user of the option --become, if it is set."""
    if "KVMOPS_TEST_USER" in os.environ:
        lab.exec(host, "sh", "-ec", ADD_USER, os.environ["KVMOPS_TEST_USER"])


def save_bytecode(lab: Lab, host: str) -> None:
    """Let a host keep the bytecode of modules."""
    script = f"mkdir -p {FOLDER} && cat > {FOLDER}/{USERCUSTOMIZE.name}"
    lab.exec(host, "sh", "-c", script, stdin=USERCUSTOMIZE.read_text(encoding="utf-8"))


@contextmanager
def saved_archives(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Let all Ansible runs in the block share the archives of modules."""
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("ANSIBLE_CALLBACK_PLUGINS", str(CALLBACKS))
        environment.setenv("ANSIBLE_CALLBACKS_ENABLED", "kvm_preload")
        environment.setenv("KVM_ARCHIVES", str(tmp_path_factory.mktemp("archives")))
        yield


@pytest.fixture(scope="package", autouse=True)
def saved_modules(lab: Lab, control_node: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Save archives and bytecode during the tests. Benchmarks measure runs without them."""
    for host in lab.hosts:
        add_user(lab, host)
        save_bytecode(lab, host)
    with saved_archives(tmp_path_factory):
        yield
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", f"rm -f {FOLDER}/{USERCUSTOMIZE.name}")
