# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Role template_library: the first host creates all templates, and the others those in their own pools."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Any

from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import words_of
from ....module_utils._storage.image.glance import PREFIX as GLANCE
from ..._cluster.loop_results import SKIPPED, as_loop
from ..._cluster.pools import storage_layout
from ..._engine import created
from ..._engine.picture import Cluster, Host
from ..._engine.plan import Plan, Reader, Step, read_state, refuse
from ..._engine.planner import Planner
from .images import names_of, resolve_images, with_osinfo


def is_used(settings: Facts) -> bool:
    """Return whether site runs the role."""
    return bool(settings["templates"] or settings["only"])


def is_joint(_settings: Facts, _is_free: bool) -> bool:
    """Return False, because the role also works host by host."""
    return False


def _selects(word: str, entry: Facts) -> bool:
    return word in ("all", str(entry["name"])) or fnmatchcase(str(entry["name"]), word)


def read(host: Reader) -> dict[str, Any]:
    """Find the pool of each selected template, and plan them. Without changes, this is also the result of the role."""
    settings, catalog, words = host.settings, host.values["catalog"], words_of(host.settings["only"]) or ["all"]
    selected = {n: entry for n, entry in enumerate(settings["templates"]) if any(_selects(w, entry) for w in words)}
    wanted = (entry for entry in selected.values() if entry.get("image") and entry.get("state") != "absent")
    images = _known_images(host, {str(entry["image"]) for entry in wanted} - catalog.keys())
    catalog = with_osinfo(catalog, images, settings["glance_token"])
    layout = storage_layout(settings["pools"])
    pool, shared = layout["roles"].get("templates", "default"), [entry["name"] for entry in layout["shared"]]
    templates = dict(zip(selected, resolve_images(list(selected.values()), catalog, pool)))
    facts: dict[str, Any] = {
        "options": {"pool": pool, "images": images},
        "all": list(templates),
        "local": [index for index, entry in templates.items() if entry["pool"] not in shared],
    }
    # A deletion depends on the images that the other hosts use.
    if any(entry.get("state") == "absent" for entry in templates.values()):
        return {**facts, **read_state(host, "images"), "variables": _results(SKIPPED, SKIPPED)}
    own = facts["all" if host.name == host.active[0] else "local"]
    result = host.preview("kvm_template", templates=[templates[index] for index in own]) if own else SKIPPED
    is_copy = bool(_peers(settings, host.name, host.active[0]))
    variables = _results(SKIPPED, result) if is_copy else _results(result, SKIPPED)
    is_done = not result.get("changed") and not result.get("failed")
    return {**facts, "done": own if is_done else [], "variables": variables}


def _known_images(host: Reader, names: set[str]) -> list[Facts]:
    """Return the images with these names from Glance and from the osinfo-db of a host, without secrets."""
    settings, images = host.settings, []
    if settings["glance_url"] and any(name.startswith(GLANCE) for name in names):
        glance = {"url": settings["glance_url"], "token": settings["glance_token"]}
        images += host.require("kvm_image_info", glance=glance)["images"]
    if not all(name.startswith(GLANCE) for name in names):
        result = host.require("kvm_image_info")
        images += [*result["images"], *result["installers"]]
    return [image for image in images if names & names_of(image)]


def publish(host: Reader) -> dict[str, Any]:
    """Set the results of the role after a change."""
    result = host.values["result"]
    created.TEMPLATES.put(result.get("templates") or [], host.name)
    return {"variables": _results(SKIPPED, result) if host.values["is_copy"] else _results(result, SKIPPED)}


def _results(own: Facts, copied: Facts) -> dict[str, Any]:
    return {
        "template_library_result_templates": as_loop(own, "template"),
        "template_library_result_copied": copied,
        "template_library_result_brought": as_loop(copied, "template"),
    }


def _peers(settings: Facts, host: str, first: str) -> list[str]:
    """Return the URI of the first host for the others, if it has one."""
    return [settings["peer_uris"][first]] if host != first and first in settings["peer_uris"] else []


def plan_templates(cluster: Cluster) -> Plan:
    """Return the steps for the templates. Hosts that copy them wait for the first host."""
    entries = [entry for host in cluster.play.values() if host for entry in host.settings["templates"]]
    refuse(
        f"kvm_only_templates: nothing matches '{word}'; choose from {_names(entries) or 'kvm_templates'}."
        for word in words_of(cluster.settings["only"])
        if not any(_selects(word, entry) for entry in entries)
    )
    parts = {name: _part(cluster, host) for name, host in cluster.hosts.items()}
    pending = [name for name, part in parts.items() if _is_pending(cluster.hosts[name], part)]
    steps = [
        Step(
            "roles/template_library/tasks/create.yml",
            (name for name in pending if not parts[name]["peers"]),
            is_copy=False,
        )
    ]
    return Plan(
        [*steps, *([Step("roles/template_library/tasks/others.yml")] if pending and len(parts) > 1 else [])], parts
    )


def plan_others(cluster: Cluster) -> Plan:
    """Return the step for the hosts that copy templates, and for one that replaces a first host that has failed."""
    parts = {name: _part(cluster, host) for name, host in cluster.hosts.items()}
    earlier = cluster.first.results["plan"]["hosts"]
    pending = [
        name
        for name, part in parts.items()
        if _is_pending(cluster.hosts[name], part)
        and (earlier[name]["peers"] or earlier[name]["indexes"] != part["indexes"])
    ]
    return Plan([Step("roles/template_library/tasks/create.yml", pending, is_copy=True)], parts)


def _names(entries: Sequence[Facts]) -> str:
    return ", ".join(dict.fromkeys(str(entry["name"]) for entry in entries))


def _part(cluster: Cluster, host: Host) -> dict[str, Any]:
    # With serial, the first host may be in another batch.
    first = next(name for name in cluster.members if name not in (*cluster.dead, *cluster.outside))
    return {
        **host.facts["options"],
        "indexes": host.facts["all" if host.name == first else "local"],
        "peers": _peers(host.settings, host.name, first),
        "other_hosts": cluster.other_images(host.name),
    }


def _is_pending(host: Host, part: Facts) -> bool:
    return not set(part["indexes"]) <= set(host.facts.get("done", ()))


TEMPLATES = Planner(read, plan_templates, "template_library", is_used=is_used, is_joint=is_joint)
RESULT = replace(TEMPLATES, read=publish)
OTHERS = replace(TEMPLATES, plan=plan_others)
