# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check links, names, examples, and commands in the documentation, and print the problems.

A fenced block that starts with ```` ```yaml title="path" ```` must be identical to the file at that path. With
`excerpt="path"`, its lines must occur in the file. A line with `...` stands for omitted lines.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from pathlib import Path

from tools.files import tracked
from tools.link import ROOT
from tools.pages import commands_in, tested_commands

LINK = re.compile(r"(?<!!)\[[^\]]*\]\(([^)\s]+)\)")
FENCE = re.compile(r"^(?P<fence>```+)(?P<info>[^\n]*)\n(?P<body>.*?)^(?P=fence) *$", re.MULTILINE | re.DOTALL)
TITLE = re.compile(r'title="([^"]+)"')
EXCERPT = re.compile(r'excerpt="([^"]+)"')
OMISSION = re.compile(r"^ *\.\.\.\n", re.MULTILINE)
HEADING = re.compile(r"^#+ +(.+?) *$", re.MULTILINE)
PATH = re.compile(r"`((?:docs|examples|extensions|inventories|playbooks|plugins|roles|tests|tools)/[\w./-]+)`")
COLLECTION_NAME = re.compile(r"\bkvmops\.datacenter\.(\w+)")
MAKE = re.compile(r"^ *(?:\$ )?make((?: +[a-z][a-z-]*)+)(?: *#.*)?$|`make ([a-z-]+)`", re.MULTILINE)
TARGET = re.compile(r"^([a-z-]+):", re.MULTILINE)
PLUGIN_TYPES = ("action", "callback", "doc_fragments", "filter", "inventory", "lookup", "module_utils", "modules")
INLINE_COMMAND = re.compile(r"`(ansible(?:-[a-z]+)? [^`]+)`")
GENERATED = ("CHANGELOG.md",)


def anchor(heading: str) -> str:
    """Return the anchor of a heading: lower case, without punctuation, and with hyphens instead of spaces."""
    plain = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading)
    return re.sub(r"[^\w\- ]", "", plain).strip().lower().replace(" ", "-")


def anchors(text: str) -> set[str]:
    """Return the anchors of all headings on a page."""
    return {anchor(heading) for heading in HEADING.findall(FENCE.sub("", text))}


def link_problem(page: Path, target: str) -> str:
    """Return the problem of a link on a page, or "". External links are not checked."""
    if "://" in target or target.startswith("mailto:"):
        return ""
    name, _hash, fragment = target.partition("#")
    file = (page.parent / name).resolve() if name else page
    if not file.exists():
        return f"link {target}: the file does not exist"
    if fragment and fragment not in anchors(file.read_text(encoding="utf-8")):
        return f"link {target}: the heading does not exist"
    return ""


def example_problems(root: Path, text: str) -> Iterator[str]:
    """Yield blocks with a title that differ from their file."""
    for block in FENCE.finditer(text):
        for name in TITLE.findall(block["info"]):
            file = root / name
            if not file.is_file():
                yield f"example {name}: the file does not exist"
            elif file.read_text(encoding="utf-8") != block["body"]:
                yield f"example {name}: the block differs from the file"


def is_excerpt(excerpt: str, text: str) -> bool:
    """Return whether a text contains the lines of an excerpt in the same order. Empty lines are ignored."""
    parts = (re.escape(without_empty_lines(part)) for part in OMISSION.split(excerpt))
    return bool(re.search("^" + r"(?:.*\n)*?".join(parts), without_empty_lines(text), re.MULTILINE))


def without_empty_lines(text: str) -> str:
    """Return the lines of a text that are not empty."""
    return "".join(f"{line}\n" for line in text.splitlines() if line)


def excerpt_problems(root: Path, text: str) -> Iterator[str]:
    """Yield excerpts that do not occur in their file."""
    for block in FENCE.finditer(text):
        for name in EXCERPT.findall(block["info"]):
            file = root / name
            if not file.is_file():
                yield f"excerpt {name}: the file does not exist"
            elif not is_excerpt(block["body"], file.read_text(encoding="utf-8")):
                yield f"excerpt {name}: the file does not contain these lines"


def exists(root: Path, name: str) -> bool:
    """Return whether kvmops.datacenter.NAME is a plugin, role, playbook, rulebook, or action group."""
    plugins = (root / "plugins" / plugin_type / f"{name}.py" for plugin_type in PLUGIN_TYPES)
    eda = (root / "extensions/eda" / file for file in (f"plugins/event_source/{name}.py", f"rulebooks/{name}.yml"))
    others = (root / "roles" / name, root / "playbooks" / f"{name}.yml", *eda)
    return any(path.exists() for path in (*plugins, *others))


def name_problems(root: Path, text: str) -> Iterator[str]:
    """Yield files, plugins, playbooks, and make targets on a page that do not exist."""
    yield from (f"{path} does not exist" for path in PATH.findall(text) if not (root / path).exists())
    names = sorted(set(COLLECTION_NAME.findall(text)))
    yield from (f"kvmops.datacenter.{name} does not exist" for name in names if not exists(root, name))
    targets = set(TARGET.findall((root / "Makefile").read_text(encoding="utf-8")))
    used = {word for found in MAKE.findall(text) for word in " ".join(found).split()}
    yield from (f"make {target}: the target does not exist" for target in sorted(used - targets))


def page_problems(root: Path, page: Path) -> Iterator[str]:
    """Yield the problems of a page."""
    text = page.read_text(encoding="utf-8")
    links = (link_problem(page, target) for target in LINK.findall(FENCE.sub("", text)))
    yield from filter(None, links)
    yield from example_problems(root, text)
    yield from excerpt_problems(root, text)
    yield from name_problems(root, text)


def command_problems(page: Path, tested: set[tuple[Path, str]]) -> Iterator[str]:
    """Yield the commands of a page that no test runs. `name_problems` checks those of make."""
    text = page.read_text(encoding="utf-8")
    for command in commands_in(text):
        if (page.resolve(), command) not in tested and not MAKE.fullmatch(command):
            yield f"{command}: no test runs this command; see tools/pages.py, or use a fenced block for other text"
    for command in INLINE_COMMAND.findall(FENCE.sub("", text)):
        yield f"{command}: no test can run this command; move it to an indented block"


def problems(root: Path = ROOT) -> list[str]:
    """Return the problems of all pages."""
    pages = [name for name in tracked(root) if name.endswith(".md") and name not in GENERATED]
    tested = tested_commands(root)
    found = [f"{name}: {problem}" for name in pages for problem in page_problems(root, root / name)]
    manual = [name for name in pages if not name.startswith("tests/")]
    return found + [f"{name}: {problem}" for name in manual for problem in command_problems(root / name, tested)]


def main() -> None:
    """Print the problems. The exit status is 1 if there are any."""
    found = problems()
    print("\n".join(found or ["No problems found."]))
    sys.exit(bool(found))


if __name__ == "__main__":
    main()
