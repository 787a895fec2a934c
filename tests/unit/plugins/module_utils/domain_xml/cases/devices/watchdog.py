# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watchdog."""

from __future__ import annotations

from tests.unit.plugins.module_utils.domain_xml.cases.devices.case_types import (
    BRIDGE,
    ROOT_PORT,
    ChangedCase,
    InvalidCase,
    LiveCase,
    NewCase,
)

NEW: list[NewCase] = [
    ("watchdog", {}, "", "<watchdog model='i6300esb' action='reset'/>"),
    ("watchdog", {"model": "ib700", "action": "inject-nmi"}, "", "<watchdog model='ib700' action='inject-nmi'/>"),
]

CHANGED: list[ChangedCase] = [
    (
        "watchdog",
        {"model": "ib700", "action": "dump"},
        "<watchdog model='i6300esb' action='reset'><address type='pci' slot='1'/></watchdog>",
        ["set watchdog model i6300esb -> ib700", "set watchdog action reset -> dump"],
        "<watchdog model='ib700' action='dump'/>",
    ),
    (
        "watchdog",
        {"enabled": False},
        "<watchdog model='itco' action='reset'/><watchdog model='i6300esb' action='reset'/>",
        ["detach watchdog"],
        "<watchdog model='itco' action='reset'/>",
    ),
    (
        "watchdog",
        {"action": "pause"},
        "<watchdog model='itco' action='reset'/><watchdog model='i6300esb' action='reset'/>",
        ["set watchdog action reset -> pause"],
        "<watchdog model='itco' action='pause'/><watchdog model='i6300esb' action='pause'/>",
    ),
]

INVALID: list[InvalidCase] = []

LIVE: list[LiveCase] = [
    (
        {"watchdog": {}},
        ROOT_PORT,
        ["attach watchdog (model i6300esb, action reset) [next_boot]"],
        ["watchdog is not attached yet"],
    ),
    ({"watchdog": {}}, ROOT_PORT + BRIDGE, ["attach watchdog (model i6300esb, action reset)"], []),
    (
        {"watchdog": {"action": "pause"}},
        ROOT_PORT + BRIDGE + "<watchdog model='itco' action='reset'/>",
        ["attach watchdog (model i6300esb, action pause) [next_boot]"],
        ["watchdog is not attached yet"],
    ),
    (
        {"watchdog": {"model": "ib700"}},
        ROOT_PORT + BRIDGE,
        ["attach watchdog (model ib700, action reset) [next_boot]"],
        ["watchdog is not attached yet"],
    ),
    (
        {"watchdog": {"action": "pause"}},
        "<watchdog model='i6300esb' action='reset'/>",
        ["set watchdog action reset -> pause [next_boot]"],
        ["watchdog action is reset and will be pause"],
    ),
    (
        {"watchdog": {"enabled": False}},
        "<watchdog model='i6300esb' action='reset'><alias name='watchdog0'/></watchdog>",
        ["detach watchdog"],
        [],
    ),
    (
        {"watchdog": {"enabled": False}},
        "<watchdog model='ib700' action='reset'/>",
        ["detach watchdog [next_boot]"],
        ["watchdog is still attached"],
    ),
]
