# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Results and errors of modules."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, NoReturn

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import KvmError, ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import Hypervisor
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.module import module_result
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.plan import Change, Outcome, Plan
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.resource_module import bulk_result, single_result


class Exit(Exception):
    """The result of a module."""

    def __init__(self, failed: bool, result: dict[str, Any]) -> None:
        super().__init__(result)
        self.failed = failed
        self.result = result


class FakeModule:
    """The attributes of AnsibleModule that `module_result` uses."""

    def __init__(self, spec: dict[str, Any] | None = None, **params: Any) -> None:
        self.argument_spec = spec or {}
        self.params = params
        self.no_log_values = set(map(str, params.values()))

    def exit_json(self, **result: Any) -> NoReturn:
        raise Exit(False, result)

    def fail_json(self, **result: Any) -> NoReturn:
        raise Exit(True, result)


class FakeChange(Change):
    """A change that only has a name."""

    def __init__(self, name: str) -> None:
        self.name = name

    @property
    def summary(self) -> str:
        return self.name

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (self.name, 1, 2)

    def apply(self, host: Hypervisor) -> None:
        raise NotImplementedError


def run_module(result: dict[str, Any] | None = None, error: Exception | None = None) -> Exit:
    """Run a module that reports a result or raises an error, and return its exit."""
    module: Any = FakeModule()
    with pytest.raises(Exit) as module_exit:
        run(module, result or {}, error)
    return module_exit.value


def run(module: Any, result: dict[str, Any], error: Exception | None) -> None:
    with module_result(module) as report:
        if error:
            raise error
        report(result)


def test_a_result_is_reported() -> None:
    module_exit = run_module({"changed": True, "vm": {"name": "a"}})
    assert (module_exit.failed, module_exit.result) == (False, {"changed": True, "vm": {"name": "a"}})


def test_an_empty_result_is_unchanged() -> None:
    assert run_module().result == {"changed": False}


@pytest.mark.parametrize("error_type", [KvmError, ValidationError])
def test_an_error_is_reported_with_its_message(error_type: type[KvmError]) -> None:
    module_exit = run_module(error=error_type("VM 'a' is paused; resume it."))
    expected = {"msg": "VM 'a' is paused; resume it.", "changed": False}
    assert (module_exit.failed, module_exit.result) == (True, expected)


def test_an_unexpected_exception_is_reported_with_its_traceback() -> None:
    module_exit = run_module(error=ZeroDivisionError("by\nzero"))
    assert module_exit.failed
    assert module_exit.result["msg"] == (
        "Internal error in kvmops.datacenter (ZeroDivisionError: by zero); please report it with the output of -vvv."
    )
    assert "test_module.py" in module_exit.result["exception"]


PLAN = Plan(
    "a", [FakeChange("one"), FakeChange("two")], ["memory is 1GiB and will be 2GiB"], ["kept /p/x: it is shared."]
)
PLAN_LINES = [{"summary": "one", "when": "now"}, {"summary": "two", "when": "now"}]
DIFF = {
    "before_header": "a",
    "after_header": "a",
    "before": {"one": 1, "two": 1},
    "after": {"one": 2, "two": 2},
}


@pytest.mark.parametrize("diff", [False, True])
def test_result_for_one_object(diff: bool) -> None:
    result = single_result(Outcome("a", PLAN, {"name": "a"}), "vm", diff)
    assert result == {
        "changed": True,
        "vm": {"name": "a"},
        "plan": PLAN_LINES,
        "restart_required": ["memory is 1GiB and will be 2GiB"],
        "warnings": ["a: kept /p/x: it is shared."],
        **({"diff": DIFF} if diff else {}),
    }


def test_result_for_one_unchanged_object() -> None:
    assert single_result(Outcome("a", Plan("a"), {"name": "a"}), "vm", diff=False) == {
        "changed": False,
        "vm": {"name": "a"},
        "plan": [],
        "restart_required": [],
    }


@pytest.mark.parametrize("done", [0, 1])
def test_result_for_one_failed_object(done: int) -> None:
    with pytest.raises(KvmError, match=r"^No\.$") as error:
        single_result(Outcome("a", replace(PLAN, done=done), error=KvmError("No.")), "vm", diff=True)
    assert run_module(error=error.value).result == {"msg": "No.", "changed": bool(done)}


def test_result_for_several_objects() -> None:
    result = bulk_result([Outcome("a", PLAN, {"name": "a"}), Outcome("b", Plan("b"), {"name": "b"})], "vms", diff=True)
    assert result == {
        "changed": True,
        "vms": [{"name": "a"}, {"name": "b"}],
        "plan": [{"name": "a", **line} for line in PLAN_LINES],
        "restart_required": {"a": ["memory is 1GiB and will be 2GiB"]},
        "warnings": ["a: kept /p/x: it is shared."],
        "diff": [DIFF],
    }


FAILED = Outcome("b", Plan("b"), error=KvmError("VM 'b' is paused."))


def test_result_for_several_objects_if_one_failed() -> None:
    result = bulk_result([Outcome("a", PLAN, {"name": "a"}), FAILED], "vms", diff=False)
    assert result["failed"] is True
    assert result["errors"] == {"b": "VM 'b' is paused."}
    assert result["msg"] == "1 of 2 failed, the others succeeded: VM 'b' is paused."
    assert result["vms"] == [{"name": "a"}]
    assert result["changed"] is True


@pytest.mark.parametrize("done", [0, 1])
def test_a_failed_list_is_changed_if_changes_were_applied(done: int) -> None:
    failed = Outcome("a", replace(PLAN, done=done), error=KvmError("No."))
    assert bulk_result([failed], "vms", diff=False)["changed"] is bool(done)


def test_message_for_a_list_with_one_failed_object() -> None:
    assert bulk_result([FAILED], "vms", diff=False)["msg"] == "VM 'b' is paused."
    module_exit = run_module(bulk_result([FAILED], "vms", diff=False))
    assert (module_exit.failed, module_exit.result["msg"]) == (True, "VM 'b' is paused.")


SPEC: dict[str, Any] = {
    "name": {"type": "str"},
    "word": {"type": "str", "no_log": True},
    "plain": {"no_log": True},
    "open": {"type": "list", "elements": "str", "no_log": False},
    "doc": {"type": "raw", "no_log": True},
    "one": {"type": "dict", "options": {"doc": {"type": "dict", "no_log": True}, "word": {"no_log": True}}},
    "many": {"type": "list", "elements": "dict", "options": {"doc": {"type": "list", "no_log": True}}},
}
# Parameters, the arguments in the result (None if Ansible adds them itself), and the values that Ansible removes.
PARAMETERS: list[tuple[dict[str, Any], dict[str, Any] | None, set[str]]] = [
    ({"name": "a", "word": "hunter2", "doc": None}, None, {"a", "hunter2", "None"}),
    ({"doc": {"user": "root"}}, {"doc": "(hidden)"}, set()),
    ({"doc": "text", "name": "a"}, {"doc": "(hidden)", "name": "a"}, set()),
    ({"doc": [1], "word": "x", "plain": "y"}, {"doc": "(hidden)", "word": "(hidden)", "plain": "(hidden)"}, {"x", "y"}),
    (
        {"one": {"doc": {"a": "b"}, "word": "x"}, "open": ["k"]},
        {"one": {"doc": "(hidden)", "word": "(hidden)"}, "open": ["k"]},
        {"x"},
    ),
    ({"many": [{"doc": ["a"]}, {"doc": None}]}, {"many": [{"doc": "(hidden)"}, {"doc": None}]}, set()),
    ({"one": {"doc": None, "word": None}, "many": []}, None, {"{'doc': None, 'word': None}", "[]"}),
    ({"unknown": 1, "doc": {}}, {"unknown": 1, "doc": "(hidden)"}, set()),
]


@pytest.mark.parametrize(("params", "arguments", "no_log_values"), PARAMETERS)
@pytest.mark.parametrize("error", [None, KvmError("no"), ValueError("no")])
def test_documents_are_redacted_as_a_whole(
    params: dict[str, Any], arguments: dict[str, Any] | None, no_log_values: set[str], error: Exception | None
) -> None:
    module: Any = FakeModule(SPEC, **params)
    with pytest.raises(Exit) as module_exit:
        run(module, {}, error)
    assert module_exit.value.result.get("invocation") == (None if arguments is None else {"module_args": arguments})
    assert module.no_log_values == no_log_values


class FakeDeletion(FakeChange):
    """The deletion of a volume."""

    @property
    def difference(self) -> tuple[str, Any, Any]:
        return (f"volume {self.name}", "present", None)


def test_failed_plan_only_reports_the_deletions_before_the_error() -> None:
    plan = Plan("a", [FakeDeletion("first"), FakeDeletion("refused"), FakeDeletion("later")], done=1)
    result = bulk_result([Outcome("a", plan, error=KvmError("refused is in use."))], "vms", diff=True)
    assert [line["summary"] for line in result["plan"]] == ["first"]
    assert result["diff"][0]["before"] == {"volume first": "present"}
