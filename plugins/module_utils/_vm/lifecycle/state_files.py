# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files with the firmware variables and the TPM state of a VM. libvirt copies them only with a running VM."""

from __future__ import annotations

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._storage.usage.changes import volume_xml
from ..._storage.usage.gate import delete_volumes
from ..._storage.usage.new_volumes import create_volume, fill_volume
from ..._storage.usage.remote_files import temporary_pool

_TPM_STATE = "/var/lib/libvirt/swtpm"


def has_state_files(domain: Any) -> bool:
    """Return whether a domain XML has firmware variables or a TPM."""
    return bool(domain.xpath("os/nvram | os[@firmware='efi'] | devices/tpm"))


def read_state_files(domain: Any) -> dict[str, bytes]:
    """Return the content of the existing state files of a VM by path. `domain` is its XML."""
    return {file: _read(file) for file in _state_files(domain) if file and os.path.exists(file)}


def _state_files(domain: Any) -> list[str]:
    files = _variable_files(domain)
    if domain.find("devices/tpm/backend[@type='emulator']") is not None:
        files += map(str, Path(_TPM_STATE, domain.findtext("uuid")).glob("tpm*/*.permall"))
    return files


def _variable_files(domain: Any) -> list[str]:
    """Return the file with the firmware variables, by default that of libvirt."""
    file = domain.xpath("string(os/nvram/source/@file)") or (domain.findtext("os/nvram") or "").strip()
    if domain.find("os[@firmware='efi']") is not None and not file:
        return [f"/var/lib/libvirt/qemu/nvram/{domain.findtext('name')}_VARS.fd"]
    return [file]


def _read(file: str) -> bytes:
    try:
        return Path(file).read_bytes()
    except OSError as error:
        raise KvmError(f"The file {file} cannot be read ({error.strerror}); run the module as root.") from error


def write_state_files(host: Hypervisor, domain: Any, contents: Mapping[str, bytes]) -> None:
    """Write the state files of a stopped VM to the host. Existing files are replaced. `domain` is its XML.

    libvirt sets their owner when the VM starts.
    """
    vm, tpm_state = domain.findtext("name"), f"{_TPM_STATE}/{domain.findtext('uuid')}/"
    for file, content in contents.items():
        if ".." in file.split("/") or not (file in _variable_files(domain) or file.startswith(tpm_state)):
            raise KvmError(f"VM '{vm}': {file} is not one of its state files, so it was not written.")
        folder, name = os.path.split(file)
        with temporary_pool(host, f"kvmops-state.{vm}", folder) as pool:
            delete_volumes(host, [f"{pool}/{name}"], vm, assume_unused=True, replacing=True)
            fill_volume(host, create_volume(host, pool, volume_xml(name, len(content), "raw", mode="0600")), content)
