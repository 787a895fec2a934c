# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: storage_faults
short_description: Compare the storage of hosts
version_added: 1.0.0
author:
  - KVM Ops (@kvmops)
deprecated:
  removed_in: 2.0.0
  why: M(kvmops.datacenter.kvm_pool_check) compares the pools itself.
  alternative: Use O(kvmops.datacenter.kvm_pool_check#module:phase=compare), or the role C(kvmops.datacenter.storage).
description:
  - Compares the results of O(kvmops.datacenter.kvm_pool_check#module:step) on several hosts. These are the type, the
    target, and the content of each pool, and the clocks.
  - A difference is reported for the hosts that differ from the majority, or for all hosts if there is no majority.
positional: written, read
options:
  _input:
    description: Names of the hosts.
    type: list
    elements: str
    required: true
  written:
    description: Results of the step V(write), in the order of the hosts.
    type: list
    elements: dict
    required: true
  read:
    description: Results of the step V(read), in the order of the hosts.
    type: list
    elements: dict
    default: []
  max_clock_skew:
    description: Maximum difference between the clocks of two hosts, in seconds.
    type: float
    default: 1
"""

EXAMPLES = r"""
- name: Fail on hosts with other storage
  ansible.builtin.assert:
    that: faults[inventory_hostname] == []
  vars:
    all_written: "{{ ansible_play_hosts | map('extract', hostvars, 'written') }}"
    all_read: "{{ ansible_play_hosts | map('extract', hostvars, 'read') }}"
    faults: "{{ ansible_play_hosts | kvmops.datacenter.storage_faults(all_written, all_read) }}"
"""

RETURN = r"""
_value:
  description: List of error messages, by host.
  type: dict
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Callable

from ansible.errors import AnsibleFilterError
from ansible.utils.display import Display

Result = Mapping[str, Any]
# Hosts, and the message for them.
Fault = tuple[list[str], str]


def storage_faults(
    hosts: Sequence[str], written: Sequence[Result], read: Sequence[Result] = (), max_clock_skew: float = 1
) -> dict[str, list[str]]:
    """Return the errors of each host; raise AnsibleFilterError unless there is one result for each host."""
    # A deprecation in meta/runtime.yml would warn in each run that uses any filter of the collection.
    Display().deprecated(
        "Filter 'storage_faults' is deprecated. Use the phase compare of kvmops.datacenter.kvm_pool_check.",
        version="2.0.0",
        collection_name="kvmops.datacenter",
    )
    if len(written) != len(hosts) or len(read) not in (0, len(hosts)):
        raise AnsibleFilterError("kvmops.datacenter.storage_faults: results are missing; pass one for each host.")
    steps = (*zip(hosts, written), *zip(hosts, read))
    faults = [([host], error) for host, result in steps for error in result.get("errors", {}).values()]
    results = {host: {**first, **second} for host, first, second in zip(hosts, written, read or written)}
    for name in dict.fromkeys(pool["name"] for result in written for pool in result.get("pools", ())):
        faults += _pool_faults(name, results)
    clocks = {host: result["clock"] for host, result in results.items() if "clock" in result}

    def in_time(one: Result, other: Result) -> bool:
        skew = abs(one["offset"] - other["offset"]) - one["uncertainty"] - other["uncertainty"]
        return bool(skew <= float(max_clock_skew))

    faults.append(
        (_minority(clocks, in_time), "The clock differs from that of other hosts; use the same time servers.")
    )
    return {host: [message for affected, message in faults if host in affected] for host in hosts}


def _pool_faults(name: str, results: Mapping[str, Result]) -> Iterator[Fault]:
    pools = {
        host: {
            "definition": (pool.get("type"), pool.get("target")),
            "volumes": result.get("volumes", {}).get(name),
            "marks": {mark["name"] for mark in result.get("marks", ()) if mark["pool"] == name},
            "missing": {mark["name"] for mark in result.get("missing", ()) if mark["pool"] == name},
        }
        for host, result in results.items()
        for pool in result.get("pools", ())
        if (pool["name"], pool["state"]) == (name, "active")
    }
    advice = "on all hosts, or do not set shared."
    yield (
        _minority(pools, lambda one, other: one["definition"] == other["definition"]),
        f"Pool '{name}' has another type or target than on other hosts; use the same ones {advice}",
    )
    yield (
        _minority({host: pool for host, pool in pools.items() if name not in results[host].get("errors", {})}, _shares),
        f"Pool '{name}' is not the same storage as on other hosts; use the same storage {advice}",
    )


def _shares(one: Result, other: Result) -> bool:
    is_hidden = one["marks"] & other["missing"] or other["marks"] & one["missing"]
    return not is_hidden and one["volumes"] == other["volumes"]


def _minority(values: Mapping[str, Result], agree: Callable[[Result, Result], bool]) -> list[str]:
    """Return the hosts whose value agrees with those of at most half of the hosts."""
    return [host for host, one in values.items() if 2 * sum(agree(one, o) for o in values.values()) <= len(values)]


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"storage_faults": storage_faults}
