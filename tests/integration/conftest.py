# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures of the tests that run modules on the lab hosts."""

from __future__ import annotations

from tests.integration.support.cpu_time import fake_cpu_time
from tests.integration.support.fixtures import lab, name_prefix, post_copy_allowed, prepared_host, run_module
from tests.integration.support.inventories import run_ansible
from tests.integration.support.saved_modules import saved_modules
from tests.integration.support.vms import vm

__all__ = [
    "fake_cpu_time",
    "lab",
    "name_prefix",
    "post_copy_allowed",
    "prepared_host",
    "run_ansible",
    "run_module",
    "saved_modules",
    "vm",
]
