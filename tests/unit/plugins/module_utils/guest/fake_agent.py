# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An agent with prepared answers, for guests that the lab cannot run, and for answers that no real agent gives."""

from __future__ import annotations

import base64
import json
from types import SimpleNamespace

import libvirt
import libvirt_qemu
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.agent import Agent


def libvirt_error(code, message):
    error = libvirt.libvirtError(message)
    error.err = (code, 0, message)
    return error


def fake_agent(monkeypatch, answers):
    """Return an agent, and the list of its requests. Bytes are sent as they are. Unknown commands are refused."""
    requests = []

    def command(_domain, request, _seconds, _flags):
        requests.append(json.loads(request))
        answer = answers.get(requests[-1]["execute"], libvirt_error(1, "the command has been disabled"))
        if isinstance(answer, Exception):
            raise answer
        return answer.decode() if isinstance(answer, bytes) else json.dumps({"return": answer})

    monkeypatch.setattr(libvirt_qemu, "qemuAgentCommand", command)
    return Agent(SimpleNamespace(name=lambda: "web01")), requests


def exited(output, **more):
    """Return the answers for a program with this output."""
    status = {"exited": True, "exitcode": 0, "out-data": base64.b64encode(output.encode()).decode(), **more}
    return {"guest-exec": {"pid": 7}, "guest-exec-status": status}
