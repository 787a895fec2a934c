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
from collections import Counter
from collections.abc import Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from .._core.errors import ValidationError
from .._core.libs import etree
from .._core.options import option
from .._xml.fields import PropertyChange
from .._xml.xml import insert_after_siblings, remove_element
from .._xml.xml_compare import canonical, differences
from .live_methods import REQUIRES_RESTART
from .metadata import VmMetadata, edit_metadata, read_metadata
from .qemu_arguments import missing_arguments
from .xml_fragments import (
    PREFIXES,
    XML_DECLARATION,
    checked_text,
    count_elements,
    matching_children,
    parse_fragment,
    remove_matches,
)
from .xml_transform import parse_stylesheet, transformed

_ARGUMENT = f"{{{PREFIXES['qemu']}}}arg"
# libvirt joins several of these into one element.
_JOINED_TAGS = (f"{{{PREFIXES['qemu']}}}commandline", f"{{{PREFIXES['dnsmasq']}}}options")
_MAX_ENTRIES = 256
_MAX_TOTAL_ELEMENTS = 10_000
# Custom XML cannot change the identity and the metadata of a VM.
_PROTECTED_TAGS = ("name", "uuid", "metadata")
# Field of the metadata that lists the added elements.
EXTRA_XML_FIELD = "extra_xml"

# An XPath expression and the element that is added there.
Entry = tuple[str, str]

EXTRA_XML: dict[str, Any] = option(
    "Changes to the domain XML of libvirt for which there is no option. They are applied after all other options and "
    "before O(xml_transform).\n"
    "An element is added unless an element with the same name and all listed attributes, text, and child elements "
    "already exists. An entry that is listed twice adds two elements. Elements that an earlier run added are removed "
    "when they are no longer listed. Attributes keep their value when their entry is removed.\n"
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
        texts = {key: checked_text("extra_xml", value) for key, value in params.items() if value is not None}
        patch = cls(
            texts["xpath"],
            texts.get("attribute", ""),
            texts.get("value"),
            XML_DECLARATION.sub("", texts.get("xml", "")).strip(),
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
        elif not re.fullmatch(r"[A-Za-z_][\w.-]*", self.attribute, re.ASCII):
            raise ValidationError(f"{label}: '{self.attribute[:60]}' is not a valid attribute name.")

    def select(self, domain: Any) -> list[Any]:
        """Return the elements of the domain XML that the XPath expression selects.

        Raise ValidationError if the expression is invalid, selects anything but elements, selects protected elements,
        or selects nothing although the patch adds something.
        """
        label = f"{_label(domain)}: extra_xml at {self.xpath}"
        try:
            nodes = etree.XPath(self.xpath, namespaces=PREFIXES)(domain)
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

    @property
    def added_tag(self) -> str:
        """Return the tag of the element that the patch adds, or an empty string."""
        return str(parse_fragment(self.xml).tag) if self.present and self.xml else ""

    def apply(self, domain: Any, listed: Counter[Any]) -> bool:
        """Apply the patch to the domain XML. Return True if an element was added.

        `listed` counts how often the patches so far have requested each element in each parent.
        """
        selected = self.select(domain)
        if not self.xml:
            for node in selected:
                self._edit_attribute(node)
            return False
        if not self.present:
            for node in selected:
                remove_matches(node, self.xml, every=True)
            return False
        fragment = canonical(parse_fragment(self.xml))
        listed.update((node, fragment) for node in selected)
        parents = [node for node in selected if len(matching_children(node, self.xml)) < listed[node, fragment]]
        _add(domain, parents, self.xml)
        return bool(parents)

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


def _add(domain: Any, parents: Sequence[Any], xml: str) -> None:
    if parents and count_elements(domain) + len(parents) * count_elements(parse_fragment(xml)) > _MAX_TOTAL_ELEMENTS:
        raise ValidationError(
            f"{_label(domain)}: extra_xml results in more than {_MAX_TOTAL_ELEMENTS} elements; select fewer elements "
            "with xpath."
        )
    for parent in parents:
        fragment = parse_fragment(xml)
        fragment.tail = None
        insert_after_siblings(parent, fragment)


def _add_arguments(domain: Any, patches: Sequence[XmlPatch], recorded: Counter[Entry]) -> None:
    """Add the arguments of QEMU with one XPath expression. If one is missing, those of earlier runs are added again."""
    xpath, listed = patches[0].xpath, [parse_fragment(patch.xml).get("value", "") for patch in patches]

    def missing(parent: Any) -> list[int]:
        return missing_arguments([node.get("value", "") for node in parent.iterchildren(_ARGUMENT)], listed)

    for parent in filter(missing, patches[0].select(domain)):
        for patch in patches:
            if recorded[xpath, patch.xml]:
                recorded[xpath, patch.xml] -= 1
                remove_matches(parent, patch.xml, every=False)
        for index in missing(parent):
            _add(domain, [parent], patches[index].xml)
            recorded[xpath, patches[index].xml] += 1


def _joined(patches: Sequence[XmlPatch]) -> list[XmlPatch]:
    """Join entries that libvirt would join, if one of them is repeated. Otherwise, the repetition would be lost."""
    result = list(patches)
    for tag in _JOINED_TAGS:
        parts = [patch for patch in result if patch.added_tag == tag]
        if len(set(parts)) < len(parts):
            whole, *others = (parse_fragment(patch.xml) for patch in parts)
            whole.extend([child for other in others for child in other])
            first = result.index(parts[0])
            result = [patch for patch in result if patch not in parts]
            result.insert(first, XmlPatch(parts[0].xpath, xml=etree.tostring(whole, encoding="unicode")))
    return result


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
        if len(entries or ()) > _MAX_ENTRIES:
            raise ValidationError(f"extra_xml has more than {_MAX_ENTRIES} entries; use xml_transform instead.")
        patches = None if entries is None else tuple(_joined([XmlPatch.from_params(entry) for entry in entries]))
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
        for (xpath, xml), count in self._recorded(domain)[0].items():
            parents = XmlPatch(xpath, xml=xml, present=False).select(domain)
            if parents and not any(len(matching_children(parent, xml)) >= count for parent in parents):
                raise ValidationError(
                    f"{_label(domain)}: extra_xml at {xpath}: libvirt dropped or rewrote the element "
                    f"that an earlier run added; write it as in 'virsh {command}', or remove the entry for one run: "
                    f"{xml[:60]}"
                )

    def _recorded(self, domain: Any) -> tuple[Counter[Entry], Counter[Entry]]:
        """Return the elements that earlier runs added: those that are still listed, and those that are not."""
        listed = Counter((patch.xpath, patch.xml) for patch in self.patches or () if patch.xml and patch.present)
        entries = read_metadata(domain).get(EXTRA_XML_FIELD) or ()
        recorded = Counter({(entry["xpath"], entry["xml"]): entry.get("count") or 1 for entry in entries})
        return recorded & listed, recorded - listed

    def _apply_patches(self, domain: Any) -> list[PropertyChange]:
        """Remove the elements that are no longer listed, apply the patches, and record the added elements."""
        kept, obsolete = self._recorded(domain)
        edits = [edit for entry in obsolete.elements() for edit in _remove_obsolete(domain, *entry)]
        listed: Counter[Any] = Counter()
        arguments = [patch for patch in self.patches or () if patch.added_tag == _ARGUMENT]
        for patch in self.patches or ():
            group = [other for other in arguments if other.xpath == patch.xpath]
            if patch not in group:
                kept[patch.xpath, patch.xml] += patch.apply(domain, listed)
            elif patch is group[0]:
                _add_arguments(domain, group, kept)
        recorded = [
            {"xpath": xpath, "xml": xml, "count": count if count > 1 else None}
            for (xpath, xml), count in kept.items()
            if count
        ]
        edit_metadata(domain, {EXTRA_XML_FIELD: recorded or None})
        return edits


def _remove_obsolete(domain: Any, xpath: str, xml: str) -> list[PropertyChange]:
    """Remove an element that is no longer listed. If it is already gone, return the change of the metadata instead."""
    parents = XmlPatch(xpath, xml=xml, present=False).select(domain)
    exists = any(matching_children(parent, xml) for parent in parents)
    for parent in parents:
        remove_matches(parent, xml, every=False)
    return [] if exists else [PropertyChange(f"extra_xml at {xpath}", xml, None, verb="stop tracking")]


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
