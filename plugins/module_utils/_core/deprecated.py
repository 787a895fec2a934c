# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options, results, and variables of earlier releases, and their conversion to the current ones.

The rest of the collection only sees current names. Renamed plugins are in meta/runtime.yml. docs/upgrading.md
lists all of them for users.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, Callable

Spec = Mapping[str, Mapping[str, Any]]
Warn = Callable[[str], None]

# ansible-test requires these values as literals in each call that shows a warning.
_REMOVAL: dict[str, Any] = {"version": "2.0.0", "collection_name": "kvmops.datacenter"}
# Keys of an argument spec for an option that is ignored.
IGNORED = {"removed_in_version": _REMOVAL["version"], "removed_from_collection": _REMOVAL["collection_name"]}

# What to do instead of setting each ignored option.
_ADVICE = {
    "cache": "remove it, and set ansible_remote_tmp to download images to another directory",
    "networks": "remove it, because check mode assumes that missing networks exist",
    "planned": "remove it, because check mode assumes that missing pools exist",
}
_NO_CLOCKS = "remove it, because the preflight check 'clock' of the role host_onboarding compares the clocks"
VARIABLES = {
    "kvm_image_catalogue": "use 'kvm_image_catalog'",
    "kvm_max_clock_skew": _NO_CLOCKS,
    "storage_max_clock_skew": _NO_CLOCKS,
    "template_library_catalogue": "use 'template_library_catalog'",
    "template_library_planned_pools": _ADVICE["planned"],
    "vm_fleet_planned": "use 'vm_fleet_assume_present'",
}

# Options in which a number without a unit has this unit. The paths start at a VM, a volume, or a task.
_SIZES = {
    "B": r"disks\.iotune\.(total|read|write)_bytes_sec(_max)?",
    "KiB": r"(cdroms|disks\.source)\.readahead",
    "MiB": (
        r"bandwidth|memory|memory_max|memory_hotplug_max|cpu\.numa\.memory|features\.tcg_tb_cache"
        r"|memory_backing\.hugepage_size|memory_modules\.(size|block|requested|page_size)"
        r"|memtune\.(hard|soft|swap_hard)_limit|shmems\.size|videos\.(ram|vram|vram64|vgamem)"
    ),
    "GiB": r"capacity|disks\.size",
}
_OBJECTS = r"((vms|volumes|templates|defaults)\.)*"
# 0 removes a limit, and needs no unit.
_NUMBER = re.compile(r"(?=.*[1-9])\d+(\.\d+)?")


def alias(name: str) -> dict[str, Any]:
    """Return the keys of an argument spec for the earlier name of an option."""
    return {"aliases": [name], "deprecated_aliases": [{"name": name, **_REMOVAL}]}


def current_arguments(spec: Spec, arguments: Mapping[str, Any], warn: Warn, prefix: str = "") -> dict[str, Any]:
    """Return arguments without aliases and ignored options, and with a unit in each size. Invalid ones are kept.

    Ansible could resolve the aliases, but its warning does not name the replacement.
    """
    renamed = {old: name for name, option in spec.items() for old in option.get("aliases", ())}
    current = {}
    for given, value in arguments.items():
        name = renamed.get(given, given)
        if name != given and "deprecated_aliases" in spec[name]:
            warn(f"Option '{prefix}{given}' is deprecated; use '{prefix}{name}'.")
        if name not in spec:
            current[name] = value
        elif "removed_in_version" in spec[name]:
            if value:
                warn(f"Option '{prefix}{name}' is deprecated and ignored; {_ADVICE[name]}.")
        elif name == given or name not in arguments:
            current[name] = _current_value(spec[name], value, warn, prefix + name)
    return current


def _current_value(option: Mapping[str, Any], value: Any, warn: Warn, path: str) -> Any:
    if "options" in option and isinstance(value, Mapping):
        return current_arguments(option["options"], value, warn, f"{path}.")
    if "options" in option and isinstance(value, list):
        return [_current_value(option, entry, warn, path) for entry in value]
    if option.get("type") == "str" and isinstance(value, (str, int, float)) and _NUMBER.fullmatch(str(value).strip()):
        unit = assumed_unit(path)
        if unit:
            size = f"{str(value).strip()}{unit}"
            warn(f"Option '{path}': a size without a unit is deprecated, and {unit} was assumed; write {size}.")
            return size
    return value


def assumed_unit(path: str) -> str | None:
    """Return the unit of a number without a unit in an option such as disks.size, or None."""
    return next((unit for unit, paths in _SIZES.items() if re.fullmatch(f"{_OBJECTS}({paths})", path)), None)


def with_observed(result: Mapping[str, Any]) -> dict[str, Any]:
    """Return the result for one VM or for a list of VMs, with a copy of `status` under its earlier name."""
    if "status" not in result:
        return dict(result)
    status = result["status"]
    observed = _observed(status) if "vm" in result else {name: _observed(entry) for name, entry in status.items()}
    return {**result, "observed": _deprecated_result(observed, "observed", "status")}


def _observed(status: Mapping[str, Any]) -> dict[str, Any]:
    return {**status, **({"unfinished": status["incomplete"]} if "incomplete" in status else {})}


def with_behind(template: Mapping[str, Any]) -> dict[str, Any]:
    """Return the facts of a template, with a copy of `outdated_vms` under its earlier name."""
    if "outdated_vms" not in template:
        return dict(template)
    return {**template, "behind": _deprecated_result(list(template["outdated_vms"]), "behind", "outdated_vms")}


def _deprecated_result(value: Any, name: str, replacement: str) -> Any:
    """Return a value that causes a warning when a template uses it. ansible-core 2.18 has no such warnings."""
    with suppress(ImportError):
        from ansible.module_utils.datatag import deprecate_value

        return deprecate_value(
            value,
            f"Result '{name}' is deprecated; use '{replacement}'.",
            version="2.0.0",
            collection_name="kvmops.datacenter",
        )
    return value
