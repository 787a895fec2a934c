# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new VM of a power user: its name, its template, network, and pool, and its host."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.purge import REQUESTED_BY
from ....module_utils._core.selection import words_of
from ..._engine.picture import Cluster, Host
from ..access.grants import at_least
from ..provision.new_vms import place_new
from ..recover import plan_records
from .request import Refusal, Request, shown
from .view import Order, View, declaration, fleet_arguments

# A host name. Without underscores and capitals, it is no word of a selection, and no other spelling of a name.
_NAME = re.compile(r"[a-z]([a-z0-9-]{0,38}[a-z0-9])?")
_RESERVED = ("all", "own", "localhost")


class Offer(NamedTuple):
    """What a grant allows on a host, by the option of the request."""

    cluster: Cluster
    host: Host
    choices: dict[str, list[str]]


def create(view: View, request: Request) -> Order:
    """Return the order that creates and starts the VM. One grant must allow all of it."""
    offers, name, options = list(_offers(view)), request.name, dict(request.options)
    if not offers:
        raise Refusal("create: this needs the level power_user; ask an administrator.")
    options["template"] = options["template"].removesuffix(":latest")
    for key in ("template", "pool", "network"):
        options[key] = _choice(key, options.get(key), offers)
        offers = [offer for offer in offers if options[key] is None or options[key] in offer.choices[key]]
    _check_name(view, name)
    problems = []
    for cluster in view.clusters:
        usable = {offer.host.name: offer for offer in offers if offer.cluster is cluster}
        try:
            if usable:
                return _placed(view, cluster, usable, _options(view.user, name, options, next(iter(usable.values()))))
        except ValidationError as error:
            problems.append(str(error))
    raise view.refusal(name, " ".join(problems))


def _offers(view: View) -> Iterator[Offer]:
    for cluster, host in view.hosts():
        for grant in (grant for grant in view.grants(host) if at_least(grant.level, "power_user")):
            names, templates = host.state["names"], host.state["templates"] or ()
            choices = {key: [name for name in names[key] if grant.allows(f"{key}s", name)] for key in names}
            choices["template"] = [
                name
                for name in templates
                if any(grant.allows("templates", word) for word in (name, name.split(":")[0]))
            ]
            yield Offer(cluster, host, choices)


def _choice(key: str, value: str | None, offers: Sequence[Offer]) -> str | None:
    """Return the value of the request, or the only possible one. If no network is allowed, the VM gets none."""
    choices = sorted({name for offer in offers for name in offer.choices[key]})
    if value in choices or (value is None and key == "network" and not choices):
        return value
    if value is None and len(choices) == 1:
        return choices[0]
    problem = f"{key} is not set" if value is None else f"{key} {shown(value)} is not among yours"
    offered = ", ".join(name for name in choices if ":" not in name or name.split(":")[0] not in choices)
    raise Refusal(f"{problem}; {f'choose one of: {offered}' if choices else 'ask an administrator to allow one'}.")


def _check_name(view: View, name: str) -> None:
    if not _NAME.fullmatch(name):
        raise Refusal(
            f"name {shown(name)} is invalid; use up to 40 small letters, digits, and dashes, and begin with a letter."
        )
    for reason in _uses_of(view, name):
        raise Refusal(f"name {shown(name)} is not available; choose another one.", f"the name belongs to {reason}")


def _uses_of(view: View, name: str) -> Iterator[str]:
    """Yield what has the name. The inventory plugin makes each VM a host, and selections accept bare tags."""
    yield from ["the collection"] * (name in _RESERVED)
    for _cluster, host, vm, _level in view.vms:
        labels = (vm["name"], vm["fleet"], vm["project"], *words_of(vm["tags"]))
        yield from [f"VM {vm['name']} on {host.name}"] * (name in (str(label).lower() for label in labels if label))
    for _cluster, host in view.hosts():
        yield from (f"{use} on {host.name}" for use in host.facts["request"]["uses"])
        pools = (str(pool["name"]) for pool in host.settings["vm_pools"] or ())
        yield from (f"desktop pool {pool}" for pool in pools if re.fullmatch(rf"{re.escape(pool)}(-\d+)?", name))
    for cluster in view.clusters:
        yield from ["an entry of kvm_vms"] * (declaration(cluster, name) is not None)
        yield from ["a host or a group"] * (name in cluster.groups or name in cluster.groups.get("all", ()))
        recorded = (vm["name"] for vms in plan_records(cluster)[1].values() for vm in vms)
        yield from ["the record of a VM"] * (name in recorded)


def _options(user: str, name: str, request: Facts, offer: Offer) -> dict[str, Any]:
    """Return the options of the VM. Those of the administrator also apply to the NIC and to the root disk."""
    defaults = offer.host.settings["self_service_defaults"] or {}
    templates = offer.host.state["templates"] or {}
    inherited = templates[request["template"]].get("nics") or ()
    nics = defaults.get("nics") or [nic for nic in inherited if nic.get("network") == request["network"]] or [{}]
    cloud_init, disks = defaults.get("cloud_init") or {}, defaults.get("disks") or [{"name": "root"}]
    keys = [*cloud_init.get("ssh_authorized_keys", ()), request["ssh_key"]]
    return {
        "state": "running",
        **defaults,
        **{key: request[key] for key in ("template", "pool", "vcpus", "memory") if key in request},
        **({"disks": [{**disks[0], "size": request["disk"]}, *disks[1:]]} if "disk" in request else {}),
        "name": name,
        "owner": user,
        "fleet": "",
        "metadata": {**(defaults.get("metadata") or {}), REQUESTED_BY: user},
        "nics": [{**nics[0], "network": request["network"]}] if request["network"] else [],
        "cloud_init": {**cloud_init, "ssh_authorized_keys": keys},
        # The module fails if a VM with this name has appeared since the hosts were read.
        "uuid": offer.host.facts["request"]["uuid"],
    }


def _placed(view: View, cluster: Cluster, offers: dict[str, Offer], vm: Facts) -> Order:
    name = vm["name"]
    if cluster.silent:
        raise ValidationError(
            f"VM '{name}': {', '.join(cluster.silent)} did not answer, so names and quotas cannot be checked; try "
            "again when the host is back."
        )
    hosts = place_new(cluster, {name: {**vm, "host": None, "listed_on": list(offers)}}, {}, ())[0]
    if name not in hosts:
        raise ValidationError(f"VM '{name}': all hosts that could take it are in maintenance; try again later.")
    offer = offers[hosts[name]]
    quota = "counted" if any(grant.level == "admin" for grant in view.grants(offer.host)) else "required"
    answer = f"{name} is created on {hosts[name]}. The action list shows its address once the guest has started."
    return Order(hosts[name], "kvm_fleet", fleet_arguments(cluster, offer.host, vm), answer, quota, changes_rights=True)
