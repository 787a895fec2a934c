# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packages of module_utils only import themselves and the packages before them in `LAYERS`.

Ansible copies each imported file to the host, including imports for type checking and imports in functions.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

MODULE_UTILS = Path(__file__).parents[3] / "plugins" / "module_utils"

LAYERS = (
    "_core",
    "_libvirt",
    "_image",
    "_osinfo",
    "_domain_xml",
    "_storage",
    "_media",
    "_template",
    "_pool",
    "_volume",
    "_network",
    "_guest",
    "_ha",
    "_vm",
    "_template_publish",
    "_host",
    "_system",
    "_watchdog",
    "_host_trust",
    "_host_setup",
    "_host_check",
    "_cluster",
    "_security_group",
    "_host_network",
    "_disk_move",
    "_migration",
    "_snapshot",
    "_trash",
    "_drill",
    "_placement",
)


def test_every_package_has_a_layer() -> None:
    assert sorted(LAYERS) == sorted(path.parent.name for path in MODULE_UTILS.glob("*/__init__.py"))


def imported_packages(file: Path) -> Iterator[str]:
    """Yield the packages of module_utils that a file imports."""
    package = file.parent.relative_to(MODULE_UTILS).parts
    for node in ast.walk(ast.parse(file.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ImportFrom) and node.level > len(package):
            yield node.module.split(".")[0] if node.module else node.names[0].name


@pytest.mark.parametrize("package", LAYERS)
def test_a_package_only_imports_packages_of_lower_layers(package: str) -> None:
    allowed = LAYERS[: LAYERS.index(package)]
    imports = {
        (str(file.relative_to(MODULE_UTILS)), imported)
        for file in MODULE_UTILS.joinpath(package).rglob("*.py")
        for imported in imported_packages(file)
    }
    assert {(file, imported) for file, imported in imports if imported not in allowed} == set()


def imported_files(file: Path) -> Iterator[Path]:
    """Yield the files of module_utils that a module or another of these files imports."""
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
    schema = MODULE_UTILS / "_domain_xml" / "devices" / "registry.py"
    modules = {file.stem for file in MODULE_UTILS.parent.glob("modules/*.py") if schema in payload(file)}
    assert modules == {
        *("kvm_vm", "kvm_vm_info", "kvm_fleet", "kvm_migrate", "kvm_snapshot", "kvm_trash"),
        *("kvm_template", "kvm_template_info"),
    }
