# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""kvm_host_watchdog on hosts that are containers. tests/vm_hosts tests it with real watchdogs."""

import pytest

from tests.integration.support.fixtures import HOST, assert_success

pytestmark = pytest.mark.quick


def test_container_gets_no_watchdog(run_module):
    result = assert_success(run_module(HOST, "kvm_host_watchdog", check=True))
    assert (result["changed"], result["plan"], result["watchdog"]) == (False, [], {})
