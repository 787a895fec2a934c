# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Modules that change objects: lists of objects in their options, and results with plans and diffs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Callable

from .module import KvmModule, Result, list_result, without_status
from .plan import Outcome, Spec, read_specs


class ListModule(KvmModule):
    """A module that manages one object, such as a pool, or a list of objects in an option such as `pools`.

    `options` is the argument spec of an object, and `common` that of the options for the whole task. The option
    `key` names the object.
    """

    def __init__(self, list_option: str, options: dict[str, Any], common: dict[str, Any], key: str = "name") -> None:
        self._list_option = list_option
        entries = {"type": "list", "elements": "dict", "options": options}
        single = {name: {**option, "required": False} for name, option in options.items()}
        required = [name for name, option in options.items() if option.get("required") and name != key]
        super().__init__(
            argument_spec={**common, **single, list_option: entries},
            mutually_exclusive=[(list_option, name) for name in options],
            required_one_of=[(key, list_option)],
            required_by={key: required} if required else {},
            supports_check_mode=True,
        )

    def specs(self, read: Callable[[Any], Spec]) -> list[Spec]:
        """Return the specification of each object. `read` converts the options of an object."""
        entries = self.params[self._list_option]
        return read_specs(read, [self.params] if entries is None else entries)

    def result(self, outcomes: Sequence[Outcome]) -> Result:
        """Return the result for one object or the list. `_needs_file` has the indexes of objects without their file."""
        if self.params[self._list_option] is None:
            result = single_result(outcomes[0], self._list_option[:-1], self._diff)
        else:
            result = bulk_result(outcomes, self._list_option, self._diff)
        needed = [index for index, outcome in enumerate(outcomes) if outcome.plan.needs_file]
        return {**result, "_needs_file": needed} if needed else result


def single_result(outcome: Outcome, key: str, diff: bool) -> Result:
    """Return the result of a module for one object, with its facts under `key`. Raise the error of the object."""
    if outcome.error:
        outcome.error.changed = outcome.changed
        raise outcome.error
    result: Result = {
        "changed": outcome.changed,
        key: without_status(outcome.facts),
        **({"status": outcome.facts["status"]} if "status" in outcome.facts else {}),
        "plan": outcome.plan.lines(),
        "restart_required": outcome.plan.restart_required,
        **_warnings([outcome]),
    }
    if diff:
        result["diff"] = outcome.plan.diff()
    return result


def bulk_result(outcomes: Sequence[Outcome], key: str, diff: bool) -> Result:
    """Return the result of a module for a list of objects. Failed objects are listed by name under `errors`."""
    result: Result = {
        "changed": any(outcome.changed for outcome in outcomes),
        **list_result(key, [outcome.facts for outcome in outcomes if not outcome.error]),
        "plan": [{"name": outcome.name, **line} for outcome in outcomes for line in outcome.reported.lines()],
        "restart_required": {o.name: o.plan.restart_required for o in outcomes if o.plan.restart_required},
        **_warnings(outcomes),
    }
    if diff:
        result["diff"] = [outcome.reported.diff() for outcome in outcomes if outcome.changed]
    return {**result, **_errors(outcomes)}


def _warnings(outcomes: Sequence[Outcome]) -> Result:
    warnings = [f"{outcome.name}: {warning}" for outcome in outcomes for warning in outcome.plan.warnings]
    return {"warnings": warnings} if warnings else {}


def _errors(outcomes: Sequence[Outcome]) -> Result:
    errors = {outcome.name: str(outcome.error) for outcome in outcomes if outcome.error}
    if not errors:
        return {}
    prefix = f"{len(errors)} of {len(outcomes)} failed, the others succeeded: " if len(outcomes) > 1 else ""
    return {"failed": True, "errors": errors, "msg": prefix + " ".join(dict.fromkeys(errors.values()))}
