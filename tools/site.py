# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the site in build/docs from the manual, and the reference of antsibull-docs. Warnings are errors."""

from __future__ import annotations

import os
import re
import shutil

from tools.bootstrap import VENV, log, run, uv_environment
from tools.docs_check import LINK
from tools.link import ROOT, link_collection

ENVIRONMENT = ROOT / ".cache" / "docs-venv"
SOURCE = ROOT / ".cache" / "docs-source"
OUTPUT = ROOT / "build" / "docs"
PAGES = ("README.md", "CONTRIBUTING.md", "CHANGELOG.md", "docs/*.md", "roles/*/README.md")


def install() -> None:
    """Install Sphinx into an environment of its own, which the tests do not need."""
    if not (ENVIRONMENT / "bin" / "python").exists():
        run([str(VENV / "bin" / "python"), "-m", "venv", "--clear", "--without-pip", str(ENVIRONMENT)])
    target = ["--python", str(ENVIRONMENT), "--requirement", str(ROOT / "docs-requirements.txt")]
    run([str(VENV / "bin" / "uv"), "pip", "install", "--quiet", *target], env=uv_environment())


def toctree(caption: str, entries: list[str]) -> str:
    """Return a part of the navigation."""
    return "\n".join(["", "```{toctree}", ":hidden:", f":caption: {caption}", *entries, "```", ""])


def navigation(index: str) -> str:
    """Return the navigation for the sections and links of docs/README.md."""
    sections = (section.partition("\n") for section in index.split("\n## ")[1:])
    trees = [toctree(title, [f"docs/{page}" for page in LINK.findall(text)]) for title, _newline, text in sections]
    first = toctree("Overview", ["docs/README", "Modules, roles, and plugins <reference/index>"])
    return re.sub(r"^docs/\.\./", "", "".join([first, *trees]), flags=re.MULTILINE)


def copy_pages() -> None:
    """Copy pages and pictures with their directories, so that links stay valid. The README is the first page."""
    for page in (file.relative_to(ROOT) for pattern in PAGES for file in ROOT.glob(pattern)):
        text = (ROOT / page).read_text(encoding="utf-8")
        text = text.replace("(meta/argument_specs.yml)", f"(../../reference/{page.parent.name}_role.rst)")
        (SOURCE / page).parent.mkdir(parents=True, exist_ok=True)
        (SOURCE / page).write_text(text, encoding="utf-8")
    for picture in ROOT.glob("docs/*.png"):
        shutil.copy(picture, SOURCE / "docs")
    with (SOURCE / "README.md").rename(SOURCE / "index.md").open("a", encoding="utf-8") as first:
        first.write(navigation((ROOT / "docs/README.md").read_text(encoding="utf-8")))


def write_reference() -> None:
    """Generate the pages of the modules, roles, and plugins, except the internal ones."""
    directory = SOURCE / "reference"
    directory.mkdir(mode=0o755)
    path = os.pathsep.join([str(VENV / "bin"), os.environ["PATH"]])
    env = {**os.environ, "PATH": path, "ANSIBLE_COLLECTIONS_PATH": str(link_collection())}
    options = ["--use-current", "--squash-hierarchy", "--fail-on-error", "--dest-dir", str(directory)]
    config = ["--config-file", str(ROOT / "tools/sphinx/antsibull-docs.cfg")]
    run([str(VENV / "bin" / "antsibull-docs"), *config, "collection", *options, "kvmops.datacenter"], env=env)
    # Its pages refer to labels in the documentation of Ansible, which a build without a network cannot resolve.
    shutil.copy(ROOT / "tools/sphinx/ansible.md", directory)
    for internal in directory.glob("_*.rst"):
        internal.unlink()
    index = directory / "index.rst"
    listed = re.sub(r"^(\* :ansplugin:`| +)_.*\n", "", index.read_text(encoding="utf-8"), flags=re.MULTILINE)
    index.write_text(listed, encoding="utf-8")


def main() -> None:
    """Build the site from scratch."""
    install()
    for directory in (SOURCE, OUTPUT):
        shutil.rmtree(directory, ignore_errors=True)
    copy_pages()
    write_reference()
    options = [
        "--fail-on-warning",
        "--quiet",
        "--conf-dir",
        str(ROOT / "tools/sphinx"),
        "-d",
        str(SOURCE / ".doctrees"),
    ]
    run([str(ENVIRONMENT / "bin" / "sphinx-build"), *options, str(SOURCE), str(OUTPUT)])
    log(f"Open {OUTPUT.relative_to(ROOT)}/index.html in a browser")


if __name__ == "__main__":
    main()
