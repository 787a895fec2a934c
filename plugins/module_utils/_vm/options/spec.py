# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""VM specification: the validated options of one VM, with normalized values such as sizes in bytes."""

from __future__ import annotations

import uuid
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from typing import TYPE_CHECKING, Any, Callable

from ..._core.errors import ValidationError
from ..._core.names import check_name, check_unique
from ..._core.text import check_xml_text
from ..._domain.argument_spec_data import INDEX

if TYPE_CHECKING:
    from ..._domain.custom_xml import CustomXml
    from ..._domain.devices.device import DeviceSpec
    from ..._failover.spec import HaSpec
    from ..seed.cloud_init import CloudInit
    from .install_spec import Install

_MAX_SECONDS = 7 * 24 * 3600

# Options in the format of other programs. They are not written to XML as they are, so any text is allowed.
_FREE_FORM_OPTIONS = ("user_data", "vendor_data", "network_config", "write_files", "ignition", "script")

_METADATA_OPTIONS = ("tags", "project", "owner", "fleet", "metadata", "protected", "memory_min")


@dataclass(frozen=True)
class VmSpec:
    """Desired state of one VM. Fields that are None, and keys that are missing in mappings, are not managed."""

    name: str
    state: str = "present"
    template: str | None = None
    os: str | None = None
    # None selects a linked clone of a template, and a full clone of a VM.
    clone: str | None = None
    clone_of: str | None = None
    # Adds the creation of a clone or an import to a plan. It gets the spec, the state of an incomplete earlier VM, the
    # PlanContext, and the Plan.
    plan_clone: Callable[..., None] | None = field(default=None, compare=False)
    renamed_from: str | None = None
    # The desired name, as long as the VM has its former one. `name` is the former one then.
    new_name: str | None = None
    rebuild: bool = False
    # Whether to keep the root disk that a rebuild has replaced.
    keep_previous: bool = True
    pool: str | None = None
    uuid: str | None = None
    mac_range: range | None = None
    domain_type: str = "auto"
    apply: str = "live"
    machine: Mapping[str, Any] = field(default_factory=dict)
    record: Mapping[str, Any] = field(default_factory=dict)
    autostart: bool | None = None
    devices: Mapping[str, Sequence[DeviceSpec]] = field(default_factory=dict)
    cloud_init: CloudInit | None = None
    # The Ignition configuration as JSON. "" removes it.
    ignition: str | None = field(default=None, repr=False)
    custom_xml: CustomXml | None = None
    install: Install | None = None
    ha: HaSpec | None = None
    # Start order of the members of a fleet (reversed when stopping), and delay in seconds before the next ones.
    start_order: int = 0
    start_delay: int = 0
    # Owner and state that the VM must have before it is changed.
    expected: Mapping[str, str] = field(default_factory=dict)
    # Boot device, if this run starts the VM.
    boot_once: str | None = None
    wait_for: str = "none"
    health_check: Mapping[str, Any] = field(default_factory=dict)
    force: bool = False
    remove_disks: bool = False
    timeout: int = 120
    # Options that come from the defaults of a list.
    inherited: Collection[str] = ()

    @property
    def shuts_down(self) -> bool:
        """Return whether this run shuts down a running VM, so that no change has to be applied live."""
        return self.state in ("restarted", "stopped")

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> VmSpec:
        """Return the specification for module options; raise ValidationError with the VM name if they are invalid."""
        name = check_vm_name(params["name"])
        try:
            return cls.read(name, {key: value for key, value in params.items() if key != "name" and value is not None})
        except ValidationError as error:
            raise ValidationError(f"VM '{name}': {error}") from error

    @classmethod
    def read(cls, name: str, params: Mapping[str, Any]) -> VmSpec:
        """Return the specification for options that are set; raise ValidationError if they are invalid."""
        check_strings(params)
        check_wait("timeout", params.get("timeout", 1), 1)
        check_wait("start_delay", params.get("start_delay", 0), 0)
        normalized = {
            "name": name,
            **{option: _other_vm(name, option, params) for option in ("clone_of", "renamed_from")},
            "uuid": _uuid(params),
            "mac_range": _mac_range(params),
            "machine": _machine(params),
            "record": _record(params),
            "devices": _with_transient_disks(_devices(params), params.get("stateless")),
            "cloud_init": _cloud_init(params),
            "ignition": _ignition(params),
            "install": _install(params),
            "custom_xml": _custom_xml(params),
            "ha": _ha(name, params),
            "health_check": _health_check(params),
        }
        expected = params.get("expected") or {}
        normalized["expected"] = {key: value for key, value in expected.items() if value is not None}
        others = {item.name: params[item.name] for item in fields(cls) if item.name in params}
        return cls(**{**others, **normalized})


def _other_vm(name: str, option: str, params: Mapping[str, Any]) -> str | None:
    if params.get(option) == name:
        raise ValidationError(f"{option} is the name of the VM itself; name another VM, or remove it.")
    return check_name(f"{option}: VM", params[option]) if params.get(option) else None


def _mac_range(params: Mapping[str, Any]) -> range | None:
    if not params.get("mac_range"):
        return None
    from .mac_range import parse_range

    return parse_range(params["mac_range"])


def _ha(name: str, params: Mapping[str, Any]) -> HaSpec | None:
    if "ha" not in params:
        return None
    from ..._failover.spec import HaSpec

    return HaSpec.from_vm_option(name, params["ha"])


def _cloud_init(params: Mapping[str, Any]) -> CloudInit | None:
    if "cloud_init" not in params:
        return None
    from ..seed.cloud_init import CloudInit

    return CloudInit.from_params(params["cloud_init"])


def _ignition(params: Mapping[str, Any]) -> str | None:
    if "ignition" not in params:
        return None
    from ..._domain.ignition import ignition_text

    return ignition_text(params["ignition"])


def _custom_xml(params: Mapping[str, Any]) -> CustomXml | None:
    if not params.keys() & {"extra_xml", "xml_transform"}:
        return None
    from ..._domain.custom_xml import CustomXml

    return CustomXml.from_params(params)


def _install(params: Mapping[str, Any]) -> Install | None:
    """Return the installation; raise ValidationError if other options conflict with it."""
    if "install" not in params:
        return None
    from .install_spec import Install

    install = Install.from_params(params["install"])
    check_wait("install.timeout", install.timeout, 1)
    if params.get("boot_once"):
        raise ValidationError("install and boot_once are mutually exclusive.")
    if not install.wait and params.get("wait_for", "none") != "none":
        raise ValidationError(
            f"wait_for {params['wait_for']} requires install.wait true, because the guest is not available before its "
            "installation ends."
        )
    return install


def _health_check(params: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the health checks that are set; raise ValidationError if they are invalid."""
    checks = {name: value for name, value in (params.get("health_check") or {}).items() if value is not None}
    if not 1 <= checks.get("port", 1) <= 65535:
        raise ValidationError(f"health_check.port {checks['port']} is out of range; set 1 to 65535.")
    check_wait("health_check.timeout", checks.get("timeout", 1), 1)
    if checks.get("command") == []:
        raise ValidationError("health_check.command is empty; set the path of a program and its arguments.")
    return checks


def check_wait(option: str, seconds: int, minimum: int) -> None:
    """Raise ValidationError if a number of seconds is out of range."""
    if not minimum <= seconds <= _MAX_SECONDS:
        raise ValidationError(f"{option} {seconds} is out of range; set {minimum} to {_MAX_SECONDS} seconds.")


def _uuid(params: Mapping[str, Any]) -> str | None:
    """Return the UUID in libvirt's format; raise ValidationError if it is invalid."""
    if "uuid" not in params:
        return None
    try:
        return str(uuid.UUID(params["uuid"]))
    except ValueError as error:
        raise ValidationError(f"uuid '{params['uuid'][:60]}' is invalid; set a UUID such as {uuid.uuid4()}.") from error


def _machine(params: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the normalized domain properties that are set."""
    properties = {key: params[key] for key in INDEX["machine"] if params.get(key, "auto") != "auto"}
    if not properties:
        return {}
    from ..._domain.properties.domain_properties import DomainProperties

    return DomainProperties.normalize(properties)


def _record(params: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the normalized metadata that is set."""
    metadata = {key: params[key] for key in _METADATA_OPTIONS if key in params}
    if not metadata:
        return {}
    from ..._domain.metadata import VmMetadata

    return VmMetadata.normalize(metadata)


def _devices(params: Mapping[str, Any]) -> Mapping[str, Sequence[DeviceSpec]]:
    """Return the devices by option; raise ValidationError if two of them would have the same alias."""
    options = [option for option in INDEX["devices"] if option in params]
    if not options:
        return {}
    from ..._domain.devices import device, lookup

    devices = {option: lookup.device_class(option).parse(params[option]) for option in options}
    named = [spec for specs in devices.values() for spec in specs if spec.has_alias]
    aliases = [device.alias(spec.name) for spec in named]
    for spec in named:
        if aliases.count(device.alias(spec.name)) > 1 or spec.name == device.SEED:
            raise ValidationError(
                f"The name '{spec.name}' is already used by another device of the VM; choose another name."
            )
    return devices


def _with_transient_disks(
    devices: Mapping[str, Sequence[DeviceSpec]], stateless: bool | None
) -> Mapping[str, Sequence[DeviceSpec]]:
    """Return the devices with transient disks if the VM is stateless. The domain property changes existing disks."""
    if stateless is None or "disks" not in devices:
        return devices
    disks = [replace(disk, fields={"transient": stateless, **disk.fields}) for disk in devices["disks"]]
    return {**devices, "disks": disks}


def cluster_macs_option() -> dict[str, Any]:
    """Return the argument spec of the option with which playbooks keep MAC addresses unique in a cluster."""
    options = {
        "owners": {"type": "dict", "default": {}},
        "position": {"type": "int", "default": 0},
        "hosts": {"type": "int", "default": 1},
    }
    return {"cluster_macs": {"type": "dict", "options": options}}


def check_vm_name(name: Any) -> str:
    """Return the name of a VM; raise ValidationError if it is invalid."""
    return check_name("VM", name)


def check_strings(value: Any, option: str = "") -> None:
    """Raise ValidationError if any string in nested options contains characters that are not allowed in XML."""
    if isinstance(value, Mapping):
        for key, item in value.items():
            if key not in _FREE_FORM_OPTIONS:
                check_strings(key, option or str(key))
                check_strings(item, str(key))
    elif isinstance(value, (list, tuple)):
        for item in value:
            check_strings(item, option)
    elif isinstance(value, str):
        check_xml_text(option, value)


def check_list(specs: Sequence[VmSpec]) -> None:
    """Raise ValidationError if VM names, UUIDs, or MAC addresses in a list are not unique."""
    check_unique("VM name", [spec.name for spec in specs])
    check_unique("UUID", [spec.uuid for spec in specs if spec.uuid and spec.state != "absent"])
    check_unique(
        "MAC address",
        [nic.fields["mac"] for spec in specs for nic in spec.devices.get("nics", ()) if "mac" in nic.fields],
    )
