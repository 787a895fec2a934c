# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unit tests do not reach the files of this machine."""

from __future__ import annotations

import glob
import io
import os
from pathlib import Path

import pytest


@pytest.mark.parametrize("name", ["first", "second"])
def test_each_test_has_an_empty_host(host_files, name):
    assert not os.path.exists("/etc/passwd")
    assert os.listdir("/etc") == []
    Path("/etc", name).write_text("text")
    assert (host_files.root / "etc" / name).read_text() == "text"
    assert glob.glob("/etc/*") == [f"/etc/{name}"]
    assert [file.name for file in Path("/etc").glob("*")] == [name]


def test_function_that_is_not_redirected_fails_the_test():
    with pytest.raises(pytest.fail.Exception, match="open has reached /etc/os-release of this machine"):
        io.FileIO("/etc/os-release")
