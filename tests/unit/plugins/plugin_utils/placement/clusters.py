# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random clusters as options of kvm_placement, and a check of results that shares no code with the planner."""

from __future__ import annotations

from itertools import combinations, groupby
from random import Random


def small_cluster(seed, fill=(0.5, 1.0), placed=False, rules=True):
    """Return 2 to 6 unequal hosts with VMs for a share of their memory. `placed` VMs have random hosts with room."""
    random = Random(seed)
    hosts = [
        {"name": f"h{number}", "memory": f"{random.choice((32, 48, 64, 96))}GiB", "cpus": random.choice((16, 24, 32))}
        for number in range(random.randint(2, 6))
    ]
    free = {host["name"]: gib(host) for host in hosts}
    left, vms = sum(free.values()) * random.uniform(*fill), []
    while left >= 2 and len(vms) < 24:
        size = random.choice([size for size in (2, 4, 6, 8, 12, 16, 20, 24, 30) if size <= left])
        vm = {"name": f"vm{len(vms):02}", "memory": f"{size}GiB", "vcpus": random.choice((1, 2, 4, 8))}
        vm["cpu_usage"] = random.choice((5, 10, 30, 60))
        room = [name for name in free if free[name] >= size]
        if placed and room:
            vm["host"] = random.choice(room)
            free[vm["host"]] -= size
        vms += [vm] if room else []
        left -= size
    affinity = [
        random_rule(random, hosts, vms) for _rule in range(random.randint(0, 3) if rules and len(vms) > 1 else 0)
    ]
    return {"hosts": hosts, "vms": vms, "affinity": affinity}


def random_rule(random, hosts, vms):
    kind = random.choice(("together", "apart", "apart", "on_hosts", "not_on_hosts"))
    rule = {"type": kind, "vms": [vm["name"] for vm in random.sample(vms, 2)]}
    names = [host["name"] for host in random.sample(hosts, random.randint(1, len(hosts) - 1))]
    return {**rule, "hosts": names} if kind.endswith("hosts") else rule


def large_cluster(count, placed):
    """Return `count` VMs for a tenth as many hosts, with networks, pools, and a rule for every fifth VM.

    If they are `placed`, half of the hosts have three times the VMs of the others.
    """
    random = Random(count)
    pools = [{"name": "shared", "shared": True, "free": "1PiB"}, {"name": "local", "free": "4TiB"}]
    hosts = [
        {"name": f"h{number}", "memory": f"{random.choice((192, 256, 384))}GiB", "cpus": 64, "pools": pools}
        | {"networks": ["lan", "dmz"][: 1 + (number % 4 > 0)]}
        for number in range(count // 10)
    ]
    vms = [
        {"name": f"vm{number}", "memory": f"{random.choice((2, 4, 8, 16))}GiB", "vcpus": random.choice((1, 2, 4, 8))}
        | {"networks": [random.choice(("lan", "lan", "dmz"))], "tags": [f"app{number // 4}"]}
        | {"disks": [{"pool": random.choice(("shared", "shared", "local")), "size": "40GiB"}]}
        for number in range(count)
    ]
    for vm in vms if placed else ():
        vm["host"] = random.choices(hosts, [1, 3] * (len(hosts) // 2))[0]["name"]
    rules = [
        {"type": "apart", "vms": [f"tag_app{number}"], "hard": number % 2 == 0} for number in range(0, count // 4, 5)
    ]
    return {"hosts": hosts, "vms": vms, "affinity": rules}


def gib(entry):
    return int(entry["memory"].removesuffix("GiB"))


def cpu(vm):
    """Return the percent of one CPU that a VM uses."""
    return vm["vcpus"] * vm["cpu_usage"]


def shares(options, placement):
    """Return the percentages of memory and CPU time of each host."""
    found = {}
    for host in options["hosts"]:
        vms = [vm for vm in options["vms"] if placement.get(vm["name"]) == host["name"]]
        found[host["name"]] = 100 * sum(map(gib, vms)) / gib(host), sum(map(cpu, vms)) / host["cpus"]
    return found


def spread(options, placement):
    loads = [max(pair) for pair in shares(options, placement).values()]
    return max(loads) - min(loads)


def violations(options, placement):
    """Return the hosts above a capacity, and the breaches of hard rules."""
    found = set()
    for name, (memory, load) in shares(options, placement).items():
        found |= {(what, name) for what, is_over in (("memory", memory > 100), ("cpu", load > 80)) if is_over}
    for number, rule in enumerate(rule for rule in options["affinity"] if rule.get("hard", True)):
        vms = [name for name in rule["vms"] if name in placement]
        if "hosts" in rule:
            found |= {(number, vm) for vm in vms if (placement[vm] in rule["hosts"]) != (rule["type"] == "on_hosts")}
        else:
            is_together = rule["type"] == "together"
            found |= {(number, a, b) for a, b in combinations(vms, 2) if (placement[a] == placement[b]) != is_together}
    return found


def states(options, moves):
    """Yield the placement before the moves, and after each step."""
    placement = {vm["name"]: vm["host"] for vm in options["vms"]}
    yield dict(placement)
    for _step, together in groupby(moves, key=lambda move: move["step"]):
        for move in together:
            assert placement[move["vm"]] == move["from"]
            placement[move["vm"]] = move["to"]
        yield dict(placement)


def moved(options, placement):
    """Return the options of the next run."""
    return {**options, "vms": [{**vm, "host": placement[vm["name"]]} for vm in options["vms"]]}
