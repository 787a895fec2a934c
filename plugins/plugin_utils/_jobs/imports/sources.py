# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbook import: the sources in its variables, and the VMs that the hosts find in them."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Mapping
from dataclasses import field
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ....module_utils._core.arguments import argument_error
from ....module_utils._core.errors import ValidationError
from ....module_utils._core.facts import Facts
from ....module_utils._core.selection import Selector
from ....module_utils._vm.importer.spec import import_options, passwords_in, spec_of
from ..._cluster import scheduling
from ..._engine.picture import Host
from ..._engine.plan import Reader, read_state, refuse

_OPTIONS = (
    *("src", "name", "format", "pool", "project", "owner", "convert", "identity", "guest"),
    *("networks", "pools", "storages", "input_options"),
)
_OLD_VOLUME = "it may belong to a deleted VM, or to an interrupted import on another host; set name, or"
_OPTION = re.compile(rf"\b(set|correct|remove|in) ({'|'.join((*_OPTIONS, 'timeout'))})(?=[.,:]| to )")


@dataclasses.dataclass
class Source:
    """A VM to import. `offers` has what each host has found at its location, with the `options` for kvm_import.

    `wanted` is the host that the user has named, and `host` the one that gets the VM, or has it.
    """

    location: str
    wanted: str
    offers: dict[str, Facts] = field(default_factory=dict)
    host: str = ""
    # The name of the VM on its host, if it was imported earlier.
    imported_as: str = ""
    problem: str = ""

    @property
    def found(self) -> Facts:
        """Return the most complete of the offers."""
        return min(self.offers.values(), key=lambda offer: ("error" in offer, "name" not in offer))

    @property
    def name(self) -> str:
        return self.imported_as or str(self.found.get("name", ""))

    @property
    def is_open(self) -> bool:
        return not (self.imported_as or self.problem)


def with_variables(message: str) -> str:
    """Return an error of kvm_import with the variables of the playbook in the place of its options."""
    message = message.replace("'identity: new'", "identity to new")
    message = message.replace("attach it with 'volume' and 'pool', or", _OLD_VOLUME)
    return _OPTION.sub(r"\1 kvm_import_\2", message.replace("set another name", "set name"))


def entries_of(settings: Facts) -> list[dict[str, Any]]:
    """Return the `host`, and the options of kvm_import without the password, for each entry of kvm_import_src."""
    listed = settings["import_src"]
    if not listed:
        raise ValidationError("kvm_import_src is missing; set the path of the source on the host, or its URL.")
    listed = listed if isinstance(listed, list) else [listed]
    if len(listed) > 1 and settings["import_name"]:
        raise ValidationError("kvm_import_name is set for several sources; set name in the entries of kvm_import_src.")
    common = {name: settings[f"import_{name}"] for name in (*_OPTIONS, "host", "timeout") if name != "src"}
    return [_entry(common, own if isinstance(own, Mapping) else {"src": own}) for own in listed]


def _entry(common: Facts, own: Facts) -> dict[str, Any]:
    options = import_options()
    spec = {**{name: options[name] for name in _OPTIONS}, "host": {"type": "str"}, "timeout": {"type": "int"}}
    given = {name: value for name, value in {**common, **own}.items() if value not in (None, "")}
    if passwords_in(str(given.get("src"))) or "password" in given:
        raise ValidationError("kvm_import_src contains a password; set kvm_import_password instead.")
    if problem := argument_error(spec, given):
        raise ValidationError(f"kvm_import_src: {problem}")
    result = ArgumentSpecValidator(spec).validate(given)
    if result.error_messages:
        raise ValidationError(f"kvm_import_src: {result.error_messages[0]}; correct the entry.")
    entry = {name: value for name, value in result.validated_parameters.items() if value is not None}
    try:
        spec_of(entry)
    except ValidationError as error:
        raise ValidationError(with_variables(str(error))) from error
    return entry


def read(host: Reader) -> dict[str, Any]:
    """Read the VMs of a host, and the sources that may go to it."""
    entries = dict(enumerate(entries_of(host.settings)))
    own = {index: entry for index, entry in entries.items() if entry.pop("host", host.name) == host.name}
    state = read_state(host, *scheduling.PARTS)
    result = host.require("_import_sources", sources=list(own.values()))
    listings = [{**listing, "entry": index, "options": own[index]} for index, listing in zip(own, result["sources"])]
    return {**state, "listings": listings, "imported": result["imported"]}


def sources_of(hosts: Mapping[str, Host], entries: list[dict[str, Any]]) -> list[Source]:
    """Return the VMs of all entries. An entry for one VM takes the place of that VM in a directory."""
    sources: dict[tuple[str, str], Source] = {}
    listings = [(name, listing) for name, host in hosts.items() for listing in host.facts["listings"]]
    present = {listing["entry"] for _name, listing in listings if listing["is_found"]}
    listed = {vm["location"] for _name, listing in listings for vm in listing["vms"] if vm.get("is_listed")}
    for name, listing in sorted(listings, key=lambda pair: pair[1]["entry"]):
        if listing["entry"] in present and not listing["is_found"]:
            continue
        wanted = entries[listing["entry"]].get("host", "") if listing["entry"] < len(entries) else name
        for vm in listing["vms"]:
            if vm.get("is_listed") is False and vm["location"] in listed:
                continue
            key = (f"{wanted}:{vm['location']}", listing["options"].get("name", ""))
            source = sources.setdefault(key, Source(vm["location"], wanted))
            source.offers[name] = {**vm, "options": {**listing["options"], "src": vm["src"]}}
    return list(sources.values())


def selected(sources: list[Source], words: Any) -> tuple[list[Source], list[str]]:
    """Return the sources that kvm_import_select names, and notes about the others."""
    if words:
        unknown = [f"Not selected, because its name is unknown: {_error(each)}" for each in sources if not each.name]
        selector = Selector((("", {"name": source.name}) for source in sources), hint=" ".join(["", *unknown[:3]]))
        names = {vm["name"] for group in selector.select(words, "kvm_import_select") for _host, vm in group}
        return [source for source in sources if source.name and source.name in names], unknown
    kept, notes = [], []
    for source in sources:
        if source.found.get("is_template") and not source.found["is_listed"]:
            notes.append(f"{source.name} is a template; to import it as a VM, name it in kvm_import_select.")
        else:
            kept.append(source)
    refuse([] if kept else notes)
    return kept, notes


def _error(source: Source) -> str:
    return with_variables(source.found.get("error", source.location))
