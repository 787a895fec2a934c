# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Transfer of large files between the control node and a host, and clean-up after interrupted transfers.

Files in transit are stored in Ansible's temporary directory on the host. Their name identifies the process that
transfers them. If this process no longer exists, the file is abandoned. For processes of other control nodes, this
cannot be checked, so their files count as abandoned if they have not been written to for an hour.
"""

from __future__ import annotations

import os
import shlex
import uuid
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property, partial
from pathlib import Path
from typing import Any, Callable

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ...module_utils._core.errors import KvmError, ValidationError
from ...module_utils._storage.image.image_ref import ImageRef
from .module_action import ModuleAction
from .transfer_progress import read_position, report_progress

Options = dict[str, Any]

_PREFIX = "kvmops-transfer-"
_MAX_AGE_MINUTES = 60
_PROC = Path("/proc")


class TransferAction(ModuleAction):
    """Base class of actions for modules that manage one object or a list of them, and use files of the control node.

    Tasks without a transfer support `async`.
    """

    # Name of the module, and of its option for a list of objects.
    _module = ""
    _list_option = ""

    def execute(self, task_vars: Any) -> dict[str, Any]:
        """Run the module, and transfer the files that it needs."""
        arguments = dict(self._task.args)
        objects, listed = [arguments], arguments.get(self._list_option)
        # The module rejects all other values.
        if isinstance(listed, list) and all(isinstance(options, dict) for options in listed):
            objects = arguments[self._list_option] = [dict(options) for options in listed]
        for options in objects:
            options.pop("_local", None)
        try:
            return self._run_with_files(arguments, objects, task_vars)
        except KvmError as error:
            return {"failed": True, "changed": False, "msg": str(error)}

    def _label(self, options: Options) -> str:
        """Return the type and the name of an object for messages."""
        raise NotImplementedError

    def _local_image(self, options: Options) -> ImageRef | None:
        """Return the image on the control node from which an object is created, or None."""
        raise NotImplementedError

    def _run_with_files(self, arguments: Options, objects: Sequence[Options], task_vars: Any) -> dict[str, Any]:
        """Run the module with the facts of local images. Transfer those that it needs, and run it again."""
        images = {}
        for index, options in enumerate(objects):
            with self._named_errors(options):
                image = self._local_image(options)
            if image:
                images[index], options["_local"] = image, image.to_module_args()
        while True:
            result = self._run_module(arguments, task_vars)
            needed = result.pop("_needs_file", [])
            for index in needed:
                with self._named_errors(objects[index]):
                    images[index] = images[index] if images[index].sha256 else images[index].read()
            if not needed or self._task.check_mode:
                return result
            for index in needed:
                path = self._transit_path(index)
                self._send(images[index], path, task_vars)
                objects[index]["_local"] = images[index].to_module_args(path)

    def _run_module(self, arguments: Options, task_vars: Any) -> dict[str, Any]:
        """Run the module on the host, with `async` if the task sets it."""
        result: dict[str, Any] = self._execute_module(
            self._module, module_args=arguments, task_vars=task_vars, wrap_async=self._task.async_val
        )
        return result

    @contextmanager
    def _named_errors(self, options: Options) -> Iterator[None]:
        """Add the name of the object to errors in the block that do not contain it."""
        label = self._label(options)
        try:
            yield
        except KvmError as error:
            raise KvmError(str(error) if str(error).startswith(label) else f"{label}: {error}") from error

    def _find_src(self, options: Options, alternative: str) -> str:
        """Return the path of the file in `src`. Raise ValidationError if it does not exist, or with `async`."""
        self._check_not_async("src", alternative)
        try:
            return str(self._find_needle("files", os.path.expanduser(str(options["src"]))))
        except AnsibleError as error:
            raise ValidationError(
                f"src {options['src']} does not exist on the control node; correct the path."
            ) from error

    def _check_not_async(self, option: str, alternative: str) -> None:
        """Raise ValidationError for a transfer with `async`, because only the module can run in the background."""
        if self._task.async_val:
            raise ValidationError(
                f"{option} is not supported with async, because the control node transfers the file; {alternative}."
            )

    def _send(self, image: ImageRef, path: str, task_vars: Any) -> None:
        file = str(image.file)
        with report_progress(partial(read_position, file), image.size, self._progress_display(file, task_vars)):
            self._transfer_file(file, path)
        self._fixup_perms2((self._connection._shell.tmpdir, path))

    def _progress_display(self, file: str, task_vars: Any) -> Callable[[str], None]:
        """Return a function that displays the progress of a transfer."""
        name, host = self._module.rpartition(".")[2], (task_vars or {}).get("inventory_hostname")
        return lambda progress: Display().display(f"{name}: [{host}] {file}: {progress}")

    def _transit_path(self, index: int) -> str:
        """Return the path on the host for a file in transit, by the index of its object."""
        path: str = self._connection._shell.join_path(self._transit_directory, f"{transit_name()}.{index}")
        return path

    @cached_property
    def _transit_directory(self) -> str:
        """Return Ansible's temporary directory on the host. Abandoned files of other runs are deleted first."""
        directory: str = self._connection._shell.tmpdir or self._make_tmp_path()
        listing = self._low_level_execute_command(_list_command(os.path.dirname(directory.rstrip("/"))), sudoable=False)
        abandoned = sorted(abandoned_directories(listing["stdout"]))
        if abandoned:
            self._low_level_execute_command(shlex.join(["rm", "-rf", *abandoned]), sudoable=False)
        return directory


def transit_name() -> str:
    """Return the name for a file that this process transfers."""
    return f"{_PREFIX}{_machine_id()}-{os.getpid()}.{_start_time(os.getpid())}"


def abandoned_directories(listing: str) -> Iterator[str]:
    """Yield the directories of abandoned files from the output of the list command."""
    for line in listing.splitlines():
        age, _space, path = line.partition(" ")
        directory, name = os.path.split(path)
        if name.startswith(_PREFIX) and _is_abandoned(name[len(_PREFIX) :], age == "old"):
            yield directory


def _is_abandoned(owner: str, is_old: bool) -> bool:
    machine, _dash, process = owner.rpartition("-")
    if machine != _machine_id():
        return is_old
    pid, start_time, *_index = process.split(".")
    return _start_time(int(pid)) != start_time


def _list_command(directory: str) -> str:
    """Return the command that lists files in transit below a directory, as "old PATH" or "new PATH"."""
    pattern = f"*/ansible-tmp-*/{_PREFIX}*"
    old, new = (["-exec", "echo", age, "{}", ";"] for age in ("old", "new"))
    is_old = ["-mmin", f"+{_MAX_AGE_MINUTES}"]
    return shlex.join(["find", directory, "-maxdepth", "2", "-path", pattern, "(", *is_old, *old, "-o", *new, ")"])


def _machine_id() -> str:
    """Return an ID for the PID namespace of this machine or container (pid_namespaces(7)).

    Without /proc, a random ID is returned, so that only the age of files is checked.
    """
    try:
        boot = (_PROC / "sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
        return f"{boot}-{(_PROC / 'self/ns/pid').stat().st_ino}"
    except OSError:
        return uuid.uuid4().hex


def _start_time(pid: int) -> str:
    """Return the start time of a process, or "" if it has ended (proc(5)). It is needed because PIDs are reused."""
    try:
        fields = (_PROC / str(pid) / "stat").read_text(errors="replace").rpartition(")")[2].split()
    except OSError:
        return ""
    # Zombies have ended.
    return "" if fields[0] == "Z" else fields[19]
