# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run programs, show and log their output, and stop them with their child processes."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, BinaryIO

# Seconds between the signal that asks a program to stop, and SIGKILL.
GRACE = 60.0
POLL = 0.2
# Maximum seconds for a program, such as all tests of a directory on a busy machine, in the quick and the full tier.
QUICK_LIMIT, LIMIT = 3600.0, 12 * 3600.0
TIMED_OUT = 124
SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Interrupted(Exception):
    """The run was stopped by a signal."""


class NotStarted(Exception):
    """A program could not be started."""


def on_signal(number: int, _frame: object) -> None:
    """Raise Interrupted, so that `finally` blocks run."""
    raise Interrupted(signal.Signals(number).name)


@contextlib.contextmanager
def signals_as_exceptions() -> Iterator[None]:
    """Raise Interrupted on SIGINT, SIGTERM, and SIGHUP in this block."""
    before = {number: signal.signal(number, on_signal) for number in SIGNALS}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


@contextlib.contextmanager
def signals_deferred() -> Iterator[None]:
    """Raise Interrupted only after this block, so that a program that is being started is always stopped."""
    pending: list[int] = []
    numbers = [number for number in SIGNALS if signal.getsignal(number) is on_signal]
    for number in numbers:
        signal.signal(number, lambda number, _frame: pending.append(number))
    try:
        yield
    finally:
        for number in numbers:
            signal.signal(number, on_signal)
        if pending:
            signal.raise_signal(pending[0])


@contextlib.contextmanager
def signals_ignored() -> Iterator[None]:
    """Ignore SIGINT, SIGTERM, and SIGHUP in this block."""
    before = {number: signal.signal(number, signal.SIG_IGN) for number in SIGNALS}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def ensure_output() -> None:
    """Redirect output to /dev/null if the terminal was closed, so that print() does not fail."""
    try:
        print(flush=True)
    except OSError:
        null = os.open(os.devnull, os.O_WRONLY)
        for stream in (sys.stdout, sys.stderr):
            os.dup2(null, stream.fileno())


def stop(process: subprocess.Popen[bytes], grace: float = GRACE) -> None:
    """Stop a program and its process group with SIGINT, and after `grace` seconds with SIGKILL."""
    if process.poll() is not None:
        return
    for number, timeout in ((signal.SIGINT, grace), (signal.SIGKILL, 10.0)):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, number)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(timeout)


def lower_priority(pid: int, niceness: int) -> None:
    """Set the niceness of a process and of its session, which Linux schedules as a group (autogroup)."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, pid, max(niceness, os.getpriority(os.PRIO_PROCESS, pid)))
        Path(f"/proc/{pid}/autogroup").write_text(str(niceness), encoding="ascii")


def show(process: subprocess.Popen[bytes], log: BinaryIO, limit: float) -> int:
    """Print the log of a program until it ends, and return its exit code.

    Reads a log instead of a pipe, because daemons that the program has started can keep its output open. After `limit`
    seconds, the program is stopped, and the exit code is 124.
    """
    end = time.monotonic() + limit
    while True:
        code = process.poll()
        if code is None and time.monotonic() > end:
            stop(process)
            code = TIMED_OUT
        sys.stdout.buffer.write(log.read())
        sys.stdout.flush()
        if code is not None:
            return code
        time.sleep(POLL)


class Runner:
    """Runs the programs of stages in the root directory of the checkout, with the tools of .venv."""

    def __init__(self, root: Path, collections: Path, niceness: int = 0, quick: bool = False) -> None:
        """Prepare logs and environment. `collections` is the value for ANSIBLE_COLLECTIONS_PATH.

        With `quick`, stages only run their tests of the quick tier.
        """
        self.root = root
        self.niceness = niceness
        self.quick = quick
        self.logs = root / ".cache" / "logs"
        self.logs.mkdir(parents=True, exist_ok=True)
        # The tests append the modules, roles, and playbooks that they run in the lab.
        self.usage = self.logs / "usage.txt"
        self.bin = root / ".venv" / "bin"
        self.env = {
            **os.environ,
            "PATH": f"{self.bin}{os.pathsep}{os.environ.get('PATH', os.defpath)}",
            "ANSIBLE_CONFIG": str(root / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(collections),
            "KVMOPS_USAGE": str(self.usage),
            "PYTHONUNBUFFERED": "1",
            # Allow bytecode files, because the tests start some programs hundreds of times.
            "PYTHONDONTWRITEBYTECODE": "",
        }

    def log(self, name: str) -> Path:
        """Return the path of a log file."""
        return self.logs / f"{name}.log"

    def fresh(self, name: str) -> Path:
        """Return the path for a result file, and delete the file of an earlier run."""
        file = self.logs / name
        file.unlink(missing_ok=True)
        return file

    def run(self, name: str, command: Sequence[str | Path], **options: Any) -> int:
        """Run a command, print its output, write it to the log `name`, and return its exit code.

        Options are `cwd`, `env`, and `limit` in seconds. The exit code is 127 if the program cannot be started.
        """
        limit = options.pop("limit", QUICK_LIMIT if self.quick else LIMIT)
        try:
            with self.started(name, command, **options) as process, self.log(name).open("rb") as log:
                return show(process, log, limit)
        except NotStarted as error:
            print(error, flush=True)
            return 127

    @contextlib.contextmanager
    def started(
        self, name: str, command: Sequence[str | Path], cwd: Path | None = None, env: Mapping[str, str] | None = None
    ) -> Iterator[subprocess.Popen[bytes]]:
        """Start a command that writes to the log `name`, and stop it at the end of the block. Raises NotStarted.

        Each command has its own directory for the SSH connections of Ansible. A persistent connection to a host of an
        earlier lab would block it.
        """
        with (
            tempfile.TemporaryDirectory(prefix="kvmops-ssh-", ignore_cleanup_errors=True) as sockets,
            self.log(name).open("wb") as log,
            contextlib.ExitStack() as stack,
        ):
            environment = {**(env or self.env), "ANSIBLE_SSH_CONTROL_PATH_DIR": sockets}
            with signals_deferred():
                process = self._start([str(argument) for argument in command], log, cwd or self.root, environment)
                stack.callback(stop, process)
            yield process

    def _start(self, argv: list[str], log: BinaryIO, cwd: Path, env: Mapping[str, str]) -> subprocess.Popen[bytes]:
        """Start a program in its own session, so that its child processes can be stopped as well."""
        try:
            process = subprocess.Popen(
                argv,
                cwd=cwd,
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        except OSError as error:
            raise NotStarted(f"{argv[0]} cannot be started: {error}") from None
        if self.niceness:
            lower_priority(process.pid, self.niceness)
        return process
