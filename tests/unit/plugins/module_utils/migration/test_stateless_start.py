# Copyright: (c) 2026, KVM Ops
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The start of a stateless VM on its destination. The domain is a fake, because the lab cannot hold a stale cache."""

from __future__ import annotations

import errno
from unittest.mock import Mock

import libvirt
import pytest
from ansible_collections.kvmops.datacenter.plugins.module_utils._vm.migration.complete import try_start


def unsupported(message: str) -> Exception:
    error = libvirt.libvirtError(message)
    error.args, error.err = (message,), (libvirt.VIR_ERR_OPERATION_UNSUPPORTED,)
    exception: Exception = error
    return exception


def test_only_an_existing_overlay_allows_another_attempt() -> None:
    overlay = unsupported("Overlay file '/srv/a.qcow2.TRANSIENT-a' for transient disk 'vda' already exists")
    domain = Mock(create=Mock(side_effect=[overlay, 0, unsupported("other")]))
    assert [try_start(domain), try_start(domain)] == [False, True]
    with pytest.raises(libvirt.libvirtError, match="other"):
        try_start(domain)


def test_an_overlay_that_disappears_allows_another_attempt() -> None:
    errors = [libvirt.libvirtError(""), libvirt.libvirtError("")]
    for error, number in zip(errors, (errno.ENOENT, errno.EACCES)):
        error.args = ("Failed to delete overlay file '/srv/a.qcow2.TRANSIENT-a'",)
        error.err = (libvirt.VIR_ERR_SYSTEM_ERROR, 0, "", 0, "", "", "", number, 0)
    domain = Mock(create=Mock(side_effect=errors))
    assert not try_start(domain)
    with pytest.raises(libvirt.libvirtError, match="Failed to delete"):
        try_start(domain)
