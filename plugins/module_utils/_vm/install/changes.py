# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes that install a VM: write, start, wait for, and clean up its installer."""

from __future__ import annotations

import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..._core.errors import KvmError, WaitTimeoutError
from ..._core.hypervisor import Hypervisor
from ..._core.libs import libvirt
from ..._core.plan import Change
from ..._core.wait import wait_for
from ..._domain.devices.lookup import device_class
from ..._domain.metadata import INSTALLED_FROM, edit_metadata, read_metadata
from ..._domain.properties.domain_properties import DomainProperties
from ..._libvirt.domain_status import has_stopped, status_of
from ..._storage.gate.gate import delete_volumes
from ..._storage.media.extract import extracted, initrd_with
from ..._storage.media.iso_image import iso_image
from ..._storage.volume.changes import WriteVolume, require_volume
from ..._xml.xml import insert_after_siblings, to_xml
from ..changes.config import SetMetadata
from ..changes.power import PowerTransition
from ..current.state import config_of, require_domain

_POLL_INTERVAL = 1.0


@dataclass(frozen=True)
class WriteInstaller(Change):
    """Write a volume that a VM is installed from.

    The volume contains the file `source_file` of the installation medium `image`. If that is an initial RAM disk, the
    `files` of the script are added to it. Without `source_file`, the volume is an ISO image with only these files. They
    can contain secrets, so plans, diffs, errors, and the repr do not show them.
    """

    pool: str
    volume: str
    image: str
    source_file: str
    files: Mapping[str, str] = field(default_factory=dict, repr=False)
    vm: str = ""

    @property
    def label(self) -> str:
        """Return a description of the content."""
        return f"{self.source_file} of {self.image}" if self.source_file else "answer file of the installer"

    @property
    def summary(self) -> str:
        answers = " with the answer file" if self.source_file and self.files else ""
        return f"write {self.label}{answers} to volume {self.volume} in pool {self.pool}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        """Return the new volume, without the content of the files."""
        return f"volume {self.pool}/{self.volume}", None, self.label

    def apply(self, host: Hypervisor) -> None:
        """Write the volume with mode 0600 (virStorageVolUpload). libvirt grants QEMU access while the VM runs."""
        content = self._content(host)
        WriteVolume(self.pool, self.volume, content, self.label, mode="0600", vm=self.vm).apply(host)

    def _content(self, host: Hypervisor) -> bytes:
        if not self.source_file:
            return iso_image(host, "ANSWERS", self.files)
        with tempfile.TemporaryDirectory(prefix="kvmops-install-") as scratch:
            (path,) = extracted(host, self.image, [self.source_file], scratch)
            with open(path, "rb") as file:
                content = file.read()
        return initrd_with(content, self.files) if self.files else content


class StartInstaller(PowerTransition):
    """Start the VM once from its installer. The VM stops when the guest restarts at the end of the installation."""

    summary, after, creates_process = "start the installation", "installing", True

    def apply(self, host: Hypervisor) -> None:
        """Record the start in the metadata, then start the VM (virDomainCreateXML).

        The order is important: an installer that runs without a record would be started again by the next run, and
        overwrite the installed system.
        """
        domain = require_domain(host, self.vm)
        if domain.isActive():
            raise KvmError(f"VM '{self.vm}' was started by another process during this run; run the play again.")
        domain_xml = config_of(domain)
        installation = read_metadata(domain_xml).get("installation")
        if not installation:
            raise KvmError(f"VM '{self.vm}': the installation was cancelled during this run; run the play again.")
        started = {**installation, "begun": True}
        self._record(host, installation, started)
        edit_metadata(domain_xml, {"installation": started})
        _boot_installer(host, domain_xml, installation)
        try:
            host.connection.createXML(to_xml(domain_xml), 0)
        except libvirt.libvirtError:
            self._record(host, started, installation)
            raise

    def _record(self, host: Hypervisor, before: Any, after: Any) -> None:
        SetMetadata(self.vm, "installation", before, after).apply(host)


def _boot_installer(host: Hypervisor, domain_xml: Any, installation: Mapping[str, Any]) -> None:
    """Edit the domain XML to boot the installer, and to stop the VM when the guest restarts or powers off."""
    paths = {name: _volume_path(host, installation[name]) for name in INSTALLED_FROM if installation.get(name)}
    actions = {"on_poweroff": "destroy"}
    if "medium" in paths:
        cdrom = device_class("cdroms")
        (drive,) = cdrom.parse([{"name": "installer-answers", "path": paths["medium"]}])
        insert_after_siblings(domain_xml.find("devices"), cdrom.new(domain_xml, drive))
        DomainProperties.edit(domain_xml, actions)
        return
    command_line = {"cmdline": installation["command_line"]} if installation.get("command_line") else {}
    DomainProperties.edit(domain_xml, {**actions, "on_reboot": "destroy", **paths, **command_line})


def _volume_path(host: Hypervisor, volume_ref: str) -> str:
    """Return the path of a volume ("pool/name")."""
    pool, _slash, name = volume_ref.partition("/")
    return str(require_volume(host, pool, name).path())


@dataclass(frozen=True)
class WaitForInstaller(Change):
    """Wait until the guest finishes its installation; `timeout` in seconds."""

    vm: str
    timeout: int

    @property
    def summary(self) -> str:
        return f"wait up to {self.timeout} s for the installation to finish"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        """Return an entry without values. The step is only shown in the plan."""
        return (self.summary, None, None)

    def apply(self, host: Hypervisor) -> None:
        """Wait for the guest to power off.

        Raise WaitTimeoutError if it takes longer, and KvmError if something else stopped the VM.
        """
        domain = require_domain(host, self.vm)
        try:
            wait_for(lambda: has_stopped(domain), self.timeout, f"VM '{self.vm}'", interval=_POLL_INTERVAL)
        except WaitTimeoutError as error:
            raise WaitTimeoutError(
                f"VM '{self.vm}': the installation did not finish within {self.timeout} s and is still running; check "
                "the console of the VM for questions, then run the play again to continue waiting, or increase "
                "install.timeout."
            ) from error
        if not status_of(require_domain(host, self.vm)).stopped_by_guest:
            raise KvmError(
                f"VM '{self.vm}' was stopped before its installation finished; check its console and its log, then run "
                "the play again with 'install.overwrite: true' to restart the installation."
            )


@dataclass(frozen=True)
class CleanUpInstaller(Change):
    """Delete the installer volumes of a VM.

    `phase` is the phase of the installation before the run, or "" for a new VM.
    """

    vm: str
    volumes: tuple[str, ...]
    phase: str = ""

    @property
    def summary(self) -> str:
        return f"finish the installation and delete {', '.join(self.volumes)}"

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return ("installation", self.phase or None, None)

    def apply(self, host: Hypervisor) -> None:
        """Delete the volumes, then remove them from the metadata."""
        # The volumes were created for this installation, so nothing else uses them.
        delete_volumes(host, self.volumes, self.vm, assume_unused=True, replacing=True)
        SetMetadata(self.vm, "installation", None, None).apply(host)
