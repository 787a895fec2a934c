# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check mode only knows what a run creates if all its playbooks are those of the collection."""

from __future__ import annotations

import json

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._engine import created

IMPORT = {"ansible.builtin.import_playbook": "kvmops.datacenter.provision"}


@pytest.mark.parametrize(
    ("plays", "expected"),
    [([IMPORT], True), ([{"hosts": "h1", "tasks": []}, IMPORT], False), ([{"import_playbook": "own.yml"}], False)],
)
def test_playbook_of_a_user_is_known_if_it_only_imports_those_of_the_collection(plays, expected, tmp_path, monkeypatch):
    file = tmp_path / "play.json"
    file.write_text(json.dumps(plays))
    monkeypatch.setattr(created.context, "CLIARGS", {"args": [str(file)]})
    assert created.is_known(DataLoader()) is expected
