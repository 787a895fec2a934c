# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phases of a request. Each is a task of the playbook self_service, so all hosts end one before the next begins."""

from __future__ import annotations

import json
import os
import uuid
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ....module_utils._core.errors import KvmError, WaitTimeoutError
from ....module_utils._core.facts import Facts
from ....module_utils._core.wait import wait_for
from ....module_utils._host.self_service.lease import MARKER, WAIT
from ..._cluster import scheduling
from ..._engine.planner import PLAYBOOK
from ..._engine.play import Play
from ..._engine.store import Value
from . import orders
from .quota import check_quotas
from .request import ACTIONS, Refusal, Request, read_request
from .sender import ANSWER, WORDS, fields_in, sender_of
from .view import Order, View

# Runs a module on the host of the task, with its arguments, and in check mode or not.
Call = Callable[[str, Facts, bool], Facts]
# AWX shows the results of tasks to the user, so the phases pass these on in the store of the run.
_ENTRY: Value[Facts] = Value("request-entry")
_REQUEST: Value[Sequence[Any]] = Value("request")
_ORDER: Value[Sequence[Any]] = Value("request-order")
_STARTED: Value[bool] = Value("request-started")
# The same for each host.
_FACTS: Value[Facts] = Value("request-facts")
_REACHED: Value[bool] = Value("request-reached")
_TURN: Value[bool] = Value("request-turn")
_SILENCE: Value[str] = Value("request-silence")
_COUNT: Value[Facts] = Value("request-count")
_STALE: Value[bool] = Value("request-stale")
_OUTCOME: Value[Facts] = Value("request-outcome")
_PARTS = {
    "list": ["addresses", "snapshots"],
    "create": ["images", "names", "records", "templates", *scheduling.PARTS],
    "resize": ["images", "snapshots"],
    **{action: ["images"] for action in ("take", "return", "delete")},
}
_BUSY = "request: other requests have kept the hosts busy for too long; send it again."
_BROKEN = "request: the inventory or the hosts have a problem; ask an administrator."


class Phases:
    """The phases on one host. After a refusal, only `end` and `answer` do something."""

    def __init__(self, play: Play, call: Call, check_mode: bool, extra_vars: Facts) -> None:
        self._extra_vars = extra_vars
        self._play, self._call, self._check_mode, self._host = play, call, check_mode, play.host

    def run(self, phase: str) -> dict[str, Any]:
        """Run a phase, and return what the playbook and the user may know."""
        try:
            return PHASES[phase](self) or {}
        except Refusal as refusal:
            self._refuse(refusal)
        except (KvmError, AnsibleError) as error:
            self._refuse(Refusal(_BROKEN, str(error)))
        return {}

    def _refuse(self, refusal: Refusal) -> None:
        outcome = "failed" if _STARTED.get() else "refused"
        detail = " ".join(filter(None, [str(refusal), refusal.detail]))
        _OUTCOME.put({"result": outcome, "lines": [str(refusal)], "detail": detail}, self._host)

    @cached_property
    def _entry(self) -> Facts:
        return _ENTRY.get() or {}

    @property
    def _request(self) -> Request | None:
        request = _REQUEST.get()
        return Request(*request) if request else None

    @property
    def _outcome(self) -> Facts | None:
        return next(filter(None, (_OUTCOME.get(host) for host in self._play.all)), None)

    @property
    def _order(self) -> Order | None:
        order = _ORDER.get()
        return Order(*order) if order and not self._outcome else None

    @property
    def _is_locked(self) -> bool:
        return bool(self._request and ACTIONS[self._request.action].is_locked and not self._check_mode)

    def _view(self) -> View:
        """Return the picture of all clusters."""
        facts = {host: _FACTS.get(host) or {} for host in self._play.batch if host in self._play.active}
        return View(self._entry["user"], self._play.clusters(PLAYBOOK, facts))

    def _module(self, name: str, arguments: Facts, check_mode: bool = False) -> Facts:
        given = {**arguments, "uri": self._play.settings(self._host)["uri"]}
        given = {key: value for key, value in given.items() if value is not None}
        return self._call(name, given, check_mode or self._check_mode)

    def _require(self, name: str, **arguments: Any) -> Facts:
        result = self._module(name, arguments)
        if result.get("failed") or result.get("unreachable"):
            raise KvmError(f"{self._host}: {result.get('msg')}")
        return result

    def admit(self) -> None:
        """Find out who asks for what. The entry for the log also has what can be read of an invalid request."""
        entry = {"id": uuid.uuid4().hex[:12], "user": "", "via": "", "action": "", "vm": ""}
        try:
            entry |= sender_of(os.environ, self._extra_vars)._asdict()
            words = json.loads(os.environ.get(WORDS, "[]"))
            entry |= dict(zip(("action", "vm"), (word[:80] for word in words if "=" not in word)))
            fields = fields_in(os.environ, self._extra_vars)
            entry |= {"action": str(fields.get("action", ""))[:80], "vm": str(fields.get("name", ""))[:80]}
            _REQUEST.put(read_request(fields))
        finally:
            _ENTRY.put(entry)

    def read(self) -> dict[str, Any]:
        """Log the request, take the lock, and read the host. A host that fails counts as one that does not answer."""
        facts: dict[str, Any] = {"task": "read", "survey": -1, "enabled": False}
        try:
            surveyed = self._call("_read", {"planner": "_engine/planner.py:PLAYBOOK"}, True)
            if surveyed.get("failed") or surveyed.get("invalid"):
                raise Refusal(_BROKEN, str(surveyed.get("msg") or surveyed.get("invalid")))
            facts.update(survey=surveyed["survey"], skipped_as_off=surveyed.get("skipped_as_off"))
            if surveyed["enabled"]:
                facts.update(self._read_host(), enabled=True)
        except (AnsibleConnectionFailure, KvmError) as error:
            if isinstance(error, Refusal):
                raise
            _SILENCE.put(str(error), self._host)
            self.end({"result": "skipped", "detail": str(error)})
            _REACHED.put(False, self._host)
        finally:
            _TURN.put(bool(_REACHED.get(self._host)), self._host)
            _FACTS.put(facts, self._host)
        return {"is_dead": not facts["enabled"] and not facts.get("skipped_as_off")}

    def _read_host(self) -> dict[str, Any]:
        if self._is_locked:
            self._wait_for_turn()
        request = None if self._outcome else self._request
        lock = bool(request) and self._is_locked
        options = {"options": {k: v for k, v in request.options.items() if k != "ssh_key"}} if request else {}
        entry = {**self._entry, **options, "result": "received"}
        vm = request.name if request and ACTIONS[request.action].level == "power_user" else None
        begun = self._require("_request", phase="begin", entry=entry, lock=lock, vm=vm)["request"]
        _REACHED.put(True, self._host)
        if lock and not begun["is_locked"]:
            raise Refusal(_BUSY)
        _TURN.put(True, self._host)
        if request is None:
            return {}
        return {"request": begun, "state": self._require("_host_state", parts=_PARTS.get(request.action, []))["state"]}

    def _wait_for_turn(self) -> None:
        """Wait until the first host that answers is locked. Otherwise, two requests could lock half each."""
        earlier = self._play.batch[: self._play.batch.index(self._host)]

        def is_due() -> bool:
            turns = [_TURN.get(host) for host in earlier]
            return None not in turns or any(turns)

        with suppress(WaitTimeoutError):
            wait_for(is_due, 2 * WAIT, "")

    def plan(self) -> dict[str, Any] | None:
        """Check the request against the grants, and store the order."""
        request = self._request
        if self._outcome or not request:
            return None
        view = self._view()
        if not view.clusters:
            raise Refusal("request: no host answers; try again later.", _SILENCE.get(self._host) or "")
        orders.check_known(view)
        if request.action == "list":
            _OUTCOME.put({"result": "done", "lines": orders.listing(view)}, self._host)
            return None
        order = orders.order_for(view, request)
        _ORDER.put(order)
        # The last user of a desktop must have lost all rights before the next one gets it.
        return {"changes_rights": request.action == "take" and not self._check_mode}

    def count(self) -> None:
        """Store the use of quotas, with the plan of the request on its host."""
        order = self._order
        if order and order.quota and (_FACTS.get(self._host) or {}).get("enabled"):
            arguments = order.arguments if order.host == self._host else {"vms": []}
            with suppress(AnsibleConnectionFailure):
                result = self._module("kvm_fleet", {**arguments, "usage": True, "turn": []}, check_mode=True)
                _COUNT.put({key: result.get(key) for key in ("usage", "msg")}, self._host)

    def apply(self) -> dict[str, Any] | None:
        """Call the module of the order on its host."""
        order, request = self._order, self._request
        if not (order and request and order.host == self._host):
            return None
        view = self._view()
        if order.quota:
            counts = {host: _COUNT.get(host) or {} for host in self._play.all}
            usage = {host: count["usage"] for host, count in counts.items() if count.get("usage") is not None}
            if self._host not in usage:
                raise view.refusal(request.name, counts[self._host].get("msg") or _BROKEN)
            check_quotas(view, order, usage)
        if self._is_locked and not self._require("_request", phase="renew", entry=self._entry)["request"]["is_locked"]:
            raise Refusal(_BUSY)
        _STARTED.put(True)
        result = self._module(order.module, order.arguments)
        if result.get("failed") or result.get("unreachable"):
            raise view.refusal(request.name, str(result.get("msg")))
        lines = ["The request is allowed."] if self._check_mode else orders.answer_to(order, request.name, result)
        _OUTCOME.put({"result": "done", "lines": lines}, self._host)
        return {"changed": bool(result.get("changed"))}

    def review(self) -> dict[str, Any]:
        """Even a failed change can have left a VM."""
        order = _ORDER.get()
        if self._check_mode or not (order and _STARTED.get()):
            return {"changes_rights": False}
        return {"changes_rights": bool(Order(*order).changes_rights)}

    def stale(self) -> None:
        """Note that the rights on the hosts were not updated. Before the change, this refuses the request."""
        if not _STARTED.get():
            raise Refusal(_BROKEN, "the rights of users could not be updated")
        _STALE.put(True, self._host)

    def end(self, outcome: Facts | None = None) -> None:
        """Log the outcome, and release the lock. The log never gets the answer, which can be a link to a console."""
        if _REACHED.get(self._host):
            outcome = outcome or self._outcome or {"result": "failed"}
            entry = {**self._entry, **{key: outcome[key] for key in ("result", "detail") if key in outcome}}
            with suppress(AnsibleConnectionFailure):
                self._module("_request", {"phase": "end", "entry": entry})

    def answer(self) -> dict[str, Any]:
        """Return the lines for the user."""
        outcome = self._outcome or {"result": "failed", "lines": [_BROKEN]}
        is_done, lines = outcome["result"] == "done", outcome["lines"]
        if any(_STALE.get(host) for host in self._play.all):
            lines = [*lines, "The rights for virsh were not updated on all hosts; tell an administrator."]
        lines = lines if is_done else [*lines, f"Request {self._entry['id']} {outcome['result']}."]
        # Guests and other tools have supplied some of the text.
        answer = {"is_done": is_done, "lines": ["".join(c if c.isprintable() else "?" for c in line) for line in lines]}
        if ANSWER in os.environ:
            entry = {**self._entry, "result": outcome["result"], "detail": outcome.get("detail", "")}
            Path(os.environ[ANSWER]).write_text(json.dumps({**answer, "entry": entry}), encoding="utf-8")
        return answer

    def environment(self) -> dict[str, str]:
        """Return the variable by which a host recognizes the modules of this request."""
        return {MARKER: self._entry["id"]} if _ENTRY.get() else {}


PHASES: Mapping[str, Callable[[Phases], dict[str, Any] | None]] = {
    "admit": Phases.admit,
    "read": Phases.read,
    "plan": Phases.plan,
    "count": Phases.count,
    "apply": Phases.apply,
    "review": Phases.review,
    "stale": Phases.stale,
    "end": Phases.end,
    "answer": Phases.answer,
}
