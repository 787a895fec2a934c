# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin of kvm_volume: downloads and uploads. Connection and module are fakes."""

from __future__ import annotations

import hashlib
import stat
from copy import deepcopy
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.action import ActionBase
from ansible_collections.kvmops.datacenter.plugins.action import kvm_volume
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._actions.transfer import transit_name

CONTENT = b"volume" * 1000
SHA = hashlib.sha256(CONTENT).hexdigest()
REMOTE_PATH = f"/remote/tmp/{transit_name()}.0"
STAGED = {"changed": True, "_staged": {REMOTE_PATH: {"size": len(CONTENT), "sha256": SHA}}}


class Action(kvm_volume.ActionModule):
    """The action with a fixed result of the module and fixed content of the remote file."""

    def __init__(
        self, dest: str, module_result: dict[str, Any], content: bytes = CONTENT, disconnects: bool = False
    ) -> None:
        self._task: Any = SimpleNamespace(args={"name": "v", "pool": "p", "dest": dest}, check_mode=False, async_val=0)
        shell = SimpleNamespace(tmpdir="/remote/tmp", join_path=lambda *parts: "/".join(parts))
        self._connection: Any = SimpleNamespace(_shell=shell, fetch_file=self._fetch_file)
        self._loader: Any = DataLoader()
        self.module_result, self.content, self.disconnects = module_result, content, disconnects
        self.module_args: dict[str, Any] = {}

    def _fetch_file(self, in_path: str, out_path: str) -> None:
        assert in_path == REMOTE_PATH
        Path(out_path).write_bytes(self.content)
        if self.disconnects:
            raise AnsibleConnectionFailure("connection lost")

    def _execute_module(self, _name: str, module_args: dict[str, Any], **_options: Any) -> dict[str, Any]:
        self.module_args = module_args
        return deepcopy(self.module_result)

    def _low_level_execute_command(self, _command: str, **_options: Any) -> dict[str, Any]:
        return {"stdout": ""}


@pytest.fixture(autouse=True)
def _without_base_action(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ActionBase, "run", lambda *_arguments: {})


@pytest.mark.parametrize("existing", [None, b"old"])
@pytest.mark.parametrize("is_directory", [False, True])
def test_volume_is_downloaded(tmp_path: Path, existing: bytes | None, is_directory: bool) -> None:
    file = tmp_path / "v"
    if existing is not None:
        file.write_bytes(existing)
        file.chmod(0o640)
    # From an interrupted run.
    (tmp_path / "v.part").write_bytes(CONTENT * 2)
    action = Action(str(tmp_path if is_directory else file), STAGED)
    assert action.run() == {"changed": True, "dest": str(file)}
    assert file.read_bytes() == CONTENT
    assert stat.S_IMODE(file.stat().st_mode) == (0o600 if existing is None else 0o640)
    assert [path.name for path in tmp_path.iterdir()] == ["v"]
    local = {"size": 3, "sha256": hashlib.sha256(b"old").hexdigest()} if existing else {}
    assert action.module_args == {
        "name": "v",
        "pool": "p",
        "dest": str(file),
        "_local": {**local, "path": REMOTE_PATH},
    }


NO_DOWNLOAD = [
    ({"changed": False}, CONTENT, {"changed": False, "dest": "{}"}),
    ({"failed": True, "msg": "no"}, CONTENT, {"failed": True, "msg": "no"}),
    (
        STAGED,
        CONTENT[:-1],
        {
            "failed": True,
            "changed": False,
            "msg": "Volume 'p/v': dest {} is unchanged, because the transfer was incomplete; run the task again.",
        },
    ),
]


@pytest.mark.parametrize(("module_result", "content", "result"), NO_DOWNLOAD)
def test_existing_file_is_unchanged(
    tmp_path: Path, module_result: dict[str, Any], content: bytes, result: dict[str, Any]
) -> None:
    file = tmp_path / "file"
    file.write_bytes(b"old")
    action = Action(str(file), module_result, content)
    expected = {key: value.format(file) if isinstance(value, str) else value for key, value in result.items()}
    assert action.run() == expected
    assert file.read_bytes() == b"old"
    assert [path.name for path in tmp_path.iterdir()] == ["file"]


def test_existing_file_is_unchanged_after_a_lost_connection(tmp_path: Path) -> None:
    file = tmp_path / "file"
    file.write_bytes(b"old")
    action = Action(str(file), STAGED, CONTENT[:100], disconnects=True)
    with pytest.raises(AnsibleConnectionFailure):
        action.run()
    assert [(path.name, path.read_bytes()) for path in tmp_path.iterdir()] == [("file", b"old")]


@pytest.mark.parametrize(
    ("dest", "message"),
    [
        ("none/file", "directory {}/none does not exist on the control node; create it"),
        ("none/", "directory {}/none does not exist on the control node; create it"),
        ("directory", "dest {}/directory/v is a directory"),
    ],
)
def test_invalid_dest_is_rejected(tmp_path: Path, dest: str, message: str) -> None:
    (tmp_path / "directory" / "v").mkdir(parents=True)
    action = Action(f"{tmp_path}/{dest}", STAGED)
    result = action.run()
    assert result["msg"].startswith("Volume 'p/v': dest ")
    assert message.format(tmp_path) in result["msg"]
    assert action.module_args == {}


def test_symlink_at_the_temporary_path_is_not_followed(tmp_path: Path) -> None:
    (tmp_path / "victim").write_bytes(b"mine")
    (tmp_path / "v.part").symlink_to(tmp_path / "victim")
    assert Action(str(tmp_path / "v"), STAGED).run()["changed"]
    assert (tmp_path / "victim").read_bytes() == b"mine"
    assert not (tmp_path / "v").is_symlink()


def test_temporary_file_cannot_be_created(tmp_path: Path) -> None:
    (tmp_path / "v.part").mkdir()
    result = Action(str(tmp_path / "v"), STAGED).run()
    assert result["msg"].startswith(f"Volume 'p/v': dest {tmp_path}/v cannot be written (")


class Upload(Action):
    """The action with a file to upload and fixed results of the module."""

    def __init__(self, src: Path, module_results: list[dict[str, Any]]) -> None:
        super().__init__("", {})
        self._task.args = {"name": "v", "pool": "p", "src": str(src)}
        self.module_results = iter(module_results)
        self.calls: list[dict[str, Any]] = []
        self.transfers: list[tuple[str, str]] = []

    def _execute_module(self, _name: str, module_args: dict[str, Any], **_options: Any) -> dict[str, Any]:
        self.calls.append(module_args["_local"])
        return deepcopy(next(self.module_results))

    def _find_needle(self, _dirname: str, needle: str) -> str:
        if not Path(needle).exists():
            raise AnsibleError(f"Could not find {needle}")
        return needle

    def _transfer_file(self, local_path: str, remote_path: str) -> str:
        self.transfers.append((local_path, remote_path))
        return remote_path

    def _fixup_perms2(self, _paths: tuple[str, ...]) -> None:
        pass


CHANGED = {"changed": True}
UPLOADS = [
    ([{"changed": False}], False, {"changed": False}),
    ([{"changed": True, "_needs_file": [0]}, CHANGED], True, CHANGED),
    ([{"changed": True}], False, CHANGED),
]


@pytest.mark.parametrize(("module_results", "is_transferred", "result"), UPLOADS)
def test_file_is_uploaded_if_the_host_needs_it(
    tmp_path: Path, module_results: list[dict[str, Any]], is_transferred: bool, result: dict[str, Any]
) -> None:
    file = tmp_path / "file"
    file.write_bytes(CONTENT)
    action = Upload(file, module_results)
    assert action.run() == result
    local = {"size": len(CONTENT), "format": "raw", "sha256": SHA, "capacity": len(CONTENT)}
    assert action.transfers == ([(str(file), REMOTE_PATH)] if is_transferred else [])
    assert action.calls == [{**local, "path": path} for path in ([None, REMOTE_PATH] if is_transferred else [None])]


def test_missing_src(tmp_path: Path) -> None:
    action = Upload(tmp_path / "none", [])
    message = f"Volume 'p/v': src {tmp_path}/none does not exist on the control node; correct the path."
    assert action.run() == {"failed": True, "changed": False, "msg": message}
    assert action.calls == []


@pytest.mark.parametrize("option", ["src", "dest"])
def test_async_is_not_supported_with_transfers(tmp_path: Path, option: str) -> None:
    action = Action("", {})
    action._task.args = {"name": "v", "pool": "p", option: str(tmp_path)}
    action._task.async_val = 60
    message = f"Volume 'p/v': {option} is not supported with async, because the control node transfers the file; "
    assert action.run()["msg"].startswith(message)
    assert action.module_args == {}


@pytest.mark.parametrize("is_complete", [True, False])
def test_volumes_of_a_list_are_downloaded(tmp_path: Path, is_complete: bool) -> None:
    """A failed download does not stop the others."""
    paths = [f"/remote/tmp/{transit_name()}.{index}" for index in range(3)]
    staged = {path: {"size": len(CONTENT), "sha256": SHA} for path in paths[1:]}
    if not is_complete:
        staged[paths[1]] = {"size": len(CONTENT) + 1, "sha256": "0" * 64}
    action = Action("", {"changed": True, "volumes": [], "_staged": staged})
    action._connection.fetch_file = lambda _remote, local: Path(local).write_bytes(CONTENT)
    volumes = [{"name": name, "pool": "p", "dest": f"{tmp_path}/"} for name in "abc"]
    action._task.args = {"volumes": volumes}
    result = action.run()
    assert [volume["_local"] for volume in action.module_args["volumes"]] == [{"path": path} for path in paths]
    assert sorted(path.name for path in tmp_path.iterdir()) == (["b", "c"] if is_complete else ["c"])
    assert (result["changed"], result["volumes"], result.get("failed", False)) == (True, [], not is_complete)
    assert result.get("msg", "").startswith("" if is_complete else f"Volume 'p/b': dest {tmp_path}/b is unchanged")


@pytest.mark.parametrize("second", ["a", "link/a", "a.part"])
def test_two_downloads_to_one_file_are_rejected(tmp_path: Path, second: str) -> None:
    (tmp_path / "link").symlink_to(tmp_path)
    action = Action("", STAGED)
    first = {"name": "a", "pool": "p", "dest": str(tmp_path)}
    action._task.args = {"volumes": [first, {"name": "b", "pool": "p", "dest": f"{tmp_path}/{second}"}]}
    assert "is also written for Volume 'p/a'" in action.run().get("msg", "")
    assert action.module_args == {}
