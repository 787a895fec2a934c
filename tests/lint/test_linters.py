# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format, style, and types of all code, and the rules of the repository."""

import os
import subprocess
import sys

import pytest

from tools.files import tracked
from tools.link import NAMESPACE, ROOT, link_collection

pytestmark = pytest.mark.quick

SHELLS = (b"#!/bin/sh", b"#!/bin/bash", b"#!/usr/bin/env bash")
SCRIPTS = [name for name in tracked(ROOT) if (ROOT / name).read_bytes()[:20].startswith(SHELLS)]
PLUGINS = link_collection().joinpath(*NAMESPACE, "plugins")
# The resource agent imports this library.
LIBRARY = "plugins/module_utils/_libvirt"
# For the scripts and styles of the page of the report. deno.json has the settings.
DENO = ("env", "DENO_NO_UPDATE_CHECK=1", "deno")
LINTERS = {
    "ansible-lint": ["ansible-lint", "--offline", "--strict"],
    "ruff": ["ruff", "check", "."],
    "ruff-format": ["ruff", "format", "--check", "."],
    "mypy-plugins": ["mypy", PLUGINS],
    "mypy-tools": ["env", f"MYPYPATH={LIBRARY}", "mypy", "tools", "roles/ha_watchdog/files/VirtualDomain"],
    "mypy-console": ["mypy", "roles/web_console/files", "playbooks/files", "extensions/cli"],
    "mypy-eda": ["mypy", "extensions/eda/plugins/event_source/events.py"],
    "mypy-lab": ["mypy", "--package", "kvmlab"],
    "yamllint": ["yamllint", "--strict", "."],
    "antsibull-docs": ["antsibull-docs", "lint-collection-docs", "--plugin-docs", "--skip-rstcheck", "."],
    "antsibull-changelog": ["antsibull-changelog", "lint"],
    "shellcheck": ["shellcheck", "--exclude=SC1091", *SCRIPTS],
    "deno-lint": [*DENO, "lint"],
    "deno-format": [*DENO, "fmt", "--check"],
    "deno-types": [*DENO, "check", "--no-remote", "plugins/plugin_utils/_jobs/report/page/scripts/main.js"],
    "check-repo": [sys.executable, "-m", "tools.check_repo"],
    "docs-check": [sys.executable, "-m", "tools.docs_check"],
}


@pytest.mark.parametrize("name", LINTERS)
def test_linter(name):
    environment = {**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")}
    code = subprocess.call(LINTERS[name], cwd=ROOT, env=environment, stdin=subprocess.DEVNULL)
    assert code == 0
