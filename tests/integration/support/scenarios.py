# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role of docs/molecule.md."""

from __future__ import annotations

import re

import yaml

from tools.docs_check import FENCE
from tools.pages import ROOT


def write_role(directory, *changes):
    """Write the files of the page. Each change is for one of its instances, and the others are left out."""
    for block in FENCE.finditer((ROOT / "docs/molecule.md").read_text()):
        for name in re.findall(r'file="(.+)"', block["info"]):
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(block["body"])
    file = directory / "molecule/default/molecule.yml"
    scenario = yaml.safe_load(file.read_text())
    scenario["platforms"] = [{**entry, **change} for entry, change in zip(scenario["platforms"], changes, strict=False)]
    file.write_text(yaml.safe_dump(scenario))
    return directory
