# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare domain XML with the schema and the test driver of libvirt."""

from __future__ import annotations

from collections.abc import Sequence
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import Any

import libvirt
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.device import DeviceSpec
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.devices.registry import BY_OPTION
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.fields import PropertyChange
from ansible_collections.kvmops.datacenter.plugins.module_utils._xml.xml import parse_xml, to_xml
from lxml import etree

from tests.unit.plugins.module_utils.domain_xml.corpus.builder import ORDER
from tests.unit.plugins.module_utils.domain_xml.corpus.driver import canonical, connection

SCHEMA = Path("/usr/share/libvirt/schemas/domain.rng")
_FLAGS = libvirt.VIR_DOMAIN_XML_INACTIVE | libvirt.VIR_DOMAIN_XML_SECURE


@cache
def schema() -> Any:
    """Return the RELAX NG schema for domain XML."""
    assert SCHEMA.exists(), f"{SCHEMA} is missing; install libvirt-dev, which depends on libvirt0 (see bindep.txt)."
    return etree.RelaxNG(etree.parse(str(SCHEMA)))


def assert_valid(domain_xml: Any) -> None:
    """Validate domain XML. The elements are sorted first, because libxml2 rejects other orders than that of libvirt."""
    root = etree.fromstring(to_xml(domain_xml))
    for node in (root, *root.iterfind("devices/*")):
        node[:] = sorted(node, key=lambda child: ORDER.index(child.tag) if child.tag in ORDER else len(ORDER))
    schema().assertValid(root)


def libvirt_xml(domain_xml: Any) -> Any:
    """Define a domain, and return its XML as libvirt reports it. Raise libvirtError if libvirt rejects it."""
    defined = connection().defineXML(to_xml(domain_xml))
    try:
        return parse_xml(defined.XMLDesc(_FLAGS))
    finally:
        defined.undefine()


def minimal_domain(devices: str = "", name: str = "web01", properties: str = "") -> Any:
    """Return the XML of a domain with 4 I/O threads for the test driver. `properties` are other child elements."""
    elements = (
        f"<name>{name}</name><memory>1048576</memory><vcpu>4</vcpu><iothreads>4</iothreads>{properties}"
        "<os><type arch='x86_64' machine='q35'>hvm</type></os>"
    )
    return parse_xml(f"<domain type='test'>{elements}<devices>{devices}</devices></domain>")


def converge(option: str, domain_xml: Any, requested: Sequence[DeviceSpec]) -> list[PropertyChange]:
    """Update the devices of an option in domain XML, and return the changes."""
    return BY_OPTION[option].converge(domain_xml, requested)


def is_same_xml(node: Any, xml: str) -> bool:
    """Return whether an element equals an XML text, except for white space between elements."""
    return canonical(to_xml(node)) == canonical(xml)


def only_device(domain_xml: Any, option: str) -> Any:
    """Return the element of an option that has exactly one device."""
    (node,) = BY_OPTION[option].nodes(domain_xml)
    return node


def with_sorted_children(node: Any) -> Any:
    """Return a copy of a device with sorted child elements, because their order has no meaning."""
    copy = deepcopy(node)
    for parent in (copy, *copy.iterdescendants()):
        parent[:] = sorted(parent, key=lambda child: str(child.tag))
    return copy
