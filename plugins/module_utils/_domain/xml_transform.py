# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option xml_transform: an XSLT stylesheet for the whole domain XML."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._xml.xml import parse_xml
from .._xml.xml_compare import canonical
from .metadata import VmMetadata
from .xml_fragments import XML_DECLARATION, checked_text

_XSL = "{http://www.w3.org/1999/XSL/Transform}"


def parse_stylesheet(text: str) -> Any:
    """Return an XSLT stylesheet without access to files or the network. Raise ValidationError if it is invalid."""
    try:
        tree = parse_xml(XML_DECLARATION.sub("", checked_text("xml_transform", text)).strip())
    except (etree.XMLSyntaxError, ValueError) as error:
        raise ValidationError(f"xml_transform: not valid XML ({error}).") from error
    if any(node.tag in (f"{_XSL}import", f"{_XSL}include") for node in tree.iter("*")):
        raise ValidationError("xml_transform: xsl:import and xsl:include are not supported; use a single stylesheet.")
    try:
        return etree.XSLT(tree, access_control=etree.XSLTAccessControl.DENY_ALL)
    except etree.XSLTParseError as error:
        raise ValidationError(f"xml_transform: not a valid XSLT stylesheet ({error}).") from error


def transformed(domain: Any, text: str) -> Any:
    """Return the domain XML as transformed by a stylesheet.

    Raise ValidationError if the stylesheet changes the identity or metadata of the VM, or is not idempotent.
    """
    vm = domain.findtext("name")
    result = _transform(vm, domain, text)
    if [canonical(node) for node in _identity(result)] != [canonical(node) for node in _identity(domain)]:
        raise ValidationError(
            f"VM '{vm}': xml_transform must not change the name, the UUID, or the metadata of the VM; copy them "
            "unchanged."
        )
    if canonical(_transform(vm, result, text)) != canonical(result):
        raise ValidationError(
            f"VM '{vm}': xml_transform is not idempotent, so every run would change the VM; it must not change its own "
            "result."
        )
    return result


def _transform(vm: str, domain: Any, text: str) -> Any:
    try:
        result = parse_stylesheet(text)(deepcopy(domain)).getroot()
    except etree.XSLTApplyError as error:
        raise ValidationError(f"VM '{vm}': xml_transform failed ({error}); correct the stylesheet.") from error
    if result is None or result.tag != domain.tag:
        raise ValidationError(
            f"VM '{vm}': xml_transform must return a domain element; copy everything that it does not change."
        )
    return result


def _identity(domain: Any) -> list[Any]:
    return [node for path in ("name", "uuid", f"metadata/{VmMetadata.tag}") for node in domain.iterfind(path)]
