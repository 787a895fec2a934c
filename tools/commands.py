# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The subcommands and options of the command kvmops, from the declarations of the job templates."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Any

_TYPES = {"text": "text", "textarea": "text", "multiplechoice": "text", "multiselect": "list", "integer": "integer"}


def commands(templates: Mapping[str, Any]) -> dict[str, Any]:
    """Return the content of commands.json. Passwords are no options, because other users can see a command line."""
    found = {}
    for name, template in templates.items():
        survey = {key: entry for key, entry in template["survey"].items() if entry["type"] != "password"}
        prefix = _prefix(name, list(survey))
        options = [_option(name, prefix, variable, question) for variable, question in survey.items()]
        found[name] = {"help": template["description"], "options": options}
    return found


def _prefix(name: str, variables: list[str]) -> str:
    """Return what the options omit: the name of the playbook, or a word with which several of its variables begin."""
    counts = Counter(variable.split("_")[1] for variable in variables)
    shared = [word for word, count in counts.most_common(1) if count > 1]
    return f"{shared[0] if shared and name not in counts else name}_"


def _option(name: str, prefix: str, variable: str, question: Mapping[str, Any]) -> dict[str, Any]:
    """The VMs of a command have no flag. Choices that depend on the inventory are left to the playbook."""
    choices = question["choices"] if isinstance(question.get("choices"), list) else []
    is_boolean = sorted(choices) == ["false", "true"]
    is_selection = variable in ("kvm_select", f"kvm_{name}_vms")
    flag = "--" + variable.removeprefix("kvm_").removeprefix(prefix).replace("_", "-")
    return {
        "variable": variable,
        "flag": "" if is_selection else flag,
        "help": question["question_name"],
        "type": "boolean" if is_boolean else _TYPES[question["type"]],
        "choices": [] if is_boolean else choices,
        "required": question.get("required", False),
    }
