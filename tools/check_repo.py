# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check rules of this project that no linter knows, and print the problems."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import yaml

from tools.files import tracked
from tools.link import ROOT

ACTION_GROUP = "kvm"
# The roles manage VMs, and volumes are created with VMs and templates. Disks are moved on demand.
NOT_IN_SITE = {
    "kvm_console",
    "kvm_export",
    "kvm_fleet",
    "kvm_guest",
    "kvm_ha",
    "kvm_ha_drill",
    "kvm_host_watchdog",
    "kvm_migrate",
    "kvm_snapshot",
    "kvm_trash",
    "kvm_backup",
    "kvm_import",
    "kvm_vm",
    "kvm_volume",
}
# These connect to no host, so they have no option uri, and are not in the action group.
ON_CONTROL_NODE = {"kvm_placement"}
FRAGMENT = "kvmops.datacenter.kvm"
MAX_FILE_SIZE = 300 * 1024
HEADER = (
    "# Copyright: (c) ",
    "# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)",
    "# SPDX-License-Identifier: GPL-3.0-or-later",
)
REGISTRIES = re.compile(
    r"\b(pypi|pythonhosted|(deb|security|ftp)\.debian|(archive|security)\.ubuntu|galaxy\.ansible|docker|quay|npmjs|crates)"
    r"\.(org|com|io)\b"
)
FORBIDDEN = {
    "unfinished code": re.compile(r"\b(TO[D]O|FIX[M]E|XX[X])\b"),
    "disabled linter rule": re.compile(r"# ?(no[q]a|type: ?ign[o]re|pylint: ?dis[a]ble|nos[e]c)\b"),
    "skipped test": re.compile(r"\b(pytest\.(mark\.)?(sk[i]p|sk[i]pif|xf[a]il)|importorsk[i]p)\b"),
    "ignored error": re.compile(r"^\s*ignore_err[o]rs: *(true|yes)\b", re.MULTILINE),
}


def text_of(file: Path) -> str:
    """Return the text of a file, or "" for a binary file."""
    try:
        return file.read_text(encoding="utf-8")
    except UnicodeDecodeError:
        return ""


def constant(source: str, name: str) -> str:
    """Return the string that a Python module assigns to a global name, or ""."""
    for node in ast.parse(source).body:
        if isinstance(node, ast.Assign) and [getattr(target, "id", "") for target in node.targets] == [name]:
            return str(ast.literal_eval(node.value))
    return ""


def modules(root: Path, excluded: Iterable[str] = ON_CONTROL_NODE) -> dict[str, Path]:
    """Return the files of the public modules by name, by default of those that run on hosts."""
    files = sorted(root.glob("plugins/modules/[!_]*.py"))
    return {file.stem: file for file in files if file.stem not in excluded}


def action_group_problems(root: Path) -> Iterator[str]:
    """Yield differences between the modules and the action group."""
    runtime = yaml.safe_load((root / "meta" / "runtime.yml").read_text(encoding="utf-8"))
    grouped, present = {name for name in runtime["action_groups"][ACTION_GROUP] if name[0] != "_"}, set(modules(root))
    yield from (f"meta/runtime.yml: {name} is missing in the action group" for name in sorted(present - grouped))
    yield from (f"meta/runtime.yml: {name} does not exist" for name in sorted(grouped - present))


def tasks_in(entries: Iterable[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    """Yield all tasks, including those in blocks."""
    for entry in entries:
        blocks = [entry[keyword] for keyword in ("block", "rescue", "always") if keyword in entry]
        yield from tasks_in(task for block in blocks for task in block) if blocks else [entry]


def site_problems(root: Path) -> Iterator[str]:
    """Yield modules that neither the playbook site nor a role uses."""
    plays = yaml.safe_load((root / "playbooks" / "site.yml").read_text(encoding="utf-8"))
    roles = [yaml.safe_load(file.read_text(encoding="utf-8")) for file in sorted(root.glob("roles/*/tasks/*.yml"))]
    lists = [*(play.get("tasks", []) for play in plays), *roles]
    used = {name.rpartition(".")[2] for tasks in lists for task in tasks_in(tasks) for name in task}
    planners = "".join(map(text_of, root.glob("plugins/plugin_utils/_jobs/**/*.py")))
    used |= set(re.findall(r'host\.require\(\s*"(\w+)"', planners))
    required = {name for name in modules(root) if not name.endswith("_info")} - NOT_IN_SITE
    yield from (f"playbooks/site.yml: no task uses {name}" for name in sorted(required - used))


def readme_problems(root: Path) -> Iterator[str]:
    """Yield modules that are not in a table of the README."""
    text = (root / "README.md").read_text(encoding="utf-8")
    rows = [line for line in text.splitlines() if line.startswith("|")]
    missing = [name for name in modules(root, ()) if not any(f"`{name}`" in row for row in rows)]
    yield from (f"README.md: {name} is not in a table" for name in missing)


def attributes_of(module: str) -> str:
    """Return the name of the documentation fragment with the check mode support of a module."""
    return "info_attributes" if module.endswith("_info") else "attributes"


def fragment_problems(root: Path) -> Iterator[str]:
    """Yield modules that do not use the shared documentation fragments."""
    for name, file in modules(root).items():
        documentation = yaml.safe_load(constant(text_of(file), "DOCUMENTATION") or "{}")
        required = {f"{FRAGMENT}.{part}" for part in ("connection", attributes_of(name))}
        missing = sorted(required - set(documentation.get("extends_documentation_fragment", [])))
        yield from (f"{name}: the documentation must extend {fragment}" for fragment in missing)


def role_problems(root: Path) -> Iterator[str]:
    """Yield roles without a README, an argument spec, or a Molecule scenario."""
    for role in sorted(path for path in root.glob("roles/*") if path.is_dir()):
        for name in ("README.md", "meta/argument_specs.yml"):
            if not (role / name).is_file():
                yield f"roles/{role.name}: {name} is missing"
        if not (root / "extensions" / "molecule" / role.name / "molecule.yml").is_file():
            yield f"roles/{role.name}: the Molecule scenario is missing"


def header_problems(name: str, text: str) -> Iterator[str]:
    """Yield a problem if a Python file has no license header."""
    if name.endswith(".py") and text:
        lines = text.splitlines()[:6]
        if not all(any(line.startswith(start) for line in lines) for start in HEADER):
            yield f"{name}: the license header is missing"


def text_problems(name: str, text: str, root: Path) -> Iterator[str]:
    """Yield package registries, paths of this checkout, and forbidden patterns in a text."""
    if REGISTRIES.search(text):
        yield f"{name}: contains the host name of a package registry"
    if f"{root}/" in text:
        yield f"{name}: contains a path of this machine"
    yield from (f"{name}: {problem}" for problem, pattern in FORBIDDEN.items() if pattern.search(text))


def file_problems(root: Path, names: Iterable[str]) -> Iterator[str]:
    """Yield the problems of single files."""
    for name in names:
        size = (root / name).stat().st_size
        if size > MAX_FILE_SIZE:
            yield f"{name}: {size // 1024} KiB, the maximum is {MAX_FILE_SIZE // 1024} KiB"
        text = text_of(root / name)
        yield from header_problems(name, text)
        if name != "LICENSE":
            yield from text_problems(name, text, root)


def problems(root: Path = ROOT) -> list[str]:
    """Return all problems of the repository."""
    checks = (action_group_problems, site_problems, readme_problems, fragment_problems, role_problems)
    results = [*(check(root) for check in checks), file_problems(root, tracked(root))]
    return [problem for result in results for problem in result]


def main() -> None:
    """Print the problems. The exit status is 1 if there are any."""
    found = problems()
    print("\n".join(found or ["No problems found."]))
    sys.exit(bool(found))


if __name__ == "__main__":
    main()
