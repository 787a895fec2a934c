# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands on the pages of the manual, and the tests that run them.

A command is a line of an indented block, or of a block with a shell as its language. A test takes the commands of a
page by unpacking them, with `_` for those of other tests: `CHECK, APPLY, _ = commands("playbooks.md")`.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

from markdown_it import MarkdownIt

from tools.link import ROOT

SHELLS = ("", "sh", "bash", "shell", "console")


def commands_in(text: str) -> list[str]:
    """Return the commands in a Markdown text, without their comments."""
    blocks = [token for token in MarkdownIt().parse(text) if token.type in ("code_block", "fence")]
    script = "".join(block.content for block in blocks if block.info.partition(" ")[0] in SHELLS)
    lines = (re.sub(r"(^|\s+)# .*", "", line).strip() for line in re.sub(r"\\\n\s*", "", script).splitlines())
    return [line for line in lines if line]


def commands(page: str, prefix: str = "") -> list[str]:
    """Return the commands of a page, without a prefix. The name is relative to the directory docs."""
    return [line.removeprefix(prefix) for line in commands_in((ROOT / "docs" / page).read_text(encoding="utf-8"))]


def _unpackings(tree: ast.AST) -> Iterator[tuple[str, list[str]]]:
    """Yield each page whose commands a module unpacks, with the names. A name for several commands begins with `*`."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Tuple):
            for page in re.findall(r"\bcommands\('([^']+\.md)'", ast.unparse(node.value)):
                yield page, [ast.unparse(name) for name in node.targets[0].elts]


def tested_commands(root: Path) -> set[tuple[Path, str]]:
    """Return the pages and commands that a test unpacks into a name that is used in the directory of the test."""
    texts = {file: file.read_text(encoding="utf-8") for file in root.glob("tests/**/*.py")}
    tested = set()
    for file in (file for file, text in texts.items() if re.search(r'commands\(\s*"[^"]+\.md"', text)):
        nearby = "".join(text for other, text in texts.items() if other.parent == file.parent)
        for name, variables in _unpackings(ast.parse(texts[file])):
            page = (root / "docs" / name).resolve()
            found = commands_in(page.read_text(encoding="utf-8")) if page.is_file() else []
            rest = len(found) - len(variables) + 1
            names = [entry.lstrip("*") for entry in variables for _copy in range(rest if entry[0] == "*" else 1)]
            # With another number of names, the test fails before it runs any command.
            if len(names) == len(found):
                used = {entry for entry in names if entry != "_" and len(re.findall(rf"\b{entry}\b", nearby)) > 1}
                tested |= {(page, command) for entry, command in zip(names, found, strict=True) if entry in used}
    return tested
