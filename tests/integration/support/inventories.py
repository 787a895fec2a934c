# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Use the inventory plugin for the guests of the lab."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.integration.support.lab import HOSTS, SSH

Run = Callable[..., "subprocess.CompletedProcess[str]"]


def write_config(file: Path, hypervisors: tuple[str, ...] = HOSTS, **options: Any) -> None:
    """Write an inventory file for some of the lab hosts."""
    template = f"qemu+ssh://root@{{host}}/system?command={SSH}"
    config = {"plugin": "kvmops.datacenter.kvm", "hypervisors": list(hypervisors), "uri_template": template, **options}
    file.write_text(yaml.safe_dump(config), encoding="utf-8")


@pytest.fixture
def run_ansible(tmp_path: Path) -> Run:
    """Run a program of Ansible with an inventory of the lab: `run_ansible("ansible-inventory", "--list")`.

    The inventory is the directory of the test. Files whose names sort before kvm.yml are read first.
    """

    def run(program: str, *arguments: str, **config: Any) -> Any:
        write_config(tmp_path / "kvm.yml", **config)
        command = [program, "-i", str(tmp_path), *arguments]
        null = subprocess.DEVNULL
        return subprocess.run(
            command, stdin=null, capture_output=True, text=True, check=False, timeout=1200, cwd=tmp_path
        )

    return run


def parse_inventory(process: subprocess.CompletedProcess[str]) -> dict[str, Any]:
    """Return the output of `ansible-inventory --list`, without the markers for unsafe text."""
    assert process.returncode == 0, process.stderr

    def plain(value: dict[str, Any]) -> Any:
        return value.get("__ansible_unsafe", value)

    inventory: dict[str, Any] = json.loads(process.stdout, object_hook=plain)
    return inventory
