# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which copy of a VM continues its backups from storage that other hosts change."""

from __future__ import annotations

import json
import os
from pathlib import Path

from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.descent import FORMAT, Line, read_line
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.backup.store import LINE, History


def test_file_that_another_host_has_just_replaced_is_read(tmp_path, monkeypatch):
    """The cache of GlusterFS lets stat(2) miss the file, while a listing has it."""
    history = History(str(tmp_path), "web", "uuid")
    Path(history.directory, "20260101-000000").mkdir(parents=True)
    values = {"token": "t", "host": "h2", "images": "i", "since": "s", "after": "a", "former": "f"}
    file = Path(history.directory, LINE)
    file.write_text(json.dumps({"format": FORMAT, **values}))
    monkeypatch.setattr(os.path, "lexists", lambda path: Path(path) != file)
    assert read_line(history) == Line(*values.values())
