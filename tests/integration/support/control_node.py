# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of pytest that select how the tests start Ansible: its version, the collection, and the SSH user.

They set environment variables, so they apply to all programs of Ansible, but not to the fixture `run_module`.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tools.bootstrap import OLDEST_VENV, ROOT

OPTIONS = {
    "--oldest-ansible": "run playbooks with the oldest supported ansible-core",
    "--archive": "run playbooks from the built archive of the collection, installed outside the checkout",
    "--become": "run playbooks as an unprivileged SSH user with sudo",
}


@pytest.fixture(scope="session", autouse=True)
def control_node(pytestconfig: pytest.Config, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Apply the options."""
    with configured([name for name in OPTIONS if pytestconfig.getoption(name)], tmp_path_factory):
        yield


@contextmanager
def configured(options: Collection[str], tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Apply some of the options in the block."""
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
        if "--oldest-ansible" in options:
            assert OLDEST_VENV.is_dir(), f"{OLDEST_VENV}: the environment is missing; run make venv."
            environment.setenv("PATH", str(OLDEST_VENV / "bin"), prepend=os.pathsep)
        if "--archive" in options:
            environment.setenv("ANSIBLE_COLLECTIONS_PATH", str(install(tmp_path_factory.mktemp("collections"))))
        if "--become" in options:
            environment.setenv("ANSIBLE_VARS_PLUGINS", str(Path(__file__).with_name("vars")))
            environment.setenv("KVMOPS_TEST_USER", "operator1")
        yield


def install(directory: Path) -> Path:
    """Build the collection, and install the archive in a directory, which is returned."""
    galaxy = {"cwd": directory, "env": {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(directory)}, "input": b""}
    subprocess.run(["ansible-galaxy", "collection", "build", ROOT], check=True, capture_output=True, **galaxy)
    (archive,) = directory.glob("*.tar.gz")
    subprocess.run(["ansible-galaxy", "collection", "install", archive], check=True, capture_output=True, **galaxy)
    return directory
