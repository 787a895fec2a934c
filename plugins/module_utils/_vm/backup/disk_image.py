# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store the export of a disk as an image of a backup, in the way that suits the disk."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import BinaryIO

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._core.progress import Report
from ..._storage.blocks.layered_image import Layer, image_name, key_arguments, key_id, path_to
from ..._storage.gate.new_volumes import ENDS_WITH_RUN
from .image_writer import write_image
from .manifest import File
from .progress import Meter
from .sources import Choice
from .store import backing_name, checksum
from .transfer import CLUSTER, Export, Part, Progress, copy, read, served

# qemu-nbd does not wait for the storage. Its file is synchronized while the checksum is computed.
_WRITING = ("--cache=unsafe", "--discard=unmap", "--detect-zeroes=unmap")


class DiskImage:
    """The image of a disk, in an empty file of the target."""

    def __init__(self, host: Hypervisor, target: str, choice: Choice, file: BinaryIO) -> None:
        self._host, self._disk, self._file = host, choice.source, file
        self._label = f"the target {target} cannot be written; check that it is mounted and not full"
        self._backing = backing_name(choice.parent.backup, f"{self._disk.target}.qcow2") if choice.parent else ""
        self._layers = [Layer(path_to(file.fileno()), "qcow2", self._disk.secret)]
        self._stored: File | None = None

    def write(self, source: Export, progress: Progress) -> None:
        """Copy the disk. QEMU writes the image if it has to encrypt it, or to find the zeros of a raw disk."""
        if self._disk.secret or self._disk.layers[0].format != "qcow2":
            self.write_with_qemu(source, progress)
        else:
            self._write_in_one_pass(source, progress)

    def write_with_qemu(self, source: Export, progress: Progress) -> None:
        """Copy the disk through qemu-nbd. `finish` then reads the image again for its checksum."""
        with key_arguments(self._host, self._layers) as keys:
            self._create(source.size, keys)
            with served(self._host, self._label, [*keys, *_WRITING, image_name(self._layers, False)]) as sink:
                copy(source, sink, progress)

    def _write_in_one_pass(self, source: Export, progress: Progress) -> None:
        def data(parts: Iterable[Part]) -> Iterator[bytes]:
            return (buffer for _offset, _length, buffer in read(source, parts, progress))

        try:
            self._stored = write_image(self._file, source.size, self._backing, source.blocks(), data)
        except OSError as error:
            raise KvmError(f"{self._label} ({error.strerror})") from error

    def finish(self, report: Report, vm: str) -> File:
        """Return the size and the checksum, when the storage has the image. The disk is no longer needed."""
        if self._stored:
            self._run(
                f"the image of disk {self._disk.name} is damaged",
                ["qemu-img", "check", "-f", "qcow2", image_name(self._layers, False)],
            )
            return self._stored
        meter = Meter(report, f"{vm}: checksum of {self._disk.name}", os.fstat(self._file.fileno()).st_size)
        with ThreadPoolExecutor(1) as executor:
            synchronized = executor.submit(os.fsync, self._file.fileno())
            found = checksum(self._file, meter.advance)
            synchronized.result()
        return found

    def _create(self, size: int, keys: Sequence[str]) -> None:
        options, secret = f"compat=1.1,cluster_size={CLUSTER}", self._disk.secret
        options += f",encrypt.format=luks,encrypt.key-secret={key_id(secret)}" if secret else ""
        arguments = [*keys, "-o", options, *(["-u", "-b", self._backing, "-F", "qcow2"] if self._backing else [])]
        self._run(self._label, ["qemu-img", "create", "-f", "qcow2", *arguments, self._layers[0].path, str(size)])

    def _run(self, label: str, command: Sequence[str]) -> None:
        code, _output, error = self._host.run_unchecked([*ENDS_WITH_RUN, *command])
        if code:
            raise KvmError(f"{label} ({' '.join(error[:400].split())})")
