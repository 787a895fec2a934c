# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU sets."""

from __future__ import annotations

import re

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._domain.properties.fields import (
    cpu_map,
    format_cpuset,
    parse_cpuset,
)


@pytest.mark.parametrize(
    ("text", "normalized"),
    [("0", "0"), ("3,1,2", "1-3"), ("0-3,^2", "0-1,3"), ("0-7,^2-5", "0-1,6-7"), (" 1 , 2 ", "1-2"), ("5,5", "5")],
)
def test_normalize_cpuset(text: str, normalized: str) -> None:
    assert format_cpuset(parse_cpuset(text)) == normalized


@pytest.mark.parametrize("text", ["", "a", "1-", "3-1", "^1", "1,,2", "0,^0", "16384"])
def test_invalid_cpuset(text: str) -> None:
    with pytest.raises(ValueError, match="^" + re.escape(text) + "$"):
        parse_cpuset(text)


def test_cpu_map() -> None:
    assert cpu_map("0,2-3") == (True, False, True, True)
