# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes with the configuration that a guest reads at its first boot: cloud-init seed and Ignition configuration.

Each volume belongs to one VM. It is rewritten only if its content changes.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ..._core.errors import ValidationError
from ..._core.plan import Change
from ..._domain.devices.device import SEED, SEED_TITLE, DeviceSpec
from ..._domain.devices.disk import seed_disk, source_of
from ..._domain.ignition import IGNITION, TITLE, ignition_path, ignition_volume
from ..._domain.live_methods import REQUIRES_RESTART
from ..._domain.metadata import read_metadata
from ..._storage.volume.changes import AT_ONCE, WriteVolume
from ..._xml.fields import PropertyChange
from ..changes.config import DeleteDetached, WriteSeed
from ..context.plan_context import PlanContext
from ..current.state import VmState
from ..options.recommended import is_windows
from ..options.spec import VmSpec
from ..seed.cloud_init import CloudInit, instance_id_of, seed_files
from ..seed.hostname import hostname_for, is_tolerated
from ..seed.seed_documents import WINDOWS_HEADERS
from .disk_backends import ProvisionedDisk, new_volume_directory
from .disks import check_free_name, default_pool, seed_volume
from .nics import guest_network, has_addresses
from .prepared_update import PreparedUpdate
from .volume_names import belongs_to_other_vm, generated_for, numbered


@dataclass(frozen=True)
class Payload:
    """Configuration for a guest.

    `content` is the Ignition configuration, or the files of the cloud-init seed by name. `volume` is the name of a new
    volume.
    """

    vm: str
    kind: str
    title: str
    volume: str
    content: str | Mapping[str, str] = field(repr=False)

    def write(self, pool: str, volume: str) -> Change:
        """Return the change that writes the content to a volume."""
        if isinstance(self.content, str):
            return WriteVolume(pool, volume, self.content.encode(), self.title, mode="0600", vm=self.vm)
        return WriteSeed(self.vm, pool, volume, self.content)


def desired_seed(spec: VmSpec, always: bool) -> CloudInit | None:
    """Return the configuration of cloud-init, or None if neither `cloud_init` nor addresses of NICs are set.

    With `always`, an empty configuration is returned instead of None. Raise ValidationError if the addresses of NICs
    cannot be configured by cloud-init.
    """
    addresses = has_addresses(spec.devices.get("nics", ()))
    if spec.cloud_init is None:
        return CloudInit() if addresses or always else None
    if addresses and not spec.cloud_init.enabled:
        raise ValidationError(
            f"VM '{spec.name}': addresses in nics require cloud-init, but it is disabled; remove the addresses or "
            "cloud_init.enabled."
        )
    if addresses and spec.cloud_init.network_config is not None:
        raise ValidationError(
            f"VM '{spec.name}': addresses in nics and cloud_init.network_config are mutually exclusive."
        )
    return spec.cloud_init


def seed_payload(spec: VmSpec, config: CloudInit, domain: Any) -> Payload:
    """Return the seed of a domain, for cloud-init or for Cloudbase-Init."""
    files = _cloud_init_files(spec, config, domain)
    if is_windows(domain):
        from ..seed.cloudbase_init import for_cloudbase_init

        files = for_cloudbase_init(files, config)
    elif any(str(data).startswith(WINDOWS_HEADERS) for data in (config.user_data, config.vendor_data)):
        raise ValidationError(
            f"VM '{spec.name}': cloud_init has a script for Windows, which cloud-init would ignore; set os "
            "to a version of Windows, or begin it with #cloud-config or #!/bin/sh."
        )
    return Payload(spec.name, SEED, SEED, seed_volume(spec.name), files)


def _cloud_init_files(spec: VmSpec, config: CloudInit, domain: Any) -> dict[str, str]:
    network = guest_network(domain, spec.devices.get("nics", ()))
    if read_metadata(domain).get("cloned_from"):
        from .cloned_guest import clone_network, with_new_machine_id

        config, network = with_new_machine_id(config, domain), clone_network(domain, spec.devices.get("nics"))
    return seed_files(config, spec.name, domain.findtext("uuid"), network)


def ignition_payload(spec: VmSpec) -> Payload:
    """Return the Ignition configuration of a VM."""
    return Payload(spec.name, IGNITION, TITLE, ignition_volume(spec.name), spec.ignition or "")


def new_payload(spec: VmSpec, payload: Payload, pool: str, context: PlanContext) -> ProvisionedDisk:
    """Return a new volume for a payload; raise ValidationError if the pool does not support it."""
    folder = new_volume_directory(f"VM '{spec.name}': its {payload.title}", pool, "raw", context)
    if belongs_to_other_vm(spec.name, pool, payload.volume, context):
        payload = replace(payload, volume=numbered(pool, payload.volume, context))
    check_free_name(spec.name, pool, payload.volume, context)
    disk_type, path = context.disk_kind(pool), f"{folder}/{payload.volume}"
    if payload.kind == IGNITION and disk_type != "file":
        raise ValidationError(
            f"VM '{spec.name}': pool '{pool}' contains block devices, but the {TITLE} must be a file; set 'pool' to a "
            "pool of files, and set the pool of each disk."
        )
    change = payload.write(pool, payload.volume)
    return ProvisionedDisk(DeviceSpec(payload.kind), path, "raw", disk_type, change, f"{pool}/{payload.volume}")


def plan_payloads(
    spec: VmSpec, domain_xml: Any, pool: str, from_template: bool, context: PlanContext
) -> tuple[ProvisionedDisk | None, ProvisionedDisk | None]:
    """Return the volumes of the cloud-init seed and the Ignition configuration of a new VM, or None for each.

    A VM from a template gets a seed in any case, because the guest needs its host name.
    """
    seed_config = desired_seed(spec, always=from_template and not spec.ignition)
    payloads = (
        seed_payload(spec, seed_config, domain_xml) if seed_config and seed_config.enabled else None,
        ignition_payload(spec) if spec.ignition else None,
    )
    seed, ignition = (new_payload(spec, payload, pool, context) if payload else None for payload in payloads)
    return seed, ignition


def plan_seed_update(spec: VmSpec, state: VmState, context: PlanContext, prepared: PreparedUpdate) -> str | None:
    """Return the path of the cloud-init seed of an existing VM, "" to remove it, or None if it is not managed."""
    config = desired_seed(_with_template_seed(spec, state), always=False)
    drive = seed_disk(state.config)
    path = source_of(drive) if drive is not None else ""
    if config is None or (not config.enabled and not path):
        return None
    if config.enabled:
        config = _with_existing_hostname(config, state, context)
        # A Windows VM of an earlier release keeps its seed until an option changes.
        if (
            path
            and is_windows(state.config)
            and context.has_content(path, _cloud_init_files(spec, config, state.config))
        ):
            return path
        count = len(prepared.changes)
        new_path = _plan_write(spec, state, seed_payload(spec, config, state.config), path, context, prepared)
        if new_path == path and len(prepared.changes) > count:
            _report_seed_change(config, state, path, context, prepared)
        return new_path
    return _plan_removal(state, SEED_TITLE, path, context, prepared)


def _with_existing_hostname(config: CloudInit, state: VmState, context: PlanContext) -> CloudInit:
    """Keep a host name that the seed already has, because a guest may use it: a former name, or one such as web_01."""
    name = state.name
    if not config.hostname and state.record.get("former_names"):
        return replace(config, hostname=seed_identity(state.config, context).get("hostname"))
    if config.hostname or hostname_for(name) == name or not is_tolerated(name):
        return config
    return replace(config, hostname=name) if seed_identity(state.config, context).get("hostname") == name else config


def _report_seed_change(
    config: CloudInit, state: VmState, path: str, context: PlanContext, prepared: PreparedUpdate
) -> None:
    """Require a restart if a rewritten seed has a new instance ID. Otherwise, warn that the guest may ignore it."""
    meta_data = context.file_in(path, "meta-data") or b""
    current = instance_id_of(meta_data.decode(errors="replace"))
    if current not in (None, config.instance_id or state.config.findtext("uuid")):
        prepared.rewritten_files.append(_rewritten_file(SEED_TITLE, path))
    elif context.file_in(path, "user-data") != _EMPTY_USER_DATA.encode():
        prepared.warnings.append(_FIRST_BOOT_ONLY)


_EMPTY_USER_DATA = "#cloud-config\n# The VM was restored from the trash.\n{}\n"
_FIRST_BOOT_ONLY = (
    "its cloud-init seed changes, but cloud-init applies users, keys, addresses, packages, files, and commands only at "
    "the first boot. If the guest has booted before, make the change inside the guest, or set another "
    "cloud_init.instance_id and restart the VM."
)


def _rewritten_file(title: str, path: str) -> PropertyChange:
    """Return the change of a file whose content differs, but whose name does not."""
    name = path.rpartition("/")[2]
    return PropertyChange(title, name, name, field_def=REQUIRES_RESTART)


def _with_template_seed(spec: VmSpec, state: VmState) -> VmSpec:
    """Return the specification with the cloud_init defaults of the template that the VM was created from.

    They are needed only if addresses of NICs require a new seed and `cloud_init` is not set.
    """
    template_seed = state.record.get("cloud_init")
    if not template_seed or spec.cloud_init is not None or not has_addresses(spec.devices.get("nics", ())):
        return spec
    return replace(spec, cloud_init=CloudInit.from_params(json.loads(template_seed)))


def plan_ignition_update(spec: VmSpec, state: VmState, context: PlanContext, prepared: PreparedUpdate) -> str | None:
    """Return the path of the Ignition configuration of an existing VM, "" to remove it, or None if not managed."""
    path = ignition_path(state.config)
    if spec.ignition is None or not (spec.ignition or path):
        return None
    if not spec.ignition:
        return _plan_removal(state, TITLE, path, context, prepared)
    count = len(prepared.changes)
    new_path = _plan_write(spec, state, ignition_payload(spec), path, context, prepared)
    if path and len(prepared.changes) > count:
        prepared.rewritten_files.append(_rewritten_file(TITLE, path))
    return new_path


def _plan_write(
    spec: VmSpec, state: VmState, payload: Payload, path: str, context: PlanContext, prepared: PreparedUpdate
) -> str:
    """Return the path of a payload, and plan to write its volume if the content differs."""
    if path and context.has_content(path, payload.content):
        return path
    # A VM that was copied by its XML still uses the volume of the original VM, and needs its own.
    if path and not context.use_of(path, spec.name, [spec.name]).users:
        prepared.changes.append(_rewrite(spec, state, payload, path, context))
        return path
    volume = new_payload(spec, payload, default_pool(spec, state.config, context), context)
    prepared.add_volume(volume)
    return volume.path


def _rewrite(spec: VmSpec, state: VmState, payload: Payload, path: str, context: PlanContext) -> Change:
    volume = context.volume_at(path)
    if volume:
        return payload.write(volume.pool, volume.name)
    directory, _slash, name = path.rpartition("/")
    pool = context.pool_at(directory)
    if not pool or generated_for(name) not in state.names:
        raise ValidationError(
            f"VM '{spec.name}': {path} of its {payload.title} is not in an active pool; start the pool."
        )
    # An interrupted run deleted the volume before writing it again.
    return payload.write(pool, name)


def deletes_payload(spec: VmSpec, domain: Any) -> bool:
    """Return whether the specification removes the cloud-init seed or the Ignition configuration of a VM."""
    removes_seed = spec.cloud_init is not None and not spec.cloud_init.enabled and seed_disk(domain) is not None
    return removes_seed or (spec.ignition == "" and bool(ignition_path(domain)))


def _plan_removal(state: VmState, title: str, path: str, context: PlanContext, prepared: PreparedUpdate) -> str:
    if state.live is not None:
        raise ValidationError(
            f"VM '{state.name}' is {state.power} and needs its {title}; set state to stopped or restarted to delete it."
        )
    volume = context.volume_at(path)
    if volume and not context.use_of(path, state.name, [state.name]).users:
        prepared.cleanup.append(DeleteDetached(volume.pool, volume.name, state.name, True, AT_ONCE))
    return ""


def payload_paths(domain: Any) -> Sequence[str]:
    """Return the paths of the cloud-init seed and the Ignition configuration of a domain."""
    drive = seed_disk(domain)
    return [path for path in (source_of(drive) if drive is not None else "", ignition_path(domain)) if path]


def seed_identity(domain: Any, context: PlanContext) -> dict[str, str]:
    """Return the instance ID and the host name in the seed of a domain. Unlike the rest of it, they are no secrets."""
    drive = seed_disk(domain)
    meta_data = None if drive is None else context.file_in(source_of(drive), "meta-data")
    try:
        values = json.loads(meta_data or "")
        return {"instance_id": str(values["instance-id"]), "hostname": str(values["local-hostname"])}
    except (ValueError, KeyError, TypeError):
        return {}


def empty_payloads(domain: Any, identity: Mapping[str, Any]) -> dict[str, Payload]:
    """Return payloads without settings for a domain, by path. With its `seed_identity`, the guest sees no change."""
    vm, drive = domain.findtext("name"), seed_disk(domain)
    config = CloudInit(hostname=identity.get("hostname"), instance_id=identity.get("instance_id"))
    files = {**seed_files(config, vm, domain.findtext("uuid")), "user-data": _EMPTY_USER_DATA}
    seed = Payload(vm, SEED, SEED_TITLE, seed_volume(vm), files)
    ignition = Payload(vm, IGNITION, TITLE, ignition_volume(vm), '{"ignition": {"version": "3.0.0"}}')
    payloads = {"" if drive is None else source_of(drive): seed, ignition_path(domain): ignition}
    return {path: payload for path, payload in payloads.items() if path}
