# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Creation of ISO 9660 images with a few files, for example cloud-init seeds."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor

_PROGRAMS = ("xorrisofs", "genisoimage", "mkisofs")


def iso_image(host: Hypervisor, volume_id: str, files: Mapping[str, str], label: str = "a CD-ROM") -> bytes:
    """Return an ISO 9660 image with the given volume ID and files (text by name).

    `label` names the image in messages. Raise KvmError if the host has no program to create it.
    """
    program = next(filter(None, map(shutil.which, _PROGRAMS)), None)
    if program is None:
        raise KvmError(
            f"No program to create {label} is installed on this host; install the package xorriso or genisoimage."
        )
    with tempfile.TemporaryDirectory(prefix="kvmops-iso-") as directory:
        image, content = Path(directory, "image.iso"), Path(directory, "files")
        content.mkdir()
        for name, text in files.items():
            (content / name).write_text(text, encoding="utf-8")
        command = [program, "-quiet", "-o", str(image), "-volid", volume_id, "-joliet", "-rock", str(content)]
        # xorriso 1.5.4 crashes in about 0.1 % of the runs.
        if host.run_unchecked(command)[0]:
            host.run(command)
        return image.read_bytes()
