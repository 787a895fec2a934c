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
