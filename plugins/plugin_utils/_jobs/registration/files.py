# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files on the control node. None of these functions replaces what exists."""

from __future__ import annotations

import os
from pathlib import Path
from tempfile import NamedTemporaryFile


def create_file(path: Path, text: str, mode: int) -> None:
    """Create a file with its whole content at once. Raise FileExistsError if it exists."""
    path.parent.mkdir(parents=True, exist_ok=True)
    # Ansible does not read hidden files as inventory.
    with NamedTemporaryFile("w", encoding="utf-8", dir=path.parent, prefix=".") as file:
        file.write(text)
        file.flush()
        os.fchmod(file.fileno(), mode)
        os.fsync(file.fileno())
        os.link(file.name, path)


def append_line(path: Path, line: str) -> None:
    """Add a line to a file of ssh, whose last line may have no end."""
    path.parent.mkdir(0o700, parents=True, exist_ok=True)
    is_open = path.exists() and path.read_bytes()[-1:] not in (b"", b"\n")
    with open(path, "a", encoding="utf-8") as file:
        file.write(f"\n{line}\n" if is_open else f"{line}\n")
