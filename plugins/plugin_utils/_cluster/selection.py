# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable kvm_select in the picture of a cluster."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from ...module_utils._core.errors import ValidationError
from ...module_utils._core.selection import BARE, Located, Selector, words_of
from .._engine.picture import Cluster


def play_selector(cluster: Cluster, bare: Collection[str] = BARE) -> Selector:
    """Return the selector for all clusters of the play, because a word only has to match in one of them."""
    play = cluster.play
    silent = ", ".join([*cluster.silent, *(name for name, host in cluster.others.items() if not host)])
    hint = f" VMs on {silent} were not read." if silent else ""
    if cluster.dead:
        dead = " or ".join(cluster.dead)
        hint += (
            f" The VM may be on {dead}, which is dead or has failed: the playbook list shows its VMs, and the "
            f"playbook recover with kvm_recover_host={dead} starts them on the other hosts."
        )
    return Selector(
        ((name, vm) for name, host in play.items() if host for vm in host.vms), [*play, *cluster.off], bare, hint
    )


def selection_of(value: Any, earlier: Any, alias: str) -> tuple[Any, str]:
    """Return the value and the name of kvm_select, or of the `alias` that a playbook has had before."""
    if value and earlier and words_of(value) != words_of(earlier):
        raise ValidationError(f"kvm_select and {alias} differ; set only one of them. Nothing was changed.")
    return (earlier, alias) if earlier else (value, "kvm_select")


def names_by_host(cluster: Cluster, groups: Sequence[Sequence[Located]]) -> dict[str, list[str]]:
    """Return the names of the selected VMs on each host of the cluster."""
    names: dict[str, dict[str, None]] = {host: {} for host in cluster.hosts}
    for host, vm in (located for group in groups for located in group):
        names.get(host, {})[vm["name"]] = None
    return {host: list(found) for host, found in names.items()}


def silence_notes(cluster: Cluster) -> list[str]:
    """Return a note if a selection may lack the VMs of dead hosts."""
    return [f"Not read: {', '.join(cluster.dead)}. VMs on these hosts are not selected."] if cluster.dead else []
