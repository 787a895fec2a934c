# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run playbooks with ansible-playbook, and read the results of their tasks."""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.integration.support.saved_modules import CALLBACKS

ROOT = Path(__file__).resolve().parents[3]
INVENTORY = ROOT / "inventories" / "lab" / "hosts.yml"
# The fixture control_node sets PATH.
ANSIBLE = Path("ansible-playbook")

# Result keys of modules that run in a loop, or for a list.
_OBJECT_TYPES = ("network", "pool", "template")
_WARNING = re.compile(r"^\[WARNING\]: .*(?:\n(?!\[[A-Z ]+\]|ERROR!).+)*", re.MULTILINE)

Plans = dict[tuple[str, str, str], list[tuple[str, str]]]


@dataclass(frozen=True)
class Run:
    """A completed run: exit code, output, and the lines of the callback."""

    code: int
    output: str
    lines: list[dict[str, Any]]

    @property
    def changed(self) -> dict[str, int]:
        """Number of changed tasks for each host."""
        return {line["host"]: line["result"]["changed"] for line in self.lines if line["status"] == "sum"}

    def results(self, action: str) -> Iterator[tuple[str, dict[str, Any]]]:
        """Iterate over the results of a module and their hosts. Loops return one result per item."""
        for line in self.lines:
            if line.get("action") == f"kvmops.datacenter.{action}":
                for result in line["result"].get("results", [line["result"]]):
                    yield line["host"], result

    def plans(self) -> Plans:
        """Return the plans of all objects by host, type, and name, as pairs of summary and time."""
        plans: Plans = {}
        for object_type in _OBJECT_TYPES:
            for host, result in self.results(f"kvm_{object_type}"):
                for change in result.get("plan", []):
                    # In the result of a list, each change has the name of its object, templates also with the version.
                    name = change["name"].partition(":")[0] if "name" in change else result[object_type]["name"]
                    plans.setdefault((host, object_type, name), []).append((change["summary"], change["when"]))
        for host, result in self.results("kvm_fleet"):
            for change in result.get("plan", []):
                plans.setdefault((host, "vm", change["name"]), []).append((change["summary"], change["when"]))
        return plans

    def diffs(self) -> list[tuple[str, Any]]:
        """Return the diffs of all objects and their hosts."""
        diffs = [
            (host, difference)
            for action in ("kvm_network", "kvm_pool", "kvm_template", "kvm_fleet")
            for host, result in self.results(action)
            for difference in _as_list(result.get("diff", []))
        ]
        return sorted(diffs, key=lambda entry: (entry[0], json.dumps(entry[1], sort_keys=True)))

    def failures(self) -> list[Any]:
        """Return the messages of failed tasks. A report is a list of lines."""
        return [line["result"].get("msg", "") for line in self.lines if line["status"] == "failed"]


def _as_list(diff: Any) -> list[Any]:
    return diff if isinstance(diff, list) else [diff]


def play(playbook: str, variables: Mapping[str, Any], *options: str) -> Run:
    """Run a playbook of the collection on the lab hosts."""
    return run_playbook(f"kvmops.datacenter.{playbook}", variables, *options)


def run_command(command: str, variables: Mapping[str, Any]) -> Run:
    """Run a command of the manual, `ansible-playbook -i INVENTORY ...`, on the lab hosts."""
    _program, _option, _inventory, playbook, *options = shlex.split(command)
    return run_playbook(playbook, variables, *options)


def run_playbook(playbook: str | Path, variables: Mapping[str, Any], *options: str, inventory: Path = INVENTORY) -> Run:
    """Run a playbook, given by name or file, on the lab hosts, or on those of another inventory."""
    with tempfile.TemporaryDirectory() as folder:
        lines, extra = Path(folder, "lines"), Path(folder, "extra.json")
        lines.touch()
        extra.write_text(json.dumps(variables), encoding="utf-8")
        command = [str(ANSIBLE), str(playbook), f"--inventory={inventory}", f"--extra-vars=@{extra}"]
        # Ansible rejects a non-blocking stdin, which an earlier ssh process can cause.
        process = subprocess.run(
            [*command, *options],
            cwd=ROOT,
            env=_environment(lines),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        results = [json.loads(line) for line in lines.read_text(encoding="utf-8").splitlines()]
        return Run(process.returncode, _as_text(process.stdout, process.stderr), results)


def kill_command(command: str, variables: Mapping[str, Any], is_time: Callable[[], bool]) -> None:
    """Start a command of the manual, and kill all its processes as soon as `is_time`. It must not end before."""
    _program, _option, _inventory, playbook, *options = shlex.split(command)
    words = [str(ANSIBLE), playbook, f"--inventory={INVENTORY}", f"--extra-vars={json.dumps(variables)}", *options]
    with tempfile.TemporaryDirectory() as folder, Path(folder, "output").open("w+", encoding="utf-8") as output:
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
        environment = _environment(Path(folder, "lines"))
        with subprocess.Popen(words, cwd=ROOT, env=environment, **streams) as process:
            while not is_time():
                assert process.poll() is None, Path(output.name).read_text(encoding="utf-8")
                time.sleep(1)
            for member in descendants(process.pid):
                with suppress(ProcessLookupError):
                    os.kill(member, signal.SIGKILL)


def descendants(pid: int) -> list[int]:
    """Return a process and its children at all levels. The workers of Ansible have sessions of their own."""
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False).stdout.split()
    return [pid, *(member for child in children for member in descendants(int(child)))]


def _as_text(results: str, messages: str) -> str:
    """Return the output in the same form for all versions of Ansible.

    ansible-core 2.18 wraps warnings, also after a hyphen, and only shows an error as YAML, which doubles its quotes.
    """
    messages = _WARNING.sub(lambda match: re.sub(r"(?<=\w-)\n", "", match[0]).replace("\n", " "), messages)
    return results.replace("''", "'") + messages


def _environment(lines: Path) -> dict[str, str]:
    plugins = {"ANSIBLE_CALLBACK_PLUGINS": str(CALLBACKS), "ANSIBLE_CALLBACKS_ENABLED": "kvm_lines,kvm_preload"}
    return {**os.environ, **plugins, "KVM_LINES": str(lines)}
