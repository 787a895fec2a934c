# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the installation of a VM: its volumes, and the steps from the current to the desired power state."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import Change
from ..._domain.devices.device import DeviceSpec
from ..._domain.devices.disk import Disk, source_of, target_of
from ..._domain.metadata import edit_metadata
from ..._storage.media.unattended import ScriptRequest
from ..._storage.osinfo.install_config import InstallConfig
from ..._storage.osinfo.scripts import CDROM, Script
from ..changes.power import PowerOff, Resume, Start, StartPaused, plan_power
from ..context.plan_context import PlanContext
from ..current.install_status import INTERRUPTED, RUNNING, SUCCEEDED, SUPERSEDED, installation_of, volumes_of
from ..current.state import VmState
from ..devices.disk_backends import ProvisionedDisk, new_volume_directory
from ..devices.disks import check_free_name
from ..options.install_spec import Install
from ..options.spec import VmSpec
from ..seed.hostname import hostname_for
from .changes import CleanUpInstaller, StartInstaller, WaitForInstaller, WriteInstaller

# Suffixes of the volume names by the fields of the metadata.
_SUFFIXES = {"kernel": "install.vmlinuz", "initrd": "install.initrd", "medium": "install.iso"}


def plan_installer(
    spec: VmSpec,
    disks: Sequence[ProvisionedDisk],
    drives: Sequence[DeviceSpec],
    domain: Any,
    pool: str,
    context: PlanContext,
) -> list[ProvisionedDisk]:
    """Return the installer volumes of a new VM, and record them in the metadata of its domain XML.

    `drives` are its CD-ROM drives. Raise ValidationError if the medium cannot be read, if there is no script for it, or
    if the installer could overwrite an existing disk.
    """
    vm, install = spec.name, spec.install or Install()
    existing = [disk.disk.name for disk in disks if not disk.change and not disk.disk.fields.get("readonly")]
    if existing and not install.overwrite:
        raise ValidationError(
            f"VM '{vm}': disk {existing[0]} already exists and could be overwritten by the installer; attach it after "
            "the installation, or set 'install.overwrite: true' if its data can be lost."
        )
    image = _medium_path(vm, drives)
    config = InstallConfig(**{"hostname": hostname_for(vm), **install.answers, "target_disk": _target_disk(vm, domain)})
    script = context.script(ScriptRequest(image, install.profile, config, install.script))
    changes = _volume_changes(script, image, pool, vm)
    volumes = [_provision(vm, pool, name, change, context) for name, change in changes.items()]
    installation = {volume.disk.name: volume.volume_ref for volume in volumes}
    command_line = " ".join(filter(None, (script.command_line, install.kernel_args)))
    if command_line:
        installation["command_line"] = command_line
    edit_metadata(domain, {"installation": installation})
    return volumes


def _medium_path(vm: str, drives: Sequence[DeviceSpec]) -> str:
    """Return the path of the first installation medium in the CD-ROM drives."""
    media = (drive.fields.get("medium") for drive in drives)
    medium = next(filter(None, media), None)
    if medium is None:
        raise ValidationError(
            f"VM '{vm}': install requires an installation medium; use a template with 'iso', or set a medium in cdroms."
        )
    if "path" not in medium:
        raise ValidationError(
            f"VM '{vm}': install requires a medium on the host, but {medium.get('url', 'it')} is on a server; copy it "
            "to a pool with kvm_volume."
        )
    return str(medium["path"])


def _target_disk(vm: str, domain: Any) -> str:
    """Return the device name of the first disk in a Linux guest, such as /dev/vda."""
    disks = Disk.nodes(domain)
    if not disks:
        raise ValidationError(f"VM '{vm}': install requires a disk; add one to the VM.")
    name = target_of(disks[0])
    return "/dev/nvme0n1" if name.startswith("nvme") else f"/dev/{'vd' if name.startswith('vd') else 'sd'}a"


def _volume_changes(script: Script, image: str, pool: str, vm: str) -> dict[str, WriteInstaller]:
    """Return the changes that write the volumes, by the fields of the metadata."""
    names = {name: f"{vm}-{suffix}" for name, suffix in _SUFFIXES.items()}
    if script.method == CDROM:
        return {"medium": WriteInstaller(pool, names["medium"], image, "", script.files, vm)}
    return {
        "kernel": WriteInstaller(pool, names["kernel"], image, script.kernel, vm=vm),
        "initrd": WriteInstaller(pool, names["initrd"], image, script.initrd, script.files, vm),
    }


def _provision(vm: str, pool: str, name: str, change: WriteInstaller, context: PlanContext) -> ProvisionedDisk:
    directory = new_volume_directory(f"VM '{vm}': its installer", pool, "raw", context)
    check_free_name(vm, pool, change.volume, context)
    if context.disk_kind(pool) != "file":
        raise ValidationError(
            f"VM '{vm}': pool '{pool}' contains block devices, but QEMU can only boot a kernel from a file; set 'pool' "
            "to a file-based pool, and set the pool of each disk."
        )
    return ProvisionedDisk(
        DeviceSpec(name), f"{directory}/{change.volume}", "raw", "file", change, f"{pool}/{change.volume}"
    )


def initial_steps(spec: VmSpec, changes: Sequence[Change], steps: Sequence[Change]) -> list[Change]:
    """Return the steps of a new VM with an installation.

    `changes` create the VM, and `steps` lead to the desired power state.
    """
    volumes = [f"{change.pool}/{change.volume}" for change in changes if isinstance(change, WriteInstaller)]
    return _with_installation(spec, CleanUpInstaller(spec.name, tuple(volumes)), steps)


def remaining_steps(spec: VmSpec, state: VmState, phase: str, steps: Sequence[Change]) -> list[Change]:
    """Return the steps of an existing VM whose installation is in a phase.

    `steps` lead to the desired power state without an installation. Raise ValidationError if they would interrupt the
    installation or overwrite an installed system.
    """
    clean_up = CleanUpInstaller(spec.name, volumes_of(installation_of(state)), phase)
    if phase in (SUCCEEDED, SUPERSEDED):
        return [clean_up, *steps]
    if phase == RUNNING:
        return _steps_while_running(spec, state.power, clean_up, steps)
    if _starts_from_disk(spec, steps) and not (spec.install and spec.install.overwrite):
        _check_data_loss(spec, state, phase)
    return _with_installation(spec, clean_up, steps)


def _check_data_loss(spec: VmSpec, state: VmState, phase: str) -> None:
    """Raise ValidationError if the installer could overwrite an installed system or an existing disk."""
    if phase == INTERRUPTED:
        raise ValidationError(
            f"VM '{spec.name}': the installation was interrupted, or its end was not detected; if the system is "
            "installed, start the VM once with 'boot_once: hd', otherwise set 'install.overwrite: true' to restart the "
            "installation."
        )
    foreign = _foreign_disks(spec, state)
    if foreign:
        raise ValidationError(
            f"VM '{spec.name}': disk {foreign[0]} was not created for this VM and could be overwritten by the "
            "installer; attach it after the installation, or set 'install.overwrite: true' if its data can be lost."
        )


def _foreign_disks(spec: VmSpec, state: VmState) -> list[str]:
    """Return the attached and requested disks that were not created for the VM, which their file names show."""
    nodes = [node for node in Disk.nodes(state.config) if node.find("readonly") is None]
    requested = [disk for disk in spec.devices.get("disks", ()) if not disk.fields.get("readonly")]
    images = [(Disk.name_at(node), source_of(node)) for node in nodes]
    images += [(disk.name, _requested_image(disk)) for disk in requested]
    return [name for name, image in images if image and not image.rpartition("/")[2].startswith(f"{spec.name}-{name}.")]


def _requested_image(disk: DeviceSpec) -> str:
    """Return the existing image that the options request for a disk, or "" if they request none."""
    server = "an image on a server" if "source" in disk.fields else ""
    return str(disk.extra.get("path") or disk.extra.get("volume") or server)


def _starts_from_disk(spec: VmSpec, steps: Sequence[Change]) -> bool:
    """Return True if the steps start the VM with its configured boot order."""
    return not spec.boot_once and any(isinstance(step, (Start, StartPaused)) for step in steps)


def _with_installation(spec: VmSpec, clean_up: Change, steps: Sequence[Change]) -> list[Change]:
    """Return the steps, with the installation before them if they start the VM."""
    if not _starts_from_disk(spec, steps):
        return list(steps)
    install = spec.install or Install()
    start = StartInstaller(spec.name)
    return [start, WaitForInstaller(spec.name, install.timeout), clean_up, *steps] if install.wait else [start]


def _steps_while_running(spec: VmSpec, power: str, clean_up: Change, steps: Sequence[Change]) -> list[Change]:
    """Return the steps for an installer that is running, paused, or saved, as `power` states.

    With the option `install`, the desired state applies to the installed VM, not to the installer. This also continues
    the installation of an interrupted run.
    """
    if spec.state == "running" or (spec.install and spec.state in ("paused", "restarted")):
        resume: dict[str, Change] = {"paused": Resume(spec.name), "saved": Start(spec.name)}
        install = spec.install or Install()
        first = [resume[power]] if power in resume else []
        last = plan_power(spec.name, "stopped", spec.state, spec.timeout, spec.force)
        return [*first, WaitForInstaller(spec.name, install.timeout), clean_up, *last] if install.wait else first
    stopped = spec.state == "stopped" and power != "saved"
    if stopped and spec.force:
        return [PowerOff(spec.name)]
    if stopped or spec.state in ("restarted", "reset"):
        raise ValidationError(
            f"VM '{spec.name}' is being installed and cannot be {spec.state} now; wait for the installation with "
            "'state: running', or power off the VM with 'state: stopped' and 'force: true'."
        )
    return list(steps)
