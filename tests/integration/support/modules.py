# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run modules on the lab hosts.

Modules of this collection run in a Python process that stays on the host (module_server.py). Ansible would send and
compile a hundred files for each call, which takes most of the time of a test. Calls that need Ansible, because they
transfer files, run in the background, or use other modules, go through its Python API. Playbooks, roles, and the runs
of tests/faults/support/killing.py use ansible-playbook.
"""

from __future__ import annotations

import io
import json
import os
import signal
import subprocess
import tarfile
import time
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path
from subprocess import PIPE
from typing import Any

import ansible
from ansible.cli.adhoc import AdHocCLI
from ansible.executor.task_queue_manager import TaskQueueManager
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.play import Play
from ansible.plugins.callback import CallbackBase
from ansible.vars.manager import VariableManager

from tests.integration.support.lab import SSH

ROOT = Path(__file__).resolve().parents[3]
INVENTORY = ROOT / "inventories" / "lab"
COLLECTION = "kvmops.datacenter"
COLLECTION_PATH = "ansible_collections/kvmops/datacenter"

# Options with which an action plugin transfers files.
_FILE_OPTIONS = frozenset({"src", "dest"})

# Time limit for asynchronous modules, in seconds.
_ASYNC_TIMEOUT = 120

# Ansible adds this to the result of each module that called fail_json.
_NO_TRACEBACK = "(traceback unavailable)"


class _Result(CallbackBase):
    """Stores the result of a single task."""

    def __init__(self) -> None:
        super().__init__()
        self.result: dict[str, Any] = {"unreachable": True, "msg": "Ansible ran nothing on this host"}

    def v2_runner_on_ok(self, result: Any, **_more: Any) -> None:
        self.result = result._result

    def v2_runner_on_failed(self, result: Any, **_more: Any) -> None:
        self.result = {**result._result, "failed": True}

    def v2_runner_on_unreachable(self, result: Any, **_more: Any) -> None:
        self.result = {**result._result, "unreachable": True}


class Modules:
    """Callable that runs a module on a host, and returns its result, also if the module failed."""

    def __init__(self, inventory: str) -> None:
        # Ansible reads its settings from the parsed command line.
        AdHocCLI(["ansible", "all"]).parse()
        self._loader = DataLoader()
        self._inventory = InventoryManager(loader=self._loader, sources=[inventory])
        self._variables = VariableManager(loader=self._loader, inventory=self._inventory)
        self._servers: dict[str, _Server] = {}

    def __call__(
        self, host: str, module: str, /, check: bool = False, diff: bool = False, **args: Any
    ) -> dict[str, Any]:
        """Return the result of a module, always with `failed` and `changed`. Names without dots are modules of this
        collection.
        """
        if "." not in module and (module == "kvm_import" or not _transfers_files(args)):
            result = {"failed": False, "changed": False, **self._server(host).run(module, args, check, diff)}
        else:
            result = self._run(host, module, args, check_mode=check, diff=diff)
        if "KVMOPS_USAGE" in os.environ and not result["failed"]:
            with open(os.environ["KVMOPS_USAGE"], "a", encoding="utf-8") as usage:
                usage.write(f"module {module}\n")
        return result

    def as_user(self, user: str, host: str, module: str, /, **args: Any) -> dict[str, Any]:
        """Return the result of a module that runs as another user than root."""
        return self._run(host, module, args, become=True, become_method="su", become_flags="-l", become_user=user)

    def kill(self, host: str, module: str, seconds: float, /, **args: Any) -> None:
        """Run a module of this collection, and kill it after some seconds if it still runs."""
        self._server(host).request(module, args, killed_after=seconds)

    def kill_after_call(self, host: str, module: str, call: str, count: int = 1, /, **args: Any) -> None:
        """Run a module of this collection, and kill it when a method of libvirt, such as "virStorageVol.delete", has
        returned `count` times. Fail if the module ends before that.
        """
        output, errors, exit_code = self._server(host).request(module, args, last_call=(call, count))
        assert exit_code == -signal.SIGKILL, f"{module} ended before call {count} of {call}: {output} {errors}"

    def start_async(self, host: str, module: str, **args: Any) -> Callable[[], dict[str, Any]]:
        """Start a module in the background. Return a function that waits for its result."""
        started = self._run(host, module, args, **{"async": _ASYNC_TIMEOUT, "poll": 0})
        assert not started["failed"], started
        job_id = started["ansible_job_id"]

        def wait() -> dict[str, Any]:
            deadline = time.monotonic() + _ASYNC_TIMEOUT
            while not (status := self(host, "ansible.builtin.async_status", jid=job_id))["finished"]:
                assert time.monotonic() < deadline, (module, args)
                time.sleep(0.5)
            self(host, "ansible.builtin.async_status", jid=job_id, mode="cleanup")
            return status

        return wait

    def disconnect(self, host: str) -> None:
        """End the connection to a host that has lost its power."""
        if host in self._servers:
            self._servers.pop(host).close()

    def _server(self, host: str) -> _Server:
        if host not in self._servers or not self._servers[host].is_running:
            self._servers[host] = _Server(host)
        return self._servers[host]

    def _run(self, host: str, module: str, args: Mapping[str, Any], **keywords: Any) -> dict[str, Any]:
        name = module if "." in module else f"{COLLECTION}.{module}"
        tasks = [{name: dict(args), **keywords}]
        result = without_tags(
            self._play({"name": "Run one module", "hosts": host, "gather_facts": False, "tasks": tasks})
        )
        assert not result.get("unreachable"), (host, result)
        if result.get("exception") == _NO_TRACEBACK:
            del result["exception"]
        return {"failed": False, "changed": False, **result}

    def _play(self, play: dict[str, Any]) -> dict[str, Any]:
        """Run a play with one task on one host, and return the result of the task."""
        callback = _Result()
        queue = TaskQueueManager(
            self._inventory, self._variables, self._loader, passwords={}, stdout_callback_name=None
        )
        try:
            queue.load_callbacks()
            callback._init_callback_methods()
            callback.set_options()
            queue._callback_plugins[:] = [callback]
            queue.run(Play.load(play, variable_manager=self._variables, loader=self._loader))
        finally:
            queue.cleanup()
        return callback.result


def _transfers_files(args: Mapping[str, Any]) -> bool:
    """Return whether a module call may need files of the control node."""
    entries = [entry for value in args.values() if isinstance(value, list) for entry in value]
    return any(_FILE_OPTIONS.intersection(options) for options in (args, *entries) if isinstance(options, Mapping))


class _Server:
    """The process that runs modules on a host. It ends with this process."""

    def __init__(self, host: str) -> None:
        copy = "d=$(mktemp -d) && tar -x -C $d && echo $d"
        copied = subprocess.run([SSH, host, "--", copy], input=module_archive(), capture_output=True, check=True)
        directory = copied.stdout.decode().strip()
        command = [SSH, host, "--", f"python3 {directory}/module_server.py; rm -r {directory}"]
        # ssh would make the error output of this process non-blocking, which Ansible rejects.
        self._process = subprocess.Popen(command, stdin=PIPE, stdout=PIPE, stderr=PIPE, text=True)

    @property
    def is_running(self) -> bool:
        """Whether the process runs. It ends when the host stops."""
        return self._process.poll() is None

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def run(self, module: str, args: Mapping[str, Any], check: bool, diff: bool) -> dict[str, Any]:
        """Return the result of a module."""
        settings = {"_ansible_module_name": module, "_ansible_check_mode": check, "_ansible_diff": diff}
        output, errors, _exit_code = self.request(module, {**args, **settings})
        assert output, errors
        result: dict[str, Any] = json.loads(output)
        if "warnings" in result:
            # Ansible returns the messages of warnings without their details.
            result["warnings"] = [warning["event"]["msg"] for warning in result["warnings"]]
        return result

    def request(
        self,
        module: str,
        arguments: Mapping[str, Any],
        killed_after: float = 0,
        last_call: tuple[str, int] | None = None,
    ) -> tuple[str, str, int]:
        """Return the output, the error output, and the exit code of a module. It is killed after some seconds, unless
        they are 0, or after `last_call`, see `Modules.kill_after_call`.
        """
        requests, responses = self._process.stdin, self._process.stdout
        assert requests
        assert responses
        request = {"module": module, "arguments": arguments, "killed_after": killed_after, "last_call": last_call}
        try:
            print(json.dumps(request), file=requests, flush=True)
            response = responses.readline()
        except BaseException:
            # After the time limit of this test, the next one would get the response.
            self.close()
            raise
        assert response, (module, self._process.communicate())
        output, errors, exit_code = json.loads(response)
        return output, errors, exit_code


@cache
def module_archive() -> bytes:
    """Return an archive with the server, the modules, and the parts of Ansible that they import."""
    core = Path(ansible.__file__).parent
    sources = {
        "module_server.py": Path(__file__).with_name("module_server.py"),
        **{f"ansible/{name}": core / name for name in ("__init__.py", "release.py", "_vendor", "module_utils")},
        **{f"{COLLECTION_PATH}/plugins/{name}": ROOT / "plugins" / name for name in ("module_utils", "modules")},
    }
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, source in sources.items():
            archive.add(source, name, filter=lambda file: None if file.name.endswith("__pycache__") else file)
    return buffer.getvalue()


def without_tags(value: Any) -> Any:
    """Return a result without the data tags that Ansible adds to values from hosts."""
    if isinstance(value, Mapping):
        return {str(key): without_tags(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [without_tags(item) for item in value]
    for value_type in (str, float, int):
        if isinstance(value, value_type) and not isinstance(value, bool):
            return value_type(value)
    return value
