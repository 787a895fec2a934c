# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phases in which the hosts of a cluster establish trust for live migration."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ..._core.facts import Facts
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._system.machine import apply_plan, locked_system, require_system
from ..._system.names import host_addresses, host_names
from . import certificates, ssh
from .signing import plan_signing, signed_certificates

Params = Mapping[str, Any]


def trust_options() -> dict[str, Any]:
    """Return the argument spec of kvm_host_trust."""
    files = {name: {"type": "str", "required": True} for name in ("authority", "certificate", "revocation_list")}
    return {
        "phase": {"type": "str", "choices": list(_PHASES), "required": True},
        "name": {"type": "str", "required": True},
        "names": {"type": "list", "elements": "str", "default": []},
        "peers": {"type": "list", "elements": "str", "default": []},
        "certificates": {"type": "bool", "default": True},
        "qemu_group": {"type": "str"},
        "ca_directory": {"type": "path"},
        "generation": {"type": "int", "default": 1},
        "valid_days": {"type": "int", "default": 365},
        "renew_days": {"type": "int", "default": 90},
        "revoke": {"type": "list", "elements": "str", "default": []},
        "hosts": {"type": "list", "elements": "dict", "default": []},
        "cluster": {"type": "list", "elements": "str", "default": []},
        "certificate": {"type": "dict", "options": files},
        "rotation": {"type": "str", "choices": ["authority", "certificate"]},
    }


def run_phase(host: Hypervisor, params: Params, dry_run: bool) -> Outcome:
    """Run one phase. The facts of the outcome are the input of the next phase."""
    if params["phase"] != "sign":
        require_system(host)
    plan_phase, read_facts = _PHASES[params["phase"]]
    with locked_system():
        plan = Plan(params["name"])
        plan.changes += plan_phase(host, params, plan.warnings)
        outcome = apply_plan(host, plan, dry_run)
        outcome.facts = {} if outcome.error else read_facts(host, params, plan)
    return outcome


def _plan_keys(host: Hypervisor, params: Params, _warnings: list[str]) -> Iterator[Change]:
    if params["certificates"]:
        yield from certificates.plan_key(host, certificates.qemu_group(params["qemu_group"]))
    yield from ssh.plan_key()


def _identity(host: Hypervisor, params: Params, _plan: Plan) -> Facts:
    """Return the public data of this host for the other phases."""
    names = host_names([params["name"], *params["names"]])
    addresses = host_addresses(names, params["peers"])
    return {
        "name": params["name"],
        "names": list(dict.fromkeys([*names, *addresses])) or [params["name"]],
        "addresses": addresses,
        "ssh_key": ssh.public_key(host),
        "host_keys": ssh.host_keys() if params["peers"] else [],
        **(certificates.certificate_facts(host) if params["certificates"] else {}),
    }


def _others(params: Params) -> tuple[list[Facts], list[str]]:
    """Return the public data of the other hosts of this run, and the names of all other hosts."""
    peers = [identity for identity in params["hosts"] if identity["name"] != params["name"]]
    return peers, [name for name in params["cluster"] if name != params["name"]]


def _plan_trust(host: Hypervisor, params: Params, _warnings: list[str]) -> Iterator[Change]:
    if params["certificate"]:
        files = certificates.plan_certificate(host, params["certificate"], params["generation"], params["rotation"])
        yield from certificates.reloaded(host, list(files))
    if not params["rotation"]:
        yield from ssh.plan_access(ssh.authorized_keys(*_others(params)), *_others(params))


def _peer_addresses(_host: Hypervisor, params: Params, _plan: Plan) -> Facts:
    return {"peer_addresses": ssh.allowed_addresses(ssh.authorized_keys(*_others(params)))}


def _plan_removal(host: Hypervisor, params: Params, _warnings: list[str]) -> Iterator[Change]:
    yield from ssh.plan_removal()
    if params["certificates"]:
        yield from certificates.plan_removal(host)


_PHASES: Mapping[str, tuple[Any, Any]] = {
    "prepare": (_plan_keys, _identity),
    "sign": (plan_signing, signed_certificates),
    "trust": (_plan_trust, _peer_addresses),
    "remove": (_plan_removal, lambda _host, _params, _plan: {}),
}
