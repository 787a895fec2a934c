# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All that the control node uses of the private interface of ansible-core, which has no public one for this.

test_ansible_internals.py fails if any of it changes. Action plugins also use the members of their base class.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.release import __version__
from ansible.utils.display import Display

from ...module_utils._core.facts import Facts

try:
    from ansible._internal._datatag._tags import Origin

    HAS_POSITIONS = True
except ImportError:
    HAS_POSITIONS = False
    if not __version__.startswith("2.18."):
        Display().warning(
            f"ansible-core {__version__}: kvmops.datacenter cannot tell how a number such as 24.10 or 0755 was "
            "written; put such values in quotes, or update the collection."
        )


class Position(NamedTuple):
    """Where a value was written. Those of the command line have no path."""

    path: str | None
    line: int | None
    column: int | None


def position_of(value: object) -> Position | None:
    """Return the position of a number or a text. This needs `HAS_POSITIONS`."""
    origin = Origin.get_tag(value)
    return Position(origin.path, origin.line_num, origin.col_num) if origin else None


def file_of(text: object) -> str | None:
    """Return the file from which ansible-core 2.18 has read a text."""
    path: str | None = getattr(text, "ansible_pos", (None,))[0]
    return path


def loaded_files(loader: DataLoader) -> list[str]:
    """Return the playbooks and files of variables that Ansible has read."""
    return list(loader._FILE_CACHE)


def content_of(loader: DataLoader, path: str) -> bytes:
    """Return the content of a file, decrypted if it is a vault."""
    return bytes(loader._get_file_contents(path)[0])


def inventory_of(task: Task) -> InventoryManager:
    """Return the inventory. Unlike the variable `groups`, it has the parents of groups."""
    return task.get_variable_manager()._inventory


def variables_of(task: Task, host: str, batch: Sequence[str], everyone: Sequence[str]) -> Facts:
    """Return the variables that a task would have on a host. `hostvars` lacks those of the play and of roles."""
    found = inventory_of(task).get_host(host)
    manager = task.get_variable_manager()
    variables: Facts = manager.get_vars(task.get_play(), found, task, _hosts=batch, _hosts_all=everyone)
    return variables


def id_of(task: Task) -> str:
    """Return an ID that a task has on all hosts. It differs each time that its file is included."""
    return str(task._uuid)


def name_of(plugin: Any) -> str:
    """Return the name under which Ansible keeps the options of a plugin."""
    return str(plugin._load_name)


def parts_of(result: Any) -> tuple[str, Task, Any]:
    """Return the host, the task, and the values of the result that a callback gets. They are public since 2.19."""
    if hasattr(result, "result"):
        return result.host.get_name(), result.task, result.result
    return result._host.get_name(), result._task, result._result
