# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the agents of many guests at the same time, within one time limit."""

from __future__ import annotations

import math
import queue
from collections.abc import Iterable
from contextlib import ExitStack
from functools import partial
from typing import Any, Callable, TypeVar

from ..._core.errors import KvmError
from ..._core.hypervisor import NO_DOMAIN, Hypervisor, connect, libvirt_errors, lookup_or_none
from ..._xml.xml import parse_xml
from .agent import RESPONSE_SECONDS, Agent, NoAnswerError, agent_connected
from .parallel import run_parallel

Answer = TypeVar("Answer")

# By default, libvirtd processes five calls of each client, and twenty in total. Some stay free if agents hang.
_CALLS, _CONNECTIONS = 4, 4


class NoAgentError(KvmError):
    """The guest has no running agent."""


class NotAskedError(KvmError):
    """The time ran out while libvirt waited for other guests."""


def ask_agents(
    host: Hypervisor,
    names: Iterable[str],
    question: Callable[[Agent], Answer],
    seconds: float,
    connections: int = _CONNECTIONS,
) -> dict[str, Answer | KvmError]:
    """Return the result of `question`, or its error, for each running VM by name. This takes `seconds` at most.

    Guests without an agent take no time. Separate connections keep that of the module usable if calls hang.
    """
    has_agent = {name: _has_agent(host, name) for name in names}
    connected = [name for name in has_agent if has_agent[name]]
    free: queue.SimpleQueue[Hypervisor] = queue.SimpleQueue()
    asked: set[str] = set()

    def ask(name: str) -> Answer | KvmError:
        own = free.get()
        asked.add(name)
        try:
            with libvirt_errors(f"VM '{name}'"):
                return question(Agent(own.connection.lookupByName(name), max(seconds / 2, RESPONSE_SECONDS)))
        except KvmError as error:
            return error
        finally:
            free.put(own)

    with ExitStack() as stack:
        needed = min(math.ceil(len(connected) / _CALLS), connections)
        for opened in [stack.enter_context(connect(host.uri)) for _number in range(needed)] * _CALLS:
            free.put(opened)
        answers = run_parallel(seconds, {name: partial(ask, name) for name in connected}, needed * _CALLS)
    missing = {name: _no_answer(name, has_agent[name], name in asked, seconds) for name in has_agent.keys() - answers}
    return {**missing, **answers}


def live_xml(host: Hypervisor, name: str) -> Any | None:
    """Return the live XML of a VM, or None if it was deleted."""
    xml = lookup_or_none(lambda name: host.connection.lookupByName(name).XMLDesc(0), name, NO_DOMAIN)
    return parse_xml(xml) if xml else None


def _has_agent(host: Hypervisor, name: str) -> bool:
    with libvirt_errors(f"VM '{name}'"):
        live = live_xml(host, name)
    return live is not None and agent_connected(live)


def _no_answer(name: str, has_agent: bool, was_asked: bool, seconds: float) -> KvmError:
    if not has_agent:
        return NoAgentError(
            f"VM '{name}' has no running guest agent; start qemu-guest-agent in the guest, and check that the VM has "
            "the channel org.qemu.guest_agent.0."
        )
    if was_asked:
        return NoAnswerError(
            f"VM '{name}': the guest did not answer within {seconds:g} s; check the guest, or increase 'timeout'."
        )
    return NotAskedError(
        f"VM '{name}' was not asked within {seconds:g} s, because other guests were slow; select it with 'names', or "
        "increase 'timeout'."
    )
