# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the domain XML of an export has, and the VM with its options lacks."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ..._core.libs import etree
from ..._domain.metadata import VmMetadata
from .model import ForeignVm

# libvirt adds these to a definition, or they name an image.
_GENERATED = (
    "currentMemory | .//alias | devices/*/address | devices/controller | devices/disk/source"
    " | devices/audio[@type='none'] | devices/input[@bus='ps2'] | devices/watchdog[@model='itco']"
    " | devices/graphics/listen | devices/video/model | devices/serial/target"
    " | devices/console[target/@type='serial'] | os/nvram | os/firmware"
    " | os/loader[not(text()) or starts-with(., '/usr/share/')] | features/smm | devices/tpm/backend/profile"
)
_GENERATED_ATTRIBUTES = ("unit", "placement", "check", "migratable", "fallback", "match", "dies", "clusters")


def _paths(node: Any, skipped: set[Any], prefix: str = "") -> Iterator[str]:
    for child in node.iterchildren("{*}*"):
        if child not in skipped and child.tag != VmMetadata.tag:
            path = prefix + etree.QName(child).localname
            yield path
            names = (etree.QName(name).localname for name in child.attrib if name not in _GENERATED_ATTRIBUTES)
            yield from (f"{path}/@{name}" for name in names)
            yield from _paths(child, skipped, f"{path}/")


def drop_lost_xml(vm: ForeignVm, domain: Any) -> None:
    """List the topmost elements and attributes in the `definition` of a VM that its new domain XML has nowhere."""
    present = {"", *_paths(domain, set())}
    for path in dict.fromkeys(_paths(vm.definition, set(vm.definition.xpath(_GENERATED)))):
        if path not in present and path.rpartition("/")[0] in present:
            vm.drop(path, "in the domain XML")
