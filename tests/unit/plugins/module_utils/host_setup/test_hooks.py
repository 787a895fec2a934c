# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Invalid hooks. The integration tests run valid ones."""

from __future__ import annotations

import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._core.errors import ValidationError
from ansible_collections.kvmops.datacenter.plugins.module_utils._host.setup.hooks import hook_text

HOOK = {"name": "a", "events": ["after_stop"], "script": "#!/bin/sh\ntoken=hunter2", "timeout": 30}


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"name": "../qemu"}, "the name is invalid"),
        ({"name": "my hook"}, "the name is invalid"),
        ({"events": ["before_stop"]}, "libvirt has no event before a VM stops"),
        ({"events": ["started"]}, "choose from before_start"),
        ({"events": []}, "events is empty"),
        ({"timeout": 0}, "timeout 0 is out of range"),
        ({"script": "/usr/local/bin/hunter2"}, "does not begin with #!"),
        ({"script": "#!/usr/bin/env missing\nhunter2"}, "the interpreter missing does not exist"),
        ({"script": "#!/missing/ruby\nhunter2"}, "the interpreter /missing/ruby does not exist"),
    ],
)
def test_invalid_hook(options, message):
    with pytest.raises(ValidationError, match=message) as error:
        hook_text([{**HOOK, **options}])
    assert "hunter2" not in str(error.value)


def test_name_is_unique():
    with pytest.raises(ValidationError, match="Hook 'a' is set more than once"):
        hook_text([HOOK, HOOK])


def test_script_from_windows_is_accepted():
    assert "run a after_stop 30" in hook_text([{**HOOK, "script": "\ufeff#!/bin/sh\r\ntrue\r\n"}])
