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
import sysconfig
from collections.abc import Iterable, Iterator
from pathlib import Path

from tools import pipsettings, pythons
from tools.testing.runner import Runner
from tools.testing.tally import Counts, of_junit

SYSTEM_PATH = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")
UNAVAILABLE = re.compile(r"sanity::(compile|empty-init|import|pslint|shellcheck)-python-[\d.]+ \(skipped\)")
# The oldest Python that the collection supports on hosts.
OLDEST = (3, 9)
LIBRARIES = ("--exclude", "plugins/module_utils/", "--exclude", "plugins/plugin_utils/")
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


def tracked(root: Path) -> list[str]:
    """Return all files that are in git, or would be added by `git add`."""
    command = ["git", "-C", str(root), "-c", f"safe.directory={root}", "ls-files", "-z"]
    done = subprocess.run([*command, "--cached", "--others", "--exclude-standard"], capture_output=True, check=False)
    if done.returncode:
        raise SystemExit(f"{root} is not a git repository. Clone the project with git.")
    return [name for name in os.fsdecode(done.stdout).split("\0") if name and (root / name).is_file()]


def of_collection(names: Iterable[str]) -> Iterator[str]:
    """Iterate over the files that users need. The linters check tests and tools, which would take half of the time."""
    return (name for name in names if not name.startswith(("tests/", "tools/")))


def copy_tree(root: Path, names: Iterable[str], target: Path) -> None:
    """Replace the directory `target` with a copy of these files, because ansible-test does not support symbolic links.

    The copy is a separate git repository. Otherwise, ansible-test uses the outer one, which ignores the directory.
    """
    shutil.rmtree(target, ignore_errors=True)
    for name in names:
        file = target / name
        file.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(root / name, file, follow_symlinks=False)
    subprocess.run(["git", "init", "--quiet", str(target)], check=True)


def pip_versions(site_packages: Path) -> set[str]:
    """Return the versions of pip that ansible-test installs."""
    source = site_packages / "ansible_test" / "_internal" / "python_requirements.py"
    return set(re.findall(r"\bpip='([\d.]+)'", source.read_text(encoding="utf-8")))


def prepare_home(home: Path, runner: Runner) -> None:
    """Create a home directory for ansible-test with the settings of pip, and with get-pip scripts."""
    cache = home / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    for version in pip_versions(Path(sysconfig.get_path("purelib"))):
        (cache / f"get_pip_{version.replace('.', '_')}.py").write_text(GET_PIP, encoding="utf-8")
    directory = home / ".config" / "pip"
    directory.mkdir(parents=True, exist_ok=True)
    settings = pipsettings.read(runner.bin / "python")
    (directory / "pip.conf").write_text(pipsettings.for_pip(settings), encoding="utf-8")


def supported() -> list[pythons.Python]:
    """Return the Python interpreters of this machine that hosts can have, the oldest first."""
    interpreters = [python for python in pythons.installed() if python.ensurepip and not python.in_venv]
    return sorted((python for python in interpreters if python.version >= OLDEST), key=lambda python: python.version)


def quick_runs() -> list[tuple[str, ...]]:
    """Return the options of the two runs of the quick tier, which leaves out the slowest tests.

    The test `import` starts Python for each file, so only the plugins are imported, with the oldest one. Instead of
    `pylint`, the stage lint has ruff and mypy.
    """
    oldest = ".".join(map(str, supported()[0].version[:2]))
    return [("--skip-test", "import", "--skip-test", "pylint"), ("--test", "import", "--python", oldest, *LIBRARIES)]


def search_path(runner: Runner) -> str:
    """Return a PATH with .venv, and the oldest and newest supported Python of this machine.

    ansible-test imports all modules with each Python that it finds. It fails with the shims of version managers.
    """
    interpreters = supported()
    directories = [str(Path(python.path).parent) for python in (*interpreters[:1], *interpreters[-1:])]
    return os.pathsep.join(dict.fromkeys([str(runner.bin), *directories, *SYSTEM_PATH]))


def drop_unavailable(counts: Counts) -> Counts:
    """Remove tests that were skipped because this machine lacks a Python version, or the collection such files."""
    return Counts(counts.passed, [name for name in counts.failed if not UNAVAILABLE.fullmatch(name)])


def sanity(runner: Runner) -> Counts:
    """Run all sanity tests with all Python versions of this machine. Each version counts separately."""
    tree = runner.root / "build" / "ansible_collections" / "kvmops" / "datacenter"
    home = runner.root / ".cache" / "ansible-test"
    prepare_home(home, runner)
    other_variables = {key: value for key, value in runner.env.items() if not key.startswith("ANSIBLE_")}
    env = {**other_variables, "HOME": str(home), "PATH": search_path(runner)}
    command = [str(runner.bin / "ansible-test"), "sanity", "--venv", "--junit", "--color", "no"]
    with (home / "lock").open("w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        copy_tree(runner.root, of_collection(tracked(runner.root)), tree)
        runs = zip(("sanity", "sanity-import"), quick_runs() if runner.quick else [()])
        code = max(runner.run(name, [*command, *options], cwd=tree, env=env) for name, options in runs)
        counts = of_junit((tree / "tests" / "output" / "junit").glob("*.xml"))
    return drop_unavailable(counts).with_exit(code, "ansible-test sanity")
