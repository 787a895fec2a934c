# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create .venv with the packages for `make demo` or `make test`. Does nothing if they are installed.

Uses only the standard library, because it runs before any package is installed.
"""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import hashlib
import os
import shutil
import subprocess
import tempfile
import zipfile
from collections.abc import Iterator
from pathlib import Path

from tools import cloud_init, oslib, pipsettings, pythons

ROOT = Path(__file__).resolve().parents[1]
VENV = ROOT / ".venv"
# A second environment, with the oldest supported ansible-core.
OLDEST_VENV = VENV / "oldest"
CLOUDBASE_INIT = VENV / "cloudbase-init"
UV = "uv==0.13.8"
REQUIREMENTS = {"demo": "demo-requirements.txt", "test": "test-requirements.txt"}
AWX_REQUIREMENTS = "awx-requirements.txt"
OLDEST_REQUIREMENTS = "oldest-requirements.txt"
CLOUDBASE_REQUIREMENTS = "cloudbase-init-requirements.txt"
TEST_EXTRAS = (AWX_REQUIREMENTS, OLDEST_REQUIREMENTS, CLOUDBASE_REQUIREMENTS)
AWX_COLLECTION = "ansible_collections/awx/awx/"


def log(text: str) -> None:
    """Print a progress message."""
    print(f"==> {text}", flush=True)


def run(command: list[str], env: dict[str, str] | None = None) -> None:
    """Run a command, and exit if it fails."""
    try:
        subprocess.run(command, check=True, env=env)
    except (subprocess.CalledProcessError, OSError) as error:
        raise SystemExit(f"Command failed: {' '.join(command)} ({error}); see the output above.") from None


def fingerprint(profile: str, root: Path = ROOT) -> str:
    """Return a hash that changes if the environment of a profile must be updated."""
    parts = [str(root), UV, profile]
    files = (*REQUIREMENTS.values(), *TEST_EXTRAS)
    parts += [(root / name).read_text(encoding="utf-8") for name in files]
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()


def stamp(profile: str) -> Path:
    """Return the file that contains the fingerprint of the installed profile."""
    return VENV / f".{profile}.stamp"


def installed(profile: str) -> bool:
    """Return whether .venv has all packages of a profile."""
    with contextlib.suppress(OSError):
        return (VENV / "bin" / "python").exists() and stamp(profile).read_text() == fingerprint(profile)
    return False


def make_venv(python: str) -> None:
    """Create .venv with a Python interpreter and uv. An incomplete environment is replaced."""
    venv_stamp = VENV / ".venv.stamp"
    content = f"{ROOT}\n{UV}\n"
    if venv_stamp.exists() and venv_stamp.read_text() == content and os.access(VENV / "bin" / "python", os.X_OK):
        return
    log(f"Creating .venv with {python}")
    run([python, "-m", "venv", "--clear", str(VENV)])
    # -qq also hides warnings about unrelated settings of pip.
    run([str(VENV / "bin" / "python"), "-m", "pip", "install", "-qq", "--disable-pip-version-check", UV])
    venv_stamp.write_text(content)


def uv_environment() -> dict[str, str]:
    """Return the environment variables for uv: the package mirrors of pip, and no downloads of Python."""
    mirrors = pipsettings.for_uv(pipsettings.read(VENV / "bin" / "python"))
    defaults = {"UV_PYTHON_DOWNLOADS": "never", "UV_INDEX_STRATEGY": "unsafe-best-match", "UV_NO_PROGRESS": "1"}
    return {**mirrors, **defaults, **os.environ}


def install_packages(profile: str) -> None:
    """Install the Python packages of a profile into .venv."""
    log(f"Installing Python packages for make {profile} ({REQUIREMENTS[profile]})")
    target = ["--python", str(VENV / "bin" / "python"), "--requirement", str(ROOT / REQUIREMENTS[profile])]
    run([str(VENV / "bin" / "uv"), "pip", "install", *target], env=uv_environment())


def install_oldest_ansible() -> None:
    """Create .venv/oldest with the packages of a control node, and the oldest supported ansible-core."""
    log(f"Installing the oldest supported ansible-core ({OLDEST_REQUIREMENTS})")
    run([str(VENV / "bin" / "python"), "-m", "venv", "--clear", "--without-pip", str(OLDEST_VENV)])
    files = ["--requirement", str(ROOT / REQUIREMENTS["demo"]), "--overrides", str(ROOT / OLDEST_REQUIREMENTS)]
    run([str(VENV / "bin" / "uv"), "pip", "install", "--python", str(OLDEST_VENV), *files], env=uv_environment())


def install_cloudbase_init() -> None:
    """Install Cloudbase-Init into its own directory of .venv, where only its tests find it."""
    log(f"Installing Cloudbase-Init ({CLOUDBASE_REQUIREMENTS})")
    target = ["--python", str(VENV / "bin" / "python"), "--target", str(CLOUDBASE_INIT)]
    packages = ["--no-deps", "--requirement", str(ROOT / CLOUDBASE_REQUIREMENTS)]
    run([str(VENV / "bin" / "uv"), "pip", "install", *target, *packages], env=uv_environment())


def install_awx_collection() -> None:
    """Install awx.awx into .venv, without the other collections of its package. Ansible searches the path of Python."""
    log(f"Installing the collection awx.awx ({AWX_REQUIREMENTS})")
    site_packages = next(VENV.glob("lib/python*/site-packages"))
    pip = [str(VENV / "bin" / "python"), "-m", "pip", "download", "-qq", "--disable-pip-version-check", "--no-deps"]
    with tempfile.TemporaryDirectory() as directory:
        run([*pip, "--dest", directory, "--requirement", str(ROOT / AWX_REQUIREMENTS)])
        shutil.rmtree(site_packages / AWX_COLLECTION, ignore_errors=True)
        with zipfile.ZipFile(next(Path(directory).glob("*.whl"))) as wheel:
            wheel.extractall(site_packages, [name for name in wheel.namelist() if name.startswith(AWX_COLLECTION)])


@contextlib.contextmanager
def bootstrap_lock() -> Iterator[None]:
    """Lock this checkout against other bootstrap processes."""
    directory = ROOT / ".cache"
    directory.mkdir(exist_ok=True)
    with (directory / "bootstrap.lock").open("w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def bootstrap(profile: str) -> None:
    """Install missing OS packages, .venv, and its Python packages."""
    os_packages = oslib.packages(ROOT, profile)
    needs_cloud_init = profile == "test" and cloud_init.is_missing()
    if installed(profile) and not oslib.missing(os_packages) and not needs_cloud_init:
        return
    with bootstrap_lock():
        python = pythons.newest()
        oslib.install([*os_packages, *python.os_packages()], log)
        make_venv(python.path)
        install_packages(profile)
        if profile == "test":
            install_awx_collection()
            install_oldest_ansible()
            install_cloudbase_init()
        if needs_cloud_init:
            cloud_init.unpack(log)
        stamp(profile).write_text(fingerprint(profile))


def main() -> None:
    """Run the command line interface."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("profile", choices=sorted(REQUIREMENTS), help="make target to prepare for")
    try:
        bootstrap(parser.parse_args().profile)
    except (oslib.CannotInstall, pythons.NoPython) as error:
        raise SystemExit(str(error)) from None


if __name__ == "__main__":
    main()
