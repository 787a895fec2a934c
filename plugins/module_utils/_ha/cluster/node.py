# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files and services of one node."""

from __future__ import annotations

import glob
import inspect
import json
import math
import os
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._core.plan import Change
from ..._core.text import HIDDEN
from ..._failover.cib import child, set_values
from ..._failover.corosync import CONFIG, KEY, nodes_of, parse_config
from ..._failover.member import AGENT
from ..._libvirt import vm_record
from ..._libvirt.cluster_records import MEMBER_FILE
from ..._system.commands import (
    JOURNAL,
    RELOAD_SYSTEMD,
    RunCommands,
    activated,
    begin,
    plan_started,
    plan_stopped,
    read_units,
    systemctl,
)
from ..._system.files import WriteFile, changed_file, deleted_files, managed_file, read_text
from ..._xml.xml import parse_xml, to_xml
from .layout import Layout
from .quorum_device import delete_certificate
from .report import CIB_DIRECTORY, Report
from .resources import SETUP_PROPERTIES

_TIMER, _QDEVICE = "kvmops-ha-cleanup.timer", "corosync-qdevice"
_LIBRARY = f"{os.path.dirname(AGENT)}/vm_record.py"
_ORDER_FILE = "/etc/systemd/system/pacemaker.service.d/kvmops.conf"
_DELAY_FILE = "/etc/systemd/system/corosync.service.d/kvmops-delay.conf"
_UNITS = {
    "/etc/systemd/system/kvmops-ha-cleanup.service": (
        "[Unit]",
        "Description=Remove definitions of VMs that the cluster has started on other hosts",
        "[Service]",
        "Type=oneshot",
        f"ExecStart={AGENT} cleanup",
        "LogLevelMax=notice",
    ),
    f"/etc/systemd/system/{_TIMER}": (
        "[Timer]",
        "OnActiveSec=5",
        "OnUnitInactiveSec=5",
        "AccuracySec=1",
        "[Install]",
        "WantedBy=timers.target",
    ),
}


class _WriteKey(WriteFile):
    @property
    def difference(self) -> tuple[str, Any, Any]:
        return self.path, None, HIDDEN


class _CreateCib(WriteFile):
    """Create the first CIB. Pacemaker would wait 20 s for a running cluster, and try to fence hosts that start late."""

    def apply(self, host: Hypervisor) -> None:
        cib = parse_xml(host.run(["cibadmin", "--empty"]))
        properties = child(cib.find("configuration/crm_config"), "cluster_property_set", SETUP_PROPERTIES)
        set_values(properties, {"dc-deadtime": "2s", "startup-fencing": False})
        WriteFile(self.path, "", to_xml(cib), mode=0o600).apply(host)
        shutil.chown(self.path, "hacluster", "haclient")


def plan_configuration(host: Hypervisor, layout: Layout, report: Report, key: bytes, agent: str) -> Iterator[Change]:
    """Yield the changes of the files of a member. corosync.conf is the last one, because it identifies a member."""
    yield from _plan_agent(host, layout, report, agent)
    if not report["config"]:
        yield from _plan_reset(host)
    if not layout.leader["config"]:
        yield _CreateCib(f"{CIB_DIRECTORY}/cib.xml", "", "")
    if needs_key(layout, report):
        if not key:
            raise ValidationError(f"{report['name']}: 'key' is missing; set it to the result of the phase 'key'.")
        if report["is_running"] and not report["nodes"] and layout.leader["nodes"]:
            # It has started with a wrong key. Without quorum, it runs no VMs.
            yield from systemctl("stop", ["pacemaker", "corosync"])
        yield _WriteKey(KEY, "", key.decode("utf-8", "surrogateescape"), mode=0o400)
    text = layout.config.text()
    if report["config"] != text:
        yield from [begin("corosync")] if report["is_running"] else []
        before, after = (c.find("quorum").find("device") for c in (parse_config(report["config"]), layout.config))
        yield from [begin(_QDEVICE)] if before.values and after.values and before != after else []
        yield WriteFile(CONFIG, read_text(CONFIG), text)


def needs_key(layout: Layout, report: Report) -> bool:
    """Return True if a member lacks the key. An adopted cluster may have none."""
    return not report["key_hash"] and bool(layout.leader["key_hash"] or not layout.leader["config"])


def _plan_agent(host: Hypervisor, layout: Layout, report: Report, agent: str) -> Iterator[Change]:
    directory = report["directory"]
    if not os.path.isdir(directory):
        yield RunCommands(f"create the shared directory {directory}", [["mkdir", "-p", "--mode=700", directory]])
    yield from changed_file(_LIBRARY, inspect.getsource(vm_record))
    yield from changed_file(AGENT, f"#!{sys.executable}\n{agent}", mode=0o755)
    # Hosts that are not part of this run keep their entries.
    known = {**layout.leader["peers"], **{layout.nodes[name]: other["peer"] for name, other in layout.members.items()}}
    peers = {node: known[node] for node in nodes_of(layout.config) if node in known}
    member = {"node": layout.nodes[report["name"]], "directory": directory, "peers": peers}
    yield from changed_file(MEMBER_FILE, json.dumps(member, indent=2, sort_keys=True) + "\n")
    # systemd ignores the directories that are not mount points. With Requires, a restart of libvirt would stop the VMs.
    parents = map(str, Path(directory or "/ha").parents)
    order = (
        "[Unit]",
        "Wants=virt-guest-shutdown.target",
        "After=libvirtd.service virtqemud.service virtlockd.service libvirt-guests.service virt-guest-shutdown.target",
        f"After=remote-fs.target {host.run(['systemd-escape', '--path', '--suffix=mount', *parents]).strip()}",
    )
    units = {**_UNITS, _ORDER_FILE: order, _DELAY_FILE: _start_delay(layout)}
    files = [change for path, lines in units.items() for change in managed_file(path, lines)]
    yield from activated("systemd", files, RELOAD_SYSTEMD)


def _start_delay(layout: Layout) -> tuple[str, ...]:
    """Return the settings that keep a host away after its boot, until the others have noticed that it was gone.

    Otherwise, it can receive the result of its own fencing, and Pacemaker stops there for good.
    """
    seconds = math.ceil(layout.timeouts.token + layout.timeouts.consensus)
    wait = f"while [ $$(ps -o etimes= -p 1) -lt {seconds} ]; do sleep 1; done"
    return "[Service]", f"ExecStartPre=/bin/sh -c '{wait}'", f"TimeoutStartSec={seconds + 90}"


def _plan_reset(host: Hypervisor) -> Iterator[Change]:
    """Stop the cluster on this host, and delete its copy of the CIB."""
    for unit in ("pacemaker", _QDEVICE, "corosync"):
        yield from plan_stopped(host, unit)
    yield from deleted_files(*sorted(glob.glob(f"{CIB_DIRECTORY}/cib*")))


def plan_leave(host: Hypervisor, report: Report) -> Iterator[Change]:
    """Yield the changes of a host that leaves the cluster. Packages and the shared directory are kept."""
    if report["config"]:
        yield from _plan_reset(host)
    yield from delete_certificate()
    yield from plan_stopped(host, _TIMER)
    yield from activated("systemd", deleted_files(*_UNITS, _ORDER_FILE, _DELAY_FILE), RELOAD_SYSTEMD)
    yield from deleted_files(MEMBER_FILE, AGENT, _LIBRARY, f"{JOURNAL}/corosync")
    yield from deleted_files(KEY, CONFIG) if report["config"] else ()


def plan_start(host: Hypervisor, layout: Layout) -> Iterator[Change]:
    """Yield the changes that activate the files. The units are enabled, so that a fenced host joins again."""
    commands = [["corosync-cfgtool", "-R"]] if read_units(host, "corosync")[0].is_active else []
    yield from activated("corosync", [], RunCommands("reload Corosync", commands))
    yield from activated(_QDEVICE, [], RunCommands(f"restart {_QDEVICE}", [["systemctl", "try-restart", _QDEVICE]]))
    if not layout.has_quorum_device:
        yield from plan_stopped(host, _QDEVICE)
        yield from delete_certificate()
    yield from plan_started(host, "corosync", *([_QDEVICE] if layout.has_quorum_device else []), "pacemaker", _TIMER)
