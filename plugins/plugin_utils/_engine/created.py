# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the earlier tasks of a run in check mode would create, so that later tasks assume nothing else."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ansible import context

from ...module_utils._core.check_mode import Kind
from ...module_utils._core.facts import Facts
from .._variables.declarations import ROOT
from .store import Log, Value

# What the roles storage and template_library manage on each host, in the format of the option `assume_present`.
POOLS: Value[Sequence[Facts]] = Value("pools")
TEMPLATES: Value[Sequence[Facts]] = Value("templates")
# The host, the kind, and the name of each object.
_OBJECTS: Log[tuple[str, Kind, str]] = Log("created")
_PREFIX = "kvmops.datacenter."
_IMPORTS = ("import_playbook", "ansible.builtin.import_playbook")
_LISTS: dict[str, tuple[Kind, str]] = {
    "kvm_network": ("network", "networks"),
    "kvm_pool": ("pool", "pools"),
    "kvm_security_group": ("security group", "security_groups"),
    "kvm_template": ("template", "templates"),
}


def is_known(loader: Any) -> bool:
    """Return whether the run has only playbooks of the collection. A task of a user can create anything."""
    playbooks = context.CLIARGS.get("args") or ()
    return bool(playbooks) and all(_is_own(playbook, loader) for playbook in playbooks)


def _is_own(playbook: str, loader: Any) -> bool:
    file = Path(playbook).resolve()
    if not file.is_file():
        return playbook.startswith(_PREFIX)
    if file.parent == ROOT.resolve() / "playbooks":
        return True
    plays = loader.load_from_file(str(file))
    return all(any(str(play.get(keyword)).startswith(_PREFIX) for keyword in _IMPORTS) for play in plays)


def _objects(module: str, arguments: Facts, result: Facts) -> Iterator[tuple[Kind, str]]:
    """Yield the objects that a task of a role would create or change."""
    if module == "kvm_ha_cluster":
        yield "cluster", ""
    elif module == "kvm_host_network" and "host" in result:
        yield from (("interface", interface["name"]) for interface in result["host"]["interfaces"])
        yield from (("network", network["name"]) for network in result["host"]["libvirt_networks"])
    elif module in _LISTS:
        kind, option = _LISTS[module]
        entries = {str(entry.get("name")): entry for entry in arguments.get(option) or ()}
        for label in {line.get("name", "") for line in result.get("plan", ())}:
            # The label of a template also has its version.
            name = label.partition(":")[0] if kind == "template" else label
            entry = entries.get(name, {})
            if kind == "pool" and entry.get("state") not in (None, "active"):
                continue
            yield from {(kind, label), (kind, name)}
            if entry.get("bridge"):
                yield "interface", str(entry["bridge"])


def record(module: str, arguments: Facts, result: Facts, host: str) -> None:
    """Add the objects of a task."""
    _OBJECTS.add((host, kind, name) for kind, name in _objects(module, arguments, result))


def on_host(host: str) -> dict[str, list[str]]:
    """Return the names of the objects by kind. Templates count for all hosts, because they can be in shared pools."""
    names: dict[str, set[str]] = {}
    for creator, kind, name in _OBJECTS.read():
        if creator == host or kind == "template":
            names.setdefault(kind, set()).add(name)
    return {kind: sorted(found) for kind, found in names.items()}
