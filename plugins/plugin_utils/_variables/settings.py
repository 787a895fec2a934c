# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The values of the variables of a role for any host, templated, checked, and converted to their types.

A list of 5,000 VMs must not be templated for each of 100 hosts. A value is therefore reused for the next host if all
variables that its templates name are the same there.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping
from typing import Any, Callable

from ansible import errors
from ansible.module_utils.common import validation
from ansible.parsing.dataloader import DataLoader

from ...module_utils._core.arguments import argument_errors
from ...module_utils._core.as_typed import as_typed
from ...module_utils._core.errors import ValidationError
from .._ansible.typed_text import TypedText
from .declarations import PLAYBOOKS, entry_points, inventory_options, source_of
from .dependencies import are_same, dependencies
from .entries import ENTRY_VARIABLES, read_entries

_GLOBAL = ("awx_job_id",)
# Number of values of a variable to remember. The hosts of several clusters can alternate.
_REMEMBERED = 8
_CONVERSIONS: Mapping[str, Callable[[Any], Any]] = {
    "bool": validation.check_type_bool,
    "int": validation.check_type_int,
    "str": str,
    "list": validation.check_type_list,
    "dict": validation.check_type_dict,
}
# ansible-core 2.18 returns a placeholder instead.
_OMITTED = getattr(errors, "AnsibleValueOmittedError", ())

Memory = dict[str, deque[tuple[dict[str, Any], Any]]]


class Settings(Mapping[str, Any]):
    """The variables of a role on a host, without their prefix. Reading an invalid one raises ValidationError.

    Variables that the role does not declare are internal ones, which start with two underscores.
    """

    def __init__(
        self,
        templar: Any,
        variables: Mapping[str, Any],
        role: str,
        entry_point: str = "main",
        memory: Memory | None = None,
        *,
        loader: Any = None,
    ) -> None:
        self._typed = TypedText(loader or DataLoader(), variables)
        self._templar, self._variables, self._role = templar, variables, role
        self._options = inventory_options() if role == PLAYBOOKS else entry_points(role)[entry_point]
        self._memory = {} if memory is None else memory
        self._values: dict[str, Any] = {}

    def __iter__(self) -> Iterator[str]:
        return (name.removeprefix(f"{self._role}_") for name in self._options)

    def __len__(self) -> int:
        return len(self._options)

    def __getitem__(self, key: str) -> Any:
        if key not in self._values:
            name = f"{self._role}_{key}"
            self._values[key] = self._value(key if key in _GLOBAL else name if name in self._options else f"__{name}")
        if isinstance(self._values[key], ValidationError):
            raise self._values[key]
        return self._values[key]

    def problems(self) -> list[str]:
        """Return a message for each invalid variable."""
        return [str(value) for value in map(self._value, self._options) if isinstance(value, ValidationError)]

    def _value(self, name: str) -> Any:
        """Return the value of a variable, None if it is not set, or its error."""
        known = self._memory.setdefault(name, deque(maxlen=_REMEMBERED))
        entry = next((entry for entry in known if are_same(entry[0], self._variables)), None)
        if entry is None:
            used = dependencies(name, self._variables)
            try:
                entry = used, self._checked(name, self._templated(name))
            except ValidationError as error:
                entry = used, error
            known.appendleft(entry)
        return entry[1]

    def _templated(self, name: str) -> Any:
        raw, source = self._variables.get(name), self._label(name)
        # With ansible-core 2.18, the filter default would drop a whole list because of one undefined variable in it.
        is_mapped = isinstance(raw, str) and raw.startswith(f"{{{{ {source} | default(")
        # A variable that is only a reference to an undefined one counts as not set.
        is_mapped = is_mapped and isinstance(self._variables.get(source), (list, dict))
        try:
            templar = self._templar.copy_with_new_env(available_variables=self._variables)
            value = templar.template(raw)
            if (
                is_mapped
                and source != name
                and value in (self._options[name].get("default"), self._variables.get("omit"))
            ):
                templar.template(self._variables[source])
        except _OMITTED:
            return None
        except errors.AnsibleError as error:
            raise ValidationError(f"{self._label(name)} cannot be evaluated: {error.message.rstrip('.')}.") from None
        return None if isinstance(value, str) and value == self._variables.get("omit") else value

    def _checked(self, name: str, value: Any) -> Any:
        option = self._options.get(name, {"type": "raw"})
        value = option.get("default") if value is None else value
        if value is None:
            return None
        if name == f"{self._role}_hosts" and isinstance(value, str):
            raise ValidationError(f"{name} is text; set it to a list of names.")
        label = self._label(name)
        if name in ENTRY_VARIABLES:
            value = read_entries(ENTRY_VARIABLES[name], self._typed.added_to(value))
        problems = argument_errors({label: option}, {label: value})
        if not problems and name in self._options and name not in ENTRY_VARIABLES:
            typed, problems = as_typed({label: option}, self._typed.added_to({label: value}))
            value = typed[label]
        if problems:
            raise ValidationError(" ".join(problems))
        return _CONVERSIONS.get(option["type"], lambda raw: raw)(value)

    def _label(self, name: str) -> str:
        """Return the name under which the user has set a variable."""
        source = source_of(self._options[name]) if name in self._options else ""
        return source if source in self._variables else name
