# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store the public names of released commits: `python -m tools.releases [COMMIT...]`.

A commit becomes a release when its names are stored. Without arguments, the names of all releases are generated again.
"""

from __future__ import annotations

import io
import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml

from tools.link import NAMESPACE, ROOT

DIRECTORY = ROOT / "tests" / "unit" / "releases"
COLLECTION = "kvmops.datacenter"
# Suffix of a required option.
REQUIRED = "!"

# Such as ("module", "kvm_vm", "option", "disks", "bus"). A choice ends with "bus=sata", a default with "bus:=virtio".
Name = tuple[str, ...]


def releases() -> list[str]:
    """Return the released commits."""
    return sorted(file.stem for file in DIRECTORY.glob("*.txt"))


def export(commit: str, directory: Path) -> Path:
    """Extract a commit as a collection into a directory for ANSIBLE_COLLECTIONS_PATH, and return its root."""
    command = ["git", "-C", str(ROOT), "-c", f"safe.directory={ROOT}", "archive", commit]
    done = subprocess.run(command, capture_output=True, check=False)
    if done.returncode:
        raise LookupError(f"Commit {commit}: not in the history of this checkout; run 'git fetch --unshallow'.")
    root = directory.joinpath(*NAMESPACE)
    with tarfile.open(fileobj=io.BytesIO(done.stdout)) as archive:
        archive.extractall(root, filter="data")
    return root


def public_names(collections: Path) -> set[Name]:
    """Return the public names of the collection in a directory for ANSIBLE_COLLECTIONS_PATH."""
    root = collections.joinpath(*NAMESPACE)
    command = [str(Path(sys.executable).with_name("ansible-doc")), "--metadata-dump", COLLECTION]
    env = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(collections)}
    dump = subprocess.run(command, env=env, stdin=subprocess.DEVNULL, capture_output=True, check=True).stdout
    names = {*_plugins(json.loads(dump)["all"]), *_playbooks(root), *_variables(root)}
    runtime = yaml.safe_load((root / "meta/runtime.yml").read_text(encoding="utf-8"))
    names |= {("group", group, module) for group, modules in runtime["action_groups"].items() for module in modules}
    for kind, routes in runtime.get("plugin_routing", {}).items():
        for old, route in routes.items():
            new = route.get("redirect", old).rpartition(".")[2]
            names |= {(kind, old, *name[2:]) for name in names if name[:2] == (kind, new)}
    return {name for name in names if not any(part.startswith("_") for part in name)}


def _plugins(dump: Mapping[str, Any]) -> Iterator[Name]:
    for kind, plugins in dump.items():
        for full_name in (name for name in plugins if name.startswith(f"{COLLECTION}.")):
            plugin, name = plugins[full_name], (kind, full_name.rpartition(".")[2])
            yield name
            for entry_point, spec in plugin.get("entry_points", {}).items():
                yield (*name, entry_point)
                yield from _nested(("variable",), spec.get("options"))
            yield from _nested((*name, "option"), plugin.get("doc", {}).get("options"))
            # Filters and lookups have one result, whose name starts with an underscore.
            results = plugin.get("return") or {}
            yield from _nested((*name, "result"), results.get("_value", {}).get("contains", results))
            if kind == "inventory":
                guest_names = re.findall(r"C\((kvm_\w+)\)", " ".join(plugin["doc"]["description"]))
                yield from ((*name, "guest", guest_name) for guest_name in guest_names)


def _nested(parent: Name, entries: Mapping[str, Any] | None) -> Iterator[Name]:
    for key, entry in (entries or {}).items():
        for name in (key, *entry.get("aliases", ())):
            suffixes = ["", *(f"={choice}" for choice in entry.get("choices", ()))]
            suffixes += [REQUIRED] if entry.get("required") and name == key else []
            suffixes += [f":={entry['default']}"] if entry.get("default") not in (None, [], {}) else []
            yield from ((*parent, re.sub(r"\s", "", name + suffix)) for suffix in suffixes)
            for children in ("suboptions", "options", "contains"):
                yield from _nested((*parent, name), entry.get(children))


def _playbooks(root: Path) -> Iterator[Name]:
    for file in root.glob("playbooks/*.yml"):
        yield ("playbook", file.stem)
    for file in (*root.glob("playbooks/*.yml"), *root.glob("playbooks/tasks/site/*.yml")):
        for tags in re.findall(r"^ +tags: \[(.*)\]$", file.read_text(encoding="utf-8"), re.MULTILINE):
            yield from (("tag", tag) for tag in tags.split(", "))


def _variables(root: Path) -> Iterator[Name]:
    """Yield the inventory variables and results of roles that are both in a table of the documentation and in use."""
    prefixes = "|".join(["kvm", *(role.name for role in root.glob("roles/*"))])
    pattern = re.compile(rf"\b(?:{prefixes})_\w+")
    cells = re.findall(r"^\| (`.*?) \|", _text(root, "docs/*.md", "roles/*/README.md"), re.MULTILINE)
    code = _text(root, "playbooks/**/*.yml", "roles/**/*.yml", "plugins/module_utils/_core/deprecated.py")
    code += _text(root, "plugins/plugin_utils/_cluster/*.py", "plugins/plugin_utils/_jobs/**/*.py")
    modules = {file.stem for file in root.glob("plugins/modules/*.py")}
    used = set(pattern.findall(code)) - modules
    yield from (("variable", name) for name in pattern.findall(" ".join(cells)) if name in used)


def _text(root: Path, *patterns: str) -> str:
    return "\n".join(file.read_text(encoding="utf-8") for pattern in patterns for file in root.glob(pattern))


def to_text(names: Iterable[Name]) -> str:
    """Return names as text, with one line for all names that have the same parent."""
    lines: dict[Name, list[str]] = {}
    for name in sorted(names):
        lines.setdefault(name[:-1], []).append(name[-1])
    return "".join(f"{' '.join(parent)}: {' '.join(children)}\n" for parent, children in lines.items())


def stored_names(commit: str) -> set[Name]:
    """Return the public names of a release. The history of the repository is not needed."""
    lines = (line.partition(": ") for line in (DIRECTORY / f"{commit}.txt").read_text(encoding="utf-8").splitlines())
    return {(*parent.split(), child) for parent, _colon, children in lines for child in children.split()}


def main(commits: Iterable[str]) -> None:
    """Write the file of each commit."""
    for commit in commits:
        with tempfile.TemporaryDirectory() as directory:
            export(commit, Path(directory))
            (DIRECTORY / f"{commit}.txt").write_text(to_text(public_names(Path(directory))), encoding="utf-8")


if __name__ == "__main__":
    try:
        main(sys.argv[1:] or releases())
    except LookupError as error:
        sys.exit(str(error))
