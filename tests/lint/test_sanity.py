# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""ansible-test sanity. `make test` leaves out what takes longest; the linters include ruff and mypy."""

import pytest

from tests.lint.ansible_test import sanity, supported

# The test `import` starts Python for each file.
LIBRARIES = ("--exclude", "plugins/module_utils/", "--exclude", "plugins/plugin_utils/")


@pytest.mark.quick
def test_fast_checks(tmp_path):
    sanity(tmp_path, "--skip-test", "import", "--skip-test", "pylint")


@pytest.mark.quick
def test_import_of_plugins_with_the_oldest_python(tmp_path):
    oldest = ".".join(map(str, supported()[0].version[:2]))
    sanity(tmp_path, "--test", "import", "--python", oldest, *LIBRARIES)


def test_import_of_all_files(tmp_path):
    sanity(tmp_path, "--test", "import")


def test_pylint(tmp_path):
    sanity(tmp_path, "--test", "pylint")
