# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd units of the sampler and the event service."""

from __future__ import annotations

import os

from ..._system.programs import PYTHON
from .database import NAME, TIMER_FILE

PROGRAM = f"/usr/local/lib/{NAME}.pyz"
TIMER, SAMPLER, LISTENER = os.path.basename(TIMER_FILE), "kvmops-sample.service", "kvmops-events.service"
FILES = {name: f"{os.path.dirname(TIMER_FILE)}/{name}" for name in (TIMER, SAMPLER, LISTENER)}
# systemd ignores this key of the timer. It tells the next run which link to remove.
LINK_KEY = "X-MetricsLink"
# Neither service requires libvirt, so that its restart does not stop them.
_AFTER = "After=libvirtd.service virtqemud.service"
# The sampler needs the network namespace of the host for its counters, and all directories for the sizes of pools.
_SERVICE = (
    f"StateDirectory={NAME}",
    "StateDirectoryMode=0700",
    "SyslogLevel=warning",
    "CapabilityBoundingSet=CAP_DAC_READ_SEARCH",
    "NoNewPrivileges=yes",
    "RestrictAddressFamilies=AF_UNIX",
    "ProtectSystem=full",
    "SystemCallFilter=@system-service",
    "SystemCallErrorNumber=EPERM",
    "MemoryMax=512M",
)


def unit_lines(max_size: int, link: str) -> dict[str, list[str]]:
    """Return the lines of each unit."""
    return {
        TIMER: [
            *("[Unit]", "Description=Sample the host and its VMs each minute", f"{LINK_KEY}={link}"),
            *("[Timer]", "OnCalendar=minutely", "AccuracySec=1s", "[Install]", "WantedBy=timers.target"),
        ],
        SAMPLER: [
            *("[Unit]", "Description=Sample the host and its VMs", _AFTER, "StartLimitIntervalSec=0", "[Service]"),
            *("Type=oneshot", f"ExecStart={PYTHON} {PROGRAM} sample {max_size}", "SyslogIdentifier=kvmops-sample"),
            *(f"RuntimeDirectory={NAME}", "RuntimeDirectoryPreserve=yes", "LogLevelMax=notice", *_SERVICE),
        ],
        LISTENER: [
            *("[Unit]", "Description=Record the events of VMs", _AFTER, "StartLimitIntervalSec=0"),
            # At a shutdown, the order is reversed, so the service still sees the VMs stop.
            *("Before=libvirt-guests.service", "[Service]", f"ExecStart={PYTHON} {PROGRAM} listen {max_size}"),
            *("SyslogIdentifier=kvmops-events", "Restart=always", "RestartSec=5", *_SERVICE),
            *("[Install]", "WantedBy=multi-user.target"),
        ],
    }
