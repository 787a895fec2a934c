# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""TPM devices."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.libs import etree
from ..._xml.composite_fields import OrderedList
from ..._xml.field_types import Discriminator, PatternText, Text
from ..._xml.xml import remove_all
from .common import Flag, TypedElement
from .device import Device

_BANKS = ("sha1", "sha256", "sha384", "sha512")
_EMULATOR = ("emulator",)


class Banks(OrderedList):
    """Active PCR banks, as empty elements in the order of libvirt."""

    def read(self, node: Any) -> Any:
        banks = self.path.find(node)
        return None if banks is None else [bank for bank in _BANKS if banks.find(bank) is not None] or None

    def write(self, node: Any, value: Any) -> None:
        remove_all(node, "backend/active_pcr_banks")
        for bank in value or ():
            etree.SubElement(self.path.make(node), bank)

    def normalize(self, value: Any) -> Any:
        return [bank for bank in _BANKS if bank in value] or None


class Socket(Text):
    """UNIX socket of an external swtpm process."""

    def write(self, node: Any, value: Any) -> None:
        """Set the path and the type of the connection, which libvirt requires."""
        super().write(node, value)
        source = node.find("backend/source")
        if source is not None:
            source.attrib.update({"type": "unix", "mode": "connect"})


class Tpm(TypedElement, Device):
    """Source: https://libvirt.org/formatdomain.html#tpm-device."""

    tag = "tpm"
    option = "tpm"
    noun = "TPM"
    doc = (
        "TPM device of the VM. The host stores its state until the VM is deleted, separate from the disks.\n"
        "Changes to a running VM take effect at its next boot."
    )
    many = False
    # Without the additional device of POWER machines that passes requests to the TPM of the host.
    predicate = "[not(@model='spapr-tpm-proxy')]"
    type_field = "backend"
    model = Discriminator(
        "./@model",
        "Model of the TPM. Defaults to V(tpm-crb) for a new TPM, which only supports version 2.0. V(tpm-spapr) is for "
        "POWER machines.",
        dependents="address",
        choices=("tpm-crb", "tpm-tis", "tpm-spapr"),
    )
    backend = Discriminator(
        "backend/@type",
        "Backend of the TPM. V(emulator) starts swtpm, V(passthrough) uses the TPM of the host, and V(external) "
        "connects to a running swtpm. Defaults to V(emulator) for a new TPM.",
        dependents="backend",
        choices=("emulator", "passthrough", "external"),
    )
    version = Text(
        "backend/@version", "TPM version. Defaults to V(2.0) for a new TPM.", choices=("2.0", "1.2"), only_for=_EMULATOR
    )
    persistent_state = Flag(
        "backend/@persistent_state", "Keep the TPM state when a transient VM stops.", only_for=_EMULATOR
    )
    pcr_banks = Banks(
        "backend/active_pcr_banks",
        "PCR banks to activate at the next start. An empty list keeps the active banks.",
        tag="",
        key="",
        choices=_BANKS,
        only_for=_EMULATOR,
    )
    encryption_secret = PatternText(
        "backend/encryption/@secret",
        "UUID of the libvirt secret that encrypts the state of a new TPM.",
        r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}",
        "6dd3e4a5-1d76-44ce-961f-f119f5aad935",
        not_secret=True,
        only_for=_EMULATOR,
    )
    device = Text(
        "backend/device/@path",
        "Path of the TPM device on the host. Defaults to V(/dev/tpm0).",
        default_word="/dev/tpm0",
        only_for=("passthrough",),
    )
    socket = Socket("backend/source/@path", "Path of the UNIX socket of swtpm.", only_for=("external",))

    @classmethod
    def defaults_for(cls, fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return the defaults of a new TPM. The version is always set, because libvirt uses 1.2 for some models."""
        version = "2.0" if fields.get("backend", "emulator") == "emulator" else None
        return {"model": "tpm-crb", "backend": "emulator", "version": version}
