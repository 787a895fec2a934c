# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface to Ansible: common options, argument checks, and results."""

from __future__ import annotations

import traceback
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, Callable

from ansible.module_utils.basic import AnsibleModule, env_fallback

from .arguments import argument_error
from .errors import KvmError, ValidationError
from .no_log import has_secret_documents, redacted, secret_values
from .plan import Outcome, Spec, read_specs
from .text import printable

Result = dict[str, Any]
Report = Callable[[Result], None]


def connection_options() -> dict[str, Any]:
    """Return the options of all modules. The doc fragment `connection` documents them."""
    return {"uri": {"type": "str", "default": "qemu:///system", "fallback": (env_fallback, ["LIBVIRT_DEFAULT_URI"])}}


def timeout_option(default: int = 120) -> dict[str, Any]:
    """Return the option `timeout` with a default in seconds."""
    return {"timeout": {"type": "int", "default": default}}


class KvmModule(AnsibleModule):
    """An Ansible module that checks its arguments with `argument_error` before Ansible does."""

    _error: str | None = None

    def __init__(self, argument_spec: dict[str, Any], **more: Any) -> None:
        super().__init__(argument_spec=argument_spec, **more)
        if self._error:
            self.fail_json(msg=self._error)

    def _load_params(self) -> None:
        """Check the arguments as the user wrote them. Ansible converts them afterwards."""
        super()._load_params()
        arguments = {name: value for name, value in self.params.items() if not name.startswith("_ansible_")}
        self._error = argument_error(self.argument_spec, arguments)

    def fail_json(self, msg: str, **more: Any) -> None:
        """Fail without returning invalid arguments, because a misspelled option may contain a secret."""
        if self._error:
            self.no_log_values = secret_values(self.argument_spec, self.params)
            msg, more = self._error, {"invocation": {"module_args": {}}}
        super().fail_json(msg=printable(msg), **more)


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


@contextmanager
def module_result(module: AnsibleModule) -> Iterator[Report]:
    """Provide a function that reports the result, and exit the module after the block. Errors in the block fail it."""
    reported: Result = {"changed": False}
    invocation = _invocation(module)
    try:
        yield reported.update
    except KvmError as error:
        errors = {"errors": error.errors} if isinstance(error, ValidationError) and error.errors else {}
        module.fail_json(msg=str(error), changed=error.changed, **errors, **invocation)
    except Exception as error:  # report defects without a raw traceback
        message = " ".join(f"{type(error).__name__}: {error}".split())
        module.fail_json(
            msg=f"Internal error in kvmops.datacenter ({message}); please report it with the output of -vvv.",
            exception=traceback.format_exc(),
            **invocation,
        )
    for warning in reported.pop("warnings", ()):
        module.warn(warning)
    if reported.get("failed"):
        module.fail_json(**reported, **invocation)
    module.exit_json(**reported, **invocation)


def _invocation(module: AnsibleModule) -> Result:
    """Return the redacted arguments for the result, or nothing if Ansible can return them itself."""
    spec, params = module.argument_spec, module.params
    if not has_secret_documents(spec, params):
        return {}
    module.no_log_values = secret_values(spec, params)
    return {"invocation": {"module_args": redacted(spec, params)}}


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


def without_status(facts: Mapping[str, Any]) -> Result:
    """Return the facts of an object that are valid module options, without its runtime status."""
    return {name: value for name, value in facts.items() if name != "status"}


def list_result(key: str, objects: Sequence[Mapping[str, Any]]) -> Result:
    """Return objects as a list under `key`, and their runtime status by name under `status`.

    The entries of the list are valid module options. The status has no corresponding options.
    """
    status = {facts["name"]: facts["status"] for facts in objects if "status" in facts}
    return {key: [without_status(facts) for facts in objects], **({"status": status} if status else {})}


def bulk_result(outcomes: Sequence[Outcome], key: str, diff: bool) -> Result:
    """Return the result of a module for a list of objects. Failed objects are listed by name under `errors`."""
    result: Result = {
        "changed": any(outcome.changed for outcome in outcomes),
        **list_result(key, [outcome.facts for outcome in outcomes if not outcome.error]),
        "plan": [{"name": outcome.name, **line} for outcome in outcomes for line in outcome.plan.lines()],
        "restart_required": {o.name: o.plan.restart_required for o in outcomes if o.plan.restart_required},
        **_warnings(outcomes),
    }
    if diff:
        result["diff"] = [outcome.plan.diff() for outcome in outcomes if outcome.changed]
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
