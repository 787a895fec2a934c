# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The frame of each module that deletes guest data: its options, and the upkeep of the trash after the run."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from threading import Thread

from ansible.module_utils.basic import AnsibleModule

from .._core.errors import KvmError
from .._core.hypervisor import Hypervisor, connect, libvirt_errors
from .._core.other_hosts import OtherHosts, trash_days
from .trash import why_no_trash
from .trash_changes import tidy

# A pool that the task does not need must not block it, such as the mount of a lost NFS server.
_TIDY_SECONDS = 30


@contextmanager
def connect_for_deletions(module: AnsibleModule) -> Iterator[Hypervisor]:
    """Connect to the hypervisor with the options `other_hosts` and `trash_days`, and tidy the trash after the block."""
    days = trash_days(module.params)
    with connect(module.params["uri"], module.run_command) as host:
        host.other_hosts = OtherHosts.from_params(module.params)
        host.trash_days = days
        if host.trash_days:
            host.why_no_trash = lambda pool: host.cached(f"trash of {pool}", partial(why_no_trash, host, pool))
        try:
            yield host
            if not module.check_mode:
                thread = Thread(target=_tidy, args=(host,), daemon=True)
                thread.start()
                thread.join(_TIDY_SECONDS)
        finally:
            for warning in dict.fromkeys(host.warnings):
                module.warn(warning)


def _tidy(host: Hypervisor) -> None:
    try:
        with libvirt_errors("Expired entries were not removed from the trash"):
            tidy(host)
    except (KvmError, OSError) as error:
        host.warnings.append(str(error))
