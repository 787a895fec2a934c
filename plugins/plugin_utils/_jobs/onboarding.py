# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role host_onboarding: the preflight checks of all hosts, their keys and certificates, and their reboots."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ...filter.network_address import network_address
from ...module_utils._core.errors import ValidationError
from ...module_utils._core.facts import Facts
from ...module_utils._host.check.comparison import cluster_problems
from .._cluster.stopping import check_stop
from .._engine.drift.findings import Unknown
from .._engine.picture import Cluster, Host
from .._engine.plan import Plan, Reader, Report, Step, check_is_on, read_state, refuse
from .._engine.planner import Planner

# Without these packages, check mode cannot plan anything else.
_ESSENTIAL = re.compile("libvirt|openssl|python3-(libvirt|lxml)")


def check(settings: Facts) -> Iterator[str]:
    """Yield the problems of the variables."""
    if not 0 <= settings["renew_days"] < settings["certificate_days"]:
        yield (
            f"host_onboarding_renew_days {settings['renew_days']} is out of range. Set it to less than "
            f"host_onboarding_certificate_days ({settings['certificate_days']}). The playbook takes both from "
            "kvm_renew_days and kvm_certificate_days."
        )
    if settings["awx_job_id"] and settings["certificates"] and settings["ca_host"] in ("localhost", "127.0.0.1", "::1"):
        yield (
            "Certificate authority: its key would be stored in the container of this AWX job, which is deleted "
            "afterwards; set host_onboarding_ca_host (kvm_ca_host for the playbooks) to a persistent host of the "
            "inventory."
        )


def _remaining(settings: Facts) -> list[str]:
    return [name for name in settings["hosts"] if name != settings["retire_host"]]


def _peers(host: Reader) -> list[str]:
    """Return the names or addresses of the other hosts: those that Ansible uses, and those in the migration network."""
    peers = []
    for name in (name for name in _remaining(host.settings) if name != host.name):
        other = host.variables_of(name)
        address = other.get("host_onboarding_migration_address") or other.get("kvm_migration_address")
        peers += [
            other.get("ansible_host", name),
            address or network_address(other.get("kvm_cluster_networks"), name, "migration"),
        ]
    return [str(peer) for peer in dict.fromkeys(peers) if peer]


def read(host: Reader) -> dict[str, Any]:
    """Run the preflight checks of a host, and read its public keys if it has them."""
    settings, retired = host.settings, host.settings["retire_host"]
    if retired and (host.name == retired or retired not in settings["hosts"]):
        return {}
    peers = _peers(host)
    names = ("profile", "exporters", "cockpit", "extra_packages", "kernel", "pools", "allow_emulation", "certificates")
    checked = host.require(
        "kvm_host_check",
        **{name: settings[name] for name in (*names, "management_addresses")},
        peers=peers,
        migration_ports=settings["migration_ports"] if settings["firewall"] else "",
        skip=settings["skip_checks"],
    )
    own = [host.variables_of(host.name).get("ansible_host"), settings["migration_address"]]
    keys = {"names": [str(name) for name in own if name], "peers": peers, "certificates": settings["certificates"]}
    group = (settings["settings"].get("qemu") or {}).get("group")
    is_installed = not checked["host"]["missing_packages"]
    # A single machine that runs Ansible itself needs no SSH server, and has nobody to trust.
    needs_trust = bool(peers or retired or settings["certificates"] or checked["host"]["has_ssh_server"])
    prepared = (
        host.preview("kvm_host_trust", phase="prepare", name=host.name, qemu_group=group, **keys)
        if is_installed and needs_trust
        else {}
    )
    identity = None if prepared.get("changed") else prepared.get("host")
    managed = [
        name
        for name in _remaining(settings)
        if boolean(host.variables_of(name).get("kvm_manage_hosts", True), strict=False)
    ]
    trust = {"keys": keys, "identity": identity} if needs_trust else {"keys": {}, "identity": {"name": host.name}}
    return {"kvm_host_check": checked, **trust, "managed": managed, "ha_addresses": _ha_addresses(host)}


def _ha_addresses(host: Reader) -> list[str] | None:
    """Return kvm_ha_addresses of the other hosts, if the playbooks manage high availability."""
    if not host.settings["has_ha"]:
        return None
    addresses: list[str] = []
    for name in _remaining(host.settings):
        value = host.variables_of(name).get("kvm_ha_addresses")
        if name != host.name and value:
            addresses += [value] if isinstance(value, str) else value
    return addresses


def plan_onboarding(cluster: Cluster) -> Plan:
    """Return the steps of the hosts. Raise ValidationError if a preflight check has failed."""
    retired = cluster.settings["retire_host"]
    _check_retired(cluster, retired)
    hosts = {name: host for name, host in cluster.hosts.items() if "kvm_host_check" in host.facts}
    # Problems of the remaining hosts must not prevent the revocation of a retired one.
    problems = [] if retired else cluster_problems({name: host.facts["kvm_host_check"] for name, host in hosts.items()})
    if problems and not cluster.is_drift:
        advice = "Nothing was changed. Correct these problems. If one is harmless, add its check to kvm_skip_checks."
        raise Report([advice, *problems])
    facts = {name: host.facts["kvm_host_check"]["host"] for name, host in hosts.items()}
    installing = [name for name in hosts if facts[name]["missing_packages"] or "packages" in facts[name]["interrupted"]]
    bare = [name for name in installing if any(map(_ESSENTIAL.match, facts[name]["missing_packages"]))]
    bare = bare if cluster.check_mode else []
    ready = [name for name in hosts if name not in bare]
    identities = [hosts[name].facts["identity"] for name in ready]
    steps = [
        *([Step("roles/host_onboarding/tasks/retire.yml")] if retired else []),
        Step("roles/host_onboarding/tasks/packages.yml", installing),
        Step("roles/host_onboarding/tasks/bare.yml", bare),
    ]
    steps += (
        _trust_steps(cluster, ready, identities)
        if all(identities)
        else [Step("roles/host_onboarding/tasks/keys.yml", ready)]
    )
    parts = {
        name: {**facts[name], "identity": host.facts["keys"], "managed": host.facts["managed"]}
        for name, host in hosts.items()
    }
    for name, host in hosts.items():
        if host.facts.get("ha_addresses") is not None:
            parts[name]["ha_addresses"] = host.facts["ha_addresses"]
    changes = [
        (name, f"install {', '.join(facts[name]['missing_packages']) or 'incomplete packages'}") for name in installing
    ]
    notes = [f"Check mode cannot show the changes that follow the installation of libvirt on {', '.join(bare)}."]
    plan = Plan(steps, parts, [*(notes if bare else []), *_skipped(cluster, hosts.values())], changes)
    plan.findings += [Unknown(name, "preflight", text) for name, text in (line.split(": ", 1) for line in problems)]
    return plan


def _skipped(cluster: Cluster, hosts: Iterable[Host]) -> list[str]:
    managed = {name for host in hosts for name in host.facts["managed"]}
    names = [name for name in _remaining(cluster.settings) if name not in managed and name not in cluster.outside]
    return [f"{', '.join(names)}: skipped, because kvm_manage_hosts is false."] if names and managed else []


def _check_retired(cluster: Cluster, retired: str) -> None:
    check_is_on(cluster, retired)
    if retired in cluster.members and cluster.outside:
        refuse([f"All hosts of the cluster must revoke the access of {retired}. Run the play without --limit."])
    if retired and retired not in cluster.play:
        raise ValidationError(
            f"'{retired}' is not a host of this play. Set host_onboarding_retire_host (kvm_retire_host for the "
            f"playbook) to one of: {', '.join(cluster.play)}."
        )


def plan_trust(cluster: Cluster) -> Plan:
    """Return the remaining steps after the hosts have created their keys, which are the result `keys`."""
    hosts = [name for name in cluster.step.get("hosts", cluster.hosts) if name in cluster.hosts]
    return Plan(_trust_steps(cluster, hosts, [cluster.hosts[name].results["keys"]["host"] for name in hosts]))


def _trust_steps(cluster: Cluster, hosts: Sequence[str], identities: Sequence[Facts]) -> list[Step]:
    if not hosts:
        return []
    settings = cluster.hosts[hosts[0]].settings
    authorities = {(each["authority"], each["generation"]) for each in identities if each.get("authority")}
    may_rotate = len(authorities) > 1 or any(number != settings["ca_generation"] for _chain, number in authorities)
    own = [cluster.hosts[name] for name in hosts]
    if len({host.settings["certificates"] for host in own}) > 1:
        raise ValidationError(
            "No certificates were issued or revoked. Set kvm_migration_certificates equally on all hosts."
        )
    if not settings["certificates"]:
        step = Step("roles/host_onboarding/tasks/configure.yml", hosts)
    elif may_rotate:
        step = Step("roles/host_onboarding/tasks/certify_anew.yml", hosts)
    else:
        step = Step("roles/host_onboarding/tasks/certify.yml", hosts)
    certified = [identity["name"] for identity in identities if identity.get("generation")]
    step.update(identities=list(identities), is_signed=settings["certificates"], certified=certified)
    # Only settings of the kernel require a reboot.
    may_reboot = not settings["retire_host"] and any(host.settings["kernel"] or _is_interrupted(host) for host in own)
    return [step, Step("roles/host_onboarding/tasks/reboots.yml", hosts if may_reboot else [])]


def plan_reboots(cluster: Cluster) -> Plan:
    """Return the steps for the hosts whose result of kvm_host, `configured`, requires a reboot."""
    hosts = [cluster.hosts[name] for name in cluster.step["hosts"] if name in cluster.hosts]
    plan: Plan[Facts] = Plan()
    # Hosts whose reboot was interrupted come first, so that only one host is out of service at a time.
    for host in sorted(hosts, key=lambda host: not _is_interrupted(host)):
        reasons = ", ".join(host.results["configured"]["restart_required"])
        reboots = bool(reasons and host.settings["allow_reboot"])
        # A host that an administrator has taken out of service stays out of service.
        returns = _is_interrupted(host) or (reboots and not host.facts["kvm_host_check"]["host"]["in_maintenance"])
        if reboots:
            plan.changes.append((host.name, f"evacuate and reboot: {reasons}"))
        elif reasons:
            plan.notes.append(
                f"{host.name} needs a reboot: {reasons}. Set kvm_allow_reboot to true to evacuate and reboot it."
            )
        own, values = [host.name], {"host": host.name, "reason": "reboot" if returns else ""}
        if cluster.check_mode:
            plan.steps += [Step("roles/host_onboarding/tasks/announce_reboot.yml", own)] if reboots else []
            continue
        plan.steps += (
            [
                Step("roles/host_onboarding/tasks/evacuate.yml", **values),
                Step("roles/host_onboarding/tasks/reboot.yml", own),
            ]
            if reboots
            else []
        )
        plan.steps += [Step("roles/host_onboarding/tasks/return.yml", **values)] if returns else []
        plan.steps += [Step("roles/host_onboarding/tasks/after_reboot.yml", own)] if reboots else []
    return plan


def _is_interrupted(host: Host) -> bool:
    return "reboot" in host.facts["kvm_host_check"]["host"]["interrupted"]


def read_quorum(host: Reader) -> dict[str, Any]:
    """Read the state of a host immediately before a reboot."""
    return read_state(host, "ha")


def check_reboot(cluster: Cluster) -> Plan:
    """Raise ValidationError if the host of the step must not be rebooted now."""
    name = cluster.step["host"]
    if cluster.silent:
        raise ValidationError(
            f"{name} is not rebooted, because these hosts of its cluster have failed or are not part of this run: "
            f"{', '.join(cluster.silent)}. Run the play for all hosts, or evacuate and reboot the host yourself."
        )
    check_stop(cluster, [name])
    return Plan()


ONBOARDING = Planner(read, plan_onboarding, "host_onboarding", check=check)
TRUST = replace(ONBOARDING, plan=plan_trust)
REBOOTS = replace(ONBOARDING, plan=plan_reboots)
BEFORE_REBOOT = replace(ONBOARDING, read=read_quorum, plan=check_reboot)
