# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of kvm_import."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote

from ..._core.arguments import argument_error
from ..._core.errors import ValidationError
from ..._core.text import check_xml_text
from ..._domain.argument_spec import vm_arguments
from ..options.spec import check_vm_name, check_wait, cluster_macs_option

FORMATS = ("ova", "vmx", "proxmox", "qcow2")
_SCHEMES = ("vpx", "esx", "ssh")
_URL = re.compile(r"([A-Za-z][A-Za-z0-9+.-]*)://")
_PASSWORD = re.compile(r"[^/]*://[^/:]*:([^/]*)@")
# A NIC keeps these, and several NICs can have the same network.
_OF_THE_NIC = ("name", "mac", "boot_order")


def import_options() -> dict[str, Any]:
    """Return the argument spec."""
    return {
        "src": {"type": "str", "required": True},
        "name": {"type": "str"},
        "format": {"type": "str", "choices": ["auto", *FORMATS], "default": "auto"},
        "networks": {"type": "dict", "default": {}},
        "pool": {"type": "str"},
        "pools": {"type": "dict", "default": {}},
        "storages": {"type": "dict", "default": {}},
        "project": {"type": "str"},
        "owner": {"type": "str"},
        "convert": {"type": "bool"},
        "identity": {"type": "str", "choices": ["keep", "new"], "default": "keep"},
        "guest": {"type": "str"},
        "password": {"type": "str", "no_log": True},
        "input_options": {"type": "dict", "default": {}},
        **cluster_macs_option(),
        "usage": {"type": "bool", "default": False},
    }


def passwords_in(src: str) -> set[str]:
    """Return the spellings of the password in a URL, which no result may contain."""
    found = _PASSWORD.match(src)
    return {found[1], unquote(found[1])} - {""} if found else set()


@dataclass(frozen=True)
class ImportSpec:
    """What to import, and how. `scheme` is that of a URL, and "" for a file.

    `networks` has options of NICs, and `assigned` the project and the owner. `usage` asks for the use of quotas.
    """

    src: str
    scheme: str = ""
    name: str = ""
    format: str = "auto"
    networks: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    pool: str = ""
    pools: Mapping[str, str] = field(default_factory=dict)
    storages: Mapping[str, str] = field(default_factory=dict)
    convert: bool | None = None
    keeps_identity: bool = True
    guest: str = ""
    password: str = field(default="", repr=False)
    input_options: Mapping[str, str] = field(default_factory=dict)
    timeout: int = 86400
    assigned: Mapping[str, str] = field(default_factory=dict)
    usage: bool = False

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> ImportSpec:
        """Return the specification. Raise ValidationError if the options are invalid."""
        check_wait("timeout", params["timeout"], 1)
        src = check_xml_text("src", params["src"]).strip()
        scheme = _scheme(src, params)
        return cls(
            src,
            scheme,
            check_vm_name(params["name"]) if params["name"] else "",
            params["format"],
            {_network_key(str(key)): _connection(key, value) for key, value in (params["networks"] or {}).items()},
            params["pool"] or "",
            _texts("pools", params["pools"]),
            _texts("storages", params["storages"]),
            params["convert"],
            params["identity"] != "new",
            check_xml_text("guest", params["guest"] or (params["name"] if scheme in ("vpx", "esx") else "") or ""),
            params["password"] or "",
            _texts("input_options", params["input_options"]),
            params["timeout"],
            {key: params[key] for key in ("project", "owner") if params[key]},
            params["usage"],
        )


def spec_of(options: Mapping[str, Any]) -> ImportSpec:
    """Return the specification for some of the options of kvm_import, which have their types."""
    defaults = {name: option.get("default") for name, option in import_options().items()}
    return ImportSpec.from_params({**defaults, "timeout": ImportSpec.timeout, **options})


def _scheme(src: str, params: Mapping[str, Any]) -> str:
    url = _URL.match(src)
    scheme = url[1].lower() if url else ""
    problems = {
        "src is empty; set the path of an OVA, a .vmx file, or a configuration of Proxmox.": not src,
        "src contains a password, which other users would see in the process list; set password.": passwords_in(src),
        f"src is a URL of type {scheme[:20]}, but only vpx, esx, and ssh are supported; download the file first.": (
            scheme and scheme not in _SCHEMES
        ),
        "guest is missing; set the name that the VM has in VMware.": (
            scheme in ("vpx", "esx") and not (params["guest"] or params["name"])
        ),
        "convert is false, but virt-v2v converts each VM that it fetches; remove convert.": (
            scheme and params["convert"] is False
        ),
    }
    for problem in filter(problems.get, problems):
        raise ValidationError(problem)
    return scheme


def _texts(option: str, values: Mapping[Any, Any] | None) -> dict[str, str]:
    for key, value in (values or {}).items():
        if isinstance(value, (dict, list)) or value in (None, ""):
            raise ValidationError(f"{option}: the value of {str(key)[:60]!a} is empty or not text; set one name.")
    return {str(key): check_xml_text(option, value) for key, value in (values or {}).items()}


def _network_key(key: str) -> str:
    is_mac = re.fullmatch("([0-9A-Fa-f]{2}[:-]){5}[0-9A-Fa-f]{2}", key)
    return key.lower().replace("-", ":") if is_mac else key


def _connection(key: Any, value: Any) -> Mapping[str, Any]:
    label = f"networks: {str(key)[:60]!a}"
    if isinstance(value, (str, int)) and not isinstance(value, bool) and value != "":
        return {"network": str(value)}
    if not isinstance(value, dict) or not value.keys() & {"network", "bridge", "direct"}:
        raise ValidationError(f"{label} has no network; set its name, or options of a NIC such as {{bridge: br0}}.")
    allowed = {name: entry for name, entry in vm_arguments()["nics"]["options"].items() if name not in _OF_THE_NIC}
    if error := argument_error(allowed, value):
        raise ValidationError(f"{label}: {error}")
    return value
