# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role web_console: all hosts check their settings, get their packages and certificates, and start the service."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from ...module_utils._core.facts import Facts
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, Step, changed_hosts, check_previews
from .._engine.planner import Planner, in_any_batches

_MODULE = "_web_console"


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    if not 0 < settings["port"] <= 65535:
        yield f"web_console_port {settings['port']} is out of range. Set it (kvm_console_port) to 1 to 65535."
    if not 0 <= settings["renew_days"] < settings["certificate_days"]:
        yield (
            f"web_console_renew_days {settings['renew_days']} is out of range. Set it (kvm_renew_days) to less than "
            "web_console_certificate_days (kvm_certificate_days)."
        )
    if settings["awx_job_id"] and _is_signed(settings) and settings["ca_host"] in ("localhost", "127.0.0.1", "::1"):
        yield (
            "Web console: the key of the certificate authority would be lost with the container of this AWX job; set "
            "kvm_ca_host to a persistent host, or set kvm_console_certificate."
        )


def _is_signed(settings: Facts) -> bool:
    return bool(settings["active"] and not settings["certificate"])


def read(host: Reader) -> dict[str, Any]:
    """Check the settings of a host, or plan the removal of its console."""
    settings = host.settings
    if not settings["active"]:
        return {_MODULE: host.preview(_MODULE, state="absent", name=host.name)}
    options = {
        "name": host.name,
        "address": settings["address"] or str(host.variables_of(host.name).get("ansible_host", host.name)),
        "clients": settings["clients"] if settings["firewall"] else None,
        **{name: settings[name] for name in ("port", "certificate", "key")},
    }
    return {_MODULE: host.preview(_MODULE, state="prepared", **options), "options": options}


def plan_console(cluster: Cluster) -> Plan:
    """Return the steps of the hosts. Raise ValidationError if a host has refused its settings."""
    check_previews(cluster, _MODULE)
    active = {name: host for name, host in cluster.hosts.items() if host.settings["active"]}
    parts = {name: {**host.facts[_MODULE]["host"], **host.facts["options"]} for name, host in active.items()}
    missing = {name: part["missing_packages"] for name, part in parts.items() if part["missing_packages"]}
    signed = [host for host in active.values() if _is_signed(host.settings)]
    identities = [parts[host.name]["identity"] for host in signed]
    has_keys = all(each["request"] for each in identities) and not any(
        host.facts[_MODULE]["changed"] for host in signed
    )
    steps = [
        Step(
            "roles/web_console/tasks/remove.yml",
            (name for name in changed_hosts(cluster, _MODULE) if name not in active),
        ),
        Step("roles/web_console/tasks/packages.yml", missing),
        Step(
            "roles/web_console/tasks/configure.yml",
            (name for name, host in active.items() if not _is_signed(host.settings)),
        ),
        _certify(signed, identities)
        if has_keys
        else Step("roles/web_console/tasks/keys.yml", (host.name for host in signed)),
    ]
    return Plan(steps, parts, changes=[(name, f"install {', '.join(names)}") for name, names in missing.items()])


def plan_certificates(cluster: Cluster) -> Plan:
    """Return the remaining step after the hosts have created their keys, which are the result `keys`."""
    hosts = [cluster.hosts[name] for name in cluster.step["hosts"] if name in cluster.hosts]
    return Plan([_certify(hosts, [host.results["keys"]["host"]["identity"] for host in hosts])])


def _certify(hosts: list[Host], identities: list[Facts]) -> Step:
    return Step("roles/web_console/tasks/certify.yml", (host.name for host in hosts), identities=identities)


WEB_CONSOLE = Planner(read, plan_console, "web_console", check=check, is_joint=in_any_batches)
CERTIFICATES = replace(WEB_CONSOLE, plan=plan_certificates)
