# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the lab program for a second lab, and find resources that a lab left on the machine."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

NAME = "kvmopstest"
PROGRAM = Path(__file__).resolve().parents[1] / "lab" / "lab"


class SecondLab:
    """The lab kvmopstest. It shares only the image cache with the default lab."""

    def __init__(self) -> None:
        self.environment = {**os.environ, "KVMOPS_LAB_NAME": NAME}
        self.state = Path(f"/var/lib/{NAME}-lab")

    def call(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run the program, and return the completed process."""
        return subprocess.run([PROGRAM, *arguments], env=self.environment, capture_output=True, text=True, check=False)

    def run(self, *arguments: str) -> str:
        """Run the program successfully, and return its output."""
        process = self.call(*arguments)
        assert process.returncode == 0, (
            f"lab {' '.join(arguments)} ended with {process.returncode}: {process.stdout}{process.stderr}"
        )
        return process.stdout

    def start(self, *arguments: str) -> subprocess.Popen[bytes]:
        """Start the program without waiting for it."""
        return subprocess.Popen([PROGRAM, *arguments], env=self.environment, stdout=subprocess.DEVNULL,
                                stderr=subprocess.DEVNULL, start_new_session=True)  # fmt: skip

    def execute(self, host: str, *arguments: str) -> str:
        """Run a command on a host, and return its stripped output."""
        return self.run("exec", host, *arguments).strip()

    def boot_id(self, host: str) -> str:
        return self.execute(host, "cat", "/proc/sys/kernel/random/boot_id")

    def succeeds(self, host: str, *arguments: str) -> bool:
        """Return whether a command on a host succeeds."""
        return self.call("exec", host, *arguments).returncode == 0

    def fence(self, action: str, target: int, by: str) -> str:
        """Run fence_ipmilan on the host `by` to control the power of another host. Return its output."""
        arguments = ["--ip=10.77.0.1", f"--ipport={6230 + target}", "--username=admin", "--lanplus", "--cipher=3"]
        password = (self.state / "bmc-password").read_text().strip()
        agent = ["fence_ipmilan", *arguments, f"--password={password}", f"--action={action}"]
        return self.call("exec", by, *agent).stdout  # the exit code is 2 if the status is OFF


def wait_until(condition: Callable[[], bool], seconds: float = 120.0) -> bool:
    """Return whether a condition becomes true within `seconds`."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.3)
    return True


def remaining_resources() -> dict[str, list[str]]:
    """Return all resources of the second lab on the machine, except its keys and logs."""
    resources = {
        "processes": sorted(_processes()),
        "mounts": [line for line in Path("/proc/self/mounts").read_text().splitlines() if NAME in line],
        "namespaces": sorted(path.name for path in Path("/run/netns").glob(f"{NAME}-*")),
        "links": [name for name in os.listdir("/sys/class/net") if name.startswith(("mgmt", "stor", "br-mgmt"))],
        "cgroups": [str(path) for path in Path("/sys/fs/cgroup").glob(f"**/{NAME}-lab")],
        "runtime": [str(path) for path in Path("/run").glob(f"{NAME}-*/*")],
        "disks": [str(path) for path in Path(f"/var/lib/{NAME}-lab").glob("hosts/*")],
    }
    return {resource_type: names for resource_type, names in resources.items() if names}


def _processes() -> list[str]:
    """Return the processes in the lab's cgroups, in its namespaces, or started by its program."""
    return [path.name for path in Path("/proc").iterdir() if path.name.isdigit() and _is_lab_process(path)]


def _is_lab_process(process: Path) -> bool:
    if process.name == str(os.getpid()):
        return False
    try:
        has_variable = f"KVMOPS_LAB_NAME={NAME}".encode() in (process / "environ").read_bytes().split(b"\0")
        return has_variable or f"/{NAME}-lab" in (process / "cgroup").read_text()
    except OSError:  # the process has ended
        return False


def remove_state() -> None:
    """Remove the keys and logs of the second lab, so that the next `up` starts only with the image cache."""
    shutil.rmtree(Path(f"/var/lib/{NAME}-lab"), ignore_errors=True)
