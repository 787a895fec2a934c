# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reconciliation engine: read the current state, compute a plan, and apply it.

A plan is a list of changes. Check mode returns the plan without applying it, and diff mode shows the values before and
after each change. The result is `changed` if the plan is not empty. Only changes modify a hypervisor, so that check
mode and real runs share all other code.
"""

from __future__ import annotations

import dataclasses
import os
import time
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from itertools import groupby
from typing import Any, Callable, Generic, TypeVar

from .errors import KvmError, PartlyAppliedError, ValidationError
from .hypervisor import Hypervisor, libvirt_errors
from .names import check_unique

NOW = "now"
NEXT_BOOT = "next_boot"
# The playbook drift sets this environment variable. The lines of plans then have the values of diff mode.
WITH_VALUES = "KVMOPS_PLAN_VALUES"


@dataclass(frozen=True)
class PlanEntry:
    """The description of a change in results: its summary, the values before and after, and the time of its effect.

    None means that the object or the property does not exist. `trash` is the pool of guest data that is deleted.
    """

    summary: str
    what: str
    before: Any
    after: Any
    when: str = NOW
    trash: str = field(default="", compare=False)


@dataclass(frozen=True)
class Room:
    """The bytes that a change writes to a pool `now`, and to which a guest can fill its volume `later`."""

    pool: str
    now: int
    later: int = 0


class Change:
    """A change of one object.

    Subclasses are frozen dataclasses that contain only data, so that plans can be compared and displayed. Only `apply`
    modifies the hypervisor. It must be safe to repeat after an interruption.
    """

    when: str = NOW
    # True if the change before this one only activates the changes before it.
    ends_activation = False

    @property
    def room(self) -> Room | None:
        """Return the space that this change needs, for which the trash gives way."""
        return None

    @property
    def trash(self) -> str:
        """Return the pool whose trash gets the guest data that this change deletes, or ""."""
        return ""

    @property
    def needs_file(self) -> bool:
        """Return True if the action plugin must first transfer a file from the control node."""
        return False

    @property
    def summary(self) -> str:
        """Return the change as an imperative: "set memory 2GiB -> 4GiB"."""
        raise NotImplementedError

    @property
    def difference(self) -> tuple[str, Any, Any]:
        """Return the name and the values before and after for diff mode. None means that it does not exist."""
        raise NotImplementedError

    def lines(self) -> Sequence[PlanEntry]:
        """Return the entries of the plan for this change. Subclasses may return none or several."""
        return [PlanEntry(self.summary, *self.difference, self.when, self.trash)]

    def apply(self, host: Hypervisor) -> None:
        """Apply the change to the hypervisor."""
        raise NotImplementedError

    def as_applied(self, _host: Hypervisor) -> Change:
        """Return what the result reports after `apply`. A change that can leave out a part without an error says so."""
        return self


@dataclass(frozen=True)
class _NotApplied(Change):
    """A change of a failed plan. What it would have deleted still exists."""

    change: Change

    def lines(self) -> list[PlanEntry]:
        return [entry for entry in self.change.lines() if entry.after is not None]


@dataclasses.dataclass
class Plan:
    """The changes that bring one object to its desired state."""

    object_name: str
    changes: list[Change] = field(default_factory=list)
    restart_required: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    # Plans with the same order are applied by ascending turn, because later ones may depend on earlier ones.
    turn: int = 0
    # Facts that were read for the plan. They are the result if no change is applied.
    facts: dict[str, Any] | None = None
    # Number of changes that were applied. It is lower than their total if the plan failed.
    done: int = 0
    # Reasons why guest data is deleted at once, by pool. The reason is "" if it goes to the trash.
    no_trash: dict[str, str] = field(default_factory=dict)

    @property
    def needs_file(self) -> bool:
        """Return True if the action plugin must first transfer a file from the control node."""
        return any(change.needs_file for change in self.changes)

    def apply(self, host: Hypervisor) -> None:
        """Apply all changes in order. Errors name the object and the change."""
        for index, change in enumerate(self.changes):
            with self._named_errors(), libvirt_errors(f"{self.object_name}: {change.summary}"):
                change.apply(host)
                self.done += 1
                self.changes[index] = change.as_applied(host)

    @contextmanager
    def _named_errors(self) -> Iterator[None]:
        """Add the name of the object to errors in the block that do not contain it."""
        try:
            yield
        except KvmError as error:
            if f"'{self.object_name}'" in str(error) or str(error).startswith(f"{self.object_name}:"):
                raise
            raise type(error)(f"{self.object_name}: {error}") from error

    def lines(self) -> list[dict[str, Any]]:
        """Return the plan for the result of a module."""
        if os.environ.get(WITH_VALUES):
            pairs = zip(self.changes, [*self.changes[1:], Change()])
            causes = (change for change, following in pairs if not following.ends_activation)
            return [dict(vars(entry)) for change in causes for entry in change.lines()]
        return [self._line(entry) for entry in self.entries()]

    def _line(self, entry: PlanEntry) -> dict[str, Any]:
        line = {"summary": entry.summary, "when": entry.when}
        if self.no_trash.get(entry.trash):
            line["summary"] += f" (cannot be undone: {self.no_trash[entry.trash]})"
        elif entry.trash in self.no_trash:
            line["trash"] = entry.trash
        return line

    def entries(self) -> list[PlanEntry]:
        """Return the entries of all changes."""
        return [entry for change in self.changes for entry in change.lines()]

    def diff(self) -> dict[str, Any]:
        """Return the values before and after the plan for diff mode. Unchanged values are omitted."""
        entries = [
            (f"{entry.what} (at the next boot)" if entry.when == NEXT_BOOT else entry.what, entry)
            for entry in self.entries()
        ]
        return {
            "before_header": self.object_name,
            "after_header": self.object_name,
            "before": {what: entry.before for what, entry in entries if entry.before is not None},
            "after": {what: entry.after for what, entry in entries if entry.after is not None},
        }


@dataclasses.dataclass
class Outcome:
    """The result for one object: its plan, the facts after the run, and the error if it failed."""

    name: str
    plan: Plan
    facts: dict[str, Any] = field(default_factory=dict)
    error: KvmError | None = None

    @property
    def changed(self) -> bool:
        """Return True if changes were applied, or would be in check mode. A failed plan may have applied some."""
        return isinstance(self.error, PartlyAppliedError) or bool(self.plan.done if self.error else self.plan.changes)

    @property
    def reported(self) -> Plan:
        """Return the plan for the result, without the deletions that an error has prevented."""
        if not self.error:
            return self.plan
        applied, others = self.plan.changes[: self.plan.done], self.plan.changes[self.plan.done :]
        return replace(self.plan, changes=[*applied, *map(_NotApplied, others)])


Spec = TypeVar("Spec")


@dataclass(frozen=True)
class Resource(Generic[Spec]):
    """The functions that `converge` needs to manage a type of object."""

    name: Callable[[Spec], str]
    plan: Callable[[Hypervisor, Spec], Plan]
    facts: Callable[[Hypervisor, Spec], dict[str, Any]]
    # Return True if `converge` must wait for the object, such as a booting guest, and wait for it. Not used in check
    # mode.
    needs_wait: Callable[[Spec], bool] = lambda _spec: False
    wait_until_ready: Callable[[Hypervisor, Spec], None] = lambda _host, _spec: None
    # Return True if the plan of the object depends on the plans of all other objects.
    plans_last: Callable[[Spec], bool] = lambda _spec: False
    # Return the sort key. Objects with a lower one are changed and ready before those with a higher one are started.
    order: Callable[[Spec], Any] = lambda _spec: 0
    # Return the delay in seconds between this plan and objects with a higher order.
    delay_after: Callable[[Spec, Plan], float] = lambda _spec, _plan: 0
    # Return the context in which a group of objects is changed and waited for. It stores its errors in the outcomes.
    around: Callable[[Sequence[Outcome]], AbstractContextManager[Any]] = nullcontext


def read_specs(read: Callable[[Any], Spec], entries: Iterable[Any]) -> list[Spec]:
    """Return the specification for the options of each object. Raise ValidationError with the errors of all objects."""
    results = [_read_spec(read, entry) for entry in entries]
    errors = [str(result) for result in results if isinstance(result, ValidationError)]
    if errors:
        raise ValidationError(" ".join(errors))
    return [result for result in results if not isinstance(result, ValidationError)]


def _read_spec(read: Callable[[Any], Spec], entry: Any) -> Spec | ValidationError:
    try:
        return read(entry)
    except ValidationError as error:
        return error


def converge(
    host: Hypervisor,
    resource: Resource[Spec],
    specs: Sequence[Spec],
    dry_run: bool,
    parallel: int = 1,
    only_order: Any = None,
) -> list[Outcome]:
    """Bring the objects to their desired state. Return their outcomes in the order of `specs`.

    All plans are computed before the first one is applied. If any input is invalid, ValidationError is raised and
    nothing is changed. Other errors are stored in the outcome of their object and do not stop the others. `parallel` is
    the number of objects that are changed at the same time. With `only_order`, all objects are planned, but only those
    with this order are changed and returned. If a plan needs a file of the control node, nothing is changed.
    """
    check_unique("Name", [resource.name(spec) for spec in specs])
    planned = {index: _make_plan(host, resource, specs[index]) for index in _planning_order(resource, specs)}
    outcomes = [planned[index] for index in range(len(specs))]
    invalid = [str(outcome.error) for outcome in outcomes if isinstance(outcome.error, ValidationError)]
    if invalid:
        error = ValidationError(" ".join(dict.fromkeys(invalid)))
        error.errors = {outcome.name: str(outcome.error) for outcome in outcomes if outcome.error}
        raise error

    pairs = list(zip(specs, outcomes))
    _block_dependent_plans(resource, pairs)
    if only_order is not None:
        pairs = [(spec, outcome) for spec, outcome in pairs if resource.order(spec) == only_order]
    if not dry_run and not any(outcome.plan.needs_file for outcome in outcomes):
        delay = 0.0
        for group in _groups(resource, pairs):
            time.sleep(delay)
            delay = _apply_plans(host, resource, group, parallel)
        time.sleep(0 if only_order is None else delay)
    _for_each(1, pairs, lambda spec, outcome: outcome.facts.update(_facts(host, resource, spec, outcome.plan, dry_run)))
    return [outcome for _spec, outcome in pairs]


def _block_dependent_plans(resource: Resource[Spec], pairs: Sequence[Pair[Spec]]) -> None:
    """If a plan failed, set an error for all objects whose plans depend on those of all others."""
    failed = next((outcome.name for _spec, outcome in pairs if outcome.error), None)
    for spec, outcome in pairs:
        if failed and resource.plans_last(spec) and outcome.changed and not outcome.error:
            outcome.error = KvmError(
                f"{outcome.name}: nothing was changed, because the requirements of {failed} are unknown; fix the error "
                f"of {failed} and run the task again."
            )


def _planning_order(resource: Resource[Spec], specs: Sequence[Spec]) -> list[int]:
    """Return the indexes of the specs in the order of planning. Those with `plans_last` are sorted by `order`."""
    last = [resource.plans_last(spec) for spec in specs]
    return sorted(range(len(specs)), key=lambda index: (last[index], last[index] and resource.order(specs[index])))


def _groups(resource: Resource[Spec], pairs: Sequence[Pair[Spec]]) -> Iterator[list[Pair[Spec]]]:
    """Yield the objects that need a change or a wait, grouped by order and turn."""
    pending = [(spec, outcome) for spec, outcome in pairs if outcome.changed or resource.needs_wait(spec)]

    def order(pair: Pair[Spec]) -> Any:
        return resource.order(pair[0]), pair[1].plan.turn

    for _order, group in groupby(sorted(pending, key=order), key=order):
        yield list(group)


def _apply_plans(host: Hypervisor, resource: Resource[Spec], pairs: Sequence[Pair[Spec]], parallel: int) -> float:
    """Apply the plans of one group and wait for its objects. Return the delay before the next group in seconds."""
    changed = [(spec, outcome) for spec, outcome in pairs if outcome.changed]
    waiting = [(spec, outcome) for spec, outcome in pairs if resource.needs_wait(spec)]
    with resource.around([outcome for _spec, outcome in changed]):
        _for_each(parallel, changed, lambda _spec, outcome: outcome.plan.apply(host))
        _for_each(_MAX_WAITING, waiting, lambda spec, _outcome: resource.wait_until_ready(host, spec))
    return max((resource.delay_after(spec, outcome.plan) for spec, outcome in changed if not outcome.error), default=0)


def _facts(host: Hypervisor, resource: Resource[Spec], spec: Spec, plan: Plan, dry_run: bool) -> dict[str, Any]:
    # Objects that were waited for have new facts, such as the address of a guest.
    is_current = dry_run or not (plan.changes or resource.needs_wait(spec))
    return plan.facts if is_current and plan.facts is not None else resource.facts(host, spec)


# Maximum number of objects to wait for at the same time. Waiting needs few resources, so this is independent of
# `parallel`.
_MAX_WAITING = 32

Pair = tuple[Spec, Outcome]


@contextmanager
def errors_of(outcomes: Sequence[Outcome]) -> Iterator[None]:
    """Store an error of the block in the outcomes, after earlier errors."""
    try:
        with libvirt_errors(", ".join(outcome.name for outcome in outcomes)):
            yield
    except KvmError as error:
        for outcome in outcomes:
            outcome.error = KvmError(f"{outcome.error} {error}") if outcome.error else error


def _for_each(parallel: int, pairs: Sequence[Pair[Spec]], function: Callable[[Spec, Outcome], None]) -> None:
    """Call `function` for each object without an error, in up to `parallel` threads. Store errors in the outcomes."""

    def attempt(pair: Pair[Spec]) -> None:
        spec, outcome = pair
        if outcome.error:
            return
        with errors_of([outcome]):
            function(spec, outcome)

    if parallel == 1 or len(pairs) <= 1:
        for pair in pairs:
            attempt(pair)
        return
    with ThreadPoolExecutor(max_workers=min(parallel, len(pairs))) as pool:
        list(pool.map(attempt, pairs))


def _make_plan(host: Hypervisor, resource: Resource[Spec], spec: Spec) -> Outcome:
    name, assumption_count = resource.name(spec), len(host.assumptions)
    try:
        with libvirt_errors(name):
            plan = resource.plan(host, spec)
            host.review(plan)
        plan.warnings += host.assumptions[assumption_count:]
        return Outcome(name, plan)
    except KvmError as error:
        return Outcome(name, Plan(name), error=error)
