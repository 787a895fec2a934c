# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shared storage with the mount options of docs/shared-storage.md, with which a host sees changes at once.

All other tests use the default options, and so prove that the collection copes with the caches of GlusterFS.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import pytest

from kvmlab.gluster import MOUNT, VOLUME
from tests.integration.support.lab import Lab

OPTIONS = "attribute-timeout=0,entry-timeout=0,xlator-option=*md-cache.pass-through=true"


@contextmanager
def uncached_storage(lab: Lab, *hosts: str) -> Iterator[None]:
    """Mount the volume over its usual mount, for the duration of the block."""
    with ExitStack() as stack:
        for host in hosts:
            # mount.glusterfs refuses a directory that has a mount of GlusterFS.
            folder = lab.exec(host, "mktemp", "--directory").strip()
            stack.callback(lab.exec, host, "rmdir", folder)
            lab.exec(host, "mount", "-t", "glusterfs", "-o", OPTIONS, f"{host}-storage:/{VOLUME}", folder)
            stack.callback(lab.exec, host, "umount", "--lazy", folder)
            lab.exec(host, "mount", "--bind", folder, MOUNT)
            stack.callback(lab.exec, host, "umount", "--lazy", MOUNT)
        yield


@pytest.fixture
def uncached(lab: Lab) -> Iterator[None]:
    """For a live migration of a VM with backups between h1 and h2, which can fail with the caches."""
    with uncached_storage(lab, "h1", "h2"):
        yield
