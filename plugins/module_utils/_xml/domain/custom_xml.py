# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Custom XML: changes to the domain XML for which there is no option. They are applied after all options.

The entries of extra_xml change elements that an XPath expression selects. xml_transform is an XSLT stylesheet for the
whole domain XML. The metadata of the VM lists the elements that were added, so that they can be removed when they are
no longer in extra_xml. Networks use extra_xml in the same way.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from copy import deepcopy
from typing import Any

from ..._core.dataclass import dataclass
from ..._core.errors import ValidationError
from ..._core.libs import etree
from ..._core.options import option
from ..._core.text import check_xml_text
from ..fields import PropertyChange
from ..xml import insert_after_siblings, parse_xml, remove_element
from ..xml_compare import canonical, differences, elements
from .live_methods import REQUIRES_RESTART
from .metadata import VmMetadata, edit_metadata, read_metadata

_PREFIXES = {
    "qemu": "http://libvirt.org/schemas/domain/qemu/1.0",
    "dnsmasq": "http://libvirt.org/schemas/network/dnsmasq/1.0",
}
_XSL = "{http://www.w3.org/1999/XSL/Transform}"
_XML_DECLARATION = re.compile(r"\s*<\?xml[^>]*\?>")
# Custom XML cannot change the identity and the metadata of a VM.
_PROTECTED_TAGS = ("name", "uuid", "metadata")
# Field of the metadata that lists the added elements.
EXTRA_XML_FIELD = "extra_xml"

EXTRA_XML: dict[str, Any] = option(
    "Changes to the domain XML of libvirt for which there is no option. They are applied after all other options and "
    "before O(xml_transform).\n"
    "An element is added unless an element with the same name and all listed attributes, text, and child elements "
    "already exists. Elements that an earlier run added are removed when they are no longer listed. Attributes keep "
    "their value when their entry is removed.\n"
    "libvirt drops elements that it does not support and rewrites some others. If it did not keep an added element as "
    "written, the next run fails.\n"
    "A running VM applies these changes at its next boot. Do not use this option for secrets, because plans, diffs, "
    "and the metadata of the VM show its values.",
    "list",
    elements="dict",
    options={
        "xpath": option(
            "XPath expression that selects the elements to change, such as V(/domain/devices). It must match at least "
            "one element, unless O(extra_xml[].state=absent). Elements that libvirt adds by itself exist only after "
            "the VM is defined.\n"
            "The prefix C(qemu) is defined for the QEMU extensions of libvirt.",
            required=True,
        ),
        "attribute": option("Attribute of the selected elements. Mutually exclusive with O(extra_xml[].xml)."),
        "value": option("Value of O(extra_xml[].attribute)."),
        "xml": option("One XML element to add to each of the selected elements."),
        "state": option(
            "V(present) sets the attribute or adds the element. V(absent) removes it, even if it was not added by this "
            "option.",
            choices=["present", "absent"],
            default="present",
        ),
    },
)

XML_TRANSFORM: dict[str, Any] = option(
    "XSLT 1.0 stylesheet that is applied to the domain XML of libvirt after all other options. It must keep the name, "
    "the UUID, and the metadata of the VM, and must not change its own result when it is applied again. It cannot "
    "access files or the network.\n"
    "Its changes are kept if this option is removed later. A running VM applies them at its next boot."
)


@dataclass(frozen=True)
class XmlPatch:
    """One entry of extra_xml: either an attribute with its value, or an element."""

    xpath: str
    attribute: str = ""
    value: str | None = None
    xml: str = ""
    present: bool = True

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> XmlPatch:
        """Create a patch from an entry of the option. Raise ValidationError if the entry is invalid."""
        texts = {key: check_xml_text("extra_xml", value) for key, value in params.items() if value is not None}
        patch = cls(
            texts["xpath"],
            texts.get("attribute", ""),
            texts.get("value"),
            texts.get("xml", "").strip(),
            texts.get("state", "present") == "present",
        )
        patch.check()
        return patch

    def check(self) -> None:
        """Raise ValidationError if the patch is not exactly one valid attribute or element."""
        label = f"extra_xml at {self.xpath}"
        if bool(self.attribute) == bool(self.xml):
            raise ValidationError(f"{label}: exactly one of 'attribute' and 'xml' is required.")
        if self.xml:
            parse_fragment(self.xml)
        elif self.present and self.value is None:
            raise ValidationError(f"{label}: 'value' is required for attribute {self.attribute}.")
        elif not re.fullmatch(r"[A-Za-z_][\w.-]*", self.attribute):
            raise ValidationError(f"{label}: '{self.attribute[:60]}' is not a valid attribute name.")

    def select(self, domain: Any) -> list[Any]:
        """Return the elements of the domain XML that the XPath expression selects.

        Raise ValidationError if the expression is invalid, selects anything but elements, selects protected elements,
        or selects nothing although the patch adds something.
        """
        label = f"{_label(domain)}: extra_xml at {self.xpath}"
        try:
            nodes = etree.XPath(self.xpath, namespaces=_PREFIXES)(domain)
        except etree.XPathError as error:
            raise ValidationError(f"{label}: the XPath expression is invalid ({error}).") from error
        if not isinstance(nodes, list) or not all(isinstance(getattr(node, "tag", None), str) for node in nodes):
            raise ValidationError(
                f"{label}: the XPath expression must select elements; use 'attribute' and 'value' to set an attribute."
            )
        if any(_is_protected(node) or self._adds_protected(node) for node in nodes):
            raise ValidationError(f"{label}: the name, UUID, and metadata cannot be changed by extra_xml.")
        if not nodes and self.present:
            raise ValidationError(f"{label}: no element matches; correct the XPath expression or remove the entry.")
        return nodes

    def _adds_protected(self, parent: Any) -> bool:
        return bool(self.xml) and parent.getparent() is None and parse_fragment(self.xml).tag in _PROTECTED_TAGS

    def apply(self, domain: Any) -> bool:
        """Apply the patch to the domain XML. Return True if an element was added."""
        selected = self.select(domain)
        if not self.xml:
            for node in selected:
                self._edit_attribute(node)
            return False
        if not self.present:
            for node in selected:
                _remove_matches(node, self.xml, every=True)
            return False
        added = [_add_missing(node, self.xml) for node in selected]
        return any(added)

    def _edit_attribute(self, node: Any) -> None:
        if self.present:
            node.set(self.attribute, self.value)
        elif self.value in (None, node.get(self.attribute)):
            node.attrib.pop(self.attribute, None)


def _label(root: Any) -> str:
    return f"{'Network' if root.tag == 'network' else 'VM'} '{root.findtext('name')}'"


def _is_protected(node: Any) -> bool:
    """Return True for a protected element of the domain and everything below it."""
    ancestry = [node, *node.iterancestors()]
    return len(ancestry) > 1 and ancestry[-2].tag in _PROTECTED_TAGS


def parse_fragment(text: str) -> Any:
    """Parse XML text with exactly one element. Raise ValidationError for anything else."""
    namespaces = " ".join(f'xmlns:{prefix}="{uri}"' for prefix, uri in _PREFIXES.items())
    try:
        outer = parse_xml(f"<outer {namespaces}>{text}</outer>")
    except etree.XMLSyntaxError as error:
        raise ValidationError(f"extra_xml: '{text[:60]}' is not valid XML ({error.msg}).") from error
    inner = elements(outer)
    if len(inner) != 1 or (outer.text or "").strip() or (inner[0].tail or "").strip():
        raise ValidationError(
            f"extra_xml: '{text[:60]}' is not a single XML element; write one entry for each element."
        )
    return inner[0]


def contains(node: Any, fragment: Any) -> bool:
    """Return True if an element has the name and all attributes, text, and child elements of a fragment."""
    text = (fragment.text or "").strip()
    if node.tag != fragment.tag or (text and text != (node.text or "").strip()):
        return False
    if any(node.get(key) != value for key, value in fragment.attrib.items()):
        return False
    return _contains_all(elements(node), elements(fragment))


def _contains_all(nodes: Sequence[Any], fragments: Sequence[Any]) -> bool:
    """Return True if each fragment matches a different element."""
    if not fragments:
        return True
    matches = (node for node in nodes if contains(node, fragments[0]))
    return any(_contains_all([other for other in nodes if other is not node], fragments[1:]) for node in matches)


def _matches(parent: Any, xml: str) -> list[Any]:
    fragment = parse_fragment(xml)
    return [child for child in elements(parent) if contains(child, fragment)]


def _add_missing(parent: Any, xml: str) -> bool:
    if _matches(parent, xml):
        return False
    fragment = parse_fragment(xml)
    fragment.tail = None
    insert_after_siblings(parent, fragment)
    return True


def _remove_matches(parent: Any, xml: str, every: bool) -> None:
    """Remove the last child element that matches, or every one."""
    for child in _matches(parent, xml)[0 if every else -1 :]:
        remove_element(child)


@dataclass(frozen=True)
class CustomXml:
    """The options extra_xml (None if not set) and xml_transform of a VM."""

    patches: Sequence[XmlPatch] | None = None
    transform: str = ""

    @classmethod
    def from_params(cls, params: Mapping[str, Any]) -> CustomXml | None:
        """Return the custom XML of the options, or None if they are not set. Raise ValidationError if it is invalid."""
        entries, transform = params.get("extra_xml"), params.get("xml_transform") or ""
        if transform:
            parse_stylesheet(transform)
        patches = None if entries is None else tuple(XmlPatch.from_params(entry) for entry in entries)
        return cls(patches, transform) if transform or patches is not None else None

    def edit(self, domain: Any) -> list[PropertyChange]:
        """Apply the custom XML to the domain XML and return the changes."""
        before = deepcopy(domain)
        edits = self._apply_patches(domain) if self.patches is not None else []
        if self.transform:
            _replace_content(domain, transformed(domain, self.transform))
        found = differences(_without_metadata(before), _without_metadata(deepcopy(domain)))
        return [
            *edits,
            *(PropertyChange(item.path, item.before, item.after, field_def=REQUIRES_RESTART) for item in found),
        ]

    def check(self, domain: Any) -> None:
        """Raise ValidationError if libvirt dropped or rewrote an element that an earlier run added.

        Otherwise every run would add it again.
        """
        command = "net-dumpxml" if domain.tag == "network" else "dumpxml"
        for xpath, xml in self._recorded(domain)[0]:
            parents = XmlPatch(xpath, xml=xml, present=False).select(domain)
            if parents and not any(_matches(parent, xml) for parent in parents):
                raise ValidationError(
                    f"{_label(domain)}: extra_xml at {xpath}: libvirt dropped or rewrote the element "
                    f"that an earlier run added; write it as in 'virsh {command}', or remove the entry for one run: "
                    f"{xml[:60]}"
                )

    def _recorded(self, domain: Any) -> tuple[list[tuple[str, str]], list[tuple[str, str]]]:
        """Return the elements that earlier runs added: those that are still listed, and those that are not."""
        listed = {(patch.xpath, patch.xml) for patch in self.patches or () if patch.xml and patch.present}
        recorded = [(entry["xpath"], entry["xml"]) for entry in read_metadata(domain).get(EXTRA_XML_FIELD) or ()]
        return [entry for entry in recorded if entry in listed], [entry for entry in recorded if entry not in listed]

    def _apply_patches(self, domain: Any) -> list[PropertyChange]:
        """Remove the elements that are no longer listed, apply the patches, and record the added elements."""
        kept, obsolete = self._recorded(domain)
        edits = [edit for entry in obsolete for edit in _remove_obsolete(domain, *entry)]
        added = [(patch.xpath, patch.xml) for patch in self.patches or () if patch.apply(domain)]
        recorded = [{"xpath": xpath, "xml": xml} for xpath, xml in dict.fromkeys([*kept, *added])]
        edit_metadata(domain, {EXTRA_XML_FIELD: recorded or None})
        return edits


def _remove_obsolete(domain: Any, xpath: str, xml: str) -> list[PropertyChange]:
    """Remove an element that is no longer listed. If it is already gone, return the change of the metadata instead."""
    parents = XmlPatch(xpath, xml=xml, present=False).select(domain)
    exists = any(_matches(parent, xml) for parent in parents)
    for parent in parents:
        _remove_matches(parent, xml, every=False)
    return [] if exists else [PropertyChange(f"extra_xml at {xpath}", xml, None, verb="stop tracking")]


def parse_stylesheet(text: str) -> Any:
    """Return an XSLT stylesheet without access to files or the network. Raise ValidationError if it is invalid."""
    try:
        tree = parse_xml(_XML_DECLARATION.sub("", text, count=1).strip())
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


def _without_metadata(domain: Any) -> Any:
    """Remove the metadata of this collection from the domain XML, and the metadata element if it is empty then."""
    for node in domain.findall(f"metadata/{VmMetadata.tag}"):
        remove_element(node)
    metadata = domain.find("metadata")
    if metadata is not None and not len(metadata):
        remove_element(metadata)
    return domain


def _replace_content(domain: Any, other: Any) -> None:
    """Replace the attributes and content of one element by those of another, in place."""
    for child in list(domain):
        domain.remove(child)
    domain.attrib.clear()
    domain.attrib.update(other.attrib)
    domain.text = other.text
    domain.extend(list(other))
