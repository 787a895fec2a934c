# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make demo`: create a datacenter with three hosts on this machine, log in to its guests, and show its report.

Runs only commands that a user can run.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import yaml

from tools.link import ROOT

BIN = Path(os.path.relpath(Path(sys.executable).parent, ROOT))
INVENTORY = "inventories/lab"
LAB = "tests/lab/lab"
PAGE = ROOT / "build" / "demo" / "report.html"
# Seconds between progress messages of a step.
PROGRESS_INTERVAL = 15
ANSWER = re.compile(r"^(?P<guest>\S+) \| \w+ \| rc=0 >>\n(?P<hostname>\S+)$", re.MULTILINE)

NEXT = """
Next steps:
  .venv/bin/ansible -i inventories/lab tag_web -m raw -a 'cat /etc/os-release'    # run a command on all web guests
  .venv/bin/ansible-inventory -i inventories/lab --graph                          # show all hosts and groups
  tests/lab/lab ssh h1 virsh list                                                 # run a command on a KVM host
  Edit inventories/lab/group_vars/kvm_hosts.yml, check the changes, and apply them:
  .venv/bin/ansible-playbook -i inventories/lab kvmops.datacenter.site --check --diff
  .venv/bin/ansible-playbook -i inventories/lab kvmops.datacenter.site
  make lab-down                                                                   # stop the lab
"""


@contextmanager
def progress_messages(elapsed: Callable[[], float]) -> Iterator[None]:
    """Print the elapsed time regularly while the block runs."""
    done = threading.Event()

    def print_progress() -> None:
        while not done.wait(PROGRESS_INTERVAL):
            print(f"    … {elapsed():.0f} s", flush=True)

    thread = threading.Thread(target=print_progress, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


class Demo:
    """Runs the steps of the demo, and measures their time."""

    def __init__(self) -> None:
        self.timings: list[tuple[str, float]] = []
        self.env = {**os.environ, "PATH": f"{ROOT / BIN}{os.pathsep}{os.environ['PATH']}", "PYTHONUNBUFFERED": "1"}

    def step(self, title: str, command: Sequence[str], capture: bool = False) -> str:
        """Run a command. With `capture`, return its output. Otherwise, exit if it fails."""
        print(f"\n==> {title}: {shlex.join(command)}", flush=True)
        start = time.monotonic()
        with progress_messages(lambda: time.monotonic() - start):
            done = subprocess.run(
                command,
                cwd=ROOT,
                env=self.env,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE if capture else None,
                text=True,
                check=False,
            )
        self.timings.append((title, time.monotonic() - start))
        print(done.stdout or "", end="", flush=True)
        if done.returncode and not capture:
            raise SystemExit(
                f"Demo: step '{title}' failed with exit code {done.returncode}; see the output above. "
                "To start again, run make lab-down, then make demo."
            )
        return done.stdout or ""

    def show_timings(self) -> None:
        """Print the time of each step, and the total."""
        print("\n==> Timings")
        for title, seconds in [*self.timings, ("Total", sum(seconds for _title, seconds in self.timings))]:
            print(f"    {title:<28} {seconds:6.1f} s")


def expected_guests(root: Path = ROOT) -> set[str]:
    """Return the names of the VMs in the inventory of the lab."""
    variables = yaml.safe_load((root / INVENTORY / "group_vars" / "kvm_hosts.yml").read_text(encoding="utf-8"))
    return {vm["name"] for vm in variables["kvm_vms"]}


def reachable_guests(output: str) -> set[str]:
    """Return the guests that answered with their own host name."""
    return {answer["guest"] for answer in ANSWER.finditer(output) if answer["guest"] == answer["hostname"]}


def check_reachable(expected: set[str], reachable: set[str]) -> None:
    """Exit if a guest is not reachable."""
    missing = sorted(expected - reachable)
    if missing:
        raise SystemExit(
            f"Demo: {len(missing)} of {len(expected)} guests cannot be reached over SSH: {', '.join(missing)}. "
            "Run make demo again. If this does not help, run make lab-down first."
        )
    print(f"\nAll {len(expected)} guests were reached over SSH.")


def show_report(demo: Demo, playbook: str) -> None:
    """Show the report, and write its page. The demo runs as root, so the page is made readable for the browser."""
    PAGE.parent.mkdir(parents=True, exist_ok=True)
    variables = json.dumps({"kvm_report_dest": str(PAGE.parent)})
    demo.step(
        "Show the report", [playbook, "-i", f"{INVENTORY}/hosts.yml", "kvmops.datacenter.report", "-e", variables]
    )
    PAGE.chmod(0o644)


def main() -> None:
    """Run the demo."""
    demo, playbook = Demo(), str(BIN / "ansible-playbook")
    demo.step("Start three bare hosts", [LAB, "up", "--bare"])
    # Only the hosts: the inventory plugin for the VMs would warn that they have no libvirt yet.
    site = [playbook, "-i", f"{INVENTORY}/hosts.yml", "kvmops.datacenter.site"]
    demo.step("Create the datacenter", [*site, "-e", "kvm_monitoring=true"])
    command = [str(BIN / "ansible"), "-i", INVENTORY, "kvm_guests"]
    output = demo.step(
        "Log in to all guests", [*command, "-m", "ansible.builtin.raw", "-a", "hostname; uptime"], capture=True
    )
    show_report(demo, playbook)
    demo.show_timings()
    check_reachable(expected_guests(), reachable_guests(output))
    print(NEXT)
    print(f"See the datacenter in a browser: {PAGE}")


if __name__ == "__main__":
    main()
