# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that run while the module does other work. A thread waits for each of them."""

from __future__ import annotations

import os
import signal
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress

from ..._core.hypervisor import Hypervisor
from ..._storage.blocks.layered_image import path_to
from ..._storage.gate.new_volumes import ENDS_WITH_RUN

# The first line of the output is the ID of the process.
_REDIRECTED = ("sh", "-c", 'exec >>"$0" 2>&1 </dev/null; echo $$; exec "$@"')


class Program:
    """A program that has been started."""

    def __init__(self, result: Future[tuple[int, str, str]], output: int) -> None:
        self._result, self._output = result, output

    def has_ended(self, seconds: float = 0) -> bool:
        """Return whether it ends within a time."""
        return bool(wait([self._result], seconds).done)

    def code(self) -> int:
        """Wait for its exit code."""
        return self._result.result()[0]

    def _read(self) -> tuple[str, str, str]:
        return os.fsdecode(os.pread(self._output, os.fstat(self._output).st_size, 0)).partition("\n")

    def output(self) -> str:
        """Return what it has printed so far, with its errors."""
        return self._read()[2] or (self._result.result()[2] if self.has_ended() else "")

    def kill(self) -> None:
        """End it, unless it has ended."""
        while not self.has_ended():
            process, is_complete, _text = self._read()
            if is_complete:
                with suppress(ProcessLookupError):
                    os.kill(int(process), signal.SIGKILL)
            self.has_ended(60 if is_complete else 0.01)


@contextmanager
def in_background(host: Hypervisor, command: Sequence[str]) -> Iterator[Program]:
    """Start a program. It is killed at the end of the block, or with this process."""
    with tempfile.TemporaryFile() as output, ThreadPoolExecutor(1) as executor:
        words = [*ENDS_WITH_RUN, *_REDIRECTED, path_to(output.fileno()), *command]
        program = Program(executor.submit(host.run_unchecked, words), output.fileno())
        try:
            yield program
        finally:
            program.kill()
