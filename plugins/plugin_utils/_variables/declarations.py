# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables of the roles and playbooks. Each is declared once, and everything else follows from that.

A role declares its variables in its argument spec. If the playbooks set one from the inventory, its description ends
with "Inventory variable C(kvm_NAME).". Variables that only playbooks use are in playbooks/vars/declarations.yml.
"""

from __future__ import annotations

import difflib
import json
import re
from collections.abc import Collection, Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load
from ansible.utils.display import Display

from ...module_utils._core import deprecated

Options = dict[str, dict[str, Any]]

ROOT = Path(__file__).parents[3]
# The prefix of the variables of the playbooks. It takes the place of the name of a role.
PLAYBOOKS = "kvm"
_SOURCE = re.compile(r"Inventory variable C\((kvm_\w+)\)\.")
# Minimum similarity from 0 to 1. With a lower value, custom variables such as kvm_storage would be reported.
_MIN_SIMILARITY = 0.8
# Variables of the inventory plugin that are similar to a declared one. A guest can be a hypervisor itself.
_GUEST_VARIABLES = ("kvm_template",)
# Many inventories have their own variables with these prefixes, such as monitoring_host.
_COMMON_PREFIXES = ("backup", "monitoring")
# Names that users guess, and the variables that they mean. If the first were ignored, all hosts would be updated.
_GUESSES = {PLAYBOOKS: {"upgrade_hosts": "only_hosts", "report_dir": "report_dest"}}


def versions(task_vars: Mapping[str, Any]) -> dict[str, str]:
    """Return the versions of the collection and of ansible-core. A checkout has galaxy.yml in place of a manifest."""
    manifest = ROOT / "MANIFEST.json"
    if manifest.exists():
        collection = json.loads(manifest.read_bytes())["collection_info"]
    else:
        collection = yaml_load((ROOT / "galaxy.yml").read_bytes())
    return {"collection": str(collection["version"]), "ansible_core": str(task_vars["ansible_version"]["full"])}


def roles() -> list[str]:
    """Return the names of all roles."""
    return sorted(file.parents[1].name for file in ROOT.glob("roles/*/meta/argument_specs.yml"))


@cache
def entry_points(role: str) -> dict[str, Options]:
    """Return the variables of each entry point of a role."""
    specs = yaml_load((ROOT / "roles" / role / "meta" / "argument_specs.yml").read_bytes())["argument_specs"]
    return {name: spec["options"] for name, spec in specs.items()}


@cache
def _declarations() -> dict[str, Options]:
    found: dict[str, Options] = yaml_load((ROOT / "playbooks" / "vars" / "declarations.yml").read_bytes())
    return found


def playbook_sections() -> dict[str, Options]:
    """Return the variables that only playbooks use, by their section of the documentation."""
    return {name: options for name, options in _declarations().items() if not name.startswith("__awx_")}


def job_templates() -> Options:
    """Return the job templates by playbook, with their templates unevaluated."""
    return _declarations()["__awx_job_templates"]


def paragraphs(option: Mapping[str, Any]) -> list[str]:
    """Return the description of a variable."""
    return [option["description"]] if isinstance(option["description"], str) else list(option["description"])


def source_of(option: Mapping[str, Any]) -> str:
    """Return the inventory variable of a variable of a role, or ""."""
    found = _SOURCE.fullmatch(paragraphs(option)[-1])
    return found[1] if found else ""


def role_options(role: str) -> Options:
    """Return the variables of all entry points of a role."""
    return {name: option for options in reversed(entry_points(role).values()) for name, option in options.items()}


@cache
def inventory_options() -> Options:
    """Return all variables of the playbooks."""
    mapped = {source_of(option): option for role in roles() for option in role_options(role).values()}
    own = {name: option for options in playbook_sections().values() for name, option in options.items()}
    return {name: option for name, option in {**mapped, **own}.items() if name}


def misspelled_variables(names: Collection[str]) -> Iterator[tuple[str, str]]:
    """Yield each variable that is similar to a variable of the collection, with the name of the latter."""
    allowed = (*deprecated.VARIABLES, *(_GUEST_VARIABLES if "kvm_uuid" in names else ()))
    of_roles = {role: role_options(role) for role in roles() if role not in _COMMON_PREFIXES}
    for prefix, options in {PLAYBOOKS: inventory_options(), **of_roles}.items():
        guesses = _GUESSES.get(prefix, {})
        known = [*(name.removeprefix(f"{prefix}_") for name in options), *guesses]
        for name in sorted(name for name in names if name.startswith(f"{prefix}_")):
            if name not in options and name not in allowed:
                similar = difflib.get_close_matches(name.removeprefix(f"{prefix}_"), known, 1, _MIN_SIMILARITY)
                yield from ((name, f"{prefix}_{guesses.get(match, match)}") for match in similar)


def variable_errors(names: Collection[str]) -> list[str]:
    """Return a message for each misspelled variable, and show a warning for each deprecated one."""
    for name in sorted(deprecated.VARIABLES.keys() & set(names)):
        message = f"Variable '{name}' is deprecated; {deprecated.VARIABLES[name]}."
        Display().deprecated(message, version="2.0.0", collection_name="kvmops.datacenter")
    return [
        f"Variable '{name}' does not exist; did you mean '{match}'? If it is your own, rename it."
        for name, match in misspelled_variables(names)
    ]
