# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_template: when an image is read and transferred. Connection and module are fakes."""

from __future__ import annotations

import gzip
import hashlib
from copy import deepcopy
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible_collections.kvmops.datacenter.plugins.action import kvm_template
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._actions.transfer import transit_name

IMAGE = bytes(510) + b"\x55\xaa" + bytes(512)
SHA = hashlib.sha256(IMAGE).hexdigest()
NEEDS_FILE = {"changed": True, "_needs_file": [0]}
CHANGED = {"changed": True}
UNCHANGED = {"changed": False}
REMOTE_PATH = f"/remote/tmp/{transit_name()}.0"


class Action(kvm_template.ActionModule):
    """The action with fixed results of the module."""

    def __init__(self, args: dict[str, Any], module_results: list[dict[str, Any]], check_mode: bool = False) -> None:
        self._task: Any = SimpleNamespace(args=args, check_mode=check_mode, async_val=0)
        shell = SimpleNamespace(tmpdir="/remote/tmp", join_path=lambda *parts: "/".join(parts))
        self._connection: Any = SimpleNamespace(_shell=shell)
        self._loader: Any = None
        self.module_results = module_results
        self.calls: list[dict[str, Any]] = []
        self.transfers: list[tuple[str, str]] = []

    def _execute_module(self, _name: str, module_args: dict[str, Any], **_options: Any) -> dict[str, Any]:
        self.calls.append(deepcopy(module_args))
        return dict(self.module_results[len(self.calls) - 1])

    def _find_needle(self, _dirname: str, needle: str) -> str:
        if not Path(needle).exists():
            raise AnsibleError(f"Could not find {needle}\nSearched in:\n\teverywhere")
        return needle

    def _transfer_file(self, local_path: str, remote_path: str) -> None:
        self.transfers.append((local_path, remote_path))

    def _fixup_perms2(self, _paths: tuple[str, ...]) -> None:
        pass

    def _low_level_execute_command(self, _command: str, **_options: Any) -> dict[str, Any]:
        return {"stdout": ""}


@pytest.fixture(autouse=True)
def _without_base_action(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ActionBase, "run", lambda *_arguments: {})


@pytest.fixture
def src(tmp_path: Path) -> str:
    (tmp_path / "disk.raw").write_bytes(IMAGE)
    return str(tmp_path / "disk.raw")


def sources(action: Action) -> list[tuple[Any, Any]]:
    """Return the digest and the remote path of the image in each call of the module."""
    return [(call["_local"]["sha256"], call["_local"]["path"]) for call in action.calls]


def test_image_is_not_transferred_if_the_host_does_not_need_it(src: str) -> None:
    action = Action({"name": "web", "src": src}, [UNCHANGED])
    assert action.run() == UNCHANGED
    assert sources(action) == [(SHA, None)]
    assert action.calls[0]["_local"] == {"size": 1024, "format": "raw", "capacity": 1024, "sha256": SHA, "path": None}
    assert action.transfers == []


def test_image_is_transferred_if_the_host_needs_it(src: str) -> None:
    action = Action({"name": "web", "src": src}, [NEEDS_FILE, CHANGED])
    assert action.run() == CHANGED
    assert sources(action) == [(SHA, None), (SHA, REMOTE_PATH)]
    assert action.transfers == [(src, REMOTE_PATH)]


def test_compressed_image_is_transferred_without_decompression(tmp_path: Path) -> None:
    (tmp_path / "disk.raw.gz").write_bytes(gzip.compress(IMAGE))
    action = Action({"name": "web", "src": str(tmp_path / "disk.raw.gz")}, [NEEDS_FILE, CHANGED])
    assert action.run() == CHANGED
    assert action.calls[0]["_local"]["format"] == "gzip"
    assert action.transfers == [(str(tmp_path / "disk.raw.gz"), REMOTE_PATH)]


def test_image_with_checksum_is_only_read_if_it_is_needed(src: str) -> None:
    checksum = f"sha256:{SHA}"
    action = Action({"name": "web", "src": src, "checksum": checksum}, [UNCHANGED])
    assert action.run() == UNCHANGED
    assert sources(action) == [(None, None)]
    action = Action({"name": "web", "src": src, "checksum": checksum}, [NEEDS_FILE, CHANGED])
    action.run()
    assert sources(action) == [(None, None), (SHA, REMOTE_PATH)]


def test_no_transfer_in_check_mode(src: str) -> None:
    action = Action({"name": "web", "src": src}, [NEEDS_FILE], check_mode=True)
    assert action.run() == CHANGED
    assert action.transfers == []


@pytest.mark.parametrize("check_mode", [True, False])
def test_image_with_wrong_checksum_is_not_transferred(src: str, check_mode: bool) -> None:
    action = Action({"name": "web", "src": src, "checksum": f"sha256:{'0' * 64}"}, [NEEDS_FILE], check_mode)
    assert f"has the checksum sha256:{SHA}" in action.run()["msg"]
    assert action.transfers == []


@pytest.mark.parametrize(
    ("path", "message"),
    [("gone", "does not exist on the control node"), (".", "directory"), ("text", "not a disk image")],
)
def test_invalid_image_is_rejected_before_the_module_runs(tmp_path: Path, path: str, message: str) -> None:
    (tmp_path / "text").write_text("no image")
    action = Action({"name": "web", "src": str(tmp_path / path)}, [])
    result = action.run()
    assert (result["failed"], result["changed"]) == (True, False)
    assert result["msg"].startswith("Template 'web': ")
    assert message in result["msg"]
    assert "\n" not in result["msg"]
    assert action.calls == []


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"path": "/x"},
        {"src": "/x", "path": "/y"},
        {"src": "/x", "url": "http://y/"},
        {"src": "/x", "state": "absent"},
    ],
)
def test_module_validates_other_options(options: dict[str, Any]) -> None:
    action = Action({"name": "web", **options}, [UNCHANGED])
    assert action.run() == UNCHANGED
    assert action.calls == [{"name": "web", **options}]


def test_internal_option_cannot_be_set_by_users() -> None:
    action = Action({"name": "web", "path": "/x", "_local": {"path": "/etc/shadow"}}, [UNCHANGED])
    action.run()
    assert action.calls == [{"name": "web", "path": "/x"}]


def test_async_is_not_supported_with_src(src: str) -> None:
    action = Action({"name": "web", "src": src}, [])
    action._task.async_val = 60
    assert "src is not supported with async, because" in action.run()["msg"]
    assert action.calls == []


def test_only_the_images_of_a_list_that_the_host_needs_are_transferred(src: str, tmp_path: Path) -> None:
    (tmp_path / "other").write_bytes(IMAGE * 2)
    entries = [{"name": "a", "src": src}, {"name": "b", "url": "http://x/"}, {"name": "c", "src": f"{tmp_path}/other"}]
    action = Action({"templates": entries, "uri": "x:///"}, [{"changed": True, "_needs_file": [2]}, CHANGED])
    assert action.run() == CHANGED
    path = f"/remote/tmp/{transit_name()}.2"
    assert action.transfers == [(f"{tmp_path}/other", path)]
    assert [[entry.get("_local", {}).get("path") for entry in call["templates"]] for call in action.calls] == [
        [None, None, None],
        [None, None, path],
    ]
    assert [entry.keys() for entry in entries] == [{"name", "src"}, {"name", "url"}, {"name", "src"}], "unchanged"


@pytest.mark.parametrize("templates", [None, "web", ["web"], [{"name": "web", "src": "/x"}, "web"]])
def test_module_rejects_invalid_lists(templates: Any) -> None:
    action = Action({"templates": templates}, [UNCHANGED])
    assert action.run() == UNCHANGED
    assert action.calls == [{"templates": templates}]
