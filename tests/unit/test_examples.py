# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Examples in documentation, modules, and inventories are valid module arguments."""

from __future__ import annotations

import ast
import importlib
import re
from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.arguments import argument_error

from tests.unit.options import MODULES, PACKAGE, ROOT, spec_of

COLLECTION = "kvmops.datacenter."
ALL = [*MODULES, "kvm_placement"]
# Inventory variables with their module, and their additional keys.
LISTS = {
    "kvm_networks": ("kvm_network", set()),
    "kvm_pools": ("kvm_pool", {"shared", "read_only", "role"}),
    "kvm_templates": ("kvm_template", {"image"}),
    "kvm_vms": ("kvm_vm", {"host", "start_order", "start_delay"}),
}
PAGES = ("README.md", "docs/**/*.md", "docs/**/*.yml", "roles/*/README.md", "inventories/**/*.yml")
FILES = sorted(file for pattern in PAGES for file in ROOT.glob(pattern))


def documents(text: str, page: bool) -> Iterator[Any]:
    """Iterate over the YAML documents in a file, or in the code blocks of a Markdown page."""
    for block in re.findall(r"^```yaml.*?\n(.*?)^```", text, re.MULTILINE | re.DOTALL) if page else [text]:
        yield from yaml.safe_load_all(block)


def calls(part: Any) -> Iterator[tuple[str, dict[str, Any]]]:
    """Iterate over module calls. Entries of inventory variables count as calls of their module."""
    if isinstance(part, list):
        for entry in part:
            yield from calls(entry)
    elif isinstance(part, dict):
        for name, value in part.items():
            module, extra_keys = LISTS.get(name, ("", set()))
            if str(name).removeprefix(COLLECTION) in ALL and isinstance(value, dict):
                yield name.removeprefix(COLLECTION), value
            elif name in ("kvm_cluster_networks", "kvm_uplinks"):
                yield "kvm_host_network", {name.rpartition("_")[2]: value}
            elif module and isinstance(value, list):
                yield from (
                    (module, {key: option for key, option in entry.items() if key not in extra_keys}) for entry in value
                )
            else:
                yield from calls(value)


def errors(document: Any) -> list[str]:
    """Return the errors for invalid module arguments. Values with Jinja templates are skipped."""
    messages = [argument_error(spec_of(module), without_templates(arguments)) for module, arguments in calls(document)]
    return [error for error in messages if error]


def without_templates(part: Any) -> Any:
    """Return arguments without values that are Jinja templates."""
    if isinstance(part, dict):
        return {key: without_templates(value) for key, value in part.items() if str(value)[:2] not in ("{{", "{%")}
    return [without_templates(entry) for entry in part] if isinstance(part, list) else part


@pytest.mark.parametrize("file", FILES, ids=lambda file: str(file.relative_to(ROOT)))
def test_examples_in_documentation(file: Any) -> None:
    assert errors(list(documents(file.read_text(), file.suffix == ".md"))) == []


@pytest.mark.parametrize("module", ALL)
def test_examples_of_modules(module: str) -> None:
    examples = yaml.safe_load(importlib.import_module(f"{PACKAGE}.{module}").EXAMPLES)
    assert list(calls(examples))
    assert errors(examples) == []


def test_invalid_example_is_detected() -> None:
    page = "```yaml\nkvm_vms: [{name: a, vcpsu: 1, host: h1}]\n```\n"
    assert errors(list(documents(page, page=True))) == ["unknown option 'vcpsu'; did you mean 'vcpus'?"]


def test_all_playbooks_are_in_their_table() -> None:
    listed = re.findall(r"^\| `(\w+)` \|", (ROOT / "docs/playbooks.md").read_text(), re.MULTILINE)
    assert sorted(listed) == sorted(file.stem for file in ROOT.glob("playbooks/*.yml"))


def test_messages_for_troubleshooting_exist() -> None:
    """An ellipsis on the page stands for a value in the message."""
    nodes = (node for file in ROOT.glob("plugins/**/*.py") for node in ast.walk(ast.parse(file.read_text())))
    parts = (
        node.values if isinstance(node, ast.JoinedStr) else [node]
        for node in nodes
        if isinstance(node, (ast.JoinedStr, ast.Constant))
    )
    source = "\n".join(
        "".join(str(part.value) if isinstance(part, ast.Constant) else "…" for part in text) for text in parts
    )
    cells = re.findall(r"^\| (`.*?) \|", (ROOT / "docs/troubleshooting.md").read_text(), re.MULTILINE)
    messages = [message for cell in cells for message in re.findall(r"`(.*?)`", cell)]
    assert messages
    assert [message for message in messages if message not in source] == []
