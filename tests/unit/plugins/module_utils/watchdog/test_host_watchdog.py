# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The choice of a watchdog, and the changes of watchdog and sbd that are rejected."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._ha.watchdog import devices, sbd, spec

TCO = devices.Watchdog("iTCO_wdt", "iTCO_wdt", "/dev/watchdog0")
ILO = devices.Watchdog("HPE iLO", "hpwdt", "/dev/watchdog1")
IPMI, SOFTDOG = devices.Watchdog("IPMI", "ipmi_watchdog"), devices.Watchdog("Software Watchdog", "softdog")
LOCKED = replace(TCO, nowayout=True, owner="systemd")
DISK = "/dev/disk/by-id/a"
SBD = sbd.Sbd("iTCO_wdt", 20, (), "kvm1")
BMC, FIRST, SECOND = {"sys/class/ipmi/ipmi0/dev": ""}, "sys/class/watchdog/watchdog0", "sys/class/watchdog/watchdog1"
OPENED = {"proc/7/fd/3": "/dev/watchdog", "proc/7/comm": "wdmd"}


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, [SOFTDOG]),
        (BMC, [IPMI, SOFTDOG]),
        (
            {**BMC, **OPENED, "sys/module/ipmi_watchdog/parameters/nowayout": "Y"},
            [replace(IPMI, path="/dev/watchdog", owner="wdmd", nowayout=True), SOFTDOG],
        ),
        (
            {**BMC, **OPENED, f"{FIRST}/identity": "iTCO_wdt", f"{FIRST}/device/driver/module": "/module/iTCO_wdt"},
            [replace(TCO, owner="wdmd"), SOFTDOG],
        ),
        (
            {f"{FIRST}/identity": SOFTDOG.identity, f"{SECOND}/identity": ILO.identity, f"{SECOND}/max_timeout": "9"},
            [replace(ILO, driver="", max_timeout=9), replace(SOFTDOG, path="/dev/watchdog0")],
        ),
    ],
)
def test_detection(tmp_path: Path, files: dict[str, str], expected: list[devices.Watchdog]) -> None:
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        if content.startswith("/"):
            (tmp_path / name).symlink_to(content)
        else:
            (tmp_path / name).write_text(f"{content}\n")
    assert devices.read_watchdogs(str(tmp_path)) == expected


@pytest.mark.parametrize(
    ("requested", "watchdogs", "previous", "index"),
    [
        ("auto", [TCO, ILO], "", 0),
        ("auto", [TCO, replace(ILO, owner="sbd")], "", 1),
        ("auto", [TCO, ILO], ILO.identity, 1),
        ("auto", [TCO, ILO], "replaced hardware", 0),
        ("/dev/watchdog1", [TCO, ILO], "", 1),
        ("/dev/watchdog1", [TCO, ILO], TCO.identity, 0),
        ("/dev/watchdog", [ILO, TCO], "", 1),
        ("softdog", [IPMI, SOFTDOG], "", 1),
        ("ipmi", [IPMI, SOFTDOG], "", 0),
    ],
)
def test_choice(requested: str, watchdogs: list[devices.Watchdog], previous: str, index: int) -> None:
    assert devices.choose_watchdog(requested, watchdogs, previous) is watchdogs[index]


@pytest.mark.parametrize("requested", ["ipmi", "/dev/watchdog7", "/dev/null", ""])
def test_missing_watchdog(requested: str) -> None:
    with pytest.raises(ValidationError, match=r"found: /dev/watchdog0 \(iTCO_wdt\)\); "):
        devices.choose_watchdog(requested, [TCO, SOFTDOG])


@pytest.mark.parametrize(
    ("chosen", "owner", "other", "error"),
    [
        (None, "systemd", LOCKED, "this change would reset"),
        (ILO, "systemd", LOCKED, "this change would reset"),
        (LOCKED, "sbd", LOCKED, "each stop of the cluster"),
        (replace(TCO, owner="wdmd"), "sbd", ILO, "in use by wdmd"),
        (replace(TCO, max_timeout=19), "sbd", ILO, "at most 19"),
    ],
)
def test_rejected_handover(chosen: devices.Watchdog | None, owner: str, other: devices.Watchdog, error: str) -> None:
    with pytest.raises(ValidationError, match=error):
        devices.check_handover(chosen, owner, 20, [other])


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"watchdog_timeout": 4}, "choose 5 to"),
        ({"msgwait": 39}, "choose 40 to"),
        ({"msgwait": 50, "start_delay": 49}, "choose 50 to"),
        ({"device": "none"}, "requires a watchdog"),
        ({"sbd": False, "disks": [DISK]}, "sbd is off"),
        ({"disks": [DISK] * 4}, "at most 3"),
        ({"disks": ["/dev/sdb"]}, "not a persistent name"),
        ({"disks": [f"{DISK};b"]}, "not a persistent name"),
        ({"node": "a -W"}, "node name"),
    ],
)
def test_invalid_options(options: dict[str, Any], error: str) -> None:
    defaults = {name: option.get("default") for name, option in spec.watchdog_options().items()}
    with pytest.raises(ValidationError, match=error):
        spec.read_spec({**defaults, "sbd": True, **options})


def test_settings_are_read_back_and_keep_other_options() -> None:
    desired = replace(SBD, disks=(DISK, f"{DISK}b"))
    values = sbd.sbd_settings(desired, 'SBD_OPTS="-n old -v"\n', "/dev/watchdog", 60)
    assert values["SBD_OPTS"] == '"-v -n kvm1"'
    assert sbd.parse_sbd("".join(f"{name}={value}\n" for name, value in values.items()), SBD.watchdog) == desired


@pytest.mark.parametrize("desired", [None, replace(SBD, timeout=21), replace(SBD, disks=(DISK,))])
def test_the_cluster_relies_on_the_current_settings(desired: sbd.Sbd | None) -> None:
    cib = '<nvpair id="a" name="stonith-watchdog-timeout" value="40s"/>'
    sbd.check_stopped(cib, SBD)
    sbd.check_stopped(cib.replace("40s", "0"), desired)
    with pytest.raises(ValidationError, match="has stonith-watchdog-timeout=40; start it"):
        sbd.check_stopped(cib, desired)
    with pytest.raises(ValidationError, match=r"while the cluster runs; .* 'systemctl stop pacemaker'"):
        sbd.check_running(SBD, desired)
