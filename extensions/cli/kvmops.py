# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The command kvmops: it turns its options into variables, and runs a playbook of the collection.

commands.json is generated from the job templates, so that this needs no library and no logic of its own.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import shlex
import sys
from pathlib import Path
from typing import Any

COMMANDS: dict[str, Any] = json.loads(Path(__file__).with_name("commands.json").read_bytes())
CALLBACK = "kvmops.datacenter.summary"
# Options of ansible-playbook. Others can follow after two dashes.
_WITH_VALUES = {"--inventory": "-i", "--limit": "-l", "--extra-vars": "-e"}
_SWITCHES = {"--check": "-C", "--diff": "-D", "--ask-become-pass": "-K", "--ask-vault-pass": "-J"}
_OWN = {"--json": "Print the result as JSON", "--show": "Only print the command for ansible-playbook"}
_COMPLETION = """_kvmops() {{
    local words
    case "$COMP_CWORD ${{COMP_WORDS[1]}} ${{COMP_WORDS[COMP_CWORD-1]}}" in
{cases}
    esac
    COMPREPLY=($(compgen -W "$words" -- "${{COMP_WORDS[COMP_CWORD]}}"))
}}
complete -o default -F _kvmops kvmops
"""


def _add_option(parser: argparse.ArgumentParser, option: dict[str, Any]) -> None:
    text = option["help"].replace("%", "%%")
    if not option["flag"]:
        parser.add_argument(option["variable"], nargs="+" if option["required"] else "*", metavar="VM", help=text)
        return
    common = {"dest": option["variable"], "required": option["required"], "help": text}
    if option["type"] == "boolean":
        parser.add_argument(option["flag"], action=argparse.BooleanOptionalAction, **common)
    elif option["type"] == "list":
        parser.add_argument(option["flag"], action="append", metavar="NAME", **common)
    else:
        kind, choices = int if option["type"] == "integer" else str, option["choices"] or None
        parser.add_argument(option["flag"], type=kind, choices=choices, metavar=None if choices else "VALUE", **common)


def new_parser() -> argparse.ArgumentParser:
    """Return the parser with a subcommand for each job template."""
    parser = argparse.ArgumentParser("kvmops", description="Run a playbook of kvmops.datacenter.", allow_abbrev=False)
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND")
    for name, command in COMMANDS.items():
        text = command["help"].replace("%", "%%")
        epilog = "All words after -- go to ansible-playbook."
        own = commands.add_parser(name, help=text, description=text, epilog=epilog, allow_abbrev=False)
        for option in command["options"]:
            _add_option(own, option)
        group = own.add_argument_group("options of all commands")
        for flag, short in _WITH_VALUES.items():
            group.add_argument(short, flag, dest=flag, action="append", metavar="VALUE", help="As for ansible-playbook")
        for flag, short in _SWITCHES.items():
            group.add_argument(short, flag, dest=flag, action="store_true", help="As for ansible-playbook")
        for flag, text in _OWN.items():
            group.add_argument(flag, action="store_true", help=text)
    commands.add_parser("completion", help="Print the completion for Bash.")
    return parser


def _as_yaml(value: Any) -> str:
    """Ansible never takes a text with the tag for a template. With it, ansible-core 2.21 reads "24.10" as a number."""
    if isinstance(value, list):
        return f"[{', '.join(map(_as_yaml, value))}]"
    if not isinstance(value, str):
        return json.dumps(value)
    escaped = "".join(char if char.isprintable() and char not in '"\\' else f"\\U{ord(char):08x}" for char in value)
    return f'!unsafe "{escaped}"' if re.search("[{#]", value) else f'"{escaped}"'


def _assignment(variable: str, value: Any) -> str:
    if isinstance(value, str) and re.fullmatch(r"[\w.,:/@*+-]+", value, re.ASCII):
        return f"{variable}={value}"
    return f"{{{variable}: {_as_yaml(value)}}}"


def playbook_command(values: dict[str, Any]) -> list[str]:
    """Return the command for the parsed options. Those that are not set leave their variables to the inventory."""
    words = ["ansible-playbook", f"kvmops.datacenter.{values['command']}"]
    for flag, short in _WITH_VALUES.items():
        words += [word for value in values[flag] or () for word in (short, value)]
    words += [flag for flag in _SWITCHES if values[flag]]
    for option in COMMANDS[values["command"]]["options"]:
        value = values[option["variable"]]
        if isinstance(value, list) and option["type"] != "list":
            value = ",".join(value) if value else None
        if value not in (None, []):
            words += ["-e", _assignment(option["variable"], value)]
    return words


def completion() -> str:
    """Return a script that completes commands, options, and choices."""
    cases = {"1\\ *": [*COMMANDS, "completion"]}
    for name, command in COMMANDS.items():
        options = [option for option in command["options"] if option["flag"]]
        cases.update({f"*\\ {name}\\ {option['flag']}": option["choices"] for option in options if option["choices"]})
        cases[f"*\\ {name}\\ *"] = [*(option["flag"] for option in options), *_WITH_VALUES, *_SWITCHES, *_OWN]
    lines = (f'        {pattern}) words="{" ".join(words)}" ;;' for pattern, words in cases.items())
    return _COMPLETION.format(cases="\n".join(lines))


def main(arguments: list[str]) -> None:
    """Replace this process with ansible-playbook, so that it gets the signals, and gives the exit code."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    values = vars(new_parser().parse_args(arguments[:end]))
    if values["command"] == "completion":
        sys.stdout.write(completion())
        return
    command = [*playbook_command(values), *arguments[end + 1 :]]
    if values["show"]:
        sys.stdout.write(f"{shlex.join(command)}\n")
        return
    environment = {**os.environ, "ANSIBLE_STDOUT_CALLBACK": CALLBACK}
    if values["json"]:
        environment["KVMOPS_JSON"] = "true"
    try:
        os.execvpe(command[0], command, environment)
    except OSError as error:
        sys.exit(f"kvmops: ansible-playbook cannot be started ({error.strerror}); install ansible-core, or check PATH.")


if __name__ == "__main__":
    main(sys.argv[1:])
