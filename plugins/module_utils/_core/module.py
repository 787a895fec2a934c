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

from .ansible_internals import ModuleWithHooks
from .arguments import argument_error
from .as_typed import as_typed
from .deprecated import current_arguments
from .errors import KvmError, ValidationError
from .interpreter import use_python_with_libvirt
from .no_log import has_secret_documents, redacted, secret_values
from .program_output import read_output
from .text import escape_surrogates, printable

Result = dict[str, Any]
Report = Callable[[Result], None]


def connection_options() -> dict[str, Any]:
    """Return the options of all modules. The doc fragment `connection` documents them."""
    return {"uri": {"type": "str", "default": "qemu:///system", "fallback": (env_fallback, ["LIBVIRT_DEFAULT_URI"])}}


def timeout_option(default: int = 120) -> dict[str, Any]:
    """Return the option `timeout` with a default in seconds."""
    return {"timeout": {"type": "int", "default": default}}


class KvmModule(ModuleWithHooks):
    """An Ansible module that checks its arguments with `argument_error` before Ansible does."""

    _error: str | None = None

    def __init__(self, argument_spec: dict[str, Any], **more: Any) -> None:
        self._deprecations: list[str] = []
        try:
            super().__init__(argument_spec=argument_spec, **more)
        except TypeError:
            # Ansible raises this for a number or a boolean in place of suboptions.
            if not self._error:
                raise
        for message in dict.fromkeys(self._deprecations):
            self.deprecate(message, version="2.0.0", collection_name="kvmops.datacenter")
        if self._error:
            self.fail_json(msg=self._error)

    def prepare_arguments(self) -> None:
        """Replace deprecated arguments, and check the others as the user wrote them. Ansible converts them later."""
        use_python_with_libvirt(self.params)
        typed, errors = as_typed(self.argument_spec, self.params)
        errors += _given_twice(self.argument_spec, typed)
        self.params = current_arguments(self.argument_spec, typed, self._deprecations.append)
        arguments = {name: value for name, value in self.params.items() if not name.startswith("_ansible_")}
        self._error = errors[0] if errors else argument_error(self.argument_spec, arguments)

    def arguments_to_log(self) -> dict[str, Any]:
        """Leave out the secrets. Ansible misses those with line breaks or backslashes in suboptions."""
        return {} if self._error else redacted(self.argument_spec, self.params)

    def run_command(self, args: list[str], environ_update: Mapping[str, str] | None = None) -> tuple[int, str, str]:
        """Run a program, and return its exit code and its complete output. `~` and `$` in arguments are not special."""
        output: list[str] = []
        code, _out, _err = super().run_command(
            args,
            environ_update=environ_update,
            expand_user_and_vars=False,
            before_communicate_callback=lambda process: output.extend(read_output(process)),
        )
        return code, output[0], output[1]

    def fail_json(self, msg: str, **more: Any) -> None:
        """Fail without returning invalid arguments, because a misspelled option may contain a secret."""
        if self._error:
            self.no_log_values = secret_values(self.argument_spec, self.params)
            msg, more = self._error, {"invocation": {"module_args": {}}}
        super().fail_json(msg=printable(msg), **more)


def _given_twice(spec: dict[str, Any], arguments: dict[str, Any]) -> list[str]:
    """Return an error for each option that is also set under its alias. Deprecated aliases give way instead."""
    return [
        f"Options '{alias}' and '{name}' are the same; set only one of them."
        for name, option in spec.items()
        if name in arguments and "deprecated_aliases" not in option
        for alias in option.get("aliases", ())
        if alias in arguments
    ]


@contextmanager
def module_result(module: AnsibleModule) -> Iterator[Report]:
    """Provide a function that reports the result, and exit the module after the block. Errors in the block fail it."""
    reported: Result = {"changed": False}
    invocation = _invocation(module)
    try:
        yield reported.update
    except KvmError as error:
        errors = (
            {"errors": escape_surrogates(error.errors)} if isinstance(error, ValidationError) and error.errors else {}
        )
        module.fail_json(msg=str(error), changed=error.changed, **errors, **invocation)
    except Exception as error:  # report defects without a raw traceback
        message = " ".join(f"{type(error).__name__}: {error}".split())
        module.fail_json(
            msg=f"Internal error in kvmops.datacenter ({message}); please report it with the output of -vvv.",
            exception=traceback.format_exc(),
            **invocation,
        )
    reported = escape_surrogates(reported)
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


def without_status(facts: Mapping[str, Any]) -> Result:
    """Return the facts of an object that are valid module options, without its runtime status."""
    return {name: value for name, value in facts.items() if name != "status"}


def list_result(key: str, objects: Sequence[Mapping[str, Any]]) -> Result:
    """Return objects as a list under `key`, and their runtime status by name under `status`.

    The entries of the list are valid module options. The status has no corresponding options.
    """
    status = {facts["name"]: facts["status"] for facts in objects if "status" in facts}
    return {key: [without_status(facts) for facts in objects], **({"status": status} if status else {})}
