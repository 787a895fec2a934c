# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entries of the list of VMs that come from another VM, with `clone_of` or `renamed_from`. Its host becomes theirs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ..._engine.picture import Cluster


class Origins:
    """The origins of the listed VMs that were not found. `awaited` VMs are defined from their records in this run."""

    def __init__(self, cluster: Cluster, vms: Sequence[Facts], defaults: Facts, awaited: Collection[str] = ()) -> None:
        self._silent, self._awaited = cluster.silent, awaited
        self._found = {vm["name"]: host for host, vm in cluster.vms()}
        self._listed = {str(vm["name"]): {**defaults, **_set(vm)} for vm in vms}
        missing = {
            name: vm for name, vm in self._listed.items() if name not in self._found and vm.get("state") != "absent"
        }
        self._hosts_by_former_name = {
            str(vm["renamed_from"]): self._found.get(name)
            for name, vm in self._listed.items()
            if vm.get("renamed_from")
        }
        # Former names and sources, by the name in the list.
        self.renames = {name: str(vm["renamed_from"]) for name, vm in missing.items() if vm.get("renamed_from")}
        self.clones = {
            name: str(vm["clone_of"]) for name, vm in missing.items() if vm.get("clone_of") and name not in self.renames
        }

    def hosts(self) -> dict[str, str]:
        """Return the host of each VM, also by the name that a rename will give it."""
        return {**self._found, **{new: self._found[old] for new, old in self.renames.items() if old in self._found}}

    def existing(self, names: Mapping[str, Sequence[str]]) -> dict[str, list[str]]:
        """Return the VMs of each host with their names after the renames."""
        new_names = {old: new for new, old in self.renames.items()}
        return {host: [new_names.get(name, name) for name in found] for host, found in names.items()}

    def without_unknown(self, vms: Sequence[Facts]) -> tuple[list[Facts], list[str]]:
        """Return the VMs whose origin was found or is listed, and notes about those whose origin may be elsewhere.

        Raise ValidationError for origins that are wrong.
        """
        names = [str(vm["name"]) for vm in vms if str(vm["name"]) not in self._awaited]
        unknown = {name: origin for name in names if (origin := self._missing_origin(name))}
        problems = [problem for name in names for problem in self._problems(name, unknown.get(name, ""))]
        if problems:
            raise ValidationError(f"{' '.join(problems)} Nothing was changed.")
        notes = [self._note(name, origin) for name, origin in unknown.items()]
        return [vm for vm in vms if str(vm["name"]) not in unknown], notes

    def _missing_origin(self, name: str) -> str:
        origin = self.renames.get(name) or self.clones.get(name, "")
        return "" if origin in self._found else origin

    def _is_expected(self, name: str, origin: str) -> bool:
        """Return whether this run creates or renames the source of a clone, or defines an origin from its record."""
        is_listed = origin in self._listed and self._listed[origin].get("state") != "absent"
        return origin in self._awaited or (name in self.clones and is_listed)

    def _problems(self, name: str, missing: str) -> Iterator[str]:
        old, source, pinned = self.renames.get(name), self.clones.get(name), self._listed[name].get("host")
        if missing and not self._silent and not self._is_expected(name, missing):
            option = "renamed_from" if old else "clone_of"
            yield f"VM '{name}' does not exist, and neither does '{missing}'; correct {option}, or remove it."
        if old and old in self._found and (old in self._listed or [*self.renames.values()].count(old) > 1):
            yield f"VM '{name}': its former name '{old}' is also in another entry; remove that until it is renamed."
        if source in self._found and pinned and pinned != self._found[source]:
            yield (
                f"VM '{name}' belongs on {pinned}, but its source '{source}' is on {self._found[source]}; remove "
                "'host', and migrate the clone afterwards."
            )

    def _note(self, name: str, origin: str) -> str:
        what = f"its former name '{origin}'" if name in self.renames else f"its source '{origin}'"
        if not self._silent or origin in self._awaited:
            return f"Skipped VM {name}, because {what} does not exist yet. Run the play again."
        return (
            f"Skipped VM {name}, because {what} may be on {', '.join(self._silent)}, which is not reachable or not "
            "part of this run. Run the play again with all hosts. If a host is lost, run the playbook recover."
        )

    def host_for(self, vm: Facts) -> str | None:
        """Return the host on which a missing VM must be created: that of its source, or that in `host`.

        A VM with the former name of another one follows that, because its volumes only get other names there.
        """
        name = str(vm["name"])
        if name in self.clones:
            return self._found[self.clones[name]]
        return vm.get("host") or self._hosts_by_former_name.get(name)


def former_names(vms: Sequence[Facts], defaults: Facts) -> set[str]:
    """Return the names in `renamed_from`, which are never purged."""
    return {str(vm["renamed_from"]) for vm in (*vms, defaults) if vm.get("renamed_from")}


def _set(options: Facts) -> Facts:
    return {key: value for key, value in options.items() if value is not None}
