# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The site, the archive, and the commands of the manual that need no lab."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.integration.support.control_node import install
from tools import releases, site
from tools.link import NAMESPACE, ROOT
from tools.pages import commands

MODULE, ROLE, INVENTORY = commands("README.md")
_, _, _, SEQUENCES, RELEASE = commands("../CONTRIBUTING.md")


def output(command: str) -> str:
    done = subprocess.run(
        shlex.split(command), cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return " ".join(done.stdout.split())


def test_site_has_all_pages_in_its_search() -> None:
    output(f"{shlex.quote(sys.executable)} -m tools.site")
    index = json.loads((site.OUTPUT / "searchindex.js").read_text().removeprefix("Search.setIndex(").removesuffix(")"))
    patterns = {
        "docs/*.md": "docs/{}",
        "plugins/modules/kvm_*.py": "reference/{}_module",
        "roles/*": "reference/{}_role",
    }
    expected = {name.format(file.stem) for pattern, name in patterns.items() for file in ROOT.glob(pattern)}
    assert expected <= set(index["docnames"])


def test_example_and_common_options_come_first() -> None:
    introduction = output(MODULE).partition("OPTIONS")[0]
    assert [word for word in ("{name: web01", "memory", "cloud_init", "wait_for") if word not in introduction] == []


@pytest.mark.parametrize(("command", "option"), [(ROLE, "vm_fleet_batch_size"), (INVENTORY, "hypervisor_groups")])
def test_reference(command: str, option: str) -> None:
    assert option in output(command)


def test_archive_has_only_the_collection(tmp_path: Path) -> None:
    root = install(tmp_path).joinpath(*NAMESPACE)
    directories = {"changelogs", "docs", "extensions", "inventories", "meta", "playbooks", "plugins", "roles"}
    files = {"CHANGELOG.md", "FILES.json", "LICENSE", "MANIFEST.json", "README.md", "requirements.txt"}
    assert {path.name for path in root.iterdir()} == directories | files
    assert {path.name for path in (root / "meta").iterdir()} == {path.name for path in (ROOT / "meta").iterdir()}
    assert [path.name for path in (root / "extensions").iterdir()] == ["eda"]
    assert not list(root.rglob("__pycache__"))


def test_pytest_accepts_the_long_run() -> None:
    assert "test_one_host.py" in output(f"{SEQUENCES} --collect-only")


def test_names_of_a_release_are_reproduced() -> None:
    file = releases.DIRECTORY / "d43bea4.txt"
    stored = file.read_text()
    try:
        output(RELEASE.replace("COMMIT", file.stem))
        assert file.read_text() == stored
    finally:
        file.write_text(stored)
