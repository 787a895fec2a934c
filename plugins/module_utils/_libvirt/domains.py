# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the XML of all domains of a host, to find those that use an object."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any, Callable

from .._core.hypervisor import NO_DOMAIN, NO_DOMAIN_SNAPSHOT, NO_SUPPORT, Hypervisor, lookup_or_none
from .._core.libs import libvirt
from .._xml.xml import parse_xml


def all_domain_xml(host: Hypervisor) -> list[Any]:
    """Return the parsed XML of all domains, live and persistent (virConnectListAllDomains, virDomainGetXMLDesc).

    Domains that are deleted during the call are omitted.
    """
    return _parsed_xml(host) + _parsed_xml(
        host, libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE, libvirt.VIR_DOMAIN_XML_INACTIVE
    )


def iter_domain_xml(host: Hypervisor) -> Iterator[tuple[str, str, bool]]:
    """Yield the live and persistent XML of all domains, and the XML in their managed save images and snapshots.

    Each item is the name of the domain, the XML, and True if it is the live XML of a running domain.
    """
    readers: list[tuple[int, Callable[[Any], Iterable[str]]]] = [
        (0, lambda domain: [domain.XMLDesc(0)]),
        (libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE, lambda domain: [domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE)]),
        (libvirt.VIR_CONNECT_LIST_DOMAINS_MANAGEDSAVE, lambda domain: [domain.managedSaveGetXMLDesc(0)]),
        (
            libvirt.VIR_CONNECT_LIST_DOMAINS_HAS_SNAPSHOT,
            lambda domain: [snapshot.getXMLDesc(0) for snapshot in domain.listAllSnapshots()],
        ),
    ]
    active = {domain.UUIDString() for domain in _listed(host, libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)}
    for flag, read in readers:
        for domain in _listed(host, flag):
            for text in _read_existing(read, domain):
                yield domain.name(), text, not flag and domain.UUIDString() in active


def _listed(host: Hypervisor, flags: int) -> list[Any]:
    """Return the domains of two lists. With access control, libvirt omits one if polkitd ends during its check.

    If polkitd stays down, the second list fails.
    """
    first, second = (host.connection.listAllDomains(flags) for _turn in range(2))
    names = {domain.name() for domain in first}
    return [*first, *(domain for domain in second if domain.name() not in names)]


def _read_existing(read: Callable[[Any], Iterable[str]], domain: Any) -> Iterable[str]:
    """Return the result of `read`, or nothing if the domain was deleted or its driver does not support the call."""
    try:
        return read(domain)
    except libvirt.libvirtError as error:
        if error.get_error_code() in (NO_DOMAIN, NO_DOMAIN_SNAPSHOT, NO_SUPPORT):
            return ()
        raise


def running_domain_xml(host: Hypervisor) -> list[Any]:
    """Return the parsed live XML of all running domains."""
    return _parsed_xml(host, libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)


def _parsed_xml(host: Hypervisor, list_flags: int = 0, xml_flags: int = 0) -> list[Any]:
    texts = [_xml(domain, xml_flags) for domain in _listed(host, list_flags)]
    return [parse_xml(text) for text in texts if text]


def _xml(domain: Any, flags: int) -> str | None:
    return lookup_or_none(lambda _name: domain.XMLDesc(flags), domain.name(), NO_DOMAIN)
