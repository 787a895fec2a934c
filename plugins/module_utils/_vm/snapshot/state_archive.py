# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes with the firmware variables and the TPM state of a snapshot."""

from __future__ import annotations

import io
import tarfile
from collections.abc import Mapping

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._libvirt.streams import download_bytes
from ..._storage.gate.new_volumes import create_volume, fill_volume
from ..._storage.volume.changes import require_volume, volume_xml


def write_state(host: Hypervisor, volume_ref: str, contents: Mapping[str, bytes]) -> None:
    """Write the files with the firmware variables and the TPM state to a new volume, as a tar archive."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for path, content in contents.items():
            member = tarfile.TarInfo(path)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    pool, _slash, name = volume_ref.partition("/")
    data = archive.getvalue()
    fill_volume(host, create_volume(host, pool, volume_xml(name, len(data), "raw", mode="0600")), data)


def read_state(host: Hypervisor, volume_ref: str) -> dict[str, bytes]:
    """Return the files in the archive of a snapshot by path."""
    pool, _slash, name = volume_ref.partition("/")
    data = download_bytes(host, require_volume(host, pool, name))
    try:
        with tarfile.open(fileobj=io.BytesIO(data)) as tar:
            members = [(member.name, tar.extractfile(member)) for member in tar.getmembers()]
            return {f"/{path.lstrip('/')}": file.read() for path, file in members if file}
    except tarfile.TarError as error:
        raise KvmError(f"Volume {volume_ref} with the firmware variables is damaged ({error}).") from error
