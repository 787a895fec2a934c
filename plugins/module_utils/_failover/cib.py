# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access to Pacemaker: its configuration (CIB), and the status of nodes and resources.

This uses the programs that pcs uses, so that any number of changes takes one call, and one transition of the cluster.
"""

from __future__ import annotations

import copy
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Callable

from .._core.errors import KvmError
from .._core.hypervisor import Hypervisor
from .._core.libs import etree
from .._xml.xml import parse_xml, to_xml

_ATTEMPTS = 5


def _query(host: Hypervisor, command: list[str]) -> Any:
    code, output, error = host.run_unchecked(command)
    if code:
        raise KvmError(
            f"Pacemaker does not answer on this host ({command[0]}: {' '.join(error.split()) or code}); start it with "
            "'pcs cluster start', and run the task as root."
        )
    return parse_xml(output)


def read_cib(host: Hypervisor) -> Any:
    """Return the CIB. Raise KvmError if Pacemaker does not run."""
    return _query(host, ["cibadmin", "--query"])


def read_status(host: Hypervisor) -> Any:
    """Return the XML of crm_mon. Raise KvmError if Pacemaker does not run."""
    return _query(host, ["crm_mon", "--output-as=xml", "--inactive"])


def edit_cib(host: Hypervisor, edit: Callable[[Any], None]) -> None:
    """Apply `edit` to the element `configuration` of the CIB, until this changes nothing.

    Only the differences are sent, so that other hosts can change other parts at the same time.
    """
    error = ""
    for _attempt in range(_ATTEMPTS):
        before = read_cib(host)
        before.find("status").clear()
        after = copy.deepcopy(before)
        edit(after.find("configuration"))
        if to_xml(before) == to_xml(after):
            return
        with tempfile.TemporaryDirectory() as folder:
            old, new, patch = (Path(folder, name) for name in ("old", "new", "patch"))
            old.write_text(to_xml(before), encoding="utf-8")
            new.write_text(to_xml(after), encoding="utf-8")
            differs, output, _error = host.run_unchecked(["crm_diff", "--no-version", "-o", str(old), "-n", str(new)])
            if not differs:
                return
            patch.write_text(output, encoding="utf-8")
            _code, _output, error = host.run_unchecked(["cibadmin", "--patch", "--xml-file", str(patch)])
    reason = " ".join(error.split()) or "another program changes the same settings"
    raise KvmError(f"Pacemaker did not accept a change ({reason}); check 'pcs status', and run the task again.")


def child(parent: Any, tag: str, identifier: str) -> Any:
    """Return the first child with a tag, and create it if there is none."""
    found = parent.find(tag)
    return etree.SubElement(parent, tag, id=identifier) if found is None else found


def values_of(parent: Any, tag: str) -> dict[str, str]:
    """Return the pairs in the children with a tag, such as meta_attributes."""
    return {pair.get("name"): pair.get("value", "") for pair in parent.iterfind(f"{tag}/nvpair")}


def set_values(group: Any, values: Mapping[str, object]) -> None:
    """Set pairs in an element such as meta_attributes. None removes a pair. Other pairs are kept."""
    pairs = {pair.get("name"): pair for pair in group.iterfind("nvpair")}
    for name, value in values.items():
        text = str(value).lower() if isinstance(value, bool) else str(value)
        if name not in pairs:
            pairs[name] = etree.SubElement(group, "nvpair", id=f"{group.get('id')}-{name}", name=name)
        pairs[name].set("value", text)
        if value is None:
            group.remove(pairs[name])
