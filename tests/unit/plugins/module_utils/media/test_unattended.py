# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Scripts for media by their path. The part of libosinfo is tested in osinfo/test_scripts.py."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media import unattended
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.iso9660 import IsoImage
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.readers import Medium
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.media.unattended import (
    ScriptRequest,
    script_of,
)
from ansible_collections.kvmops.datacenter.plugins.module_utils._storage.osinfo.install_config import InstallConfig

HOST = Hypervisor(None, "fake:///")
CONFIG = InstallConfig("/dev/vda", admin_password="geheim")
ISO = IsoImage(volume_id="Wonder 1", system_id="LINUX", size=7)


@pytest.fixture
def medium(monkeypatch: pytest.MonkeyPatch) -> dict[str, Medium]:
    """Media by path, and a fake of libosinfo that returns its arguments."""
    media: dict[str, Medium] = {}
    monkeypatch.setattr(unattended, "at_path", lambda _host, path: media[path])
    monkeypatch.setattr(unattended, "script_for", lambda *arguments: arguments)
    return media


def test_script_is_selected_by_the_ids_of_the_medium(medium: dict[str, Medium], tmp_path: Path) -> None:
    image = tmp_path / "w.iso"
    image.touch()
    medium[str(image)] = Medium({}, 9, ISO)
    arguments: Any = script_of(HOST, ScriptRequest(str(image), "jeos", CONFIG, "mine"))
    assert arguments == ({"volume-id": "Wonder 1", "system-id": "LINUX"}, 7, "jeos", CONFIG, "mine")
    assert "geheim" not in repr(ScriptRequest(str(image), None, CONFIG, "geheim"))


@pytest.mark.parametrize(
    ("result", "message"),
    [
        (Medium({}, 9, None, "The file /w.iso is not an ISO 9660 image."), "is not an ISO 9660 image"),
        (Medium({}, 9, ISO, "The file /w.iso is truncated."), "is truncated"),
        (Medium({}, 9, ISO), r"/w\.iso is not a file or block device there; copy it to a file-based pool"),
    ],
)
def test_medium_that_cannot_be_read(medium: dict[str, Medium], result: Medium, message: str) -> None:
    medium["/w.iso"] = result
    with pytest.raises(ValidationError, match=message):
        script_of(HOST, ScriptRequest("/w.iso", None, CONFIG))
