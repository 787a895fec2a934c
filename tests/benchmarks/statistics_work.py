# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Measure the statistics of all running VMs, with the collection and with libvirt-python alone. Runs on a host.

Argument: the number of turns. Output: JSON with lists of durations in seconds. No method sleeps between its samples.
"""

from __future__ import annotations

import json
import sys
import time

import libvirt
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.hypervisor import connect
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.facts import read_guests
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.guest.statistics import read_statistics

# The groups from which the statistics are computed. The default of libvirt has more, and is slower.
GROUPS = (
    libvirt.VIR_DOMAIN_STATS_CPU_TOTAL
    | libvirt.VIR_DOMAIN_STATS_BALLOON
    | libvirt.VIR_DOMAIN_STATS_VCPU
    | libvirt.VIR_DOMAIN_STATS_BLOCK
    | libvirt.VIR_DOMAIN_STATS_INTERFACE
)
ACTIVE = libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE


def main() -> None:
    """Run the methods in turns, and print their durations."""
    with connect("qemu:///system") as host:
        sample = host.connection.getAllDomainStats
        names = {domain.name() for domain in host.connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)}
        works = {
            "pair": lambda: (sample(GROUPS, ACTIVE), sample(GROUPS, ACTIVE)),
            "default": lambda: sample(0, ACTIVE),
            "statistics": lambda: read_statistics(host, names, interval=0),
            "guests": lambda: read_guests(host, names, applications=True, seconds=10),
        }
        complete = sum(bool(it["disks"] and it["nics"]) for it in read_statistics(host, names, interval=0).values())
        durations: dict[str, list[float]] = {name: [] for name in works}
        for _turn in range(int(sys.argv[1])):
            for name, work in works.items():
                start = time.monotonic()
                work()
                durations[name].append(time.monotonic() - start)
    json.dump({"complete": complete, "durations": durations}, sys.stdout)


if __name__ == "__main__":
    main()
