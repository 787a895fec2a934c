# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Progress of a task. The module writes it to a file, which the action plugin shows on the control node."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any, Callable

Report = Callable[[str], None]


def progress_option() -> dict[str, Any]:
    """Return the option `progress_file`. The doc fragment `progress` documents it."""
    return {"progress_file": {"type": "path"}}


@contextmanager
def progress_in(path: str | None) -> Iterator[Report]:
    """Provide a function that adds a line to a new file, which is deleted after the block.

    Errors are ignored, because a task does not depend on its progress.
    """
    file = -1
    with suppress(OSError):
        file = os.open(path or "", os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o644)

    def report(text: str) -> None:
        with suppress(OSError):
            os.write(file, f"{text}\n".encode())

    try:
        yield report
    finally:
        with suppress(OSError):
            os.close(file)
            os.unlink(path or "")
