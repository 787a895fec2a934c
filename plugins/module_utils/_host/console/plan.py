# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and apply the web console of a host."""

from __future__ import annotations

import glob
import http.client
import os
import socket
import ssl
from collections.abc import Iterator, Mapping
from contextlib import closing
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KvmError, ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change, Outcome, Plan
from ..._system.commands import RELOAD, RELOAD_SYSTEMD, RunCommands, activated, read_units, require_unmasked
from ..._system.distributions import host_family
from ..._system.files import changed_file, deleted_files, managed_file, read_text
from ..._system.machine import apply_plan, locked_system, require_system
from ..._system.names import validate_names
from ..._vm.console.settings import LINKS, NAME, PROGRAMS, SETTINGS, SOCKET, read_settings, settings_text, url_of
from ..check.context import read_packages
from ..setup.firewall import CONSOLE_RULES, networks, plan_firewall
from . import tls
from .units import SERVICES, SOCKETS, USER_FILE, unit_file, unit_files

Params = Mapping[str, Any]


def console_options() -> dict[str, Any]:
    """Return the argument spec of _web_console."""
    return {
        "state": {"type": "str", "choices": ["prepared", "present", "absent"], "required": True},
        "name": {"type": "str", "required": True},
        "address": {"type": "str"},
        "port": {"type": "int", "default": 6080},
        "clients": {"type": "list", "elements": "str"},
        "certificate": {"type": "str", "default": ""},
        "key": {"type": "str", "default": "", "no_log": False},
        "signed": {"type": "dict"},
        "generation": {"type": "int", "default": 1},
        "programs": {"type": "dict", "default": {}, "no_log": True},
    }


@dataclass(frozen=True)
class StartConsole(RunCommands):
    """Restart the units, and request the start page. systemd starts the service only for its first client."""

    port: int

    def apply(self, host: Hypervisor) -> None:
        super().apply(host)
        # The certificate is not for the loopback address.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        try:
            with closing(http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=context)) as client:
                client.request("HEAD", "/")
                client.getresponse()
        except (OSError, http.client.HTTPException) as error:
            raise KvmError(f"the service does not answer ({error}); see 'journalctl -u {NAME}' on the host.") from error


def configure_console(host: Hypervisor, params: Params, dry_run: bool) -> Outcome:
    """Bring the web console to a state. For `prepared`, the facts are the input of the next steps of the role."""
    require_system(host)
    params = {**params, "address": params["address"] or params["name"]}
    with locked_system():
        plan = Plan(params["name"])
        if params["state"] != "absent":
            plan.warnings += _check(host, params)
        plan.changes += _PLANS[params["state"]](host, params, plan.warnings)
        outcome = apply_plan(host, plan, dry_run)
    if params["state"] == "prepared" and not outcome.error:
        outcome.facts = _facts(host, params)
    return outcome


def _check(host: Hypervisor, params: Params) -> Iterator[str]:
    """Yield warnings, and raise ValidationError. The firewall must not restrict the port of another service."""
    validate_names([params["name"], params["address"]])
    networks(params["clients"] or ())
    require_unmasked(read_units(host, *SOCKETS, *SERVICES))
    if params["certificate"] or params["key"]:
        yield from tls.check_own_files(host, params["certificate"], params["key"])
    own = host.run(["systemctl", "show", "--property=Listen,ActiveState", SOCKET])
    if not ("ActiveState=active" in own and f":{params['port']} " in own):
        _require_free(params["port"])


def _require_free(port: int) -> None:
    try:
        both = socket.has_dualstack_ipv6()
        socket.create_server(
            ("", port), family=socket.AF_INET6 if both else socket.AF_INET, dualstack_ipv6=both
        ).close()
    except OSError as error:
        raise ValidationError(f"Web console: port {port} is in use; set kvm_console_port to a free port.") from error


def _facts(host: Hypervisor, params: Params) -> dict[str, Any]:
    family = host_family()
    return {
        "missing_packages": sorted(set(family.console_packages) - read_packages(host, family)[0]),
        "package_manager": family.package_manager,
        "identity": None if params["certificate"] else tls.identity(host, params["name"], params["address"]),
    }


def _plan_key(host: Hypervisor, params: Params, _warnings: list[str]) -> Iterator[Change]:
    """Yield the change of the key. openssl is missing before the role has installed it."""
    if not params["certificate"] and host.run_unchecked(["openssl", "version"])[0] == 0:
        yield from tls.plan_key(host)


def _plan_service(host: Hypervisor, params: Params, warnings: list[str]) -> Iterator[Change]:
    """Yield all changes. The firewall restricts the port before the service opens it."""
    port, clients = params["port"], params["clients"]
    yield from plan_firewall(host, {} if clients is None else {str(port): networks(clients)}, warnings, CONSOLE_RULES)
    commands = [
        ["systemd-sysusers", USER_FILE],
        RELOAD,
        # While a socket listens, a client can start its service again, and systemd then refuses to start the socket.
        ["systemctl", "stop", *SOCKETS, *SERVICES],
        *(["systemctl", action, *SOCKETS] for action in ("enable", "start")),
    ]
    start = StartConsole(f"start the web console at {url_of(params['address'], port)}", commands, port)
    is_running = all(unit.is_enabled and unit.is_active for unit in read_units(host, *SOCKETS))
    yield from activated("console", _changed_files(params), start, always=not is_running)


def _changed_files(params: Params) -> Iterator[Change]:
    certificate = tls.certificate_text(params)
    if params["signed"]:
        yield from changed_file(tls.CERTIFICATE, certificate)
    for name, text in sorted(params["programs"].items()):
        yield from changed_file(f"{PROGRAMS}/{name}", text)
    paths = params["certificate"] or tls.CERTIFICATE, params["key"] or tls.KEY
    for path, lines in unit_files(params["port"], *paths).items():
        yield from managed_file(path, lines)
    generation = params["generation"] if params["signed"] else read_settings().get("generation", 0)
    values = {"address": params["address"], "port": params["port"], "certificate": tls.fingerprint(certificate)}
    yield from changed_file(SETTINGS, settings_text(**values, generation=generation))


def _plan_removal(host: Hypervisor, _params: Params, warnings: list[str]) -> Iterator[Change]:
    """Yield the changes that end all consoles, and delete all files but the packages and those of the user."""
    units = [name for name in (*SOCKETS, *SERVICES) if read_text(unit_file(name))]
    if units:
        yield RunCommands("stop the web console", [RELOAD, ["systemctl", "disable", "--now", *units]])
    found = sorted(filter(os.path.isfile, [*glob.glob(f"{PROGRAMS}/*"), *glob.glob(f"{LINKS}/*")]))
    files = deleted_files(SETTINGS, tls.KEY, tls.CERTIFICATE, USER_FILE, *found, *map(unit_file, units))
    yield from activated("console", files, RELOAD_SYSTEMD)
    yield from plan_firewall(host, {}, warnings, CONSOLE_RULES)


_PLANS = {"prepared": _plan_key, "present": _plan_service, "absent": _plan_removal}
