# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Text that YAML has read as a number or a boolean, with the newest and the oldest ansible-core."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible.template import Templar
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.as_typed import as_typed
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._ansible.typed_text import _parsed, _search, _with_text
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._variables.settings import Settings
from hypothesis import given, reject
from hypothesis import strategies as st

ROOT = Path(__file__).parents[4]
PYTHONS = {"newest": sys.executable, "oldest": ROOT / ".venv/oldest/bin/python"}
PASSWORD = "install: {admin_password: 01234567}"
VAULT = VaultLib([("default", VaultSecret(b"test"))]).encrypt(PASSWORD).decode()

# In each case, "~" marks a value that must be read as if it had quotes.
RECOVERED = [
    "version: ~24.10",
    "version: ~24.04",
    "version: ~2",
    "version: ~1_000  # or 1000",
    "title: ~no",
    "install:\n  admin_password: ~01234567\n  user: {password: ~123456}",
    "nics: [{mac: ~52:54:00:12:34:56}]",
    "metadata: {country: ~NO, zip: ~01067, port: 80}",
    "cloud_init: {write_files: [{permissions: ~0644}]}",
    "cloud_init: {network_config: {version: 2, ethernets: {a: {match: {macaddress: ~52:54:00:12:34:56}, dhcp4: no}}}}",
    "cloud_init: {user_data: {password: ~0x10, write_files: [{permissions: 0644}], bootcmd: [[sleep, 10]]}}",
    "cloud_init: {user_data: {keyboard: {layout: ~no}, users: [{hashed_passwd: ~0123}]}}",
    "metadata: {'a': ~off, \"b\": ~no}",
    "vcpus: 010\r\nautostart: yes\r\nversion: ~1.10\r\n",
]
# Entries of lists have no key by which ansible-core 2.18 could find them.
IN_LISTS = ["cloud_init: {runcmd: [[chmod, ~0755, /x]]}", "tags:\r  - ~1.10\r  - a", "vcpus: &n 010\ntags: [*n]"]
IDENTITIES = ["name: 007", "disks: [{name: 01}]", "cloud_init: {instance_id: 1.10}"]
ATTRIBUTE = "app: {ver: 26.10}\nversion: '{{ app.ver }}'"
QUOTED_ATTRIBUTE = "app: {ver: '493', mode: 0755}\nversion: '{{ app.ver }}'"
BOOLEAN = "app: {keep: false, backup: off}\nmetadata: {backup: '{{ app.keep }}'}"
CASES = [*RECOVERED, *IN_LISTS, *IDENTITIES, VAULT, ATTRIBUTE, QUOTED_ATTRIBUTE, BOOLEAN]


def quoted(case: str) -> Any:
    return yaml.safe_load(re.sub(r"~([\w.:]+)", r"'\1'", case).replace("*n", "'010'"))


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> dict[tuple[str, str], Any]:
    """The options and the errors by ansible-core and case."""
    directory = tmp_path_factory.mktemp("typed")
    files = [directory / f"{number}.yml" for number in range(len(CASES))]
    for file, case in zip(files, CASES):
        file.write_text(case.replace("~", ""))
    environment = {**os.environ, "PYTHONPATH": str(ROOT / ".cache/collections")}
    found = {}
    for version, python in PYTHONS.items():
        command = [python, Path(__file__).with_name("read_typed.py"), *files]
        output = subprocess.run(command, env=environment, stdout=subprocess.PIPE, check=True).stdout
        found.update({(version, case): result for case, result in zip(CASES, json.loads(output))})
    return found


@pytest.mark.parametrize("version", PYTHONS)
@pytest.mark.parametrize("case", RECOVERED)
def test_text_is_recovered(results: Any, version: str, case: str) -> None:
    assert results[version, case] == [quoted(case), []]


@pytest.mark.parametrize("case", IN_LISTS)
def test_entry_of_a_list_is_recovered_or_refused(results: Any, case: str) -> None:
    assert results["newest", case] == [quoted(case), []]
    assert results["oldest", case][1][0].endswith("put it in quotes.")


@pytest.mark.parametrize("version", PYTHONS)
@pytest.mark.parametrize("case", IDENTITIES)
def test_name_is_refused_because_an_object_may_have_the_number(results: Any, version: str, case: str) -> None:
    assert "put it in quotes. An object" in results[version, case][1][0]


@pytest.mark.parametrize("version", PYTHONS)
def test_password_in_a_vault(results: Any, version: str) -> None:
    assert results[version, VAULT] == [{"install": {"admin_password": "01234567"}}, []]


def test_number_from_a_template_is_recovered_or_refused(results: Any) -> None:
    assert results["newest", ATTRIBUTE] == [{"version": "26.10"}, []]
    assert results["oldest", ATTRIBUTE][1][0].endswith("put it in quotes.")
    assert [results[version, QUOTED_ATTRIBUTE] for version in PYTHONS] == [[{"version": "493"}, []]] * 2


def test_boolean_from_a_template_does_not_get_the_text_of_another(results: Any) -> None:
    assert results["newest", BOOLEAN] == [{"metadata": {"backup": False}}, []]


def test_variables_of_roles(tmp_path: Path) -> None:
    file, loader = tmp_path / "vars.yml", DataLoader()
    file.write_text("vm_fleet_name: 1.10\nvm_fleet_defaults: {title: 010, state: Absent}\nvm_fleet_vms: [{name: 01}]")
    settings = Settings(Templar(loader), loader.load_from_file(str(file)), "vm_fleet")
    assert (settings["name"], settings["defaults"]) == ("1.10", {"title": "010", "state": "absent"})
    with pytest.raises(ValidationError, match="VM entry 1: name 01 was read as 1; put it in quotes"):
        settings["vms"]


@given(st.from_regex(r"[-+]?(0[xb])?[0-9][0-9_.:]{0,12}[0-9]", fullmatch=True), st.text(max_size=30))
def test_any_number_is_read_as_typed(word: str, comment: str) -> None:
    document = f"title: {word}  # {comment!a}"
    try:
        options = yaml.safe_load(document)
    except ValueError:
        reject()
    assert as_typed({"title": {}}, _with_text(options, None, partial(_search, [_parsed(document)]))) == (
        {"title": word},
        [],
    )
