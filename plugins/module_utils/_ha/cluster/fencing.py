# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls of fence agents. Tests ask for the power state, and never change it."""

from __future__ import annotations

import re
import shlex
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.text import HIDDEN
from ..._failover.cib import read_cib
from ..._xml.xml import parse_xml
from .layout import Layout, refuse
from .report import AGENTS, has_agent

Device = Mapping[str, Any]
# The IDs of the devices of the collection begin with this. Other devices are never changed.
PREFIX = "kvmops-fence-"
# The agent would sleep for 2 s after each command. It polls the power state in any case.
_DEFAULTS = {"fence_ipmilan": {"power_wait": 0}}
# These agents succeed in a test, but cannot turn off a host.
_HELPERS = ("fence_kdump", "fence_heuristics_ping")
# These agents report the power of the machine itself. An outlet stays on when its machine shuts down.
BMCS = ("fence_ipmilan", "fence_redfish", "fence_ilo", "fence_idrac", "fence_imm")
_SECRETS = {"password", "passwd", "snmp_priv_passwd", "hexadecimal_kg"}
_IS_OFF, _TIMED_OUT = 2, 124
REPORTS_OFF = "it reports that the host is off, so it controls another machine"


def parameters(device: Device) -> dict[str, str]:
    """Return the parameters for the agent of a device, with its secrets."""
    values = {**_DEFAULTS.get(device["agent"], {}), **device["options"], **(device["secrets"] or {})}
    return {name: str(int(value) if isinstance(value, bool) else value) for name, value in values.items()}


def validate_device(device: Device) -> None:
    """Raise ValidationError for mistakes that can be found without the agent."""
    values, label = parameters(device), f"{device['host']}: {device['agent']}"
    if not 1 <= device["level"] <= 9:
        raise ValidationError(f"{label}: level {device['level']} is out of range; set it to between 1 and 9.")
    if not re.fullmatch(r"fence_\w+", device["agent"]):
        raise ValidationError(f"{label} is not the name of a fence agent; use one of 'pcs stonith list'.")
    for name, value in values.items():
        if name in _SECRETS and name in device["options"]:
            raise ValidationError(f"{label}: '{name}' would be logged; move it from 'options' to 'secrets'.")
        if name in ("action", "pcmk_host_list", "pcmk_host_map", "pcmk_host_check"):
            raise ValidationError(f"{label}: the cluster sets '{name}'; remove it. Select an outlet with 'plug'.")
        if not (re.fullmatch(r"[\w-]+", name) and value.isprintable()):
            raise ValidationError(f"{label}: '{name}' is invalid; use one word as name, and one line as value.")


def validate_targets(devices: Sequence[Device]) -> None:
    """Raise ValidationError if two hosts have the same BMC or outlet. Its test would succeed for both."""
    for first, second in combinations(devices, 2):
        has_one_target = first["agent"].startswith(BMCS) or {"plug", "port"} & set(first["options"])
        is_same = first["agent"] == second["agent"] and parameters(first) == parameters(second)
        if has_one_target and is_same and first["host"] != second["host"]:
            raise ValidationError(
                f"{first['host']} and {second['host']} have the same device {first['agent']}, so the wrong host would "
                "be fenced; set its address or plug for each host."
            )


def tester_of(layout: Layout, target: str) -> str:
    """Return the host that tests the devices of a host: the next one, and if possible one that is online."""
    names = list(layout.members)
    others = names[names.index(target) + 1 :] + names[: names.index(target)]
    return max(others, key=lambda name: bool(layout.members[name]["nodes"]), default=target)


def probe_devices(host: Hypervisor, layout: Layout, name: str, devices: Sequence[Device]) -> Iterator[dict[str, Any]]:
    """Yield the results of the tests that are assigned to the host `name`. `host` is an index of the members."""
    for target in (member for member in layout.members if tester_of(layout, member) == name):
        node, result = layout.nodes[target], {"host": list(layout.members).index(target)}
        own = [device for device in devices if device["host"] == target]
        for number, device in enumerate(own, 1):
            label = f"{number} ({device['agent']})"
            error = call_agent(host, device, node, layout.timeouts.fencing)
            flags = {"fences": device["agent"] not in _HELPERS, "is_wrong": error == REPORTS_OFF}
            yield {**result, "device": label, "level": device["level"], "error": error, **flags}
        # The levels of a host with devices of the collection contain no others.
        for label in other_devices(host, node) if layout.members[name]["nodes"] and not own else ():
            error = "its monitor failed" if host.run_unchecked(["stonith_admin", "--query", label])[0] else ""
            yield {**result, "device": label, "level": label, "error": error, "fences": True}


def other_devices(host: Hypervisor, node: str) -> list[str]:
    """Return the devices for a node that were created by other means."""
    listed = host.run_unchecked(["stonith_admin", "--list", node])[1].split()
    devices = read_cib(host).iterfind("configuration/resources//primitive[@class='stonith']")
    names = [device.get("id") for device in devices if device.get("type") not in _HELPERS]
    return [name for name in names if name in listed and not name.startswith(PREFIX)]


def call_agent(host: Hypervisor, device: Device, node: str, timeout: float, action: str = "") -> str:
    """Return why an action or the test fails, or "". The agent reads its parameters from stdin, as with Pacemaker."""
    program = f"{AGENTS}/{device['agent']}"
    if not has_agent(device["agent"]):
        return "the agent is not installed"
    metadata = parse_xml(host.run([program, "-o", "metadata"]).encode())
    known = metadata.xpath("parameters/parameter/@name")
    values = {name: value for name, value in parameters(device).items() if not name.startswith("pcmk_")}
    if set(values) - set(known):
        return f"the agent has no option {', '.join(sorted(set(values) - set(known)))}"
    if "port" in known and not {"plug", "port"} & set(values):
        values["port"] = node
    if metadata.xpath("actions/action[@automatic='1']"):
        return "it needs unfencing, so create it with 'pcs stonith create' instead"
    has_status = metadata.xpath("actions/action[@name='status']")
    values["action"] = action or ("status" if has_status else "monitor")
    text = "".join(f"{name}={value}\n" for name, value in values.items())
    with tempfile.NamedTemporaryFile(dir="/run", buffering=0) as file:
        file.write(text.encode())
        command = shlex.join(["env", "PYTHONWARNINGS=ignore", "timeout", str(timeout), program])
        code, out, err = host.run_unchecked(["sh", "-c", f"{command} < {shlex.quote(file.name)}"])
    if code == _TIMED_OUT:
        return f"no answer within {timeout:g} s"
    if values["action"] == "status" and code == _IS_OFF:
        return REPORTS_OFF
    output = err or out
    for secret in filter(None, (device["secrets"] or {}).values()):
        output = output.replace(str(secret), HIDDEN)
    message = " ".join(re.sub(r"(?m)^.*ERROR: ", "", output).split())[-300:]
    return (message or f"exit code {code}") if code else ""


def fencing_problems(layout: Layout) -> tuple[list[str], list[str]]:
    """Return the messages for devices that failed, and for hosts without a level in which all devices work.

    Raise ValidationError for a device of another machine. Fencing would succeed with it, while the host still runs.
    """
    results = [
        {**result, "host": list(layout.members)[result["host"]], "tester": name}
        for name, report in layout.members.items()
        for result in report.get("fence_tests", ())
    ]
    broken = {(result["host"], result["level"]) for result in results if result["error"]}
    protected = {r["host"] for r in results if r["fences"] and (r["host"], r["level"]) not in broken}
    devices = [
        f"{r['host']}: Fence device {r['device']} does not work from {r['tester']} ({r['error']}); repair the device, "
        "or correct its options."
        for r in results
        if r["error"]
    ]
    refuse(devices if any(result.get("is_wrong") for result in results) else [])
    lacking = ", ".join(name for name, report in layout.members.items() if report.get("lacks_sbd_agent"))
    if lacking:
        refuse([f"sbd cannot fence hosts, because {lacking} has no fence_sbd; install the package fence-agents-sbd."])
    unprotected = ", ".join(name for name in layout.members if name not in protected and not layout.settings["sbd"])
    message = (
        f"Without working fencing, the VMs of {unprotected} cannot be restarted safely; set kvm_ha_fence_devices for "
        "each host or kvm_ha_sbd, or accept the risk with kvm_ha_without_fencing."
    )
    return devices, [message] if unprotected else []
