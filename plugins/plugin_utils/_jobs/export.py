# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook export: each host writes its selected VMs, and the first host that has a template writes that."""

from __future__ import annotations

from typing import Any, TypedDict

from ...module_utils._core.selection import words_of
from ...module_utils._storage.templates.library import LATEST, version_key
from .._cluster.selection import names_by_host, play_selector, silence_notes
from .._engine.picture import Cluster
from .._engine.plan import Plan, Reader, Step, read_state, refuse
from .._engine.planner import Planner


class ExportPart(TypedDict):
    """Options of kvm_export."""

    names: list[str]
    templates: list[str]
    exclude_disks: list[str]


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and its templates if any are exported."""
    found = host.require("kvm_template_info")["templates"] if words_of(host.settings["export_templates"]) else ()
    return {**read_state(host), "templates": [[template["name"], template["version"]] for template in found]}


def plan_exports(cluster: Cluster) -> Plan[ExportPart]:
    """Return the step for the hosts that have something to export."""
    settings, selector = cluster.settings, play_selector(cluster)
    templates = {word: _located(cluster, word) for word in words_of(settings["export_templates"])}
    if not templates and not selector.words(settings["select"]):
        refuse(["Set kvm_select to the VMs to export, or kvm_export_templates to the templates."])
    refuse(f"kvm_export_templates: no host has '{word}'; correct it." for word in templates if not templates[word])
    names = names_by_host(cluster, selector.select(settings["select"]))
    parts: dict[str, ExportPart] = {
        name: {
            "names": names[name],
            "templates": [found[1] for found in templates.values() if found and found[0] == name],
            "exclude_disks": words_of(host.settings["export_exclude_disks"]),
        }
        for name, host in cluster.hosts.items()
    }
    hosts = [name for name, part in parts.items() if part["names"] or part["templates"]]
    if not all(cluster.hosts[name].settings["export_dest"] for name in hosts):
        refuse(["Set kvm_export_dest to a directory on the hosts."])
    return Plan([Step("playbooks/tasks/export/exports.yml", hosts)], parts, silence_notes(cluster))


def _located(cluster: Cluster, word: str) -> tuple[str, str] | None:
    """Return the first host of the play with a template, and its label. Without a version, it is the newest of all."""
    name, _colon, wanted = word.partition(":")
    found = [
        (host.name, version)
        for host in sorted(filter(None, cluster.play.values()), key=lambda host: host.name)
        for template, version in host.facts["templates"]
        if template == name and wanted in ("", LATEST, version)
    ]
    newest = max(found, key=lambda entry: version_key(entry[1]), default=None)
    return newest and (newest[0], f"{name}:{newest[1]}")


EXPORT = Planner(read, plan_exports)
