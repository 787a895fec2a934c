# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One browser for all tests of the page. They need no lab."""

from __future__ import annotations

import pytest

from tests.integration.support.browser import chromium
from tests.integration.support.report_page import Page


@pytest.fixture(scope="session")
def page(tmp_path_factory):
    with chromium(tmp_path_factory.mktemp("chromium")) as browser:
        yield Page(browser)
