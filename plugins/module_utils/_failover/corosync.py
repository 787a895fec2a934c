# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The format of corosync.conf. Settings that the collection does not know are kept."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterator

from .._core.errors import ValidationError

CONFIG = "/etc/corosync/corosync.conf"
KEY = "/etc/corosync/authkey"


@dataclasses.dataclass
class Section:
    """A section, or the whole file."""

    name: str = ""
    values: dict[str, str] = dataclasses.field(default_factory=dict)
    children: list[Section] = dataclasses.field(default_factory=list)

    def find(self, name: str) -> Section:
        """Return the first section with a name, or an empty one that is not part of the file."""
        return next((section for section in self.children if section.name == name), Section(name))

    def ensure(self, name: str) -> Section:
        """Return the first section with a name, and create it if there is none."""
        section = self.find(name)
        if section not in self.children:
            self.children.append(section)
        return section

    def lines(self) -> Iterator[str]:
        yield from (f"{name}: {value}" for name, value in self.values.items())
        for section in self.children:
            yield from (f"{section.name} {{", *(f"    {line}" for line in section.lines()), "}")

    def text(self) -> str:
        return "".join(f"{line}\n" for line in self.lines())


def parse_config(text: str) -> Section:
    """Return the content of the file, without comments. Raise ValidationError if it is invalid."""
    stack = [Section()]
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        name, colon, value = line.partition(":")
        if not line or line.startswith("#"):
            continue
        if line.endswith("{"):
            stack.append(Section(line[:-1].strip()))
            stack[-2].children.append(stack[-1])
        elif line == "}" and len(stack) > 1:
            stack.pop()
        elif colon:
            stack[-1].values[name.strip()] = value.strip()
        else:
            raise ValidationError(f"Line {number} of {CONFIG} is invalid; copy the file from another host.")
    if len(stack) > 1:
        raise ValidationError(f"{CONFIG} is incomplete; copy the file from another host.")
    return stack[0]


def nodes_of(config: Section) -> dict[str, Section]:
    """Return the nodes by their name in Pacemaker."""
    nodes = config.find("nodelist").children
    return {node.values.get("name") or node.values.get("ring0_addr", ""): node for node in nodes}


def links_of(node: Section) -> dict[str, str]:
    """Return the settings with the addresses of a node."""
    return {name: value for name, value in node.values.items() if name.endswith("_addr")}


def cluster_name(config: Section) -> str:
    return config.find("totem").values.get("cluster_name", "")


def quorum_address(config: Section) -> str:
    """Return the address of the quorum device, or ""."""
    return config.find("quorum").find("device").find("net").values.get("host", "")


def is_cluster(config: Section) -> bool:
    """Return False for an empty file, and for the example that the package of Debian installs and starts."""
    return bool(config.children) and [n.values.get("ring0_addr") for n in nodes_of(config).values()] != ["127.0.0.1"]
