# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the tests import this checkout as ansible_collections.kvmops.datacenter."""

from __future__ import annotations

import gc
import os
import sys

import pytest
from ansible.utils.collection_loader._collection_finder import _AnsibleCollectionFinder

from tests.integration.support.control_node import OPTIONS, control_node
from tools.link import link_collection

__all__ = ["control_node"]


def unload_collections() -> None:
    """Remove modules of collections that were loaded from other locations."""
    for name in [m for m in sys.modules if m.partition(".")[0] == "ansible_collections"]:
        del sys.modules[name]


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options that several directories use."""
    parser.addoption("--fault-seed", type=int, default=0, help="seed of the moments at which runs are killed")
    for name, text in OPTIONS.items():
        parser.addoption(name, action="store_true", help=text)


def pytest_configure() -> None:
    """Put the checkout first on the collections path of this process and its child processes."""
    path = str(link_collection())
    others = [p for p in os.environ.get("ANSIBLE_COLLECTIONS_PATH", "").split(os.pathsep) if p and p != path]
    paths = [path, *others]
    os.environ["ANSIBLE_COLLECTIONS_PATH"] = os.pathsep.join(paths)
    unload_collections()
    _AnsibleCollectionFinder(paths=paths)._install()
    sys.path.insert(0, path)


def pytest_itemcollected(item: pytest.Item) -> None:
    """With --dist=loadgroup, one worker runs all tests of a file, or of their own group, and so they use one lab."""
    if not item.get_closest_marker("xdist_group"):
        item.add_marker(pytest.mark.xdist_group(f"{item.path.parent.name}.{item.path.stem}"))


def pytest_collection_finish() -> None:
    """Keep the garbage collector from checking 20,000 collected tests again and again."""
    gc.collect()
    gc.freeze()
