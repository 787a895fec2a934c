# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Discovery of pool sources: exports, targets, and volume groups, in the format of the option `source`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor, libvirt_errors
from ..._core.libs import etree
from ..._xml.xml import parse_xml, to_xml
from .definition import PoolSource

# Pool types with discovery, and the options that each supports. `host` is required if it is supported.
DISCOVERY_OPTIONS: Mapping[str, tuple[str, ...]] = {
    "netfs": ("host",),
    "gluster": ("host",),
    "iscsi": ("host", "port", "initiator"),
    "iscsi-direct": ("host", "port", "initiator"),
    "logical": (),
}


def find_options() -> dict[str, Any]:
    """Return the argument spec for the discovery of pool sources."""
    options = {
        "type": {"type": "str", "choices": list(DISCOVERY_OPTIONS), "required": True},
        "host": {"type": "str"},
        "port": {"type": "int"},
        "initiator": {"type": "str"},
    }
    return {"find": {"type": "dict", "options": options}}


def find_sources(host: Hypervisor, params: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the sources that libvirt finds, as values of the option `source` (virConnectFindStoragePoolSources)."""
    pool_type, server = params["type"], params.get("host")
    options = {name: value for name, value in params.items() if name != "type" and value is not None}
    specification = _source_specification(pool_type, options)
    action = f"Find sources for pools of type {pool_type}{f' on {server}' if server else ''}"
    with libvirt_errors(action):
        answer = host.connection.findStoragePoolSources(pool_type, specification, 0)
    return [_source(pool_type, node) for node in parse_xml(answer).findall("source")]


def _source_specification(pool_type: str, options: Mapping[str, Any]) -> str | None:
    """Return the source specification for libvirt as XML, or None if the type needs none."""
    supported = DISCOVERY_OPTIONS[pool_type]
    unsupported = sorted(set(options) - set(supported))
    if unsupported:
        raise ValidationError(f"Sources of type {pool_type} do not support {' and '.join(unsupported)}; remove it.")
    if "host" in supported and "host" not in options:
        raise ValidationError(f"Sources of type {pool_type} require host; set it to the storage server.")
    if not supported:
        return None
    pool = etree.Element("pool", type=pool_type)
    server = {name: options[name] for name in ("host", "port") if name in options}
    source = {"hosts": [{"name" if name == "host" else name: value for name, value in server.items()}]}
    PoolSource.edit(pool, PoolSource.normalize({**source, "initiator": options.get("initiator")}))
    return to_xml(pool.find("source"))


def _source(pool_type: str, node: Any) -> dict[str, Any]:
    pool = etree.Element("pool", type=pool_type)
    pool.append(node)
    return PoolSource.facts(pool)
