# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook restore: which VM each selected backup becomes or replaces, and on which host."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.selection import Located, words_of
from ..._engine.picture import Cluster, Host
from .saved_vms import Saved, cluster_of, inventory_hosts

_BY_UUID = "set kvm_select to the UUID of the backups that you want"


class Restores:
    """The `restores` for a selection, each with its host. `lines` describe them, and `refusals` the other VMs."""

    def __init__(self, cluster: Cluster, hosts: Mapping[str, Host], words: Sequence[str]) -> None:
        self._cluster, self._hosts, self._words, self._settings = cluster, hosts, set(words), cluster.settings
        self._backup = "" if self._settings["restore_backup"] == "latest" else self._settings["restore_backup"]
        self._overwrites, self._copy = self._settings["restore_overwrite"], self._settings["restore_name"]
        self._wanted = words_of(self._settings["restore_host"])
        self._clusters = {name: cluster_of(cluster, name) for name in inventory_hosts(cluster)}
        self._counts = Counter({name: len(host.vms) for name, host in hosts.items()})
        self._by_name: dict[str, list[Located]] = {}
        for name, host in sorted(hosts.items()):
            for vm in host.vms:
                self._by_name.setdefault(vm["name"], []).append((name, vm))
        self.restores: list[tuple[str, Saved]] = []
        self.lines: list[str] = []
        self.refusals: list[str] = []

    def add(self, selected: Sequence[Saved]) -> None:
        """Plan the selected backups. A VM that is refused does not stop the others."""
        namesakes: dict[str, list[Saved]] = {}
        for item in self._with_backup(selected):
            namesakes.setdefault(item.name, []).append(item)
        if self._copy and len(namesakes) > 1:
            self.refusals.append(f"kvm_restore_name applies to one VM, but kvm_select has {len(namesakes)}.")
            return
        for items in namesakes.values():
            for item in items:
                self._add_or_refuse(item, items)

    def _add_or_refuse(self, item: Saved, namesakes: Sequence[Saved]) -> None:
        try:
            self._add(item, namesakes)
        except ValidationError as error:
            if str(error) not in self.refusals:
                self.refusals.append(str(error))

    def _is_named(self, item: Saved) -> bool:
        return not self._words.isdisjoint((item.name, f"vm_{item.name}", item.uuid))

    def _with_backup(self, selected: Sequence[Saved]) -> list[Saved]:
        """Return the target with the newest backup of each VM, or that with the requested one."""
        items = sorted(selected, key=lambda item: item.vm["ids"][-1])
        found = {item.uuid: item for item in items if not self._backup or self._backup in item.vm["ids"]}
        # The ID also selects one of the VMs that have had a name.
        names = {item.name for item in found.values()}
        for item in {item.uuid: item for item in items if item.uuid not in found}.values():
            if item.name not in names or item.uuid in self._words:
                last = ", ".join(item.vm["ids"][-5:])
                messages = self.refusals if self._is_named(item) or not found else self.lines
                messages.append(f"{item.name} has no backup {self._backup}; its last ones are {last}.")
        return sorted(found.values(), key=lambda item: (item.name, item.vm["ids"][-1]))

    def _add(self, item: Saved, namesakes: Sequence[Saved]) -> None:
        """Plan one VM. Raise ValidationError if it is unclear which one is meant, or where it belongs."""
        is_single = self._copy or not self._words.isdisjoint((item.name, f"vm_{item.name}"))
        rivals = [other for other in namesakes if is_single or self._are_neighbors(item, other)]
        if len(rivals) > 1 and (is_single or not any(other.copies for other in rivals)):
            listed = ", ".join(other.label for other in rivals)
            raise ValidationError(f"The targets have backups of several VMs '{item.name}': {listed}; {_BY_UUID}.")
        if not item.copies and any(other.copies for other in rivals):
            self._skip(item, f"{item.name}: {item.label} is not restored, because a later VM has its name")
            return
        if self._is_foreign(item):
            self.lines.append(
                f"{item.name}: {item.label} is not restored, because its cluster {item.cluster} is not part of this "
                "run; to restore it here, select it by its UUID"
            )
            return
        host, present = self._destination(item)
        if present and not (self._is_named(item) or self._overwrites or self._copy or present[1].get("incomplete")):
            other = "" if item.copies else f". It is another VM than {item.label}"
            self.lines.append(f"{item.name}: exists on {present[0]}, and is not changed{other}")
            return
        if present and not (item.copies or self._copy or present[1].get("incomplete")):
            self._check_replacement(item, present)
        self._check_host(item, host)
        self._counts[host] += 1
        self.restores.append((host, item))
        replaced = f", in place of VM {present[1]['uuid']}" if present and self._overwrites else ""
        self.lines.append(
            f"{self._copy or item.name}: restore {self._backup or item.vm['ids'][-1]} of VM {item.uuid} from "
            f"{item.targets[host]} on {host} in cluster {self._clusters[host]}{replaced or self._origin_note(item)}"
        )

    def _is_foreign(self, item: Saved) -> bool:
        """Return whether only a group selects a VM of a cluster that was not asked, and where it may still run."""
        asked = {self._clusters[host] for host in self._cluster.play}
        return not self._is_named(item) and item.cluster not in ("", *asked)

    def _origin_note(self, item: Saved) -> str:
        """Return what the user must know about a VM that returns."""
        if item.copies or self._copy:
            return ""
        fleet = f", as a member of fleet {item.vm['fleet']}" if item.vm.get("fleet") else ""
        unknown = f". It was on {item.last_host}, which is not in the inventory; make sure that it is not there"
        return fleet + ("" if item.origin else unknown)

    def _skip(self, item: Saved, text: str) -> None:
        if item.uuid in self._words:
            raise ValidationError(f"{text}; select only one of them.")
        self.lines.append(text)

    def _are_neighbors(self, item: Saved, other: Saved) -> bool:
        """Return whether two VMs can end up in the same cluster."""
        is_placed = not (item.copies and other.copies) and self._wanted
        return bool(is_placed) or not (item.cluster and other.cluster) or item.cluster == other.cluster

    def _check_replacement(self, item: Saved, present: Located) -> None:
        """Raise ValidationError unless the user has chosen the backups for a VM that only has the same name."""
        host, vm = present
        if item.uuid not in self._words and self._overwrites:
            raise ValidationError(
                f"There have been several VMs '{item.name}': {item.label}, and {vm['uuid']} (on {host}); to overwrite "
                f"the present one, {_BY_UUID}. To keep it, set kvm_restore_name."
            )

    def _destination(self, item: Saved) -> tuple[str, Located | None]:
        """Return the host for a backup, and the VM that is in its place."""
        if item.copies and not self._copy:
            return self._one_of(item, item.copies)
        hosts = self._wanted or self._own_cluster(item)
        clusters = {self._clusters.get(host) for host in hosts}
        taken = [
            found for found in self._by_name.get(self._copy or item.name, ()) if self._clusters[found[0]] in clusters
        ]
        if taken:
            return self._one_of(item, taken)
        if not (self._wanted or self._copy):
            self._check_lost(item, clusters)
        for host in hosts:
            self._check_host(item, host)
        return min(hosts, key=lambda host: self._rank(item, host)), None

    def _one_of(self, item: Saved, found: Sequence[Located]) -> tuple[str, Located]:
        name, hosts = self._copy or item.name, " and ".join(host for host, _vm in found)
        chosen = [located for located in found if located[0] in self._wanted or not self._wanted]
        if not (self._overwrites or self._copy or self._is_named(item)):
            chosen = chosen or list(found)
        if not chosen:
            raise ValidationError(
                f"{name} exists on {hosts}; remove kvm_restore_host, or set kvm_restore_name for a copy."
            )
        if len(chosen) > 1 and self._overwrites:
            raise ValidationError(f"{name} exists on {hosts}; set kvm_restore_host to the one that is overwritten.")
        return chosen[0][0], chosen[0]

    def _own_cluster(self, item: Saved) -> list[str]:
        """Return the hosts of the cluster of a VM that see its backups."""
        hosts = [host for host in item.targets if item.cluster in ("", self._clusters[host])]
        if not hosts:
            raise ValidationError(
                f"{item.name} belongs to cluster {item.cluster}, where no host has read its backups; make sure that "
                "it cannot run there, and set kvm_restore_host."
            )
        if len({self._clusters[host] for host in hosts}) > 1:
            raise ValidationError(f"{item.name}: the cluster of {item.label} is unknown; set kvm_restore_host.")
        return hosts

    def _check_lost(self, item: Saved, clusters: Collection[str | None]) -> None:
        """Raise ValidationError if a host that has not answered may have a VM."""
        cluster = self._cluster
        unread = [host for host in self._clusters if host not in self._hosts and host not in cluster.empty]
        silent = ", ".join(host for host in unread if self._clusters[host] in clusters or host in cluster.play)
        if silent:
            raise ValidationError(
                f"{item.name} may still exist on {silent}; make sure that it cannot run there, and set "
                "kvm_restore_host."
            )

    def _check_host(self, item: Saved, host: str) -> None:
        if host not in item.targets:
            raise ValidationError(
                f"{host} has not read the backups of {item.name}; mount their target there, or choose another host."
            )

    def _rank(self, item: Saved, host: str) -> tuple[bool, bool, int, str]:
        """A VM returns to its own host, or else goes to the one with the fewest VMs."""
        return self._hosts[host].in_maintenance, host != item.origin, self._counts[host], host
