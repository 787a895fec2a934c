# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ansible-test sanity on a copy of the collection, with the Python interpreters of this machine."""

from __future__ import annotations

import fcntl
import os
import re
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Iterable, Iterator
from pathlib import Path

from tools import pipsettings, pythons
from tools.files import tracked
from tools.link import NAMESPACE, ROOT
from tools.testing.tally import of_junit

SYSTEM_PATH = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")
# The oldest Python that the collection supports on hosts.
OLDEST = (3, 9)
CACHE = ROOT / ".cache" / "ansible-test"
PROGRAMS = Path(sys.executable).parent
GET_PIP = '''\
"""Replacement for get-pip.py that installs pip from the package index of this machine."""
import os
import subprocess
import sys

env = {key: value for key, value in os.environ.items() if key != "GET_PIP"}
pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
subprocess.check_call([sys.executable, "-m", "ensurepip"], env=env)
subprocess.check_call([*pip, *(word for word in sys.argv[1:] if "==" in word)], env=env)
'''


def of_collection(names: Iterable[str]) -> Iterator[str]:
    """Iterate over the files that users need. The linters check tests and tools, which would take half of the time."""
    return (name for name in names if not name.startswith(("tests/", "tools/")))


def copy_tree(root: Path, names: Iterable[str], target: Path) -> None:
    """Copy files to the directory `target`, because ansible-test does not support symbolic links."""
    for name in names:
        file = target / name
        file.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(root / name, file, follow_symlinks=False)
    subprocess.run(["git", "init", "--quiet", str(target)], check=True)


def pip_versions(site_packages: Path) -> set[str]:
    """Return the versions of pip that ansible-test installs."""
    source = site_packages / "ansible_test" / "_internal" / "python_requirements.py"
    return set(re.findall(r"\bpip='([\d.]+)'", source.read_text(encoding="utf-8")))


def prepare_home(home: Path) -> None:
    """Create a home directory for ansible-test with the settings of pip, and with get-pip scripts."""
    cache = home / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    for version in pip_versions(Path(sysconfig.get_path("purelib"))):
        (cache / f"get_pip_{version.replace('.', '_')}.py").write_text(GET_PIP, encoding="utf-8")
    directory = home / ".config" / "pip"
    directory.mkdir(parents=True, exist_ok=True)
    settings = pipsettings.read(PROGRAMS / "python")
    (directory / "pip.conf").write_text(pipsettings.for_pip(settings), encoding="utf-8")


def supported() -> list[pythons.Python]:
    """Return the Python interpreters of this machine that hosts can have, the oldest first."""
    interpreters = [python for python in pythons.installed() if python.ensurepip and not python.in_venv]
    return sorted((python for python in interpreters if python.version >= OLDEST), key=lambda python: python.version)


def search_path() -> str:
    """Return a PATH with .venv, and the oldest and newest supported Python of this machine.

    ansible-test imports all modules with each Python that it finds. It fails with the shims of version managers.
    """
    interpreters = supported()
    directories = [str(Path(python.path).parent) for python in (*interpreters[:1], *interpreters[-1:])]
    return os.pathsep.join(dict.fromkeys([str(PROGRAMS), *directories, *SYSTEM_PATH]))


def sanity(directory: Path, *options: str) -> None:
    """Run sanity tests on a copy in a directory, and fail if they find a problem."""
    tree = directory.joinpath(*NAMESPACE)
    copy_tree(ROOT, of_collection(tracked(ROOT)), tree)
    CACHE.mkdir(parents=True, exist_ok=True)
    other_variables = {key: value for key, value in os.environ.items() if not key.startswith("ANSIBLE_")}
    env = {**other_variables, "HOME": str(CACHE), "PATH": search_path()}
    command = [PROGRAMS / "ansible-test", "sanity", "--venv", "--junit", "--color", "no", *options]
    # The runs share the environments that ansible-test creates.
    with (CACHE / "lock").open("w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        prepare_home(CACHE)
        subprocess.run(command, cwd=tree, env=env, stdin=subprocess.DEVNULL, check=True)
    assert of_junit(tree.glob("tests/output/junit/*.xml")).passed
