# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may send requests: the users of the rule for sudo, and the teams and job templates of AWX."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from ansible.errors import AnsibleFilterError

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ..access.grants import VM_LEVELS, Grant, at_least, read_grants
from .request import ACTIONS
from .sender import PREFIX

# All members of a team can read the jobs of its templates. These answers are only for their user.
_PRIVATE = ("list", "console")
_PLAYBOOKS = {"network_admin": ("network",), "storage_admin": ("storage", "templates")}
_SHARED = {"user": "use a VM", "power_user": "create or change a VM"}


def as_filter(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return a function of this file as a filter, which reports an invalid grant without a traceback."""

    def call(*arguments: Any) -> Any:
        try:
            return function(*arguments)
        except ValidationError as error:
            raise AnsibleFilterError(str(error)) from None

    return call


def _all_grants(lists: Sequence[Any]) -> list[Grant]:
    """Return the grants of all hosts."""
    return list(dict.fromkeys(grant for entries in lists for grant in read_grants(entries)))


def sudo_users(lists: Sequence[Any]) -> list[str]:
    """Return the users and groups with a level on VMs, as sudoers(5) spells them. No name becomes a keyword."""

    def escaped(name: str) -> str:
        return "".join(c if c.isascii() and (c.islower() or c.isdigit()) else _hex(c) for c in name)

    grants = [grant for grant in _all_grants(lists) if grant.level in VM_LEVELS]
    # sudo would read these prefixes as a group, a netgroup, or an ID.
    users = {escaped(name) for grant in grants for name in grant.users if name[0] not in "%+#"}
    return sorted(users | {f"%{escaped(name)}" for grant in grants for name in grant.groups if name[0] not in ":#"})


def _hex(character: str) -> str:
    return "".join(f"\\x{byte:02x}" for byte in character.encode())


def awx_teams(lists: Sequence[Any], prefix: str, playbooks: Sequence[str]) -> list[dict[str, Any]]:
    """Return a team for the named `users` of each level, and one for each of its groups.

    Each team may launch its `templates` and `workflows`.
    """
    teams: dict[str, dict[str, Any]] = {}
    for grant in _all_grants(lists):
        own = [name for name in playbooks if name != "self_service"] if grant.level == "admin" else ()
        shared = [title for level, title in _SHARED.items() if at_least(grant.level, level)]
        templates = [f"{prefix} {name}" for name in (*own, *_PLAYBOOKS.get(grant.level, ()), *shared)]
        for group in [*([""] if grant.users else []), *grant.groups]:
            name = f"{prefix} {grant.level}{f': {group}' if group else ''}"
            team = teams.setdefault(name, {"name": name, "level": grant.level, "group": group, "templates": templates})
            team["workflows"] = [f"{prefix} deploy"] if grant.level == "admin" else []
            team["users"] = [] if group else sorted({*team.get("users", ()), *grant.users})
    return list(teams.values())


def awx_access(teams: Sequence[Facts], prefix: str, survey: Facts, current: Facts) -> dict[str, Any]:
    """Return what differs in AWX, and the job templates for requests.

    `current` has the names of all `users`, of the managed `teams` and `templates`, and the `members` of those teams.
    AWX fills the team of a group from the directory, so only the members of the other teams are managed.
    """
    members, known = current["members"], set(current["users"])
    named = {team["name"]: known.intersection(team["users"]) for team in teams if not team["group"]}
    levels: dict[str, str] = {}
    for team in sorted(
        (team for team in teams if team["level"] in VM_LEVELS), key=lambda t: VM_LEVELS.index(t["level"])
    ):
        levels |= dict.fromkeys(named.get(team["name"], members.get(team["name"], ())), team["level"])
    used = {name for team in teams for name in team["templates"]}
    templates = [
        *(template for template in _shared_templates(prefix, survey) if template["name"] in used),
        *(
            {"name": f"{prefix} my VMs: {user}", "user": user, "survey": _survey(survey, _actions(level))}
            for user, level in sorted(levels.items())
        ),
    ]
    changes = [
        {"team": team, "users": sorted(users), "state": state}
        for team, wanted in named.items()
        for present in [set(members.get(team, ()))]
        for state, users in (("absent", present - wanted), ("present", wanted - present))
        if users
    ]
    return {
        "templates": templates,
        "members": changes,
        "old_teams": sorted(set(current["teams"]) - {team["name"] for team in teams}),
        "old_templates": sorted(set(current["templates"]) - {template["name"] for template in templates}),
        "unknown": sorted({user for team in teams for user in team["users"]} - known),
    }


def _actions(level: str) -> list[str]:
    return [name for name, action in ACTIONS.items() if at_least(level, action.level)]


def _shared_templates(prefix: str, survey: Facts) -> Iterator[dict[str, Any]]:
    for level, title in _SHARED.items():
        actions = [name for name, action in ACTIONS.items() if action.level == level and name not in _PRIVATE]
        yield {"name": f"{prefix} {title}", "user": "", "survey": _survey(survey, actions)}


def _survey(survey: Mapping[str, Facts], actions: Sequence[str]) -> list[dict[str, Any]]:
    """Return the questions that some actions need. AWX rejects all other variables and choices."""
    options = {
        f"{PREFIX}{name}" for action in actions for name in (*ACTIONS[action].required, *ACTIONS[action].optional)
    }
    own = {**{name: {} for name in options}, f"{PREFIX}action": {"choices": list(actions)}}
    return [
        {"variable": name, "question_description": "", "required": False, **question, **own[name]}
        for name, question in survey.items()
        if name in own
    ]
