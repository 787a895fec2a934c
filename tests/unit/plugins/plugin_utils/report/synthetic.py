# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invented reports of any size, for the tests of the formats. The same arguments give the same report."""

from __future__ import annotations

import base64
import math
import random
import struct
import zlib

from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.findings import finding
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.kinds import KINDS, SEVERITIES
from ansible_collections.kvmops.datacenter.plugins.plugin_utils._jobs.report.model import VERSION

NOW, GIB, DAY = 1798344900, 2**30, 86400
HOSTILE = ("<script>alert(1)</script>", "=cmd()", "{{ 7*7 }}", "\x1b[2J\x1b]0;title\x07", '"><img src=x onerror=f()>')
# The step and the length of each period.
HOST_PERIODS = {"day": (900, 96), "month": (4 * 3600, 180), "quarter": (DAY, 90)}
VM_PERIODS = {"day": (3600, 24), "quarter": (DAY, 90)}
_PARAMETERS = {
    "vms": ["web0001", "db0002"],
    "hosts": ["h001", "h002"],
    "names": ["first", "second"],
    "size": 40 * GIB,
    "free": 120 * GIB,
    "percent": 91.0,
    "days": 12,
    "reason": "error",
    "error": "timed out",
    "source": "history",
    "action": "start",
    "resource": "memory",
    "latest": "debian@2",
}
_OBJECTS = {"cluster": "cluster1", "host": "h001", "vm": "web0000", "pool": "shared", "template": "debian@1"}


def png(width, height, seed):
    """Return an image like a text console, in Base64."""
    chance = random.Random(seed)
    rows = []
    for _line in range(height // 4):
        text = bytes(chance.choice((0, 170)) for _column in range(chance.randrange(width)))
        rows += [b"\0" + text.ljust(width, b"\0")] * 2 + [bytes(width + 1)] * 2
    header = struct.pack(">2I5B", width, len(rows), 8, 0, 0, 0, 0)
    chunks = (b"IHDR" + header, b"IDAT" + zlib.compress(b"".join(rows)), b"IEND")
    body = b"".join(struct.pack(">I", len(data) - 4) + data + struct.pack(">I", zlib.crc32(data)) for data in chunks)
    return base64.b64encode(b"\x89PNG\r\n\x1a\n" + body).decode()


def _history(chance, periods, levels):
    def values(level, count):
        phase, gap = chance.random() * 6, chance.randrange(3 * count)
        waves = (level * (0.8 + 0.15 * math.sin(phase + at / 7) + 0.1 * chance.random()) for at in range(count))
        return [None if gap <= at < gap + 3 else round(v, 1 if level <= 100 else None) for at, v in enumerate(waves)]

    return {
        name: {
            "start": (NOW // step - count + 1) * step,
            "step": step,
            "metrics": {metric: values(level, count) for metric, level in levels.items()},
        }
        for name, (step, count) in periods.items()
    }


def _amount(total, assigned, used):
    return {"total": total, "assigned": assigned, "used": used}


def _capacity(hosts):
    return {
        "cpu": _amount(64 * hosts, 110 * hosts, 21.5 * hosts),
        "memory": _amount(512 * GIB * hosts, 330 * GIB * hosts, 270 * GIB * hosts),
        "storage": {**_amount(4000 * GIB * hosts, 4400 * GIB * hosts, 2500 * GIB * hosts), "free": 1500 * GIB * hosts},
    }


def _levels(hosts):
    rates = dict.fromkeys(("disk_read", "disk_write", "network_receive", "network_transmit"), 4e7 * hosts)
    return {"cpu_percent": 35, "memory_used": 270 * GIB * hosts, **rates}


def _host(chance, name, cluster, state, periods):
    has_answered = state in ("up", "maintenance")
    links = [("eth0", "ethernet", []), ("eth1", "ethernet", []), ("bond0", "bond", ["eth0", "eth1"])]
    links += [("bond0.20", "vlan", ["bond0"]), ("br20", "bridge", ["bond0.20"]), ("virbr0", "bridge", [])]
    facts = {"qemu": "10.0.2", "libvirt": "11.3.0", "kvm": True, "vms_running": 0}
    return {
        "name": name,
        "cluster": cluster,
        "state": state,
        **(facts if has_answered else dict.fromkeys(facts)),
        "capacity": _capacity(1) if has_answered else {key: _amount(None, None, None) for key in _capacity(1)},
        "interfaces": [
            {"name": link, "type": kind, "lower": lower, "addresses": ["192.0.2.1/24"] * (link == "br20"), "up": True}
            for link, kind, lower in links * has_answered
        ],
        "history": _history(chance, periods, _levels(1)) if has_answered else {},
    }


def _vm(chance, number, host, periods):
    state = chance.choices(("running", "stopped", "paused", "crashed", "failed"), (85, 10, 2, 2, 1))[0]
    state = "unknown" if host["state"] == "silent" else state
    runs, memory = state == "running", chance.choice((2, 4, 8, 16)) * GIB
    name, tail = f"{('web', 'app', 'db')[number % 3]}{number:04}", f"{number // 256:02x}:{number % 256:02x}"
    return {
        "name": name,
        "uuid": f"00000000-0000-4000-8000-{number:012}",
        "host": host["name"],
        "cluster": host["cluster"],
        "state": state,
        "ha": number % 4 == 0,
        "vcpus": chance.choice((1, 2, 4)),
        "memory": memory,
        "storage": 40 * GIB,
        "cpu_percent": round(chance.random() * 70, 1) if runs else None,
        "memory_used": int(memory * chance.random()) if runs else None,
        "storage_used": chance.randrange(GIB, 40 * GIB),
        "addresses": [f"10.0.{number // 250}.{number % 250 + 2}"] * runs,
        "nics": [{"mac": f"52:54:00:00:{tail}", "network": chance.choice(("default", "dmz")), "interface": None}],
        "owner": chance.choice(("ana", "li", "sam", None)),
        "project": chance.choice(("shop", "billing", "research", None)),
        "template": "debian@1",
        "tags": [name[:-4]],
        "os": chance.choice(("Debian GNU/Linux 13 (trixie)", "Windows Server 2025")) if runs else None,
        "hostname": f"{name}.example.com" if runs else None,
        "last_backup": NOW - DAY // 3,
        "screenshot": png(320, 200, number) if runs and number < 200 else None,
        "history": _history(chance, periods, {"cpu_percent": chance.randrange(5, 90), "memory_used": memory}),
    }


def _pool(chance, name, cluster, hosts, periods):
    used = chance.randrange(500, 3900) * GIB
    return {
        "name": name,
        "cluster": cluster,
        "hosts": hosts,
        "shared": name == "shared",
        "type": "dir",
        "state": "active",
        "target": f"/srv/{name}",
        "storage": _amount(4000 * GIB, 4400 * GIB, used),
        "free": 4000 * GIB - used,
        "days_until_full": chance.choice((None, 12.5, 240.0)),
        "history": _history(chance, periods, {"used": 2500 * GIB}),
    }


def _project(name, vms):
    sums = {key: sum(vm[key] or 0 for vm in vms) for key in ("vcpus", "memory", "storage", "memory_used")}
    return {
        "name": name,
        "vms": len(vms),
        "running": sum(vm["state"] == "running" for vm in vms),
        **sums,
        "cpu_used": round(sum((vm["cpu_percent"] or 0) * vm["vcpus"] / 100 for vm in vms), 2),
        "storage_used": sum(vm["storage_used"] for vm in vms),
    }


def _findings():
    found = []
    for name, kind in KINDS.items():
        parameters = {key: value for key, value in _PARAMETERS.items() if f"{{{key}}}" in kind.message + kind.cure}
        found.append(finding(name, _OBJECTS.get(kind.object_type, "project shop"), "cluster1", "h001", **parameters))
    return sorted(found, key=lambda item: SEVERITIES.index(item["severity"]))


def synthetic_report(hosts=6, vms=40, history=True, hostile=False):
    """Return a report with one finding of each kind. From six hosts on, one is silent, one off, one in maintenance."""
    chance, size = random.Random(0), 3 if hosts < 20 else 10
    own, of_vms = (HOST_PERIODS, VM_PERIODS) if history else ({}, {})
    states = {3: "maintenance", 4: "silent", 5: "off"}
    all_hosts = [
        _host(chance, f"h{at + 1:03}", f"cluster{at // size + 1}", states.get(at, "up"), own) for at in range(hosts)
    ]
    used = [host for host in all_hosts if host["state"] in ("up", "silent")]
    all_vms = [_vm(chance, number, used[number % len(used)], of_vms) for number in range(vms)]
    for vm, text in zip(all_vms, HOSTILE * hostile, strict=False):
        vm.update(name=text, hostname=text, os=text, owner=text, project=text, tags=[text])
    answered = [host for host in all_hosts if host["qemu"]]
    for host in answered:
        host["vms_running"] = sum(vm["host"] == host["name"] and vm["state"] == "running" for vm in all_vms)
    members = {}
    for host in all_hosts:
        members.setdefault(host["cluster"], []).append(host["name"])
    names = list(members)
    change = {"kind": "vm", "type": "changed", "option": "vcpus", "expected": "4", "actual": "2"}
    change["summary"] = "set vcpus 2 -> 4"
    return {
        "version": VERSION,
        "time": NOW,
        "findings": _findings() + [finding("vm_crashed", text, "cluster1", "h001") for text in HOSTILE * hostile],
        "data_centers": [
            {"name": name, "clusters": part} for name, part in (("east", names[::2]), (None, names[1::2])) if part
        ],
        "clusters": [
            {
                "name": name,
                "hosts": members[name],
                "capacity": _capacity(len(members[name])),
                "ha": True,
                "quorum": True,
                "survives_host_loss": (True, False, None)[at % 3],
                "history": _history(chance, own, _levels(len(members[name]))),
            }
            for at, name in enumerate(names)
        ],
        "hosts": all_hosts,
        "vms": all_vms,
        "pools": [_pool(chance, "shared", name, members[name], own) for name in names]
        + [_pool(chance, "default", host["cluster"], [host["name"]], own) for host in answered],
        "networks": [
            {"name": name, "host": host["name"], "cluster": host["cluster"], "state": "active", **network}
            for host in answered
            for name, network in (
                ("default", {"mode": "nat", "bridge": "virbr0", "addresses": ["192.168.122.1/24"]}),
                ("dmz", {"mode": "bridge", "bridge": "br20", "addresses": []}),
            )
        ],
        "projects": [
            _project(name, [vm for vm in all_vms if vm["project"] == name])
            for name in dict.fromkeys(vm["project"] for vm in all_vms)
        ],
        "quotas": [
            {"key": "project", "name": "shop", "resource": resource, "limit": limit, "used": use, "complete": True}
            for resource, limit, use in (("memory", 100 * GIB, 91 * GIB), ("vms", 50, 12))
        ],
        "events": [
            {
                "time": NOW - 700 * at,
                "host": vm["host"],
                "vm": vm["name"],
                "kind": "lifecycle",
                "event": "started" if at % 7 else "crashed",
                "severity": "info" if at % 7 else "critical",
                "detail": "booted" if at % 7 else "panicked",
            }
            for at, vm in enumerate(all_vms[:200])
        ],
        "drift": {
            "version": 1,
            "status": "incomplete",
            "hosts": [host["name"] for host in all_hosts],
            "differences": [{**change, "name": vm["name"], "host": vm["host"]} for vm in all_vms[:5]],
            "accepted": [],
            "off": [],
            "unknown": [{"host": "h005", "name": "", "reason": "did not answer"}],
        },
    }
