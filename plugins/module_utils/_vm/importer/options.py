# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_vm for a foreign VM, with the maps of the task. These functions do not access the host."""

from __future__ import annotations

import uuid
from collections.abc import Callable
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..._core.arguments import argument_error
from ..._core.errors import ValidationError
from ..._core.text import printable
from ..._domain.argument_spec import member_arguments
from ..._domain.devices.disk import ROOT
from ..devices.disks import DEFAULT_POOL
from ..options.spec import check_vm_name
from .model import ForeignNic, ForeignVm, Options
from .spec import ImportSpec

_CONNECTION = ("network", "bridge", "direct", "portgroup", "virtualport", "vlan")


def name_for(spec: ImportSpec, vm: ForeignVm) -> str:
    """Return the name of the new VM. Raise ValidationError if it is that of the source, and cannot be used."""
    try:
        return spec.name or check_vm_name(vm.name)
    except ValidationError as error:
        raise ValidationError(f"The source has the name {vm.name[:60]!a}, which cannot be used; set name.") from error


def vm_options(spec: ImportSpec, name: str, vm: ForeignVm, has_network: Callable[[str], bool]) -> Options:
    """Return the options of the new VM. Its disks have no size yet. Raise ValidationError if a network is unknown."""
    devices = {"disks": _disks(spec, vm), "nics": _nics(spec, vm, has_network)}
    options: Options = {"name": name, **vm.options, **spec.assigned, **devices}
    if not spec.keeps_identity or "uuid" not in options:
        options["uuid"] = str(uuid.uuid4())
    return options


def _disks(spec: ImportSpec, vm: ForeignVm) -> list[Options]:
    """The disk that boots is called root, and the others are numbered by their position."""
    disks = [dict(disk.options) for disk in vm.disks]
    booting = sorted((disk for disk in disks if "boot_order" in disk), key=lambda disk: disk["boot_order"])
    if disks and not booting and "boot" not in vm.options:
        disks[0]["boot_order"] = 1 + max((nic.options.get("boot_order", 0) for nic in vm.nics), default=0)
    for position, (disk, foreign) in enumerate(zip(disks, vm.disks), 1):
        disk.setdefault("name", ROOT if disk is [*booting, *disks][0] else f"disk{position}")
        mapped = (spec.pools.get(key) for key in (foreign.name, disk["name"], foreign.storage))
        disk["pool"] = next(filter(None, mapped), spec.pool or disk.get("pool") or DEFAULT_POOL)
    return disks


def _nics(spec: ImportSpec, vm: ForeignVm, has_network: Callable[[str], bool]) -> list[Options]:
    nics = [_nic(spec, nic, position, has_network) for position, nic in enumerate(vm.nics, 1)]
    unknown = [foreign for foreign, nic in zip(vm.nics, nics) if not nic.keys() & {"network", "bridge", "direct"}]
    if unknown:
        names = dict.fromkeys(printable(nic.network[:60]) or nic.options.get("mac", "*") for nic in unknown)
        example = ", ".join(f"'{name}': default" for name in names)
        raise ValidationError(
            f"this host does not have the networks of the source; map them in networks: {{{example}}}."
        )
    return nics


def _nic(spec: ImportSpec, nic: ForeignNic, position: int, has_network: Callable[[str], bool]) -> Options:
    own = {"name": f"nic{position}", **nic.options}
    mapped = next(filter(None, map(spec.networks.get, (own.get("mac", ""), nic.network, "*"))), None)
    if not spec.keeps_identity:
        own.pop("mac", None)
    if mapped:
        return {**{key: value for key, value in own.items() if key not in _CONNECTION}, **mapped}
    is_connected = own.keys() & {"network", "bridge", "direct"}
    return {**own, "network": nic.network} if not is_connected and nic.network and has_network(nic.network) else own


def with_models(options: Options, bus: str, model: str) -> Options:
    """Return the options of a converted guest, which has these devices."""
    disks = [{**disk, "bus": bus} for disk in options["disks"]]
    return {**options, "disks": disks, "nics": [{**nic, "model": model} for nic in options["nics"]]}


def validated(options: Options) -> dict[str, Any]:
    """Return options as Ansible would pass them to a module. Raise ValidationError if they are invalid."""
    arguments = member_arguments()
    if error := argument_error(arguments, options):
        raise ValidationError(error)
    result = ArgumentSpecValidator({key: arguments[key] for key in options}).validate(options)
    if result.error_messages:
        raise ValidationError(f"{printable(result.error_messages[0][:200])}; correct the source.")
    return dict(result.validated_parameters)
