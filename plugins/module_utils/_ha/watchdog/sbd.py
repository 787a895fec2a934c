# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of the sbd daemon. It starts and stops only together with Corosync."""

from __future__ import annotations

import os
import re
from dataclasses import dataclass

from ..._core.errors import ValidationError
from ..._core.hypervisor import Hypervisor
from ..._system.settings import setting

PROPERTY = "stonith-watchdog-timeout"
# Pacemaker must have stopped on all hosts before quorum is lost. 'pcs cluster stop --all' would need pcsd.
STOP_CLUSTER = (
    "use these steps, during which the VMs continue to run. 1. On one host: 'crm_attribute -n maintenance-mode -v "
    f"true' and 'crm_attribute -n {PROPERTY} -D'. 2. On all hosts: 'systemctl stop pacemaker'. 3. Only then, on all "
    "hosts: 'systemctl stop corosync'. 4. {then}. 5. On one host: 'crm_attribute -n maintenance-mode -v false'."
)
_NODE_OPTION = re.compile(r"(?:^|\s)-n\s*(\S+)")


@dataclass(frozen=True)
class Sbd:
    """The settings that cannot change while sbd runs. `watchdog` is an identity, and `timeout` is in seconds."""

    watchdog: str
    timeout: int
    disks: tuple[str, ...]
    node: str

    def __str__(self) -> str:
        return f"on ({', '.join([f'node {self.node}', self.watchdog, f'{self.timeout} s', *self.disks])})"


def _value(text: str, name: str) -> str:
    return (setting(text, name) or "").strip("\"'")


def parse_sbd(text: str, watchdog: str) -> Sbd:
    """Return the settings in the configuration file of sbd."""
    node = _NODE_OPTION.search(_value(text, "SBD_OPTS"))
    timeout = re.match(r"\d+", _value(text, "SBD_WATCHDOG_TIMEOUT"))
    disks = tuple(sorted(_value(text, "SBD_DEVICE").replace(";", " ").split()))
    return Sbd(watchdog, int(timeout[0]) if timeout else 5, disks, node[1] if node else os.uname().nodename.lower())


def sbd_settings(sbd: Sbd, text: str, device: str, start_delay: int) -> dict[str, str]:
    """Return the values for the configuration file with the content `text`. Other options of the daemon are kept."""
    options = f"{_NODE_OPTION.sub('', _value(text, 'SBD_OPTS'))} -n {sbd.node}".strip()
    return {
        "SBD_DEVICE": f'"{";".join(sbd.disks)}"',
        "SBD_WATCHDOG_DEV": device,
        "SBD_WATCHDOG_TIMEOUT": str(sbd.timeout),
        "SBD_DELAY_START": str(start_delay),
        "SBD_PACEMAKER": "yes",
        "SBD_OPTS": f'"{options}"',
    }


def check_running(current: Sbd | None, desired: Sbd | None) -> None:
    """Raise ValidationError if the settings of a running cluster differ. None means that sbd is off."""
    if current != desired:
        raise ValidationError(
            f"sbd cannot change from {current or 'off'} to {desired or 'off'} while the cluster runs; keep the "
            f"current settings, or {STOP_CLUSTER.format(then='Run the play again')}"
        )


def check_stopped(cib: str, desired: Sbd | None) -> None:
    """Raise ValidationError if the saved CIB relies on a reset that the new settings do not guarantee."""
    pair = re.search(rf'<nvpair(?=[^>]* name="{PROPERTY}")[^>]* value="(-?\d+)', cib)
    seconds = int(pair[1]) if pair else 0
    if seconds and (desired is None or desired.disks or 0 < seconds < 2 * desired.timeout):
        raise ValidationError(
            f"sbd cannot change to {desired or 'off'}, because the stopped cluster has {PROPERTY}={seconds}; start it "
            f"with 'pcs cluster start' on all hosts, and {STOP_CLUSTER.format(then='Run the play again')}"
        )


def read_slots(host: Hypervisor, disk: str) -> list[str]:
    """Return the names of the nodes that have used a disk."""
    return re.findall(r"^\d+\t(\S+)", host.run(["sbd", "-d", disk, "list"]), re.MULTILINE)
