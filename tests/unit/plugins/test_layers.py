# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages of both libraries import each other in the order of docs/architecture.md, and no files in a circle.

Ansible copies each imported file to the host, including imports for type checking and imports in functions.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache
from graphlib import TopologicalSorter
from pathlib import Path

import pytest

PLUGINS = Path(__file__).parents[3] / "plugins"
MODULE_UTILS = PLUGINS / "module_utils"
HEADINGS = {"module_utils": "### The library of the hosts", "plugin_utils": "### The library of the control node"}


def documented_order(library):
    page = (PLUGINS.parent / "docs" / "architecture.md").read_text()
    table = page.partition(HEADINGS[library])[2].partition("\n#")[0]
    return re.findall(r"^\| `(_\w+)` \|", table, re.MULTILINE)


def imports_in(library):
    """Return each file of a library, as a relative path, with the files of the same library that it imports."""
    root = PLUGINS / library
    return {
        file.relative_to(root): {found.relative_to(root) for found in imported_files(file) if root in found.parents}
        for file in root.rglob("*.py")
    }


@pytest.mark.parametrize("library", HEADINGS)
def test_a_package_only_imports_those_above_it_in_the_documentation(library):
    order, imports = documented_order(library), imports_in(library)
    assert sorted(order) == sorted({file.parts[0] for file in imports})
    pairs = [(file, imported) for file in imports for imported in imports[file]]
    assert [pair for pair in pairs if order.index(pair[0].parts[0]) < order.index(pair[1].parts[0])] == []


@pytest.mark.parametrize("library", HEADINGS)
def test_neither_files_nor_inner_packages_import_each_other_in_a_circle(library):
    imports, packages = imports_in(library), {}
    for file in (file for file in imports if len(file.parts) > 2):
        others = {imported.parts[:2] for imported in imports[file]} - {file.parts[:2]}
        packages.setdefault(file.parts[:2], set()).update(others)
    # The error names the members of a circle.
    assert list(TopologicalSorter(imports).static_order())
    assert list(TopologicalSorter(packages).static_order())


def test_each_relative_import_exists():
    """mypy ignores missing imports, and Python only finds one in a function when that runs."""
    missing = []
    for file in PLUGINS.rglob("*.py"):
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
            if isinstance(node, ast.ImportFrom) and node.level:
                path = file.parents[node.level - 1].joinpath(*(node.module or "").split("."))
                if not (path.with_suffix(".py").is_file() or any(path.glob("*.py"))):
                    missing.append((file, node.module))
    assert missing == []


@cache
def imported_files(file: Path) -> set[Path]:
    return set(_imported_files(file))


def _imported_files(file: Path) -> Iterator[Path]:
    """Yield the files of the collection that a plugin or another of these files imports."""
    for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom):
            names = (node.module or "").removeprefix("ansible_collections.kvmops.datacenter.plugins.").split(".")
            path = (file.parents[node.level - 1] if node.level else MODULE_UTILS.parent).joinpath(*names)
            candidates = [path.with_suffix(".py"), *(path / f"{alias.name}.py" for alias in node.names)]
            yield from filter(Path.is_file, candidates)


def payload(module: Path) -> set[Path]:
    """Return the files that Ansible sends with a module."""
    found: set[Path] = set()
    new = {module}
    while new:
        found |= new
        new = {imported for file in new for imported in imported_files(file)} - found
    return found


def test_only_modules_for_vms_and_templates_contain_the_schema_of_devices() -> None:
    schema = MODULE_UTILS / "_domain" / "devices" / "registry.py"
    modules = {file.stem for file in MODULE_UTILS.parent.glob("modules/*.py") if schema in payload(file)}
    assert modules == {
        *("kvm_vm", "kvm_vm_info", "kvm_fleet", "kvm_migrate", "kvm_snapshot", "kvm_trash"),
        *("kvm_template", "kvm_template_info", "_host_state", "_overview", "_balloon"),
        *("kvm_backup", "_backup_timers", "_request", "_selftest"),
        *("kvm_import", "_import_sources"),
        "kvm_export",
    }
