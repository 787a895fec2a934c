# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files with the firmware variables and the TPM state of a VM. libvirt copies them only with a running VM."""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from threading import Lock
from typing import Any

from ..._core.errors import KvmError
from ..._core.hypervisor import Hypervisor
from ..._domain.metadata import read_metadata
from ..._storage.contents.remote_files import temporary_pool
from ..._storage.gate.gate import ImageInUse, delete_volumes
from ..._storage.gate.new_volumes import create_volume, fill_volume
from ..._storage.volume.changes import volume_xml

TPM_STATE, _VARIABLES = "/var/lib/libvirt/swtpm", "/var/lib/libvirt/qemu/nvram"
# libvirt allows one pool for a directory, and VMs are changed in several threads.
_POOL_LOCK = Lock()


def has_state_files(domain: Any) -> bool:
    """Return whether a domain XML has firmware variables or a TPM."""
    return bool(domain.xpath("os/nvram | os[@firmware='efi'] | devices/tpm"))


def read_state_files(domain: Any) -> dict[str, bytes]:
    """Return the content of the existing state files of a VM by path. `domain` is its XML."""
    return {file: _read(file) for file in _state_files(domain) if file and os.path.exists(file)}


def _state_files(domain: Any) -> list[str]:
    files = [variables_file(domain)]
    if domain.find("devices/tpm/backend[@type='emulator']") is not None:
        files += map(str, Path(TPM_STATE, domain.findtext("uuid")).glob("tpm*/*.permall"))
    return files


def variables_file(domain: Any) -> str:
    """Return the file with the firmware variables, by default that of libvirt, or ""."""
    file = domain.xpath("string(os/nvram/source/@file)") or (domain.findtext("os/nvram") or "").strip()
    if domain.find("os[@firmware='efi']") is not None and not file:
        return f"{_VARIABLES}/{domain.findtext('name')}_VARS.fd"
    return str(file)


def is_named_after(file: str, vm: str) -> bool:
    """Return whether a file with firmware variables has the name that libvirt gives it for a VM."""
    return Path(file).stem == f"{vm}_VARS"


def variables_for(vm: str, file: str) -> str:
    """Return the default path for a VM's copy of a file with firmware variables."""
    original = Path(file)
    return f"{original.parent if original.stem.endswith('_VARS') else _VARIABLES}/{vm}_VARS{original.suffix}"


def set_variables_file(domain: Any, file: str) -> None:
    """Replace the path of the firmware variables in a domain XML, if it has one."""
    for node in domain.xpath("os/nvram/source[@file]"):
        node.set("file", file)
    for node in domain.xpath("os/nvram[not(source)][normalize-space()]"):
        node.text = file


def copy_variables(host: Hypervisor, file: str, domain: Any) -> None:
    """Give the stopped VM with this XML the firmware variables in another file, if that exists."""
    if os.path.exists(file):
        write_state_files(host, domain, {variables_file(domain): _read(file)})


def delete_variables(host: Hypervisor, vm: str, file: str) -> None:
    """Delete the former file with the firmware variables of a VM, unless another VM uses it."""
    folder, name = os.path.split(file)
    with _POOL_LOCK, temporary_pool(host, f"kvmops-state.{vm}", folder) as pool, suppress(ImageInUse):
        delete_volumes(host, [f"{pool}/{name}"], vm, assume_unused=True, replacing=True)


def _read(file: str) -> bytes:
    try:
        return Path(file).read_bytes()
    except OSError as error:
        raise KvmError(f"The file {file} cannot be read ({error.strerror}); run the module as root.") from error


def write_state_files(host: Hypervisor, domain: Any, contents: Mapping[str, bytes]) -> None:
    """Write the state files of a stopped VM to the host. Existing files are replaced. `domain` is its XML.

    libvirt sets their owner when the VM starts.
    """
    vm, tpm_state = domain.findtext("name"), f"{TPM_STATE}/{domain.findtext('uuid')}/"
    former_names = read_metadata(domain).get("former_names", ())
    for path, content in contents.items():
        # A snapshot can be older than a rename.
        file = variables_file(domain) if any(is_named_after(path, name) for name in former_names) else path
        if ".." in file.split("/") or not (file == variables_file(domain) or file.startswith(tpm_state)):
            raise KvmError(f"VM '{vm}': {file} is not one of its state files, so it was not written.")
        folder, name = os.path.split(file)
        with _POOL_LOCK, temporary_pool(host, f"kvmops-state.{vm}", folder) as pool:
            delete_volumes(host, [f"{pool}/{name}"], vm, assume_unused=True, replacing=True)
            fill_volume(host, create_volume(host, pool, volume_xml(name, len(content), "raw", mode="0600")), content)
