# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Markers for some cases of a parametrized test."""

import pytest


def marked(values, marker, *chosen):
    """Return the values for `parametrize`, of which the chosen ones have a marker."""
    assert all(value in values for value in chosen), chosen
    return [pytest.param(value, marks=marker if value in chosen else ()) for value in values]
